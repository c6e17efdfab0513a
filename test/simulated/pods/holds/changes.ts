/** Holds of rollouts and of maintenance. */

import { mock } from 'node:test';
import { API_VERSION, IMAGE_CHECK_ROLE, LABELS } from '../../../../api/names.ts';
import type { HoldReason } from '../../../../runtime/core/cluster/hold-reasons.ts';
import { PHASES } from '../../../../runtime/core/plan.ts';
import { KubeError, resources } from '../../../../runtime/ports/kube.ts';
import { StatusError } from '../../../tools/fakes/fake-kube-store.ts';
import { requestDefrag } from '../../defragmentation/defrag.crashes.ts';
import { reportCpuUse } from '../../support/cpu-use.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';
import { blockedBy, type Case, ONE, SERVING, type Situation, THREE, TWO, WITHOUT_DATA } from './case.ts';
import { alterStatus, clientURL, failCalls, forbidden, memberID, podName } from './causes.ts';

const NEW_OPTION = { options: { snapshotCount: 5_000 } };
const ONE_GIBIBYTE = { ...ONE, storage: { size: '1Gi' } };

const edited = (when: string, spec: Record<string, unknown>, running: Record<string, unknown> = ONE): Situation => ({
  when,
  running,
  cause: (harness) => harness.edit(spec),
  outcome: SERVING,
});

/** Writes a version that the composition function would refuse. */
const forceVersion = (harness: Harness, version: string): void => {
  harness.crossplane.stop();
  harness.change(resources.etcdquorums, CLUSTER, ({ spec }) => Object.assign(spec, { version }));
  for (const { metadata } of harness.members)
    harness.change(resources.etcdmembers, metadata.name, ({ spec }) => {
      spec.version = version;
      for (const etcd of spec.template.spec.containers) etcd.image = etcd.image?.replace(/:v.*$/, `:v${version}`) ?? '';
    });
};

const diskOf = (harness: Harness, ordinal: number): string => harness.kubelet.diskOf(podName(harness, ordinal));

