/** What people commit and what platforms do, as the steps of a sequence. Each takes a number that selects a variant. */
import { applyMergePatch } from '../../../kubectl/util/merge-patch.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import type { Patch } from '../../bad-commits/row.ts';
import { BAD_COMMITS, type BadCommit, specAfter } from '../../bad-commits/table.ts';
import { createCa } from '../../e2e/own-secrets.ts';
import type { Cluster } from '../bad-commits/cluster.ts';
import { ISOLATING_OPTIONS, isHarmed, MIRROR } from '../bad-commits/platform.ts';
import { CLUSTER } from '../harness.ts';
import { fullTls, reissueCertificates } from '../security/tls-secrets.ts';

export type Mistake = Pick<BadCommit, 'name' | 'field' | 'value' | 'with' | 'names'>;

/** Every row of the table of bad commits that a plain cluster accepts and reports as Stalled, and that a revert undoes. */
export const MISTAKES: readonly Mistake[] = [
  ...BAD_COMMITS.filter(
    ({ on, ends, field = 'a policy', secret, wayBack }) =>
      (ends.is === 'rolled back' || (ends.is === 'held back' && ends.by === 'Stalled')) &&
      (on ?? secret ?? wayBack) === undefined &&
      // A later good commit of these fields would not merely replace the mistake.
      !/^(a policy|storage|version|replicas|tls|auth|recovery|takeover)\b/.test(field),
  ),
  { name: 'etcd runs but never serves', field: 'options', value: ISOLATING_OPTIONS, names: 'spec.options' },
];

export type World = {
  readonly cluster: Cluster;
  readonly isInMemory: boolean;
  /** The manifest without its mistake. */
  good: Patch;
  mistake: Mistake | undefined;
  isPaused: boolean;
  lostNode: string | undefined;
  /** Whether the record of the current revision was deleted with the EtcdQuorum while the spec differed from it. */
  hasLostRecord: boolean;
};

export const commit = (world: World, patch: Patch = {}): void => {
  world.hasLostRecord ||= world.cluster.harness.quorum?.status?.servedSettings === undefined;
  const good = applyMergePatch(world.good, patch);
  const spec = world.mistake === undefined ? good : specAfter(good, world.mistake as BadCommit, '');
  if (world.cluster.apply(world.isPaused ? { ...spec, replicas: 0 } : spec) === '') world.good = good;
};

const nth = <T>(items: readonly T[], n: number): T | undefined => items[n % items.length];

/** In-memory data survives the loss of one member of a whole cluster, and nothing more. */
const mayLoseMember = ({ cluster, isInMemory, mistake, lostNode }: World): boolean =>
  !isInMemory || (cluster.isSettled() && cluster.harness.size >= 3 && (mistake ?? lostNode) === undefined);

const onPod =
  (act: (world: World, pod: string) => void) =>
  (world: World, n: number): void => {
    const running = world.cluster
      .memberPods()
      .filter(({ spec, metadata }) => spec?.nodeName && !metadata.deletionTimestamp);
    const pod = nth(running, n);
    if (pod !== undefined && mayLoseMember(world)) act(world, pod.metadata.name);
  };

const NEXT_VERSION: Readonly<Record<string, string>> = { '3.5.35': '3.6.16', '3.6.16': '3.7.3', '3.7.3': '3.7.4' };

const COMMITS = {
  mistake: (world, n) => {
    world.mistake = nth(MISTAKES, n);
    // A member without peers serves with it, after which it is the current revision.
    if (
      world.mistake?.value === ISOLATING_OPTIONS &&
      (world.good.replicas === 1 || world.cluster.memberPods().length === 1)
    )
      world.mistake = undefined;
    commit(world);
  },
  revert: (world) => {
    world.mistake = undefined;
    commit(world);
  },
  option: (world, n) => commit(world, { options: { snapshotCount: 20_000 + (n % 3) } }),
  cpu: (world, n) => commit(world, { resources: { requests: { cpu: `${200 + (n % 3)}m` } } }),
  label: (world, n) => commit(world, { podMetadata: { labels: { team: `t${n % 3}` } } }),
  upgrade: (world) => commit(world, { version: NEXT_VERSION[String(world.good.version)] ?? world.good.version }),
  tls: (world) => commit(world, { tls: fullTls }),
  scale: (world, n) =>
    commit(world, {
      replicas: nth(world.isInMemory || world.mistake?.value === ISOLATING_OPTIONS ? [3, 5] : [1, 3, 5], n),
    }),
  pause: (world) => {
    world.isPaused = !world.isPaused && !world.isInMemory;
    commit(world);
  },
  rotate: ({ cluster }, n) => reissueCertificates(cluster.harness, createCa(`clients-${n}`), createCa(`peers-${n}`)),
  restore: ({ cluster }) => {
    const { harness } = cluster;
    const source = cluster.memberPods().find((pod) => pod.status?.containerStatuses?.[0]?.ready && !isHarmed(pod));
    if (source === undefined || harness.restores.length > 0) return;
    harness.etcd.copyDisk(harness.kubelet.diskOf(source.metadata.name), 'pvc://backups/one.db');
    harness.restore('back', 'one.db');
  },
} satisfies Record<string, (world: World, n: number) => void>;

const EVENTS = {
  losePod: onPod(({ cluster }, pod) => cluster.harness.remove(resources.pods, pod)),
  evictPod: onPod(({ cluster }, pod) => cluster.harness.kubelet.evict(pod)),
  killEtcd: onPod(({ cluster }, pod) => cluster.harness.kubelet.kill(pod)),
  loseAllPods: ({ cluster, isInMemory }) => {
    for (const { metadata } of isInMemory ? [] : cluster.memberPods())
      cluster.harness.remove(resources.pods, metadata.name);
  },
  loseNode: (world, n) => {
    const { kubelet } = world.cluster.harness;
    if (world.lostNode !== undefined) kubelet.restoreNode(world.lostNode);
    world.lostNode = world.lostNode === undefined && !world.isInMemory ? `node-${n % 3}` : undefined;
    if (world.lostNode !== undefined) kubelet.loseNode(world.lostNode);
  },
  crashController: ({ cluster }, n) => cluster.harness.crashFor((n % 3) * 20_000),
  stopCrossplane: ({ cluster }) => cluster.harness.crossplane.stop(),
  deleteObject: (world, n) => {
    const { harness } = world.cluster;
    const objects: readonly [readonly [Resource, string], ...(readonly [Resource, string])[]] = [
      [resources.etcdquorums, CLUSTER],
      [resources.poddisruptionbudgets, CLUSTER],
      [resources.services, `${CLUSTER}-client`],
      [resources.etcdmembers, `${CLUSTER}-${n % 3}`],
    ];
    const [resource, name] = nth(objects, n) ?? objects[0];
    if (harness.get(resource, name) === undefined || !mayLoseMember(world)) return;
    world.hasLostRecord ||= resource === resources.etcdquorums && !world.cluster.isSettled();
    harness.remove(resource, name);
  },
  demandLimits: (world) => {
    world.cluster.platform.demandsMemoryLimits = true;
    commit(world, { resources: { limits: { memory: '1Gi' } } });
  },
  removeImage: (world) => {
    world.cluster.platform.hasOnlyMirror = true;
    commit(world, { image: { repository: MIRROR } });
  },
} satisfies Record<string, (world: World, n: number) => void>;

export const ACTIONS = { ...COMMITS, ...EVENTS };
export type Action = keyof typeof ACTIONS;
