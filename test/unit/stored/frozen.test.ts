/**
 * Upgrading the operator restarts only the members that the changelog names. Each `.jsonl` file here has clusters as one release rendered and hashed them. If a test
 * fails, the change would restart running clusters: put it behind a new `NEWEST_TEMPLATE` instead. Never edit these files.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { compose } from '../../../functions/steps.ts';
import { restartHash, templateHash } from '../../../runtime/controllers/template-hash.ts';
import { type Composed, type Frozen, loadPipeline, membersIn, running } from './pipeline.ts';

const here = import.meta.dirname;
const render = loadPipeline(join(here, '../../..'), compose);
const files = readdirSync(here).filter((file) => file.endsWith('.jsonl'));

/**
 * The fields that every release's controller hashes. They must not change, because an old controller may see the new
 * function's output.
 */
const hashed = ({ spec: { template, options, version, tls } }: EtcdMember): object => ({
  template,
  options,
  version,
  tls,
});

const restartHashes = (objects: Composed): string[] => membersIn(objects).map(({ spec }) => restartHash(spec));

// cf96cb24 and e10f4c68 rendered and hashed every cluster exactly as 6aaa7b0c did.
test('the frozen releases exist', () => {
  for (const commit of ['eefc313', '2a6264e', '6aaa7b0', 'ef69681'])
    assert.ok(files.includes(`${commit}.jsonl`), commit);
});

for (const file of files) {
  describe(`a cluster of release ${file.replace('.jsonl', '')} keeps its Pods`, () => {
    for (const line of readFileSync(join(here, file), 'utf8').trim().split('\n')) {
      const { name, objects, hashes, ...cluster } = JSON.parse(line) as Frozen;
      test(name, () => {
        const upgraded = running(render(cluster, running(objects)));
        assert.deepEqual(membersIn(upgraded).map(hashed), membersIn(objects).map(hashed));
        assert.deepEqual(
          membersIn(upgraded).map(({ spec }) => ({ template: templateHash(spec), restart: restartHash(spec) })),
          hashes,
        );
        assert.deepEqual(running(render(cluster, upgraded)), upgraded, 'the next call changes nothing');

        const labelled = { ...cluster, spec: { ...cluster.spec, additionalMetadata: { labels: { new: 'label' } } } };
        for (const observed of [running(objects), upgraded]) {
          assert.deepEqual(restartHashes(render(labelled, observed)), restartHashes(objects), 'after a new label');
        }

        // The switch to peer TLS waits until the controller has seen all members serve.
        const served = membersIn(render(cluster, running(objects, { servedSettings: {} as never })));
        const peer = name === 'server certificate only' ? { secretName: 'demo-generated-peer' } : undefined;
        assert.deepEqual(
          served.map(({ spec }) => spec.tls?.peer),
          membersIn(objects).map(({ spec }) => peer ?? spec.tls?.peer),
        );
      });
    }
  });
}
