/** Holds before a cluster serves, while it is stopped or deleted, and during a takeover. */
import { LABELS } from '../../../../api/names.ts';
import type { HoldReason } from '../../../../runtime/core/cluster/hold-reasons.ts';
import { resources } from '../../../../runtime/ports/kube.ts';
import { interruptWhen } from '../../combined/life/events.ts';
import { MEMBERS } from '../../restore/seeding.crashes.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';
import {
  adopt,
  breakOldPod,
  confirmAdoption,
  createStatefulSet,
  putOldPod,
  TAKEOVER,
  urlOf,
} from '../../takeover/old-stateful-set.ts';
import { blockedBy, type Case, ONE, SERVING, serving, TWO, WITHOUT_DATA } from './case.ts';
import { addFinalizer, deleteCluster, failCalls, unavailable } from './causes.ts';

const applyWithoutNode = async (harness: Harness): Promise<void> => {
  harness.kubelet.makeUnschedulable(MEMBERS);
  harness.apply(ONE);
  await harness.until(({ pods }) => pods.length === 1, 'the member has a Pod');
};

const putVolume = (harness: Harness, name: string, labels: Record<string, string>): void =>
  void harness.store.put(resources.persistentvolumeclaims, {
    metadata: { name, namespace: NAMESPACE, labels },
    spec: {},
  });

export const LIFECYCLE_CASES = {
  Creating: [
    {
      when: 'Crossplane does not recreate the EtcdQuorum',
      running: ONE,
      cause: (harness) => {
        harness.crossplane.stop();
        harness.remove(resources.etcdquorums, CLUSTER);
      },
      outcome: blockedBy('MissingRecords'),
    },
    {
      when: 'Crossplane does not create the next EtcdMember',
      running: ONE,
      cause: (harness) => {
        harness.crossplane.stop();
        harness.change(resources.etcdquorums, CLUSTER, ({ spec }) => Object.assign(spec, { replicas: 2 }));
      },
      outcome: SERVING,
    },
  ],
  Bootstrapping: { when: 'the first member finds no node', cause: applyWithoutNode, outcome: WITHOUT_DATA },
  BootstrapRestarted: {
    when: 'the volume of the abandoned attempt does not go away',
    cause: async (harness) => {
      await applyWithoutNode(harness);
      addFinalizer(harness, resources.persistentvolumeclaims, harness.podOf(0).metadata.name);
      harness.edit({ priorityClassName: 'high' });
    },
    outcome: WITHOUT_DATA,
  },
  VolumesExist: {
    when: 'a previous etcd has left a volume',
    cause: (harness) => {
      putVolume(harness, `data-${CLUSTER}-0`, { app: 'etcd' });
      harness.apply(ONE);
    },
    outcome: WITHOUT_DATA,
  },
  Paused: {
    when: 'replicas is 0',
    running: ONE,
    cause: (harness) => harness.edit({ replicas: 0 }),
    outcome: blockedBy('Pause'),
  },
  ClusterSuspended: {
    when: 'spec.suspend is true',
    running: ONE,
    cause: (harness) => harness.edit({ suspend: true }),
    outcome: blockedBy('Suspension'),
  },
  Deleting: {
    when: 'a finalizer keeps the deleted EtcdCluster',
    running: TWO,
    cause: (harness) => {
      addFinalizer(harness, resources.etcdclusters, CLUSTER);
      harness.remove(resources.etcdclusters, CLUSTER);
      // The controller reads the EtcdCluster only when it has something to repair.
      harness.remove(resources.pods, harness.podOf(1).metadata.name);
    },
    outcome: blockedBy('Deletion'),
  },
  Restarting: {
    when: 'a Pod is lost and the namespace, which may be terminating, cannot be read',
    running: ONE,
    cause: (harness) => {
      failCalls(harness, /^get namespaces/, unavailable);
      harness.remove(resources.pods, harness.podOf(0).metadata.name);
    },
    outcome: blockedBy('Deletion'),
  },
  VolumesRetained: {
    when: 'the cluster was deleted',
    running: ONE,
    cause: deleteCluster,
    outcome: blockedBy('Deletion'),
  },
  ReturnRefused: {
    when: 'the cluster is applied again with a version that cannot open its data',
    running: ONE,
    cause: async (harness) => {
      await deleteCluster(harness);
      harness.apply({ ...ONE, version: '3.5.35' });
    },
    outcome: blockedBy('RetainedVolumes'),
  },
  OperationUnknown: {
    when: 'a newer release began an operation',
    running: ONE,
    cause: (harness) =>
      harness.change(resources.etcdquorums, CLUSTER, ({ status = {} }) => {
        const since = new Date(harness.clock.now()).toISOString();
        Object.assign(status, { operation: { id: 'new', kind: 'Future', target: 'demo-0', step: 'first', since } });
      }),
    outcome: blockedBy('UnknownOperation'),
  },
  EtcdMemberMissing: {
    when: 'Crossplane does not recreate the only EtcdMember',
    running: ONE,
    cause: (harness) => {
      harness.crossplane.stop();
      harness.store.forceRemove({ resource: resources.etcdmembers, namespace: NAMESPACE, name: 'demo-0' });
    },
    outcome: blockedBy('OtherMembers'),
  },

  ForeignMembers: {
    when: "another operator's volume has the cluster's label",
    cause: (harness) => {
      putVolume(harness, 'data-other', { [LABELS.cluster]: CLUSTER });
      harness.apply(ONE);
    },
    outcome: blockedBy('OtherMembers'),
  },
  TakeoverConsent: {
    when: 'the takeover is not confirmed',
    cause: async (harness) => {
      await createStatefulSet(harness, 1);
      harness.apply({ ...ONE, takeover: TAKEOVER });
    },
    outcome: blockedBy('OtherMembers'),
  },
  TakeoverBlocked: {
    when: 'the Service of the old members does not exist',
    cause: (harness) => harness.apply({ ...ONE, takeover: { service: 'missing' } }),
    outcome: blockedBy('OtherMembers'),
  },
  TakingOver: {
    when: 'an old member is down after the first new one has joined',
    cause: async (harness) => {
      await createStatefulSet(harness);
      await confirmAdoption(harness, { takeover: { service: TAKEOVER.service } });
      await interruptWhen(harness, ({ changes }) => changes.includes('AddMember joined'));
      harness.etcd.kill(urlOf('mydb-0'));
    },
    outcome: serving(1),
  },
  OldMemberDown: {
    when: 'an adopted member is down, and the StatefulSet recreates the Pods',
    cause: async (harness) => {
      await adopt(harness);
      breakOldPod(harness, 'mydb-0');
    },
    afterLoss: async (harness) => {
      for (const name of ['mydb-0', 'mydb-1', 'mydb-2']) {
        harness.store.forceRemove({ resource: resources.pods, namespace: NAMESPACE, name });
        putOldPod(harness, name);
      }
      await harness.advance(0);
    },
    outcome: serving(2),
  },
} satisfies Partial<Record<HoldReason, Case>>;
