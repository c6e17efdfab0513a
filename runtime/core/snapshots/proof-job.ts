/**
 * Builds the Job for the restore test (proof) of one snapshot. It downloads the snapshot, restores it with `etcdutl`,
 * starts an etcd that only this Pod can reach, and compares the data with the manifest. All files are on an ephemeral
 * volume.
 */

import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Container, PodSpec, Volume } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, DEFAULT_IMAGE_REPOSITORY } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/omit-undefined.ts';
import { PRIVATE_CLIENT, privateEtcdCommand, restoreCommand } from '../pods/private-etcd.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import { type Installation, trustedEtcdImage } from '../store/installation.ts';
import type { StoreLocation } from '../store/location.ts';
import { storeAccess } from '../store/stores.ts';
import { agentJob, RESTRICTED_CONTAINER } from './agent-job.ts';

/** The request for the agent, passed as JSON in its environment. It contains no secrets. */
export type ProofRequest = {
  /** The location of the stored snapshot, with its exact key. */
  readonly source: StoreLocation;
  readonly snapshotUID: string;
  /**
   * The SHA-256 from the EtcdSnapshot's status. The manifest alone is not enough, because it may have been replaced
   * together with the database.
   */
  readonly sha256: string;
};

export const PROOF_REQUEST_ENV = 'ETCD_OPERATOR_PROOF';

/** Container names, which the controller uses to find the failed step in the Pod status. */
export const FETCH = 'fetch';
export const RESTORE = 'restore';
export const SERVE = 'etcd';
export const COMPARE = 'compare';

const VOLUME = 'proof';
const MOUNT = '/proof';
const WORK_DIR = `${MOUNT}/work`;
const RESTORED = { name: 'proof', dataDirectory: `${WORK_DIR}/restored` };
const CLUSTER_TOKEN = '--initial-cluster-token=proof';
/** The file with the key that signs the agent's root token. See {@link proofJob}. */
export const TOKEN_KEY = 'token.key';
const ETCD_COMMAND = privateEtcdCommand(
  RESTORED,
  CLUSTER_TOKEN,
  `--auth-token=jwt,priv-key=${WORK_DIR}/${TOKEN_KEY},sign-method=HS256`,
  // Disable the quota, because a database above it would look like a bad snapshot.
  '--quota-backend-bytes=-1',
  // Skip fsync for speed, because the data is discarded afterwards.
  '--unsafe-no-fsync',
  '--log-level=warn',
);

const BACKOFF_LIMIT = 2;
/** The Job's TTL. The controller normally deletes the Job earlier, as soon as it has recorded the result. */
const TTL_SECONDS = 3_600;

const GIB = 1n << 30n;
/**
 * Space for what etcd adds to the two copies: its preallocated write-ahead log and the pages of the first few writes.
 */
const OVERHEAD_BYTES = 256n << 20n;

/**
 * The volume size for the snapshot, the restored data and the write-ahead log, rounded up because some storage
 * allocates only whole GiB.
 */
export const proofVolumeGiB = (snapshotBytes: bigint): bigint => (2n * snapshotBytes + OVERHEAD_BYTES + GIB - 1n) / GIB;

/** The Job's name, which is valid for snapshot names of up to 58 characters. */
export const proofJobName = (snapshot: string): string => `${snapshot}-test`;

/** Member settings that the restore test's Pod needs too, because it runs the same etcd. */
export type ProofPlacement = Pick<PodSpec, 'nodeSelector' | 'tolerations' | 'imagePullSecrets'> & {
  /** The members' image with its tag. Undefined if no member is left. */
  readonly image?: string | undefined;
  readonly imageVersion?: string | undefined;
  readonly storageClassName?: string | undefined;
  /** In-memory members have no StorageClass that the restore test could use. */
  readonly inMemory: boolean;
  readonly memoryLimit?: string | undefined;
};

export type ProofJobOptions = {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly cluster: string;
  /** The value of the annotation that requested this restore test. */
  readonly request: string;
  readonly source: StoreLocation;
  readonly sha256: string;
  readonly sizeBytes: bigint;
  /** The etcd version that took the snapshot, which is also used to open it. */
  readonly etcdVersion: string;
  readonly placement: ProofPlacement;
  readonly agentImage: string;
  readonly installation: Installation;
};

