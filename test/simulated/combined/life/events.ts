/** Makes the events of the life test happen to the fakes. An event returns once its cause is gone. */

import { ANNOTATIONS, inUseSecretName } from '../../../../api/names.ts';
import { KubeError, resources } from '../../../../runtime/ports/kube.ts';
import type { Event } from '../../../soak/life/table.ts';
import { type Obj, StatusError } from '../../../tools/fakes/fake-kube-store.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';
import { putOldPod, urlOf } from '../../takeover/old-stateful-set.ts';
import { deleteSecret } from '../../users/auth.crashes.ts';
import { BACKUP, BACKUP_URI, commit, type Life, sync, write } from './life.ts';

/** In a minute, with a retry every five seconds. */
const MAX_WRITES_UNDER_QUOTA = 150;

const linger = async (life: Life, ms = 20_000): Promise<void> => {
  await life.harness.advance(ms);
  await write(life);
};

/** Under an admission policy, a cluster that still has old members can only be orphaned. */
const uninstall = async (life: Life): Promise<void> => {
  const { harness } = life;
  if ((harness.etcdCluster?.status?.oldMembers ?? 0) > 0) {
    harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
    return await linger(life, 2_000);
  }
  harness.remove(resources.etcdclusters, CLUSTER);
  await harness.until(({ members }) => members.length === 0, 'the cluster is deleted');
};

const reinstall = async (life: Life): Promise<void> => {
  await uninstall(life);
  sync(life);
};

const OWN = [
  resources.pods,
  resources.etcdmembers,
  resources.etcdquorums,
  resources.poddisruptionbudgets,
  resources.etcdclusters,
  resources.persistentvolumeclaims,
  resources.secrets,
];

const isOldPod = ({ metadata }: { metadata: { name: string } }): boolean => metadata.name.startsWith('mydb-');

const loseObjects = async (harness: Harness): Promise<void> => {
  harness.crashFor(5_000);
  for (const resource of OWN) {
    for (const { metadata } of harness.store.list(resource, NAMESPACE))
      harness.store.forceRemove({ resource, namespace: NAMESPACE, name: metadata.name });
  }
  await harness.advance(1_000);
};

/**
 * Leaves what a backup tool brings back from the namespace `from`: volumes and Secrets with new UIDs and no owners. The
 * old members of a takeover keep running, but their Pods lose the operator's labels.
 */
const restoreFrom = async (life: Life, from: string): Promise<void> => {
  const { harness } = life;
  const oldPods = harness.pods.filter((pod) => isOldPod(pod) && pod.metadata.deletionTimestamp === undefined);
  const saved = [resources.persistentvolumeclaims, resources.secrets].flatMap((resource) =>
    harness.store.list(resource, NAMESPACE).map((object) => ({ resource, object })),
  );
  await loseObjects(harness);
  for (const { resource, object } of saved) {
    const { metadata, status: _, ...rest } = object;
    const { name, labels, uid } = metadata;
    const annotations = { ...(metadata.annotations as Record<string, string> | undefined) };
    if (ANNOTATIONS.namespace in annotations) annotations[ANNOTATIONS.namespace] = from;
    const copy = JSON.parse(JSON.stringify({ ...rest, metadata: { name, namespace: NAMESPACE, labels, annotations } }));
    if (resource === resources.persistentvolumeclaims) delete copy.spec.volumeName;
    harness.etcd.copyDisk(uid, harness.store.create(resource, copy as Obj, 'velero').metadata.uid);
  }
  for (const { metadata } of from === NAMESPACE ? oldPods : []) putOldPod(harness, metadata.name);
  sync(life);
};

