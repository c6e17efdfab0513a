/**
 * Builds the seed Pod, which fills the volume of a new incarnation before its member starts. The Pod restores a
 * snapshot under the new member name, after first taking one if the source is a survivor. It never writes to the
 * source.
 */

import type { Container, Pod, ResourceRequirements, Volume, VolumeMount } from 'kubernetes-types/core/v1.js';
import { withDiskSpace } from '../../../api/container-resources.ts';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { helperPod } from '../../../api/helper-pod.ts';
import { foldResources, helperResources } from '../../../api/helper-resources.ts';
import {
  ANNOTATIONS,
  CONTAINER,
  clusterLabels,
  DATA_MOUNT,
  DATA_VOLUME,
  incarnationName,
  LABELS,
  peerURL,
  SEED_ROLE,
  SEED_SUFFIX,
  seedPodNameFor,
} from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import { amount, decimal, ifValid, matching, object, oneOf, type Reader, text } from '../agent-report.ts';
import type { MemoryFill, SeedSource } from '../cluster/steps.ts';
import { controlledBy } from '../pods/member-pod.ts';
import { agentTokenOption, PRIVATE_CLIENT, privateEtcdCommand, restoreCommand } from '../pods/private-etcd.ts';
import { seedAffinity } from '../pods/scheduling.ts';
import { withoutToken } from '../store/bucket.ts';
import { type Installation, trustedEtcdImage } from '../store/installation.ts';
import type { StoreIdentity, StoreLocation } from '../store/location.ts';
import { requestVariable } from '../store/request-env.ts';
import { fixedStoreAccess, storeAccess, storeOf } from '../store/stores.ts';

/**
 * The command that starts the agent in the controller's image. Snapshots stream through it in short-lived buffers, and
 * V8 collects garbage at a multiple of the semi-space size. A small semi-space therefore uses less memory, and is
 * faster because it fits into the CPU caches.
 */
export const AGENT_COMMAND = [
  '/usr/local/bin/node',
  '--max-semi-space-size=2',
  '/opt/etcd-operator/lib/agent.mjs',
] as const;

/**
 * The amount added to the revision of restored data. Clients may have seen the revisions of lost writes, and if etcd
 * reused them, watchers would miss events and caches would keep stale data. The value is far above the number of
 * revisions that a cluster normally loses.
 */
export const REVISION_BUMP = 1_000_000_000n;

/**
 * The bump for data that ends at `revision`, given that the lost cluster reached `known`. An old snapshot of a busy
 * cluster may be more than {@link REVISION_BUMP} revisions behind.
 */
export const revisionBump = (known: bigint | undefined, revision: bigint): bigint =>
  REVISION_BUMP + (known !== undefined && known > revision ? known - revision : 0n);

/**
 * Whether the restored data has a revision that no client has seen. The snapshot's revision must not be added to the
 * bump here, because etcdutl adds the bump to the highest revision of any key. An empty cluster is at revision 1 but
 * has no keys, and could then never be restored.
 */
export const isAboveSeenRevisions = (
  observed: bigint,
  { answered, bump }: { readonly answered: bigint; readonly bump: bigint },
) => answered >= bump && answered > observed;

export type Seeding = {
  readonly namespace: string;
  readonly member: string;
  readonly spec: EtcdMemberSpec;
  /** Token of the incarnation whose volume is seeded. */
  readonly token: string;
  /** etcd's initial-cluster-token for the new cluster. It must be new, because etcd derives the cluster ID from it. */
  readonly clusterToken: string;
  readonly source: SeedSource;
  /** See {@link revisionBump}. */
  readonly bump: bigint;
  /** The Secret with the root password, if authentication is enabled. */
  readonly credentials: string | undefined;
  /** Whether root gets the password from `credentials` if a backup accepts none of the known ones. */
  readonly resetRootPassword?: boolean | undefined;
  readonly agentImage: string;
  readonly installation: Installation;
  readonly clusterUID: string | undefined;
  /** See {@link restoreRecord}. */
  readonly createdFrom?: string | undefined;
};

/**
 * A fingerprint for detecting spec changes since the seed Pod was created. It contains Secret names, but no Secret
 * data.
 */