export const CHANGE_CASES = {
  RollingOut: {
    when: 'the new image takes long to pull',
    running: ONE,
    cause: (harness) => {
      harness.kubelet.failPods(({ metadata }) =>
        metadata.labels?.[LABELS.role] === IMAGE_CHECK_ROLE ? { waiting: { reason: 'ContainerCreating' } } : undefined,
      );
      harness.edit({ version: '3.6.17' });
    },
    outcome: SERVING,
  },
  RolloutQueued: {
    when: 'another cluster has the only permit',
    running: ONE,
    controller: { maxRollouts: 1 },
    cause: (harness) => {
      harness.store.put(resources.etcdquorums, {
        metadata: { name: 'other', namespace: NAMESPACE, labels: { [LABELS.rollingOut]: '' } },
        spec: { replicas: 3, version: '3.6.16', medium: '' },
      });
      harness.edit(NEW_OPTION);
    },
    outcome: SERVING,
  },
  RestartDeferred: {
    when: 'a webhook is down for dry runs',
    running: ONE,
    cause: (harness) => {
      const error = new KubeError('Unavailable', 'Internal error occurred: failed calling webhook "mesh.example.com"');
      harness.intercept(({ what }, proceed) => (what === 'dry-run pods' ? Promise.reject(error) : proceed()));
      harness.edit(NEW_OPTION);
    },
    outcome: SERVING,
  },
  RolloutHeld: {
    ...edited('the only member is in memory', NEW_OPTION, { ...ONE, storage: { medium: 'Memory', size: '256Mi' } }),
    endsBecause: 'all data is lost with the Pod',
    outcome: WITHOUT_DATA,
  },
  PodRefused: {
    when: 'a Pod with the new settings is not admitted',
    running: ONE,
    cause: (harness) => {
      harness.store.setAdmission((object) => {
        if (object.kind === 'Pod' && JSON.stringify(object).includes('forbidden-class'))
          throw new StatusError(403, 'Forbidden', 'not allowed');
      });
      harness.edit({ priorityClassName: 'forbidden-class' });
    },
    outcome: SERVING,
  },
  Unschedulable: {
    when: "the new node selector excludes the volume's node",
    running: ONE,
    cause: (harness) => {
      harness.kubelet.failPods(({ spec }) => (spec?.nodeSelector === undefined ? undefined : { unschedulable: true }));
      harness.edit({ nodeSelector: { pool: 'missing' } });
    },
    outcome: SERVING,
  },
  UpgradeRefused: {
    when: 'a version that skips a minor one gets past the composition function',
    running: { ...ONE, version: '3.5.35' },
    cause: (harness) => forceVersion(harness, '3.7.3'),
    stopsCrossplane: true,
    outcome: SERVING,
  },
  VersionUnsupported: [
    {
      when: 'a new cluster gets a minor version that the controller cannot configure',
      cause: async (harness) => {
        harness.crashFor(1_000);
        harness.apply(ONE);
        await harness.until(({ members }) => members.length === 1, 'the EtcdMember exists');
        forceVersion(harness, '3.9.0');
      },
      stopsCrossplane: true,
      outcome: WITHOUT_DATA,
    },
    {
      when: 'the members last ran a minor version that only a newer release can configure',
      running: ONE,
      cause: (harness) => {
        forceVersion(harness, '3.9.0');
        harness.change(resources.etcdquorums, CLUSTER, ({ status }) =>
          Object.assign(status?.servedSettings ?? {}, { version: '3.9.0' }),
        );
        harness.remove(resources.pods, podName(harness, 0));
      },
      stopsCrossplane: true,
      outcome: blockedBy('UnknownSettings'),
    },
  ],
  RolloutFailed: {
    when: 'the member uses more than the new CPU limit',
    running: ONE,
    cause: (harness) => {
      reportCpuUse(harness, 0.5);
      harness.edit({ resources: { limits: { cpu: '200m' } } });
    },
    outcome: SERVING,
  },
  OptionsRefused: edited('a member is added with an invalid option', {
    ...TWO,
    options: { autoCompactionMode: 'revision', autoCompactionRetention: '1h' },
  }),
  Downgrading: {
    when: 'etcd does not finish migrating its data',
    running: { ...ONE, version: '3.7.3' },
    cause: (harness) => {
      alterStatus(harness, [0], (status) => ({ ...status, storageVersion: '3.7.0' }));
      harness.edit({ version: '3.6.16' });
    },
    outcome: SERVING,
  },
  InvariantBroken: {
    when: 'a rule with a bug wants to remove the only member',
    running: ONE,
    cause: (harness) => {
      const step = { do: 'RemoveMember', target: 'demo-0', memberID: memberID(harness, 0) } as const;
      for (const rule of PHASES.flatMap(({ rules }) => rules))
        if (rule.name === 'returnToClients') mock.method(rule, 'evaluate', () => step);
    },
    violations: /vetoed/,
    outcome: SERVING,
  },

  VolumeGrowing: {
    when: 'the storage driver takes its time',
    running: ONE_GIBIBYTE,
    cause: (harness) => {
      harness.change(resources.persistentvolumeclaims, podName(harness, 0), ({ status = {} }) => {
        status.capacity = { storage: '1Gi' };
      });
      harness.edit({ storage: { size: '2Gi' } });
    },
    outcome: SERVING,
  },
  VolumeNotGrown: {
    when: 'the StorageClass does not allow expansion',
    running: ONE_GIBIBYTE,
    cause: (harness) => {
      failCalls(
        harness,
        ({ what, patch = {} }) => what.includes('persistentvolumeclaims') && 'spec' in patch,
        forbidden,
      );
      harness.edit({ storage: { size: '2Gi' } });
    },
    outcome: SERVING,
  },
  Defragmenting: {
    when: 'a large member is due to restart while the members disagree about the leader',
    running: THREE,
    cause: (harness) => {
      const follower = memberID(harness, (harness.leader() + 1) % 3);
      const other = memberID(harness, (harness.leader() + 2) % 3);
      alterStatus(harness, [0, 1, 2], (status) => ({
        ...status,
        dbSize: 200n << 20n,
        dbSizeInUse: 64n << 20n,
        ...(status.memberId === follower ? { leaderId: other } : {}),
      }));
      requestDefrag(harness, 'now', { rule: { all: true } });
    },
    outcome: SERVING,
  },
  SpaceExhausted: {
    when: 'the database is full',
    // etcd 3.5 does not report its quota, so the one in the spec applies.
    running: { ...ONE, version: '3.5.35', options: { quotaBackendBytes: 1 } },
    cause: (harness) => harness.etcd.raiseAlarm(memberID(harness, 0), 'NOSPACE'),
    outcome: SERVING,
  },
  DefragWaiting: {
    when: 'the database is full of free pages while a snapshot is taken',
    running: ONE,
    cause: (harness) => {
      harness.store.put(resources.etcdsnapshots, {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: { name: 'slow', namespace: NAMESPACE },
        spec: { clusterRef: { name: CLUSTER }, destination: { pvc: { claimName: 'backups' } } },
        status: { phase: 'Started' },
      });
      harness.etcd.fragment(diskOf(harness, 0), 8n << 30n);
      harness.etcd.raiseAlarm(memberID(harness, 0), 'NOSPACE');
    },
    outcome: SERVING,
  },
  CorruptAlarm: {
    when: 'two members disagree',
    running: TWO,
    cause: (harness) => {
      harness.etcd.corrupt(diskOf(harness, 1));
      harness.etcd.raiseAlarm(memberID(harness, 1), 'CORRUPT');
    },
    outcome: { is: 'unready' },
  },
  DataDiffers: {
    when: 'the periodic comparison finds that two members disagree',
    running: TWO,
    cause: async (harness) => {
      harness.etcd.corrupt(diskOf(harness, 1));
      const client = harness.etcd.clients.dial({ url: clientURL(harness, 0) });
      await client.compact(await client.put('other', 'value'));
    },
    outcome: SERVING,
  },
} satisfies Partial<Record<HoldReason, Case>>;
