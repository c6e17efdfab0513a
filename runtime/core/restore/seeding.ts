/**
 * Builds the Pod that fills the volume of a new incarnation before its member starts. The Pod restores a stored snapshot under
 * the new name. From the data of a survivor it makes a snapshot first. It never writes to the source.
 */

import type { Container, Pod, ResourceRequirements, Volume, VolumeMount } from 'kubernetes-types/core/v1.js';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import {
  ANNOTATIONS,
  CONTAINER,
  clusterLabels,
  DATA_MOUNT,
  DATA_VOLUME,
  incarnationName,
  LABELS,
  peerURL,
  SEED_ENDING,
  SEED_ROLE,
  seedOf,
} from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { compare } from '../../../api/quantity.ts';
import type { MemoryFill, SeedSource } from '../cluster/steps.ts';
import { controlledBy } from '../pods/member-pod.ts';
import { PRIVATE_CLIENT, privateEtcdCommand, restoreCommand } from '../pods/private-etcd.ts';
import { seedAffinity } from '../pods/scheduling.ts';
import { type Installation, trustedEtcdImage } from '../store/installation.ts';
import type { StoreLocation } from '../store/location.ts';
import { storeAccess, storeOf } from '../store/stores.ts';

/**
 * How to start the agent from the runtime's image. Snapshots stream through it, and each buffer is garbage at once. V8 collects
 * garbage when it reaches some multiple of the semi-space. A small semi-space therefore needs less memory, and is faster, as it
 * fits into the processor's caches.
 */
export const AGENT = ['/usr/local/bin/node', '--max-semi-space-size=2', '/opt/etcd-operator/lib/agent.mjs'] as const;

/**
 * How much is added to the revision of restored data. Clients may have seen the revisions of lost writes. If etcd used these
 * revisions again, watchers would miss events, and caches would keep data that no longer exists. No cluster loses this many
 * revisions.
 */
export const REVISION_BUMP = 1_000_000_000n;

/**
 * How much to add to data that ends at `revision`, if the lost cluster is known to have reached `known`. An old snapshot of a
 * busy cluster may lack more revisions than {@link REVISION_BUMP}.
 */
export const bumpOver = (known: bigint | undefined, revision: bigint): bigint =>
  REVISION_BUMP + (known !== undefined && known > revision ? known - revision : 0n);

/**
 * Whether restored data answers at a revision that no client has `seen`. Do not add the revision of the snapshot to the bump: etcdutl adds
 * the bump to the highest revision that a key in the database has. An empty cluster has revision 1 but no key, and could never be restored.
 */
export const isBeyond = (observed: bigint, { answered, bump }: { readonly answered: bigint; readonly bump: bigint }) =>
  answered >= bump && answered > observed;

export type Seeding = {
  readonly namespace: string;
  readonly member: string;
  readonly spec: EtcdMemberSpec;
  /** Token of the incarnation whose volume is filled. */
  readonly token: string;
  /** etcd's initial-cluster-token for the new cluster. It has to be new, since etcd derives the cluster ID from it. */
  readonly clusterToken: string;
  readonly source: SeedSource;
  /** See {@link bumpOver}. */
  readonly bump: bigint;
  /** Secret with root's password, if etcd asks for passwords. */
  readonly credentials: string | undefined;
  readonly agentImage: string;
  readonly installation: Installation;
  readonly clusterUID: string | undefined;
  /** See {@link restoreRecord}. */
  readonly madeFrom?: string | undefined;
};

/** Shows whether a claim has changed since the Pod was made that restores its snapshot. It has names of Secrets, not their content. */
export const restoreRecord = (location: StoreLocation, restartHash: string): string =>
  JSON.stringify([location, restartHash]);

/** The environment variable that tells the agent what to restore, as JSON. It has no secrets. */
export const RESTORE_ORDER = 'ETCD_OPERATOR_RESTORE';

export const seedPodName = (member: string, token: string): string => seedOf(incarnationName(member, token));

/** Whether a Pod only fills a volume. Such a Pod has no clients and no peers, so it takes no write and no vote. */
export const isSeedPod = ({ name }: { readonly name: string }): boolean => name.endsWith(SEED_ENDING);

/** Folder for all intermediate files. It is on the new volume, beside the data directory. */
const WORK = `${DATA_MOUNT}/recovery`;
const SOURCE_MOUNT = '/source';
const SOURCE_VOLUME = 'source';

