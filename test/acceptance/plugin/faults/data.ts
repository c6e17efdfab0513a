/** Injects the faults described in docs/runbooks/data-corruption.md. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { LABELS, ROLE_VOTER } from '../../../../api/names.ts';
import { MAX_REPAIRS } from '../../../../runtime/core/repair/repair-budget.ts';
import { put, read } from '../../../e2e/client.ts';
import { clusterSelector, edit, memberIn, podOf, quorumIn, ready, VERSION } from '../../../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../../../e2e/eventually.ts';
import { askMember } from '../../../e2e/identity.ts';
import type { Place } from '../../../e2e/place.ts';
import {
  breakDatabase,
  copyOf,
  falsify,
  killAfter,
  putIn,
  takeAway,
  type Volume,
  volumeOf,
} from '../../../e2e/volume.ts';
import {
  AT_ONCE,
  addressOf,
  type Faults,
  form,
  NOTHING,
  PASSES,
  PATIENCE,
  RECOVER,
  reports,
  storeSnapshot,
  withFollower,
} from './scene.ts';

/** Kills a member's etcd and modifies its data before it restarts. */
const harm = async (place: Place, member: string, change: (volume: Volume) => Promise<unknown>): Promise<void> => {
  const volume = await volumeOf(place, member);
  await killAfter({ name: volume.incarnation }, () => change(volume));
};

const damage = ({ data }: Volume): Promise<void> => breakDatabase(data);

const putInstead = (copy: string) => async (volume: Volume) => {
  await takeAway(volume);
  await putIn(volume, copy);
};

/** Copies a member's data to a directory next to its volume, which restarts its etcd. */
const copyData = async (place: Place, member: string): Promise<string> => {
  const copy = `${(await volumeOf(place, member)).path}.copy`;
  await harm(place, member, (volume) => copyOf(volume, copy));
  return copy;
};

/** Replaces a member's data with that of another cluster running the given version. */
export const exchangeData = async (place: Place, member: string, version: string): Promise<void> => {
  await form(place, { replicas: 1, version }, 'other');
  // etcd writes the cluster version to its database shortly after it starts.
  await pause(5_000);
  await harm(place, member, putInstead(await copyData(place, 'other-0')));
};

const markOf = (member: string): string => `this-value-is-damaged-on-${member}`;

const writeMark = async (place: Place, member: string): Promise<unknown> =>
  put(place, await addressOf(place, member), member, markOf(member));

/** Corrupts a value in the database file while etcd is running, after waiting for etcd to write it. */
const falsifyMark = async (place: Place, member: string): Promise<void> => {
  const { data } = await volumeOf(place, member);
  await eventually(`${member} has stored its value`, () => falsify(data, markOf(member)));
};

const raiseAlarm = async (place: Place, member: string): Promise<void> => {
  const memberID = BigInt(`0x${(await memberIn(place, member)).status?.memberID}`).toString();
  const alarm = { action: 'ACTIVATE', memberID, alarm: 'CORRUPT' };
  await askMember(place, await addressOf(place, member), '/v3/maintenance/alarm', alarm, 10_000);
};

const restarted = (place: Place, member: string, count: number): Promise<void> =>
  eventually(
    `${member} has restarted and is serving`,
    async () => {
      const { metadata, status } = await podOf(place, member);
      const [etcd] = status?.containerStatuses ?? [];
      if (etcd?.restartCount !== count || !etcd.ready || metadata.labels?.[LABELS.role] !== ROLE_VOTER)
        notYet(JSON.stringify(etcd?.state));
    },
    PATIENCE,
  );

