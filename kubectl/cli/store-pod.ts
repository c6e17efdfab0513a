/** The flags and the placement of the temporary Pods that read from a backup store. */

import type { Pod } from 'kubernetes-types/core/v1.js';
import { proxyUrlProblem } from '../../api/backup/proxy-url.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import type { EtcdSnapshotSpec, EtcdSnapshotStoreProxy } from '../../api/generated/etcdsnapshot.gen.ts';
import { type HelperSource, helperSource } from '../../api/helper-pod.ts';
import { LABELS } from '../../api/names.ts';
import { withoutDefaultIDs } from '../../api/user-ids.ts';
import { type Resource, resources } from '../../runtime/ports/kube.ts';
import { RUNTIME, SYSTEM_NAMESPACE } from '../advice/actions.ts';
import { isArchiverOf } from '../cluster/archive.ts';
import { ifKnown } from '../cluster/observed.ts';
import type { CommandArgs, CommandContext } from './command.ts';
import { CommandError } from './command-error.ts';
import { createReader, type Reader, readAll, tryRead } from './read.ts';

export const STORE_POD_OPTIONS = [
  { flags: '--image <image>', description: 'Operator image to use instead of the one that wrote the backup' },
  { flags: '--store-proxy <url>', description: 'HTTP proxy to use instead of that of the backup (empty for none)' },
  // Opt-in, because a tenant chooses the store and would see the node's token in every request.
  {
    flags: '--node-identity',
    description: "Authenticate with the node's cloud identity (only for a store that you trust)",
  },
];

type StoreProxy = EtcdSnapshotStoreProxy | undefined;

/** Replaces the recorded proxy, which may have changed since the backup was stored. An empty URL removes it. */
const selectProxy = (recorded: StoreProxy, url: string | undefined): StoreProxy => {
  if (url === undefined) return recorded;
  if (url === '') return undefined;
  const problem = proxyUrlProblem(url);
  if (problem !== undefined) throw new CommandError(`--store-proxy ${problem}.`);
  return { ...recorded, url };
};

/** A ReadWriteOnce volume that a Pod has mounted, as an archiver always has, cannot be attached to another node. */
const findVolumeNode = async (
  reader: Reader,
  namespace: string,
  name: string,
  pods: readonly Pod[],
): Promise<string | undefined> => {
  const holder = pods.find(
    ({ spec, status }) =>
      status?.phase === 'Running' && spec?.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === name),
  );
  if (holder === undefined) return undefined;
  const ref = { resource: resources.persistentvolumeclaims, namespace, name };
  const claim = await tryRead('the volume', 'get persistentvolumeclaims', reader.kube.get(ref, reader));
  return ifKnown(claim)?.spec?.accessModes?.includes('ReadWriteMany') ? undefined : holder.spec?.nodeName;
};

type StorePod = {
  readonly cluster: string;
  readonly destination: EtcdSnapshotSpec['destination'];
  /** The settings with which the backup was written, because users cannot read the operator's Deployment. */
  recorded(
    archiver: Pod | undefined,
  ): { readonly agentImage?: string | undefined; readonly storeProxy?: StoreProxy } | undefined;
  build(
    settings: { image: string; nodeIdentity: boolean; storeProxy: StoreProxy; nodeName: string | undefined },
    member: HelperSource | undefined,
  ): Pod;
};

/** Builds the Pod from {@link STORE_POD_OPTIONS} and what is left of the cluster, which need not be running. */
export const buildStorePod = async (
  ctx: CommandContext,
  options: CommandArgs['options'],
  { cluster, destination, recorded, build }: StorePod,
): Promise<Pod> => {
  const connection = await ctx.connect();
  const { kube, namespace, kubectl } = connection;
  const reader = createReader(connection, ctx);
  const [quorum, members, listed] = await Promise.all([
    tryRead(
      'the EtcdQuorum',
      'get etcdquorums',
      kube.get({ resource: resources.etcdquorums as Resource<EtcdQuorum>, namespace, name: cluster }, reader),
    ),
    readAll(reader, resources.etcdmembers as Resource<EtcdMember>, namespace),
    // Without a selector, because the archiver of another cluster may hold the same volume.
    tryRead('the Pods', 'list pods', kube.list(resources.pods, { namespace, ...reader })),
  ]);
  const pods = ifKnown(listed)?.items ?? [];
  const archiver = pods.find(isArchiverOf(cluster));
  const { agentImage = '', storeProxy } = recorded(archiver) ?? {};
  const settings = {
    image: (options.image as string | undefined) ?? agentImage,
    nodeIdentity: options.nodeIdentity === true,
    storeProxy: selectProxy(storeProxy, options.storeProxy as string | undefined),
    nodeName: destination.pvc && (await findVolumeNode(reader, namespace, destination.pvc.claimName, pods)),
  };
  const pod = build(settings, helperSource(cluster, members, ifKnown(quorum)));
  if (settings.image === '') {
    throw new CommandError(
      `The operator image is not recorded. Specify it with --image. To find it: ${kubectl(`get deployment/${RUNTIME} -o wide`, SYSTEM_NAMESPACE)}`,
    );
  }
  const member = pods.find(
    ({ metadata: { labels = {} } }) => labels[LABELS.cluster] === cluster && LABELS.incarnation in labels,
  );
  // Without a Pod to compare with, the image's user or one that the platform assigns is the safe choice.
  return pod.spec === undefined ? pod : { ...pod, spec: withoutDefaultIDs(pod.spec, (archiver ?? member)?.spec) };
};