const AGENT_RESOURCES = {
  requests: { cpu: '50m', memory: '64Mi' },
  // Measured: 170 MiB with a database of any size, encrypted or not, since buffers wait for garbage collection.
  limits: { memory: '512Mi' },
} as const;

/** A ResourceQuota on `limits.cpu` refuses a Pod in which any container lacks that limit, so the agent gets the one of etcd. */
const agentResourcesFor = ({ template }: EtcdMemberSpec): ResourceRequirements => {
  const cpu = template.spec.containers.find(({ name }) => name === CONTAINER)?.resources?.limits?.cpu;
  if (cpu === undefined) return AGENT_RESOURCES;
  const { requests, limits } = AGENT_RESOURCES;
  return { requests: compare(cpu, requests.cpu) < 0 ? { ...requests, cpu } : requests, limits: { ...limits, cpu } };
};

type Agent = (step: string, args: readonly string[], mounts: Container['volumeMounts']) => Container;
type Server = (step: string, command: readonly string[], mounts?: VolumeMount[]) => Container;

type Filled = {
  readonly steps: readonly Container[];
  readonly volumes: readonly Volume[];
};

const DATA = { name: DATA_VOLUME, mountPath: DATA_MOUNT };

const rootLogin = (credentials: string): NonNullable<Container['env']> => [
  { name: 'ETCD_USERNAME', value: 'root' },
  { name: 'ETCD_PASSWORD', valueFrom: { secretKeyRef: { name: credentials, key: 'password' } } },
];

/** Also gives the agent root's former passwords, since the data may be older than the present password. */
const formerRootLogin = (credentials: string): NonNullable<Container['env']> => [
  ...rootLogin(credentials),
  {
    name: 'ETCD_FORMER_PASSWORDS',
    valueFrom: { secretKeyRef: { name: credentials, key: 'former', optional: true } },
  },
];

/**
 * Sets the member's own quota. With the default quota, a larger database would raise an alarm, and the restored data would keep
 * it.
 */
const quotaOption = ({ options }: EtcdMemberSpec): readonly string[] =>
  options?.quotaBackendBytes === undefined ? [] : [`--quota-backend-bytes=${options.quotaBackendBytes}`];

const fromSurvivor = (
  { spec, credentials }: Seeding,
  source: Extract<SeedSource, { from: 'survivor' }>,
  { agent, server }: Builders,
): Filled => {
  // Only the mount is read-only. If the volume itself were attached read-only, its file system could not replay its journal.
  const old = { name: SOURCE_VOLUME, mountPath: SOURCE_MOUNT, readOnly: true };
  const save = agent('save', ['--endpoint', PRIVATE_CLIENT, '--work', WORK, '--cluster-id', source.clusterID], [DATA]);
  const copy = { name: source.volume, dataDirectory: `${WORK}/copy` };
  return {
    steps: [
      agent('copy', ['--from', `${SOURCE_MOUNT}/${source.volume}`, '--work', WORK], [old, DATA]),
      {
        // This etcd runs on the copy, beside the steps that follow. --force-new-cluster removes all other members from its
        // data, so it must never meet them: it listens only inside this Pod, and ends with it.
        ...server('survivor', privateEtcdCommand(copy, '--force-new-cluster', ...quotaOption(spec))),
        restartPolicy: 'Always',
      },
      credentials === undefined ? save : { ...save, env: rootLogin(credentials) },
    ],
    volumes: [{ name: SOURCE_VOLUME, persistentVolumeClaim: { claimName: source.volume } }],
  };
};

/**
 * Opens the snapshot in an etcd of its own. It keeps the original revisions, so that its hash and number of keys can be
 * compared with those from the time of the snapshot.
 */
const openedData = (
  { spec, credentials }: Pick<Seeding, 'spec'> & Partial<Pick<Seeding, 'credentials'>>,
  { agent, server }: Builders,
): readonly Container[] => {
  const copy = { name: 'opened', dataDirectory: `${WORK}/opened` };
  return [
    server('unpack', restoreCommand({ ...copy, snapshot: `${WORK}/snapshot.db` })),
    { ...server('opened', privateEtcdCommand(copy, ...quotaOption(spec))), restartPolicy: 'Always' },
    {
      ...agent('check', ['--endpoint', PRIVATE_CLIENT, '--work', WORK], [DATA]),
      ...(credentials === undefined ? {} : { env: formerRootLogin(credentials) }),
    },
  ];
};