export const restoreRecord = (location: StoreLocation, restartHash: string): string =>
  JSON.stringify([location, restartHash]);

/**
 * The agent itself writes the database that results from an archive, so etcd has to open and hash it. The login that
 * this takes is required, because the controller could not manage the new cluster without that password either.
 */
export const bootstrapSource = (location: StoreLocation): SeedSource => ({
  from: 'snapshot',
  location,
  ...(location.archive === undefined ? {} : { opened: true }),
  ...(location.archive?.closed === true ? { waits: true } : {}),
});

/** The step in which a seed Pod waits for the original to close its archive, with its volume attached and ready. */
export const AWAIT_STEP = 'await';

/** The environment variable that passes the restore request to the agent as JSON. It contains no secrets. */
export const RESTORE_REQUEST_ENV = 'ETCD_OPERATOR_RESTORE';

export const seedPodName = (member: string, token: string): string => seedPodNameFor(incarnationName(member, token));

/** Whether this is a seed Pod, which has no clients or peers and therefore neither accepts writes nor votes. */
export const isSeedPod = ({ name }: { readonly name: string }): boolean => name.endsWith(SEED_SUFFIX);

/** Directory for intermediate files, next to the data directory on the new volume. */
const WORK_DIR = `${DATA_MOUNT}/recovery`;
const SOURCE_MOUNT = '/source';
const SOURCE_VOLUME = 'source';

type Agent = (step: string, args: readonly string[], mounts: Container['volumeMounts']) => Container;
type Server = (step: string, command: readonly string[], mounts?: VolumeMount[]) => Container;

type SeedSteps = {
  readonly steps: readonly Container[];
  readonly volumes: readonly Volume[];
};

const DATA = { name: DATA_VOLUME, mountPath: DATA_MOUNT };

const rootLogin = (credentials: string): NonNullable<Container['env']> => [
  { name: 'ETCD_USERNAME', value: 'root' },
  { name: 'ETCD_PASSWORD', valueFrom: { secretKeyRef: { name: credentials, key: 'password' } } },
];

/** Also passes the former root passwords to the agent, because the data may predate the current one. */
const formerRootLogin = (credentials: string): NonNullable<Container['env']> => [
  ...rootLogin(credentials),
  {
    name: 'ETCD_FORMER_PASSWORDS',
    valueFrom: { secretKeyRef: { name: credentials, key: 'former', optional: true } },
  },
];

/**
 * Applies the member's own quota. With the default quota, a larger database would raise an alarm that would persist in
 * the restored data.
 */
const quotaOption = ({ options }: EtcdMemberSpec): readonly string[] =>
  options?.quotaBackendBytes === undefined ? [] : [`--quota-backend-bytes=${options.quotaBackendBytes}`];

const fromSurvivor = (
  { spec, credentials }: Seeding,
  source: Extract<SeedSource, { from: 'survivor' }>,
  { agent, server }: Builders,
): SeedSteps => {
  // Only the mount is read-only, because a volume that is attached read-only could not replay its file system journal.
  const old = { name: SOURCE_VOLUME, mountPath: SOURCE_MOUNT, readOnly: true };
  // The controller has deleted the original's password, so the data of a copy is opened without it.
  const resets = source.isCopy === true && credentials !== undefined;
  const reset = resets ? ['--reset-root-password'] : [];
  const options = ['--force-new-cluster', ...quotaOption(spec), ...(resets ? [agentTokenOption(WORK_DIR)] : [])];
  const save = agent(
    'save',
    ['--endpoint', PRIVATE_CLIENT, '--work', WORK_DIR, '--cluster-id', source.clusterID, ...reset],
    [DATA],
  );
  const copy = { name: source.volume, dataDirectory: `${WORK_DIR}/copy` };
  return {
    steps: [
      agent('copy', ['--from', `${SOURCE_MOUNT}/${source.volume}`, '--work', WORK_DIR, ...reset], [old, DATA]),
      {
        // This etcd runs on the copy, as a sidecar to the following steps. --force-new-cluster removes all other
        // members from its data, so it must never reach them: it listens only inside this Pod and stops with it.
        ...server('survivor', privateEtcdCommand(copy, ...options)),
        restartPolicy: 'Always',
      },
      credentials === undefined ? save : { ...save, env: rootLogin(credentials) },
    ],
    volumes: [{ name: SOURCE_VOLUME, persistentVolumeClaim: { claimName: source.volume } }],
  };
};

