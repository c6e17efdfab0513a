/** Good changes meet slow volumes, failed pulls, disk pressure, slow Services and a slow load balancer, all at once. */

import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { clientServiceName } from '../../../api/names.ts';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { recordedChange, unfinishedSince } from '../../../runtime/core/report/changes.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { createCa } from '../../e2e/support/own-secrets.ts';
import type { Cases } from '../../tools/cases.ts';
import { testEach } from '../../tools/cases.ts';
import { ca, peerCA, reissueCertificates } from '../certificates/tls-secrets.ts';
import { requestDefrag } from '../defragmentation/defrag.crashes.ts';
import { behindLoadBalancer, UNDISTURBED } from '../members/load-balancer.ts';
import { assertCanary } from '../support/canary.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';
import { authOn, setRootPassword } from '../users/auth.crashes.ts';

type Change = (harness: Harness) => Promise<void>;

const podUIDs = ({ pods }: Harness): string[] => pods.map(({ metadata }) => metadata.uid);

const edit =
  (spec: Record<string, unknown>): Change =>
  async (harness) => {
    harness.edit(spec);
    await harness.settled();
  };

/** An edit that has to give every member a new Pod. */
const rollout =
  (spec: Record<string, unknown>): Change =>
  async (harness) => {
    const before = podUIDs(harness);
    await edit(spec)(harness);
    assert.deepEqual(
      podUIDs(harness).filter((uid) => before.includes(uid)),
      [],
    );
  };

const CHANGES: Readonly<Record<string, Change>> = {
  'an etcd option': rollout({ options: { snapshotCount: 20_000 } }),
  'a label': edit({ podMetadata: { labels: { team: 'a' } } }),
  'a patch version': rollout({ version: '3.6.17' }),
  'larger volumes': edit({ storage: { size: '2Gi' } }),
  'a memory limit': rollout({ resources: { limits: { memory: '1Gi' } } }),
  'more members': edit({ replicas: 4 }),
  'fewer members': edit({ replicas: 3 }),
  'a defragmentation': async (harness) => {
    for (const { metadata } of harness.pods)
      harness.etcd.fragment(harness.kubelet.diskOf(metadata.name), 1n << 27n, { counted: false });
    requestDefrag(harness, 'all', { rule: { all: true } });
    await harness.until((now) => now.get(defragKind, 'all')?.status?.phase === 'Complete', 'the run is complete');
  },
  authentication: (harness) => {
    setRootPassword(harness, 'first');
    return edit(authOn)(harness);
  },
  'a priority class': rollout({ priorityClassName: 'high' }),
  'renewed certificates': async (harness) => {
    reissueCertificates(harness, ca, peerCA);
    await harness.advance(0);
  },
  'a replaced member': async (harness) => {
    const { uid } = harness.podOf(1).metadata;
    harness.remove(resources.etcdmembers, `${CLUSTER}-1`);
    await harness.until((now) => !podUIDs(now).includes(uid), 'the member has left');
  },
  'an annotation': edit({ additionalMetadata: { annotations: { owner: 'b' } } }),
  'a CA rotation': async (harness) => {
    reissueCertificates(harness, ca, createCa('peers-next'));
    await harness.until(({ quorum }) => quorum?.status?.caChange !== undefined, 'the rotation has begun');
    await harness.until(({ quorum }) => quorum?.status?.caChange === undefined, 'the rotation is complete');
  },
  'a root password': async (harness) => {
    setRootPassword(harness, 'second');
    await harness.until(({ steps }) => steps.has('ChangePassword'), 'the password has changed');
  },
  'an image mirror': rollout({ image: { repository: 'mirror.example.org/etcd' } }),
  'a NetworkPolicy': edit({ networkPolicy: { clients: [{ ipBlock: { cidr: '192.0.2.0/24' } }] } }),
  'another storage class': rollout({ storage: { storageClassName: 'fast', replaceVolumes: true } }),
  'an annotation of the load balancer': edit({ externalService: { annotations: { scheme: 'internal' } } }),
  'a minor version': rollout({ version: '3.7.3' }),
};

/** The conditions behind the alerts on a cluster, and for how long each may last. `Stalled` must not occur at all. */
const LIMITS = [
  { type: 'Stalled', status: 'True', forMs: 0 },
  { type: 'Available', status: 'False', forMs: 0 },
  { type: 'Degraded', status: 'True', forMs: 900_000 },
] as const;
const UNFINISHED_MS = 1_800_000;

/** Collects what would alert. Any state ends with a write, so checking the previous status at each one misses none. */
const watchAlerts = (harness: Harness): ReadonlySet<string> => {
  const alerts = new Set<string>();
  let status = harness.quorum?.status;
  harness.store.onChange(({ object }) => {
    // The function adds causes of its own, such as an object that does not work.
    const stalled = harness.etcdCluster?.status?.conditions?.find(({ type }) => type === 'Stalled');
    if (stalled?.status === 'True') alerts.add(`Stalled ${stalled.reason}: ${stalled.message}`);
    if (object.kind !== 'EtcdQuorum') return;
    const now = harness.clock.now();
    for (const limit of LIMITS) {
      const found = status?.conditions?.find(({ type, status }) => type === limit.type && status === limit.status);
      if (found !== undefined && now - Date.parse(found.lastTransitionTime) >= limit.forMs)
        alerts.add(`${found.type} ${found.reason}: ${found.message}`);
    }
    const change = recordedChange(status);
    if (change !== undefined && now - unfinishedSince(change, status) > UNFINISHED_MS)
      alerts.add(`${change.kind} is unfinished`);
    status = harness.quorum?.status;
  });
  return alerts;
};

const cases: Cases = new Map([
  [
    'twenty good changes in a row need no user, raise no alert, and leave no client without a target',
    behindLoadBalancer({ storage: { size: '1Gi' } }, async (harness, external) => {
      assert.equal(Object.keys(CHANGES).length, 20);
      const internal = harness.network.watchClient(clientServiceName(CLUSTER));
      const alerts = watchAlerts(harness);
      harness.slowDown();
      for (const [what, change] of Object.entries(CHANGES)) {
        await change(harness);
        await harness.settled();
        const expected = { what, alerts: [], errors: [], external: UNDISTURBED, internal: UNDISTURBED };
        assert.deepEqual({ what, alerts: [...alerts], errors: harness.errors, external, internal }, expected);
      }
      assert.equal(harness.leaderChanges, 0, 'leadership changes only on request');
      await assertCanary(harness);
    }),
  ],
]);

describe('on the slow platform,', () => testEach(cases));
