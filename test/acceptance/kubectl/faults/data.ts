/** Injects the faults described in docs/runbooks/data-corruption.md. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { LABELS, ROLE_VOTER } from '../../../../api/names.ts';
import { MAX_REPAIRS } from '../../../../runtime/core/repair/repair-budget.ts';
import { put, read } from '../../../e2e/support/client.ts';
import {
  clusterSelector,
  edit,
  getMember,
  getQuorum,
  podOf,
  ready,
  VERSION,
} from '../../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../../e2e/support/eventually.ts';
import { callGateway } from '../../../e2e/support/identity.ts';
import type { TestNamespace } from '../../../e2e/support/namespace.ts';
import {
  breakDatabase,
  copyDataIn,
  copyDataOut,
  corruptValue,
  killAfter,
  moveDataAside,
  type Volume,
  volumeOf,
} from '../../../e2e/support/volume.ts';
import {
  addressOf,
  createCluster,
  createClusterAndPickFollower,
  FAST_POLL,
  type Faults,
  NO_ACTION_NEEDED,
  RECOVER,
  RESOLVES_AUTOMATICALLY,
  storeSnapshot,
  TIMEOUT,
  waitForMemberReason,
} from './context.ts';

/** Kills a member's etcd and modifies its data before it restarts. */
const tamperWithData = async (
  ns: TestNamespace,
  member: string,
  change: (volume: Volume) => Promise<unknown>,
): Promise<void> => {
  const volume = await volumeOf(ns, member);
  await killAfter({ name: volume.incarnation }, () => change(volume));
};

const damage = ({ data }: Volume): Promise<void> => breakDatabase(data);

const replaceWith = (copy: string) => async (volume: Volume) => {
  await moveDataAside(volume);
  await copyDataIn(volume, copy);
};

/** Copies a member's data to a directory next to its volume, which restarts its etcd. */
const copyData = async (ns: TestNamespace, member: string): Promise<string> => {
  const copy = `${(await volumeOf(ns, member)).path}.copy`;
  await tamperWithData(ns, member, (volume) => copyDataOut(volume, copy));
  return copy;
};

/** Replaces a member's data with that of another cluster running the given version. */
export const swapInForeignData = async (ns: TestNamespace, member: string, version: string): Promise<void> => {
  await createCluster(ns, { replicas: 1, version }, 'other');
  // etcd writes the cluster version to its database shortly after it starts.
  await pause(5_000);
  await tamperWithData(ns, member, replaceWith(await copyData(ns, 'other-0')));
};

const markerValue = (member: string): string => `this-value-is-damaged-on-${member}`;

const writeMarker = async (ns: TestNamespace, member: string): Promise<unknown> =>
  put(ns, await addressOf(ns, member), member, markerValue(member));

/** Corrupts a value in the database file while etcd is running, after waiting for etcd to write it. */
const corruptMarker = async (ns: TestNamespace, member: string): Promise<void> => {
  const { data } = await volumeOf(ns, member);
  await eventually(`${member} has stored its value`, () => corruptValue(data, markerValue(member)));
};

const raiseAlarm = async (ns: TestNamespace, member: string): Promise<void> => {
  const memberID = BigInt(`0x${(await getMember(ns, member)).status?.memberID}`).toString();
  const alarm = { action: 'ACTIVATE', memberID, alarm: 'CORRUPT' };
  await callGateway(ns, await addressOf(ns, member), '/v3/maintenance/alarm', alarm, 10_000);
};

const waitForRestart = (ns: TestNamespace, member: string, count: number): Promise<void> =>
  eventually(
    `${member} has restarted and is serving`,
    async () => {
      const { metadata, status } = await podOf(ns, member);
      const [etcd] = status?.containerStatuses ?? [];
      if (etcd?.restartCount !== count || !etcd.ready || metadata.labels?.[LABELS.role] !== ROLE_VOTER)
        notYet(JSON.stringify(etcd?.state));
    },
    TIMEOUT,
  );