type RootLogin = Partial<Pick<Seeding, 'credentials' | 'resetRootPassword'>>;

/**
 * An in-memory member restores the stored data again in its own Pod, which would bring the old password back after this
 * Pod had accepted the data.
 */
const resetsRootPassword = ({ spec, credentials, resetRootPassword }: Pick<Seeding, 'spec'> & RootLogin): boolean =>
  resetRootPassword === true && credentials !== undefined && spec.volumeClaimTemplate !== undefined;

/**
 * Opens the snapshot in a temporary etcd. The original revisions are kept, so that the hash and key count can be
 * compared with those recorded when the snapshot was taken.
 */
const verificationSteps = (
  of: Pick<Seeding, 'spec'> & RootLogin,
  { agent, server }: Builders,
  loginOptional: boolean,
): readonly Container[] => {
  const { spec, credentials } = of;
  const reset = resetsRootPassword(of) ? ['--reset-root-password'] : [];
  const options = [...quotaOption(spec), ...(loginOptional ? [agentTokenOption(WORK_DIR)] : [])];
  const copy = { name: 'opened', dataDirectory: `${WORK_DIR}/opened` };
  return [
    server('unpack', restoreCommand({ ...copy, snapshot: `${WORK_DIR}/snapshot.db` })),
    { ...server('opened', privateEtcdCommand(copy, ...options)), restartPolicy: 'Always' },
    {
      ...agent('check', ['--endpoint', PRIVATE_CLIENT, '--work', WORK_DIR, ...reset], [DATA]),
      ...(credentials === undefined ? {} : { env: formerRootLogin(credentials) }),
    },
  ];
};

const memoryLimit = (resources: ResourceRequirements | undefined): number =>
  quantityToNumber(resources?.limits?.memory ?? '') ?? Number.POSITIVE_INFINITY;

/** Leaves a container with enough memory alone, because other requests could change a member Pod's QoS class. */
const withFoldMemory = (fetch: Container, spec: EtcdMemberSpec): Container => {
  const resources = foldResources(spec, 'seed');
  return memoryLimit(resources) > memoryLimit(fetch.resources) ? { ...fetch, resources } : fetch;
};

/**
 * An in-memory member's own Pod has to download the snapshot without the store's ServiceAccount. Its seed Pod gets none
 * either, because it is better to fail there, where that does no harm.
 */
const usesStoreIdentity = (spec: EtcdMemberSpec): boolean => spec.volumeClaimTemplate !== undefined;

const fromSnapshot = (
  of: Pick<Seeding, 'spec' | 'installation'> & RootLogin,
  source: Extract<SeedSource, { from: 'snapshot' }>,
  { agent, server }: Builders,
  work: string = WORK_DIR,
  on: VolumeMount = DATA,
  access: typeof storeAccess = storeAccess,
): SeedSteps => {
  const granted = access(source.location, true, of.installation);
  const store = usesStoreIdentity(of.spec) ? granted : withoutToken(granted);
  const { location, sha256 } = source;
  const { opened, loginOptional } = resetsRootPassword(of) ? { opened: true, loginOptional: true } : source;
  const fetch = agent('fetch', ['--work', work], [on, ...store.mounts]);
  const request = {
    source: location,
    version: of.spec.version,
    ...omitUndefined({ opened, loginOptional, sha256 }),
  };
  const env = [requestVariable(RESTORE_REQUEST_ENV, request), ...store.env];
  return {
    steps: [
      ...(source.waits === true ? [{ ...agent(AWAIT_STEP, [], [...store.mounts]), env }] : []),
      { ...(location.archive === undefined ? fetch : withFoldMemory(fetch, of.spec)), env },
      ...(opened === true ? verificationSteps(of, { agent, server }, loginOptional === true) : []),
    ],
    volumes: store.volumes,
  };
};