export const ofData: Faults = {
  // Listed first because it takes longest: the operator waits five minutes between repairs.
  'A repair does not help': async ({ place, explains }) => {
    const { member } = await withFollower(place);
    for (let repairs = 0; repairs < MAX_REPAIRS; repairs += 1) {
      const { name } = (await podOf(place, member)).metadata;
      await harm(place, member, takeAway);
      const isReplaced = async () => assert.notEqual((await podOf(place, member)).metadata.name, name);
      await eventually(`${member} is replaced`, isReplaced, { deadlineMs: 480_000, everyMs: 2_000 });
      await ready(place, 'demo', PATIENCE);
    }
    await harm(place, member, takeAway);
    await explains(new RegExp(`kubectl etcd retry ${member}`));
  },
  'A volume is wiped': async ({ place, explains }) => {
    await harm(place, (await withFollower(place)).member, takeAway);
    await explains(/VolumeEmpty.*this should resolve automatically/s);
  },
  'The data files are damaged': async ({ place, explains }) => {
    await harm(place, (await withFollower(place)).member, damage);
    await explains(/DataCorrupt.*this should resolve automatically/s);
  },
  'Most members have damaged files': async ({ place, explains }) => {
    await form(place);
    await Promise.all(['demo-1', 'demo-2'].map((member) => harm(place, member, damage)));
    await explains(/Last resort, with data loss/);
    await explains(RECOVER);
  },
  'All data is lost': async ({ place, explains }) => {
    await form(place);
    await storeSnapshot(place);
    await place.kubectl(['delete', 'pvc,pods', '-l', clusterSelector('demo'), '--wait=false']);
    await explains(/AllDataLost.*kubectl etcd recover demo/s);
  },
  'No majority has the same data': async ({ place, terminal, explains }) => {
    const members = ['demo-1', 'demo-2'];
    await form(place);
    for (const member of members) await writeMark(place, member);
    await storeSnapshot(place);
    for (const member of members) await falsifyMark(place, member);
    await raiseAlarm(place, 'demo-1');
    await explains(/kubectl etcd restore demo/);

    await terminal.type('kubectl etcd restore demo nightly --yes', /nightly/);
    await ready(place, 'demo', PATIENCE);
    for (const member of members)
      assert.equal(await read(place, await addressOf(place, member), member), markOf(member));
  },
  'A member starts with a corrupt value': async ({ place, explains }) => {
    const { member } = await withFollower(place);
    await writeMark(place, member);
    await falsifyMark(place, member);
    await harm(place, member, async () => undefined);
    await reports(place, member, 'DataDiffers');
    await explains(PASSES, AT_ONCE);
  },
  'A value is corrupted while the member runs': async ({ place, explains }) => {
    const { member } = await withFollower(place);
    await writeMark(place, member);
    await falsifyMark(place, member);
    await pause(15_000);
    await explains(NOTHING);
  },
  'A volume belongs to another cluster or member': async ({ place, explains }) => {
    const { member } = await withFollower(place);
    await exchangeData(place, member, VERSION);
    await explains(new RegExp(`kubectl etcd replace ${member}.*kubectl etcd retry ${member}`, 's'));
  },
  'A volume is an older copy': async ({ place, explains }) => {
    // With other members it would catch up or exit with an error, but a single member silently serves its old data.
    await form(place, { replicas: 1 });
    const copy = await copyData(place, 'demo-0');
    await restarted(place, 'demo-0', 1);
    await writeMark(place, 'demo-0');
    await storeSnapshot(place);
    // The operator records the revision at each start.
    await harm(place, 'demo-0', async () => undefined);
    await restarted(place, 'demo-0', 2);
    await harm(place, 'demo-0', putInstead(copy));
    await explains(
      /^(?!.*(get nodes|delete that EtcdMember)).*RevisionTooLow.*is\s+lost,\s+recover\s+from\s+a\s+snapshot/s,
    );
    const { clusterID } = (await quorumIn(place, 'demo')).status ?? {};
    await explains(/Last resort, with data loss/);
    await edit(place, 'demo', { recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
    await ready(place, 'demo');
    assert.equal(await read(place, await addressOf(place, 'demo-0'), 'demo-0'), markOf('demo-0'));
  },
};

/** Faults that last only a few seconds. */
export const briefOfData: Faults = {
  'A volume is deleted': async ({ place, explains }) => {
    const { pod } = await withFollower(place);
    await place.kubectl(['delete', 'pvc', pod.name, '--wait=false']);
    await explains(PASSES, AT_ONCE);
  },
  "One member's data differs": async ({ place, explains }) => {
    const { member } = await withFollower(place);
    await writeMark(place, member);
    await falsifyMark(place, member);
    await raiseAlarm(place, member);
    await explains(PASSES, AT_ONCE);
    // A second repair attempt would start only after a minute.
    const isRepaired = async () =>
      assert.equal(await read(place, await addressOf(place, member), member), markOf(member));
    await eventually('the first repair has succeeded', isRepaired, { deadlineMs: 45_000 });
    await ready(place, 'demo');
  },
};