const fromSnapshot = (
  of: Pick<Seeding, 'spec' | 'installation'> & Partial<Pick<Seeding, 'credentials'>>,
  source: Extract<SeedSource, { from: 'snapshot' }>,
  { agent, server }: Builders,
  work: string = WORK,
  on: VolumeMount = DATA,
): Filled => {
  const store = storeAccess(source.location, true, of.installation);
  const { location, opened, sha256 } = source;
  const order = {
    source: location,
    version: of.spec.version,
    ...present({ opened, sha256 }),
  };
  return {
    steps: [
      {
        ...agent('fetch', ['--work', work], [on, ...store.mounts]),
        env: [{ name: RESTORE_ORDER, value: JSON.stringify(order) }, ...store.env],
      },
      ...(opened === true ? openedData(of, { agent, server }) : []),
    ],
    volumes: store.volumes,
  };
};

type Builders = { readonly agent: Agent; readonly server: Server };

const builders = (
  { spec, agentImage }: Pick<Seeding, 'spec' | 'agentImage'>,
  agentResources: ResourceRequirements,
  /** Absent: the image that the members run, which the claim can choose. */
  trustedImage?: string,
): Builders => {
  const etcd = spec.template.spec.containers.find((container) => container.name === CONTAINER);
  const image = trustedImage ?? etcd?.image;
  const { securityContext } = etcd ?? {};
  const common = {
    imagePullPolicy: 'IfNotPresent',
    ...present({ securityContext }),
    terminationMessagePolicy: 'FallbackToLogsOnError',
  } as const;
  return {
    agent: (step, args, mounts) => ({
      name: step,
      image: agentImage,
      command: [...AGENT, step, ...args],
      resources: agentResources,
      ...common,
      volumeMounts: mounts ?? [],
    }),
    server: (step, command, mounts = [DATA]) => ({
      name: step,
      ...present({ image }),
      command: [...command],
      ...(etcd?.resources === undefined ? {} : { resources: etcd.resources }),
      ...common,
      volumeMounts: mounts,
    }),
  };
};

type Restored = Pick<Seeding, 'namespace' | 'member' | 'spec' | 'token' | 'clusterToken' | 'bump'>;

/** etcd's own program, of the version that is to start on what it makes in `work`. */
const restoring = (
  { namespace, member, spec, token, clusterToken, bump }: Restored,
  work: string,
): readonly string[] => {
  const name = incarnationName(member, token);
  const peer = peerURL(spec.clusterName, namespace, name, spec.tls?.peer === undefined ? 'http' : 'https');
  return restoreCommand(
    { name, dataDirectory: `${work}/restored`, snapshot: `${work}/snapshot.db`, peer },
    `--initial-cluster-token=${clusterToken}`,
    `--bump-revision=${bump}`,
    '--mark-compacted',
  );
};

/**
 * The account by which the store recognises the Pod. None for a member in memory: its own Pod, which has no account, has to
 * fetch the same snapshot again. So that must fail here, while it does no harm.
 */
const accountOf = ({ source, spec }: Seeding): string | undefined =>
  source.from === 'snapshot' && spec.volumeClaimTemplate !== undefined
    ? storeOf(source.location).access.serviceAccountName
    : undefined;

export const seedPod = (of: Seeding): Pod => {
  const { spec, member, token, namespace, source } = of;
  const { metadata, spec: pod } = spec.template;
  const name = incarnationName(member, token);
  const serviceAccountName = accountOf(of);
  const trustedImage = serviceAccountName === undefined ? undefined : trustedEtcdImage(of.installation, spec.version);
  const { agent, server } = builders(of, agentResourcesFor(spec), trustedImage);
  const filled =
    source.from === 'survivor'
      ? fromSurvivor(of, source, { agent, server })
      : fromSnapshot(of, source, { agent, server });
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: seedPodName(member, token),
      namespace,
      labels: {
        ...metadata.labels,
        ...clusterLabels(spec.clusterName),
        // Another name than "etcd", which the Services and /scale select: this Pod must not count as a member.
        'app.kubernetes.io/name': 'etcd-seed',
        [LABELS.member]: member,
        [LABELS.role]: SEED_ROLE,
      },
      annotations: {
        [ANNOTATIONS.clusterUID]: of.clusterUID ?? '',
        ...present({ [ANNOTATIONS.restoring]: of.madeFrom }),
      },
      ...(of.clusterUID === undefined ? {} : { ownerReferences: [controlledBy(spec.clusterName, of.clusterUID)] }),
    },
    spec: {
      // The cloud's webhook mounts the token for the store. The Kubernetes token is not needed.
      ...present({ serviceAccountName }),
      // After a failure, another Pod begins with the first step. A restarted step would fail: etcdutl refuses a directory that
      // exists.
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: 10,
      ...present({
        securityContext: pod.securityContext,
        nodeSelector: pod.nodeSelector,
        affinity: seedAffinity(spec.template),
        tolerations: pod.tolerations,
        priorityClassName: pod.priorityClassName,
        imagePullSecrets: pod.imagePullSecrets,
      }),
      initContainers: [...filled.steps, server('restore', restoring(of, WORK))],
      containers: [agent('report', ['--work', WORK, '--to', `${DATA_MOUNT}/${name}`], [DATA])],
      volumes: [
        ...filled.volumes,
        // A member in memory keeps nothing from this Pod: its own Pod restores the data again. This Pod only tests that it
        // works.
        spec.volumeClaimTemplate === undefined
          ? { name: DATA_VOLUME, emptyDir: {} }
          : { name: DATA_VOLUME, persistentVolumeClaim: { claimName: name } },
      ],
    },
  };
};

