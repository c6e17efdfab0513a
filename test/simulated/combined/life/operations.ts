/** The operations that the events interrupt, each with its moments and with what must be true at its end. */
import assert from 'node:assert/strict';
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS } from '../../../../api/names.ts';
import { resources } from '../../../../runtime/ports/kube.ts';
import { type Harness, NAMESPACE } from '../../support/harness.ts';
import { createStatefulSet, routedPods, TAKEOVER, urlOf } from '../../takeover/old-stateful-set.ts';
import { AUTH, BACKUP, clientAt, commit, type Life, PASSWORD, storeBackup, sync, write } from './life.ts';

export type Operation<Moment extends string = string> = {
  /** Creates the cluster and requests the operation. */
  readonly start: (life: Life) => Promise<void>;
  /** When an event can come, besides after the end. */
  readonly moments: Readonly<Record<Moment, (harness: Harness) => boolean>>;
  readonly isDone: (harness: Harness) => boolean | Promise<boolean>;
  readonly verify?: (life: Life) => void;
};

const startOldCluster = async (life: Life, takeover: object): Promise<void> => {
  const { harness } = life;
  await createStatefulSet(harness);
  // No fake kubelet runs the StatefulSet's Pods.
  harness.store.onChange(({ type, object: { kind, metadata } }) => {
    if (type !== 'MODIFIED' || kind !== 'Pod' || !metadata.name.startsWith('mydb-') || !metadata.deletionTimestamp)
      return;
    queueMicrotask(() =>
      harness.store.forceRemove({ resource: resources.pods, namespace: NAMESPACE, name: metadata.name }),
    );
  });
  harness.etcd.enableAuth(urlOf('mydb-0'), { root: PASSWORD });
  await write(life);
  storeBackup(life, 'mydb-0');
  const { clusterId: clusterID } = await clientAt(harness, urlOf('mydb-0')).status();
  life.git = { ...AUTH, takeover: { ...takeover, clusterID } };
  sync(life);
};

const oldMembers = ({ quorum }: Harness): number | undefined => quorum?.status?.takingOver?.oldMembers.length;

const isJoining =
  (voters: number) =>
  ({ quorum, volumes }: Harness): boolean =>
    quorum?.status?.operation?.kind === 'AddMember' &&
    volumes.length > voters &&
    volumes.filter(hasServed).length === voters;

const hasServed = ({ metadata }: PersistentVolumeClaim): boolean =>
  metadata?.annotations?.[ANNOTATIONS.memberID] !== undefined;

const REPLACEMENT_MOMENTS = {
  firstLearner: isJoining(0),
  secondLearner: isJoining(1),
  firstRemoval: (harness: Harness): boolean => oldMembers(harness) === 2,
};

const hasOnlyNewMembers = async (harness: Harness): Promise<boolean> =>
  (await harness.membership())?.members.map(({ name }) => name.split('-')[0]).join() === 'demo,demo,demo';

const takeover: Operation<keyof typeof REPLACEMENT_MOMENTS> = {
  start: (life) => startOldCluster(life, { service: TAKEOVER.service }),
  moments: REPLACEMENT_MOMENTS,
  isDone: hasOnlyNewMembers,
};

const adoption: Operation<'firstLabel'> = {
  start: (life) => startOldCluster(life, TAKEOVER),
  moments: { firstLabel: (harness) => routedPods(harness).length === 1 },
  isDone: (harness) => routedPods(harness).length === 3,
  verify: ({ harness, git }) => assert.equal(harness.volumes.length, git.takeover ? 0 : 3, 'no member is replaced'),
};

/** An edit replaces the adopted members. */
const replacement: typeof takeover = {
  start: async (life) => {
    const { harness } = life;
    await adoption.start(life);
    await harness.settled();
    // The fake API server assigns no addresses.
    harness.store.onChange(({ object: { kind, metadata, spec } }) => {
      if (kind !== 'Service' || metadata.name !== 'demo-client' || 'clusterIP' in (spec as object)) return;
      queueMicrotask(() => assignAddress(harness));
    });
    assignAddress(harness);
    commit(life, { options: { snapshotCount: 5_000 } });
  },
  moments: REPLACEMENT_MOMENTS,
  isDone: hasOnlyNewMembers,
  verify: ({ harness, git }) => {
    if (git.takeover === undefined) return;
    assert.equal(harness.get(resources.statefulsets, 'mydb')?.spec?.replicas, 0, 'the StatefulSet is scaled down');
    assert.equal(harness.get(resources.endpointslices, 'demo-old-names')?.endpoints.length, 3, 'the old names resolve');
  },
};

const assignAddress = (harness: Harness): void => {
  if (harness.get(resources.services, 'demo-client') === undefined) return;
  harness.change(resources.services, 'demo-client', ({ spec }) =>
    Object.assign(spec ?? {}, { clusterIP: '10.96.0.7' }),
  );
};

const startCluster = async (life: Life, spec: object): Promise<void> => {
  const { harness } = life;
  life.git = { ...AUTH, ...spec };
  sync(life);
  await harness.settled();
  await write(life);
  storeBackup(life, harness.kubelet.diskOf(harness.podOf(0).metadata.name));
};