export const HAPPENINGS = {
  pause: async (life) => {
    commit(life, { replicas: 0 });
    await linger(life);
    commit(life, { replicas: 3 });
  },

  suspend: async (life) => {
    commit(life, { suspend: true });
    await linger(life);
    commit(life, { suspend: null });
  },

  reinstall,

  // The second deletion follows the controller's second write.
  reinstallTwice: async (life) => {
    const { harness } = life;
    await reinstall(life);
    const writes = harness.writes.length + 2;
    await interruptWhen(harness, () => harness.writes.length > writes);
    await reinstall(life);
  },

  namespaceLost: async (life) => {
    const { harness } = life;
    for (const url of harness.pods.filter(isOldPod).map(({ metadata }) => urlOf(metadata.name)))
      if (harness.etcd.process(url)?.running === true) harness.etcd.kill(url);
    for (const resource of [resources.endpointslices, resources.statefulsets])
      for (const { metadata } of harness.store.list(resource, NAMESPACE)) harness.remove(resource, metadata.name);
    await loseObjects(harness);
    life.acknowledged = [...life.backedUp];
    if (life.git.takeover === undefined) life.git.bootstrap = { restore: { source: BACKUP } };
    sync(life);
  },

  namespaceRestored: (life) => restoreFrom(life, NAMESPACE),

  // The harness has one namespace, so it plays the copy. The old members of a takeover remain those of the original.
  namespaceCopied: async (life) => {
    const { harness } = life;
    await restoreFrom(life, 'production');
    const before = harness.writes.length;
    await harness.advance(120_000);
    const changes = harness.writes.slice(before).filter((what) => what.startsWith('member'));
    harness.violations.push(...changes.map((what) => `the copy calls ${what} on the original`));
  },

  detach: async (life) => {
    const { harness } = life;
    harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
    harness.remove(resources.etcdquorums, CLUSTER);
    for (const { metadata } of harness.members) harness.remove(resources.etcdmembers, metadata.name);
    await linger(life);
    sync(life);
  },

  operatorRestart: async (life) => {
    life.harness.crashFor(20_000);
    await linger(life);
  },

  secretLost: async (life) => {
    for (const name of [inUseSecretName(CLUSTER, 'root'), 'root'])
      if (life.harness.get(resources.secrets, name) !== undefined) deleteSecret(life.harness, name);
    await linger(life);
    sync(life);
  },

  storeDown: async (life) => {
    life.harness.kubelet.failFetch(BACKUP_URI, 'StoreUnreachable: connection refused');
    await linger(life, 60_000);
    life.harness.kubelet.failFetch(BACKUP_URI, undefined);
  },

  quota: async (life) => {
    const { harness } = life;
    harness.store.setAdmission(({ kind }) => {
      if (kind === 'Pod' || kind === 'PersistentVolumeClaim') throw new StatusError(403, 'Forbidden', 'exceeded quota');
    });
    const maxWrites = harness.writes.length + MAX_WRITES_UNDER_QUOTA;
    harness.intercept(({ what, patch = {} }, proceed) => {
      if (harness.writes.length > maxWrites) {
        harness.violations.push(`the controller keeps retrying at once, last with ${what}`);
        harness.crashFor(60_000);
      }
      return what.startsWith('patch persistentvolumeclaims') && 'spec' in patch
        ? Promise.reject(new KubeError('Forbidden', 'exceeded quota'))
        : proceed();
    });
    await linger(life, 60_000);
    harness.store.setAdmission(undefined);
    harness.intercept(undefined);
  },
} as const satisfies Record<Event, (life: Life) => Promise<void>>;

/** Runs until the predicate holds before one of the controller's writes, and stops the controller there for a second. */
export const interruptWhen = async (harness: Harness, isReached: (harness: Harness) => boolean): Promise<void> => {
  let hasStopped = false;
  harness.intercept(({ writes }, proceed) => {
    if (hasStopped || !writes || !isReached(harness)) return proceed();
    hasStopped = true;
    harness.crashFor(1_000);
    return new Promise(() => {});
  });
  await harness.until(() => hasStopped || isReached(harness), 'the moment has come');
  harness.intercept(undefined);
};