export const PLACE_STEP = 'place';
const MEMORY_WORK = '/recovery';
const MEMORY_WORK_VOLUME = 'recovery';

/**
 * Steps that run before etcd in the Pod of a member in memory. They work on the node's disk, which keeps its data when the node
 * restarts. There they record that the data was put in place. Without this record, a restart would restore the old data again
 * under the identity of a member that has voted since.
 */
export const memoryFill = (
  of: Restored & Pick<Seeding, 'agentImage' | 'installation'> & Pick<MemoryFill, 'location' | 'sha256'>,
): { readonly steps: readonly Container[]; readonly volumes: readonly Volume[] } => {
  const { spec, member, token, location, sha256 } = of;
  const work = { name: MEMORY_WORK_VOLUME, mountPath: MEMORY_WORK };
  const etcd = spec.template.spec.containers.find(({ name }) => name === CONTAINER);
  // Data that a step writes into memory counts towards its memory limit, so the agent gets the limit of etcd.
  const { agent, server } = builders(of, etcd?.resources ?? AGENT_RESOURCES);
  const fetched = fromSnapshot(of, { from: 'snapshot', location, sha256 }, { agent, server }, MEMORY_WORK, work);
  const to = `${DATA_MOUNT}/${incarnationName(member, token)}`;
  return {
    steps: [
      ...fetched.steps,
      server('restore', restoring(of, MEMORY_WORK), [work]),
      agent(PLACE_STEP, ['--work', MEMORY_WORK, '--to', to], [DATA, work]),
    ],
    volumes: [...fetched.volumes, { name: MEMORY_WORK_VOLUME, emptyDir: {} }],
  };
};

/** What the agent found and saved. A Pod that has filled its volume ends with this as its termination message. */
export type SeedReport = {
  /** Revision of the data. For a survivor it includes all writes in its log. */
  readonly revision: bigint;
  /** SHA-256 of the snapshot, as verified when it was saved. */
  readonly sha256: string;
  readonly snapshotBytes: number;
  /** When a stored snapshot was taken, RFC 3339. */
  readonly takenAt?: string;
  /** What etcd found in the data, if it has opened it. */
  readonly opened?:
    | {
        readonly keys: bigint;
        readonly etcdVersion: string | undefined;
        readonly clusterID: string | undefined;
        readonly hash: string | undefined;
      }
    | undefined;
};

const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

/** Reads the report of the agent. Undefined if the message is not one. */
export const seedReport = (message: string): SeedReport | undefined => {
  let said: unknown;
  try {
    said = JSON.parse(message);
  } catch {
    return undefined;
  }
  if (typeof said !== 'object' || said === null) return undefined;
  const { revision, sha256, snapshotBytes, takenAt, keys, version, clusterID, hash } = said as Record<string, unknown>;
  const opened =
    typeof keys === 'string' && /^\d{1,19}$/.test(keys)
      ? { keys: BigInt(keys), etcdVersion: textOf(version), clusterID: textOf(clusterID), hash: textOf(hash) }
      : undefined;
  return typeof revision === 'string' &&
    /^\d{1,19}$/.test(revision) &&
    typeof sha256 === 'string' &&
    /^[0-9a-f]{64}$/.test(sha256) &&
    typeof snapshotBytes === 'number'
    ? {
        revision: BigInt(revision),
        sha256,
        snapshotBytes,
        ...(typeof takenAt === 'string' ? { takenAt } : {}),
        ...present({ opened }),
      }
    : undefined;
};