const isAtStep =
  (step: string) =>
  ({ quorum }: Harness): boolean =>
    quorum?.status?.operation?.step === step;

/** Two members can no longer start. Their volumes remain, so the lost cluster has more of them than the new one. */
const recovery = (from: object, seeding: string): Operation<'seeding' | 'starting' | 'firstMember'> => ({
  start: async (life) => {
    const { harness } = life;
    await startCluster(life, {});
    for (const { metadata } of [harness.podOf(0), harness.podOf(1)]) {
      harness.kubelet.failStarts(new RegExp(`^${metadata.name}$`), {
        exit: { exitCode: 2, terminationMessage: 'panic' },
      });
      harness.kubelet.kill(metadata.name);
    }
    await harness.until(({ quorum }) => quorum?.status?.loss !== undefined, 'quorum is lost');
    commit(life, { recovery: { ...from, clusterID: harness.quorum?.status?.clusterID, acceptDataLoss: true } });
  },
  moments: {
    seeding: (harness) => isAtStep(seeding)(harness) && harness.pods.some(isSeedPod),
    starting: (harness) => isAtStep('starting')(harness) && harness.pods.some((pod) => !isSeedPod(pod)),
    firstMember: (harness) => harness.quorum?.status?.recovered !== undefined && routedPods(harness).length === 1,
  },
  isDone: ({ volumes }) =>
    volumes.filter(({ metadata }) => metadata.labels?.[LABELS.retained] === undefined).length === 3,
});

const isSeedPod = ({ metadata }: Pod): boolean => metadata?.name?.endsWith('-seed') === true;

const MIB = 1 << 20;
const DATA_BYTES = 180 * MIB;
const GROWN_QUOTA = 512 * MIB;

const quotaOf = ({ metadata }: Pod): number =>
  Number(/quota-backend-bytes: (\d+)/.exec(metadata?.annotations?.[ANNOTATIONS.config] ?? '')?.[1]);

const sizeOf = ({ spec }: PersistentVolumeClaim): string | undefined => spec?.resources?.requests?.storage;

const expandVolumes = (harness: Harness): void => {
  for (const volume of harness.volumes) {
    if (volume.status?.phase !== 'Bound' || volume.status.capacity?.storage === sizeOf(volume)) continue;
    harness.change(resources.persistentvolumeclaims, volume.metadata.name, ({ status }) =>
      Object.assign(status ?? {}, { capacity: { storage: sizeOf(volume) } }),
    );
  }
};

const growth: Operation<'expansion' | 'rollout'> = {
  start: async (life) => {
    const { harness } = life;
    harness.store.onChange(({ object }) => {
      if (object.kind === 'PersistentVolumeClaim') queueMicrotask(() => expandVolumes(harness));
    });
    // The fake etcd 3.6 reports a fixed quota, whereas for 3.5 the one in the spec applies.
    const storage = { size: '1Gi', growUpTo: '8Gi' };
    await startCluster(life, { version: '3.5.35', storage, options: { quotaBackendBytes: GROWN_QUOTA / 2 } });
    const filled = new Set<string>();
    const fill = (): void => {
      for (const { metadata } of harness.volumes.filter(
        (volume) => hasServed(volume) && !filled.has(volume.metadata.name),
      )) {
        filled.add(metadata.name);
        harness.etcd.fill(metadata.uid, BigInt(DATA_BYTES));
      }
    };
    fill();
    // Once all members have had the higher quota, the data may use it.
    let hasGrown = false;
    harness.store.onChange(({ type, object }) => {
      if (object.kind === 'PersistentVolumeClaim') fill();
      hasGrown ||= harness.pods.filter((pod) => quotaOf(pod) === GROWN_QUOTA).length === 3;
      if (hasGrown && type === 'ADDED' && quotaOf(object as Pod) < GROWN_QUOTA)
        harness.violations.push(`${object.metadata.name} starts with a quota that the data may exceed`);
    });
  },
  moments: {
    expansion: ({ quorum }) => quorum?.status?.growth !== undefined,
    rollout: ({ pods }) => pods.some((pod) => quotaOf(pod) === GROWN_QUOTA),
  },
  isDone: ({ pods }) => pods.every((pod) => quotaOf(pod) === GROWN_QUOTA),
  verify: ({ harness }) => {
    assert.deepEqual(harness.volumes.map(sizeOf), ['2Gi', '2Gi', '2Gi']);
    assert.deepEqual(harness.etcdCluster?.status?.growth, { size: '2Gi', quotaBackendBytes: GROWN_QUOTA });
  },
};

export const OPERATIONS = {
  takeover,
  adoption,
  replacement,
  survivor: recovery({ survivor: 'demo-2' }, 'seeding'),
  snapshot: recovery({ source: BACKUP }, 'filling'),
  growth,
};

type Name = keyof typeof OPERATIONS;

/** An operation, and the moment in it at which the event comes. */
export type Moment = { [N in Name]: readonly [N, keyof (typeof OPERATIONS)[N]['moments'] | 'end'] }[Name];
