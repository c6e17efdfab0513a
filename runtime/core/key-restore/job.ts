/** Builds the Job that previews or restores some keys, and parses its report. */
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { StorageClass } from 'kubernetes-types/storage/v1.js';
import { KEY_OUTCOMES, type KeyResult, type KeySelection } from '../../../api/backup/keys.ts';
import { quotaOf } from '../../../api/default-quota.ts';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { foldResources } from '../../../api/helper-resources.ts';
import { SNAPSHOT_APP, withNameSuffix } from '../../../api/names.ts';
import { REASONS, type Reason } from '../../../api/reasons.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import {
  amount,
  decimal,
  etcdID,
  failureFields,
  ifValid,
  list,
  matching,
  object,
  oneOf,
  optional,
  outcome,
  parseOutcome,
  type Reader,
  type Termination,
  text,
} from '../agent-report.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import { agentJob } from '../snapshots/agent-job.ts';
import { mountMemberSecrets } from '../snapshots/member-access.ts';
import { workVolume } from '../snapshots/proof-job.ts';
import { AGENT_PORT, MEMBER_TLS_MOUNT } from '../snapshots/snapshot-job.ts';
import type { MemberAccess } from '../snapshots/snapshot-plan.ts';
import type { Installation } from '../store/installation.ts';
import type { StoreLocation } from '../store/location.ts';
import { requestVariable } from '../store/request-env.ts';
import { storeAccess, storeOf } from '../store/stores.ts';

/** The request for the agent, passed as JSON in its environment. It contains no secrets. */
export type KeysRequest = {
  readonly source: StoreLocation;
  /** The checksum recorded in the EtcdSnapshot. */
  readonly sha256?: string;
  /** The archive with the cluster's own history, if it is in the source's store. */
  readonly history?: StoreLocation;
  readonly keys: KeySelection;
  readonly clusterID: string;
  readonly endpoints: readonly string[];
  /** Used if the members do not report their quota, as in etcd 3.5. */
  readonly quotaBytes: number;
  readonly maxTxnOps: number;
};

export type KeysReport =
  | { readonly done: true; readonly keys: KeyResult }
  | { readonly done: false; readonly reason: Reason; readonly message: string; readonly keys?: KeyResult };

export const KEYS_REQUEST_ENV = 'ETCD_OPERATOR_KEYS';
export const KEYS_CONTAINER = 'restore-keys';

const WORK_MOUNT = '/work';
const ETCD_DEFAULT_TXN_OPS = 128;
/** Each attempt continues the previous one. */
const BACKOFF_LIMIT = 6;
const TTL_SECONDS = 3_600;

export const keysJobName = (restore: string): string => withNameSuffix(restore.replaceAll('.', '-'), '-keys');

export type KeysJobOptions = Pick<KeysRequest, 'source' | 'keys' | 'clusterID' | 'endpoints'> & {
  readonly restore: { readonly namespace: string; readonly name: string; readonly uid: string };
  readonly cluster: string;
  readonly sha256: string | undefined;
  readonly ownArchive: StoreLocation | undefined;
  readonly access: MemberAccess;
  readonly member: EtcdMemberSpec | undefined;
  readonly storageClasses: readonly StorageClass[];
  readonly agentImage: string;
  readonly installation: Installation;
};

/** The Pod has the credentials and keys of only one store. */
const findHistory = ({ source, ownArchive }: KeysJobOptions): StoreLocation | undefined => {
  const storeOnly = ({ archive: _, skipHashCheck: __, ...location }: StoreLocation): StoreLocation =>
    storeOf(location).withKey('');
  if (ownArchive !== undefined && equalJson(storeOnly(ownArchive), storeOnly(source))) return ownArchive;
  return source.archive && source;
};

export const keysJob = (options: KeysJobOptions): Job => {
  const { restore, source, sha256, keys, clusterID, endpoints, member } = options;
  const store = storeAccess(source, true, options.installation);
  const secrets = mountMemberSecrets(MEMBER_TLS_MOUNT, options.access);
  const quotaBytes = quotaOf(member);
  const maxTxnOps = member?.options?.maxTxnOps ?? ETCD_DEFAULT_TXN_OPS;
  const request: KeysRequest = {
    source,
    keys,
    clusterID,
    endpoints,
    quotaBytes,
    maxTxnOps,
    ...omitUndefined({ sha256, history: findHistory(options) }),
  };
  // The size of a base snapshot is not known yet, but no database of this cluster is larger.
  const volumeSize = member?.volumeClaimTemplate?.spec.resources?.requests?.storage;
  const largest = Math.min(quotaBytes, quantityToNumber(volumeSize ?? '') ?? quotaBytes);
  const work = workVolume({ ...options, sizeBytes: BigInt(Math.ceil(largest)) });
  return agentJob({
    name: keysJobName(restore.name),
    owner: { ...restore, kind: 'EtcdRestore' },
    cluster: options.cluster,
    // The members' NetworkPolicy admits this name.
    appName: SNAPSHOT_APP,
    backoffLimit: BACKOFF_LIMIT,
    ttlSeconds: TTL_SECONDS,
    failFastContainers: [KEYS_CONTAINER],
    identity: store,
    member,
    pod: {
      containers: [
        {
          name: KEYS_CONTAINER,
          image: options.agentImage,
          command: [...AGENT_COMMAND, 'restore-keys', '--work', `${WORK_MOUNT}/keys`],
          env: [requestVariable(KEYS_REQUEST_ENV, request), ...store.env],
          ports: [{ name: 'progress', containerPort: AGENT_PORT, protocol: 'TCP' }],
          resources: foldResources(member, 'fetch'),
          terminationMessagePolicy: 'FallbackToLogsOnError',
          volumeMounts: [{ name: work.name, mountPath: WORK_MOUNT }, ...secrets.mounts, ...store.mounts],
        },
      ],
      volumes: [work, ...secrets.volumes, ...store.volumes],
    },
  });
};

const readSample = object({
  outcome: oneOf(KEY_OUTCOMES.filter((outcome) => outcome !== 'unchanged')),
  key: matching(/^[!-~]{0,100}$/),
});

const readKeyResult: Reader<KeyResult> = object({
  clusterID: etcdID,
  revision: decimal,
  sourceRevision: decimal,
  sourceTime: optional(text(50)),
  created: amount,
  reverted: amount,
  deleted: amount,
  unchanged: amount,
  changedMeanwhile: amount,
  leaseExpired: amount,
  sizeBytes: amount,
  sample: optional(list(readSample, 15)),
});

const readReport: Reader<KeysReport> = outcome(
  object({ done: oneOf([true]), keys: readKeyResult }),
  object({ ...failureFields, reason: oneOf(Object.keys(REASONS) as Reason[]), keys: ifValid(readKeyResult) }),
);

export const parseKeysReport = (end: Termination): KeysReport =>
  parseOutcome<KeysReport>(end, readReport, (message) => ({ done: false, reason: 'RestoreFailed', message }));