/** The members' image with the tag of another version. It is from the same repository, so the node can pull it. */
export const etcdImage = ({ image, imageVersion }: ProofPlacement, version: string): string => {
  if (image === undefined) return `${DEFAULT_IMAGE_REPOSITORY}:v${version}`;
  const tag = `:v${imageVersion}`;
  return image.endsWith(tag) ? `${image.slice(0, -tag.length)}:v${version}` : image;
};

const volume = ({ placement, sizeBytes }: ProofJobOptions): Volume => {
  const size = `${proofVolumeGiB(sizeBytes)}Gi`;
  if (placement.inMemory) return { name: VOLUME, emptyDir: { sizeLimit: size } };
  return {
    name: VOLUME,
    ephemeral: {
      volumeClaimTemplate: {
        spec: {
          accessModes: ['ReadWriteOnce'],
          ...omitUndefined({ storageClassName: placement.storageClassName }),
          resources: { requests: { storage: size } },
        },
      },
    },
  };
};

/**
 * The snapshot may require passwords that the controller no longer has. The first step therefore generates a random
 * key, the temporary etcd accepts JWTs signed with it, and the agent signs one for root.
 */
export const proofJob = (options: ProofJobOptions): Job => {
  const store = storeAccess(options.source, true, options.installation);
  const request: ProofRequest = { source: options.source, snapshotUID: options.uid, sha256: options.sha256 };
  const work = { name: VOLUME, mountPath: MOUNT };
  const agent = (name: string, step: string): Container => ({
    name,
    image: options.agentImage,
    imagePullPolicy: 'IfNotPresent',
    command: [...AGENT_COMMAND, step, '--work', WORK_DIR],
    resources: { requests: { cpu: '50m', memory: '96Mi' }, limits: { memory: '512Mi' } },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: RESTRICTED_CONTAINER,
    volumeMounts: [work],
  });
  const image =
    store.serviceAccountName === undefined
      ? etcdImage(options.placement, options.etcdVersion)
      : trustedEtcdImage(options.installation, options.etcdVersion);
  const { memoryLimit } = options.placement;
  const etcd = (name: string, command: readonly string[]): Container => ({
    name,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: [...command],
    resources: {
      requests: { cpu: '100m', memory: '128Mi' },
      ...(memoryLimit === undefined ? {} : { limits: { memory: memoryLimit } }),
    },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: RESTRICTED_CONTAINER,
    volumeMounts: [work],
  });
  const fetch = agent(FETCH, 'proof-fetch');
  const { nodeSelector, tolerations, imagePullSecrets } = options.placement;
  return agentJob({
    name: proofJobName(options.name),
    snapshot: options,
    cluster: options.cluster,
    // No Service of the cluster may select this Pod.
    appName: 'etcd-proof',
    annotations: { [ANNOTATIONS.prove]: options.request },
    backoffLimit: BACKOFF_LIMIT,
    ttlSeconds: TTL_SECONDS,
    failFastContainers: [FETCH, COMPARE],
    serviceAccountName: store.serviceAccountName,
    pod: {
      terminationGracePeriodSeconds: 10,
      ...omitUndefined({ imagePullSecrets, nodeSelector, tolerations }),
      initContainers: [
        {
          ...fetch,
          env: [{ name: PROOF_REQUEST_ENV, value: JSON.stringify(request) }, ...store.env],
          volumeMounts: [work, ...store.mounts],
        },
        // Keep the original revisions, because the hash in the manifest depends on them.
        etcd(RESTORE, restoreCommand({ ...RESTORED, snapshot: `${WORK_DIR}/snapshot.db` }, CLUSTER_TOKEN)),
        { ...etcd(SERVE, ETCD_COMMAND), restartPolicy: 'Always' },
      ],
      containers: [
        {
          ...agent(COMPARE, 'proof-compare'),
          command: [...AGENT_COMMAND, 'proof-compare', '--work', WORK_DIR, '--endpoint', PRIVATE_CLIENT],
        },
      ],
      volumes: [volume(options), ...store.volumes],
    },
  });
};
