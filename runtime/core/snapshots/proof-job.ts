/**
 * Builds the Job for the restore test (proof) of one snapshot. It downloads the snapshot, restores it with `etcdutl`,
 * starts an etcd that only this Pod can reach, and compares the data with the manifest. All files are on an ephemeral
 * volume.
 */

import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Container, Volume } from 'kubernetes-types/core/v1.js';
import type { StorageClass } from 'kubernetes-types/storage/v1.js';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { foldResources, helperResources, proofEtcdResources } from '../../../api/helper-resources.ts';
import { ANNOTATIONS, CONTAINER, DEFAULT_IMAGE_REPOSITORY, LABELS } from '../../../api/names.ts';
import { isDefaultClass } from '../../../api/util/default-class.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import { agentTokenOption, PRIVATE_CLIENT, privateEtcdCommand, restoreCommand } from '../pods/private-etcd.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import type { ArchiveProofRequest } from '../store/archive.ts';
import { type Installation, trustedEtcdImage } from '../store/installation.ts';
import type { StoreLocation } from '../store/location.ts';
import { requestVariable } from '../store/request-env.ts';
import { storeAccess } from '../store/stores.ts';
import { agentJob } from './agent-job.ts';

/** The request for the agent, passed as JSON in its environment. It contains no secrets. */
export type ProofRequest = {
  /** The location of the stored snapshot, with its exact key. */
  readonly source: StoreLocation;
  /** The UID that the manifest must have, or its start. */
  readonly snapshotUID: string;
  /**
   * The SHA-256 from the EtcdSnapshot's status. The manifest alone is not enough, because it may have been replaced
   * together with the database.
   */
  readonly sha256: string;
  readonly archive?: ArchiveProofRequest;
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
const ETCD_COMMAND = privateEtcdCommand(
  RESTORED,
  CLUSTER_TOKEN,
  agentTokenOption(WORK_DIR),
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

export type ProofJobOptions = {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly cluster: string;
  /** The start of the UID in the manifest, which differs from `uid` if the EtcdSnapshot has been recreated. */
  readonly storedUID?: string | undefined;
  /** The value of the annotation that requested this restore test. */
  readonly request: string;
  readonly source: StoreLocation;
  readonly sha256: string;
  readonly sizeBytes: bigint;
  readonly archive?: ArchiveProofRequest | undefined;
  /** The etcd version that took the snapshot, which is also used to open it. */
  readonly etcdVersion: string;
  /** The spec of one of the cluster's members, whose settings the Pod inherits. Undefined if no member is left. */
  readonly member: EtcdMemberSpec | undefined;
  readonly storageClasses: readonly StorageClass[];
  readonly agentImage: string;
  readonly installation: Installation;
};

/**
 * The members' image with the tag of another version. It is from the same repository, so the node can pull it. An image
 * with a tag suffix or a digest stays as it is, because neither carries over to another version.
 */
export const etcdImage = (member: EtcdMemberSpec | undefined, version: string): string => {
  const image = member?.template.spec.containers.find(({ name }) => name === CONTAINER)?.image;
  if (image === undefined) return `${DEFAULT_IMAGE_REPOSITORY}:v${version}`;
  const tag = `:v${member?.version}`;
  return image.endsWith(tag) ? `${image.slice(0, -tag.length)}:v${version}` : image;
};

/**
 * Whether the volume would outlive the Pod with the decrypted data on it. Without a StorageClass object, the members'
 * volumes are provisioned manually, and those are retained by default. If the class that the user named for restore
 * tests does not exist, the Pod stays pending, so that the mistake is reported.
 */
const wouldBeRetained = (
  name: string | undefined,
  isNamedByUser: boolean,
  classes: readonly StorageClass[],
): boolean => {
  const found = classes.filter((storageClass) =>
    name === undefined ? isDefaultClass(storageClass) : storageClass.metadata?.name === name,
  );
  return found.length === 0 ? !isNamedByUser : found.some(({ reclaimPolicy }) => reclaimPolicy === 'Retain');
};

/** A volume for two copies of a snapshot, which is deleted with the Pod. */
export const workVolume = ({
  member,
  storageClasses,
  sizeBytes,
}: Pick<ProofJobOptions, 'member' | 'storageClasses' | 'sizeBytes'>): Volume => {
  const settings = member?.helperPods?.proofVolume ?? {};
  const { minSize = 0, storageClassName = member?.volumeClaimTemplate?.spec.storageClassName } = settings;
  // In-memory members have no StorageClass that the restore test could use.
  const { emptyDir = member?.storage.medium === 'Memory' && storageClassName === undefined } = settings;
  const needed = proofVolumeGiB(sizeBytes);
  const size = (quantityToNumber(minSize) ?? 0) > needed * GIB ? String(minSize) : `${needed}Gi`;
  if (emptyDir || wouldBeRetained(storageClassName, settings.storageClassName !== undefined, storageClasses))
    return { name: VOLUME, emptyDir: { sizeLimit: size } };
  return {
    name: VOLUME,
    ephemeral: {
      volumeClaimTemplate: {
        // Backup tools can then leave the decrypted data out.
        metadata: { labels: { [LABELS.helper]: 'true' } },
        spec: {
          accessModes: ['ReadWriteOnce'],
          ...omitUndefined({ storageClassName }),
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
  const request: ProofRequest = {
    source: options.source,
    snapshotUID: options.storedUID ?? options.uid,
    sha256: options.sha256,
    ...omitUndefined({ archive: options.archive }),
  };
  const work = { name: VOLUME, mountPath: MOUNT };
  const agent = (name: string, step: string): Container => ({
    name,
    image: options.agentImage,
    command: [...AGENT_COMMAND, step, '--work', WORK_DIR],
    resources: helperResources(options.member, 'fetch'),
    volumeMounts: [work],
  });
  const wanted = etcdImage(options.member, options.etcdVersion);
  const image =
    store.serviceAccountName === undefined
      ? wanted
      : trustedEtcdImage(options.installation, options.etcdVersion, wanted);
  const etcd = (name: string, command: readonly string[]): Container => ({
    name,
    image,
    command: [...command],
    resources: proofEtcdResources(options.member),
    volumeMounts: [work],
  });
  const fetch = agent(FETCH, 'proof-fetch');
  return agentJob({
    name: proofJobName(options.name),
    owner: { ...options, kind: 'EtcdSnapshot' },
    cluster: options.cluster,
    // No Service of the cluster may select this Pod.
    appName: 'etcd-proof',
    annotations: { [ANNOTATIONS.prove]: options.request },
    backoffLimit: BACKOFF_LIMIT,
    ttlSeconds: TTL_SECONDS,
    failFastContainers: [FETCH, COMPARE],
    identity: store,
    member: options.member,
    pod: {
      terminationGracePeriodSeconds: 10,
      initContainers: [
        {
          ...fetch,
          ...(options.archive === undefined ? {} : { resources: foldResources(options.member, 'fetch') }),
          env: [requestVariable(PROOF_REQUEST_ENV, request), ...store.env],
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
      volumes: [workVolume(options), ...store.volumes],
    },
  });
};