type Builders = { readonly agent: Agent; readonly server: Server };

const builders = (
  { spec, agentImage }: Pick<Seeding, 'spec' | 'agentImage'>,
  agentResources: ResourceRequirements,
  /** Defaults to the members' image, which the spec can override. */
  trustedImage?: string,
): Builders => {
  const etcd = spec.template.spec.containers.find((container) => container.name === CONTAINER);
  const image = trustedImage ?? etcd?.image;
  const { securityContext } = etcd ?? {};
  const common = {
    imagePullPolicy: 'IfNotPresent',
    ...omitUndefined({ securityContext }),
    terminationMessagePolicy: 'FallbackToLogsOnError',
  } as const;
  return {
    agent: (step, args, mounts) => ({
      name: step,
      image: agentImage,
      command: [...AGENT_COMMAND, step, ...args],
      resources: agentResources,
      ...common,
      volumeMounts: mounts ?? [],
    }),
    server: (step, command, mounts = [DATA]) => ({
      name: step,
      ...omitUndefined({ image }),
      command: [...command],
      ...(etcd?.resources === undefined ? {} : { resources: etcd.resources }),
      ...common,
      volumeMounts: mounts,
    }),
  };
};

type Restored = Pick<Seeding, 'namespace' | 'member' | 'spec' | 'token' | 'clusterToken' | 'bump'>;

/**
 * The etcdutl command that restores the snapshot in `work`, run with the etcd version that will start on the result.
 */
const buildRestoreCommand = (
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

/** The ServiceAccount with which the Pod authenticates to the store. */
const storeIdentity = ({ source, spec }: Seeding): StoreIdentity =>
  source.from === 'snapshot' && usesStoreIdentity(spec) ? storeOf(source.location).access : {};

/** The disk space in which an in-memory member's data is restored: up to three copies, and the write-ahead log. */
const workSize = ({ template }: EtcdMemberSpec): string | undefined => {
  const bytes = quantityToNumber(
    template.spec.volumes?.find(({ name }) => name === DATA_VOLUME)?.emptyDir?.sizeLimit ?? '',
  );
  return bytes === undefined ? undefined : `${Math.ceil((3 * bytes) / 2 ** 20) + 256}Mi`;
};

export const seedPod = (of: Seeding): Pod => {
  const { spec, member, token, namespace, source } = of;
  const name = incarnationName(member, token);
  const { serviceAccountName, labels } = storeIdentity(of);
  const { image } = spec.template.spec.containers.find((container) => container.name === CONTAINER) ?? {};
  const trustedImage =
    serviceAccountName === undefined ? undefined : trustedEtcdImage(of.installation, spec.version, image);
  const { agent, server } = builders(of, helperResources(spec, 'seed'), trustedImage);
  const seedSteps =
    source.from === 'survivor'
      ? fromSurvivor(of, source, { agent, server })
      : fromSnapshot(of, source, { agent, server });
  const pod = helperPod(spec, {
    labels: {
      ...clusterLabels(spec.clusterName),
      // The Services and the scale subresource select the name "etcd", and this Pod must not count as a member.
      'app.kubernetes.io/name': 'etcd-seed',
      [LABELS.member]: member,
      [LABELS.role]: SEED_ROLE,
      ...labels,
    },
    annotations: {
      [ANNOTATIONS.clusterUID]: of.clusterUID ?? '',
      ...omitUndefined({ [ANNOTATIONS.restoring]: of.createdFrom }),
    },
    forMember: { affinity: seedAffinity(spec.template) },
    spec: {
      // A member cannot start until this Pod has run, so it is as urgent as one.
      ...omitUndefined({ serviceAccountName, priorityClassName: spec.template.spec.priorityClassName }),
      terminationGracePeriodSeconds: 10,
      initContainers: [...seedSteps.steps, server('restore', buildRestoreCommand(of, WORK_DIR))],
      containers: [agent('report', ['--work', WORK_DIR, '--to', `${DATA_MOUNT}/${name}`], [DATA])],
      volumes: [
        ...seedSteps.volumes,
        // For an in-memory member this Pod is only a dry run, and the member's own Pod restores the data again.
        spec.volumeClaimTemplate === undefined
          ? { name: DATA_VOLUME, emptyDir: omitUndefined({ sizeLimit: workSize(spec) }) }
          : { name: DATA_VOLUME, persistentVolumeClaim: { claimName: name } },
      ],
    },
  });
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: seedPodName(member, token),
      namespace,
      ...pod.metadata,
      ...(of.clusterUID === undefined ? {} : { ownerReferences: [controlledBy(spec.clusterName, of.clusterUID)] }),
    },
    spec: pod.spec,
  };
};

