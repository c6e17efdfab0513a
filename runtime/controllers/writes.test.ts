import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ANNOTATIONS } from '../../api/names.ts';
import { createProcessState, incarnationKey } from './process-state.ts';
import { raiseRevisionFloor } from './writes.ts';

const NAME = 'demo-0-aaaaa';

/** The floor that is written after the member was seen at revision 3 in the namespace `shop`. */
const floorIn = async (observed: object, volume: object = {}): Promise<string | undefined> => {
  const state = createProcessState();
  state.revisions.set(incarnationKey('shop', NAME), 3n);
  let floor: string | undefined;
  const mergePatch = async (_: unknown, patch: { metadata: { annotations: Record<string, string> } }) => {
    floor = patch.metadata.annotations[ANNOTATIONS.revisionFloor];
    return patch;
  };
  const ctx = { state, kube: { mergePatch }, caches: { volumes: { observe: () => undefined } } };
  const members = [{ volumes: [{ name: NAME, memberID: 'a1', revisionFloor: 1n, ...volume }] }];
  const stepCtx = { ctx, observed: { namespace: 'shop', members, quorum: { spec: {} }, ...observed } };
  await raiseRevisionFloor(stepCtx as never, NAME);
  return floor;
};

describe('the revision floor', () => {
  const recreated = { unserved: 'recreated' };

  it('rises to what was seen, also on a recreated volume if there are no backups to compare it with', async () => {
    assert.deepEqual([await floorIn({}), await floorIn({}, recreated)], ['3', '3']);
  });

  it('stays on a recreated volume that has backups, or may turn out to have them', async () => {
    assert.equal(await floorIn({ quorum: { spec: { backup: {} } } }, recreated), undefined);
    assert.equal(await floorIn({ quorum: undefined }, recreated), undefined);
  });

  it('stays on a copy in another namespace', async () => {
    assert.equal(await floorIn({ namespace: 'copy' }), undefined);
  });
});
