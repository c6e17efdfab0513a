/** What people commit and what platforms do, as the steps of a sequence. Each takes a number that selects a variant. */

import { type Resource, resources } from '../../../../runtime/ports/kube.ts';
import { createCa } from '../../../e2e/support/own-secrets.ts';
import type { Patch } from '../../../tools/bad-commits/row.ts';
import { reissueCertificates } from '../../certificates/tls-secrets.ts';
import { CLUSTER } from '../../support/harness.ts';
import type { Cluster } from '../bad-commits/cluster.ts';
import { isHarmed, MIRROR } from '../bad-commits/platform.ts';
import { EDITS, type Edit, isIsolating, type Manifest, nth, patched, specOf } from './edits.ts';

export type World = {
  readonly cluster: Cluster;
  manifest: Manifest;
  lostNode: string | undefined;
  /** Whether the record of the current revision was deleted with the EtcdQuorum while the spec differed from it. */
  hasLostRecord: boolean;
};

/** Applies the manifest. A good change that the API server refuses is forgotten. */
export const commit = (world: World, wanted: Manifest): void => {
  const { cluster, manifest } = world;
  world.hasLostRecord ||= cluster.harness.quorum?.status?.servedSettings === undefined;
  // A member without peers serves with that mistake, after which it is the current revision.
  const isAlone = wanted.good.replicas === 1 || cluster.memberPods().length === 1;
  const next = isAlone && isIsolating(wanted) && !isIsolating(manifest) ? EDITS.revert(wanted) : wanted;
  world.manifest = cluster.apply(specOf(next)) === '' ? next : { ...next, good: manifest.good };
};

/** In-memory data survives the loss of one member of a whole cluster, and nothing more. */
const mayLoseMember = ({ cluster, manifest: { isInMemory, mistake }, lostNode }: World): boolean =>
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

type Act = (world: World, n: number) => void;

const COMMITS = {
  ...(Object.fromEntries(
    Object.entries(EDITS).map(
      ([name, edit]) => [name, (world, n) => commit(world, edit(world.manifest, n))] as [string, Act],
    ),
  ) as Record<Edit, Act>),
  rotate: ({ cluster }, n) => reissueCertificates(cluster.harness, createCa(`clients-${n}`), createCa(`peers-${n}`)),
  restore: ({ cluster }) => {
    const { harness } = cluster;
    const source = cluster.memberPods().find((pod) => pod.status?.containerStatuses?.[0]?.ready && !isHarmed(pod));
    if (source === undefined || harness.restores.length > 0) return;
    harness.etcd.copyDisk(harness.kubelet.diskOf(source.metadata.name), 'pvc://backups/one.db');
    harness.restore('back', 'one.db');
  },
} satisfies Record<string, Act>;

/** Commits what the platform now demands. It stays in the manifest even if a mistake there gets this commit refused. */
const adapt = (world: World, patch: Patch): void => {
  world.manifest = patched(world.manifest, patch);
  commit(world, world.manifest);
};

const EVENTS = {
  losePod: onPod(({ cluster }, pod) => cluster.harness.remove(resources.pods, pod)),
  evictPod: onPod(({ cluster }, pod) => cluster.harness.kubelet.evict(pod)),
  killEtcd: onPod(({ cluster }, pod) => cluster.harness.kubelet.kill(pod)),
  loseAllPods: ({ cluster, manifest: { isInMemory } }) => {
    for (const { metadata } of isInMemory ? [] : cluster.memberPods())
      cluster.harness.remove(resources.pods, metadata.name);
  },
  loseNode: (world, n) => {
    const { kubelet } = world.cluster.harness;
    if (world.lostNode !== undefined) kubelet.restoreNode(world.lostNode);
    world.lostNode = world.lostNode === undefined && !world.manifest.isInMemory ? `node-${n % 3}` : undefined;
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
    adapt(world, { resources: { limits: { memory: '1Gi' } } });
  },
  removeImage: (world) => {
    world.cluster.platform.hasOnlyMirror = true;
    adapt(world, { image: { repository: MIRROR } });
  },
} satisfies Record<string, Act>;

export const ACTIONS = { ...COMMITS, ...EVENTS };
export type Action = keyof typeof ACTIONS;