export const dataFaults: Faults = {
  // Listed first because it takes longest: the operator waits five minutes between repairs.
  'A repair does not help': async ({ ns, expectExplanation: explains }) => {
    const { member } = await createClusterAndPickFollower(ns);
    for (let repairs = 0; repairs < MAX_REPAIRS; repairs += 1) {
      const { name } = (await podOf(ns, member)).metadata;
      await tamperWithData(ns, member, moveDataAside);
      const isReplaced = async () => assert.notEqual((await podOf(ns, member)).metadata.name, name);
      await eventually(`${member} is replaced`, isReplaced, { deadlineMs: 480_000, everyMs: 2_000 });
      await ready(ns, 'demo', TIMEOUT);
    }
    await tamperWithData(ns, member, moveDataAside);
    await explains(new RegExp(`kubectl etcd retry ${member}`));
  },
  'A volume is wiped': async ({ ns, expectExplanation: explains }) => {
    await tamperWithData(ns, (await createClusterAndPickFollower(ns)).member, moveDataAside);
    await explains(/VolumeEmpty.*this should resolve automatically/s);
  },
  'The data files are damaged': async ({ ns, expectExplanation: explains }) => {
    await tamperWithData(ns, (await createClusterAndPickFollower(ns)).member, damage);
    await explains(/DataCorrupt.*this should resolve automatically/s);
  },
  'Most members have damaged files': async ({ ns, expectExplanation: explains }) => {
    await createCluster(ns);
    await Promise.all(['demo-1', 'demo-2'].map((member) => tamperWithData(ns, member, damage)));
    await explains(/Last resort, with data loss/);
    await explains(RECOVER);
  },
  'All data is lost': async ({ ns, expectExplanation: explains }) => {
    await createCluster(ns);
    await storeSnapshot(ns);
    await ns.kubectl(['delete', 'pvc,pods', '-l', clusterSelector('demo'), '--wait=false']);
    await explains(/AllDataLost.*kubectl etcd recover demo/s);
  },
  'No majority has the same data': async ({ ns, terminal, expectExplanation: explains }) => {
    const members = ['demo-1', 'demo-2'];
    await createCluster(ns);
    for (const member of members) await writeMarker(ns, member);
    await storeSnapshot(ns);
    for (const member of members) await corruptMarker(ns, member);
    await raiseAlarm(ns, 'demo-1');
    await explains(/kubectl etcd restore demo/);

    await terminal.type('kubectl etcd restore demo nightly --yes', /nightly/);
    await ready(ns, 'demo', TIMEOUT);
    for (const member of members)
      assert.equal(await read(ns, await addressOf(ns, member), member), markerValue(member));
  },
  'A member starts with a corrupt value': async ({ ns, expectExplanation: explains }) => {
    const { member } = await createClusterAndPickFollower(ns);
    await writeMarker(ns, member);
    await corruptMarker(ns, member);
    await tamperWithData(ns, member, async () => undefined);
    await waitForMemberReason(ns, member, 'DataDiffers');
    await explains(RESOLVES_AUTOMATICALLY, FAST_POLL);
  },
  'A value is corrupted while the member runs': async ({ ns, expectExplanation: explains }) => {
    const { member } = await createClusterAndPickFollower(ns);
    await writeMarker(ns, member);
    await corruptMarker(ns, member);
    await pause(15_000);
    // If the daily scan happens to be due, this waits until the member has been replaced.
    await explains(NO_ACTION_NEEDED);
  },
  'A volume belongs to another cluster or member': async ({ ns, expectExplanation: explains }) => {
    const { member } = await createClusterAndPickFollower(ns);
    await swapInForeignData(ns, member, VERSION);
    await explains(new RegExp(`kubectl etcd replace ${member}.*kubectl etcd retry ${member}`, 's'));
  },
  'A volume is an older copy': async ({ ns, expectExplanation: explains }) => {
    // With other members it would catch up or exit with an error, but a single member silently serves its old data.
    await createCluster(ns, { replicas: 1 });
    const copy = await copyData(ns, 'demo-0');
    await waitForRestart(ns, 'demo-0', 1);
    await writeMarker(ns, 'demo-0');
    await storeSnapshot(ns);
    // The operator records the revision at each start.
    await tamperWithData(ns, 'demo-0', async () => undefined);
    await waitForRestart(ns, 'demo-0', 2);
    await tamperWithData(ns, 'demo-0', replaceWith(copy));
    await explains(
      /^(?!.*(get nodes|delete that EtcdMember)).*RevisionTooLow.*is\s+lost,\s+recover\s+from\s+a\s+snapshot/s,
    );
    const { clusterID } = (await getQuorum(ns, 'demo')).status ?? {};
    await explains(/Last resort, with data loss/);
    await edit(ns, 'demo', { recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
    await ready(ns, 'demo');
    assert.equal(await read(ns, await addressOf(ns, 'demo-0'), 'demo-0'), markerValue('demo-0'));
  },
};

/** Faults that last only a few seconds. */
export const briefDataFaults: Faults = {
  'A volume is deleted': async ({ ns, expectExplanation: explains }) => {
    const { pod } = await createClusterAndPickFollower(ns);
    await ns.kubectl(['delete', 'pvc', pod.name, '--wait=false']);
    await explains(RESOLVES_AUTOMATICALLY, FAST_POLL);
  },
  "One member's data differs": async ({ ns, expectExplanation: explains }) => {
    const { member } = await createClusterAndPickFollower(ns);
    await writeMarker(ns, member);
    await corruptMarker(ns, member);
    await raiseAlarm(ns, member);
    await explains(RESOLVES_AUTOMATICALLY, FAST_POLL);
    // A second repair attempt would start only after a minute.
    const isRepaired = async () =>
      assert.equal(await read(ns, await addressOf(ns, member), member), markerValue(member));
    await eventually('the first repair has succeeded', isRepaired, { deadlineMs: 45_000, strict: true });
    await ready(ns, 'demo');
  },
};