export const PLACE_STEP = 'place';
const MEMORY_WORK_DIR = '/recovery';
const MEMORY_WORK_VOLUME = 'recovery';

/**
 * The init containers that restore an in-memory member. They work on the node's disk, which survives a reboot, and
 * record there that the data has been put in place. Without that record, a reboot would restore the old data again
 * under the identity of a member that has voted since.
 */
export const memoryFill = (
  of: Restored & Pick<Seeding, 'agentImage' | 'installation'> & Pick<MemoryFill, 'location' | 'sha256'>,
): { readonly steps: readonly Container[]; readonly volumes: readonly Volume[] } => {
  const { spec, member, token, location, sha256 } = of;
  const work = { name: MEMORY_WORK_VOLUME, mountPath: MEMORY_WORK_DIR };
  const etcd = spec.template.spec.containers.find(({ name }) => name === CONTAINER);
  // Data written to the tmpfs counts towards the writing container's memory limit, so the agent gets etcd's limit.
  const { agent, server } = builders(of, etcd?.resources ?? helperResources(spec, 'seed'));
  const fetched = fromSnapshot(
    of,
    { from: 'snapshot', location, sha256 },
    { agent, server },
    MEMORY_WORK_DIR,
    work,
    fixedStoreAccess,
  );
  const to = `${DATA_MOUNT}/${incarnationName(member, token)}`;
  return {
    steps: [
      ...fetched.steps,
      server('restore', buildRestoreCommand(of, MEMORY_WORK_DIR), [work]),
      withDiskSpace(agent(PLACE_STEP, ['--work', MEMORY_WORK_DIR, '--to', to], [DATA, work]), workSize(spec)),
    ],
    volumes: [...fetched.volumes, { name: MEMORY_WORK_VOLUME, emptyDir: {} }],
  };
};

/** The agent's result, which a successful seed Pod writes as its termination message. */
export type SeedReport = {
  /** The revision of the data. For a survivor, this includes all writes in its write-ahead log. */
  readonly revision: bigint;
  /** SHA-256 of the snapshot, as verified when it was saved. */
  readonly sha256: string;
  readonly snapshotBytes: number;
  /** When a stored snapshot was taken, in RFC 3339 format. */
  readonly takenAt?: string;
  /** The cluster that a stored snapshot was taken from, according to its manifest. */
  readonly sourceClusterID?: string;
  /** Set if the archive was closed at this revision. */
  readonly closed?: true;
  /** How the data may differ from what was requested. */
  readonly warning?: string;
  /** What etcd found in the data, if it was opened. */
  readonly opened?:
    | {
        readonly keys: bigint;
        readonly etcdVersion: string | undefined;
        readonly clusterID: string | undefined;
        readonly hash: string | undefined;
      }
    | undefined;
};

const word = ifValid(text(100));

const readFields = object({
  revision: decimal,
  sha256: matching(/^[0-9a-f]{64}$/),
  snapshotBytes: amount,
  takenAt: word,
  closed: ifValid(oneOf([true])),
  warning: ifValid(text(300)),
  clusterID: word,
  keys: ifValid(decimal),
  version: word,
  hash: word,
});

export const readSeedReport: Reader<SeedReport> = (value) => {
  const { revision, clusterID, keys, version, hash, ...rest } = readFields(value);
  const opened = keys === undefined ? undefined : { keys: BigInt(keys), etcdVersion: version, clusterID, hash };
  return { revision: BigInt(revision), ...rest, ...omitUndefined({ sourceClusterID: clusterID, opened }) };
};
