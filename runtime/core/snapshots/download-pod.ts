/**
 * Builds the Pods through which the plugin reads from a store. They hold the store credentials and decryption keys, so
 * that neither reaches the user's machine.
 */
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import type { HistoryQuery } from '../../../api/backup/archive.ts';
import type {
  EtcdSnapshot,
  EtcdSnapshotDestination,
  EtcdSnapshotStatus,
} from '../../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { type HelperSource, helperPod, withoutInherited } from '../../../api/helper-pod.ts';
import { helperResources } from '../../../api/helper-resources.ts';
import { API_VERSION } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import {
  ARCHIVER_REQUEST_ENV,
  archiveLocation,
  BACKUPS_REQUEST_ENV,
  type BackupsRequest,
  HISTORY_REQUEST_ENV,
  type HistoryRequest,
} from '../store/archive.ts';
import { type KnownSnapshot, knownSnapshot } from '../store/known-snapshots.ts';
import type { StoreLocation } from '../store/location.ts';
import { PROXY_LOGIN_ENV, type StoreProxy } from '../store/proxy.ts';
import { requestVariable } from '../store/request-env.ts';
import { readLocation, storeAccess } from '../store/stores.ts';
import { JOB_DEADLINE_SECONDS } from './agent-job.ts';

/** The request for the agent, passed as JSON in its environment. It contains no secrets. */
export type SendRequest = Pick<KnownSnapshot, 'location' | 'sha256'>;
export const SEND_REQUEST_ENV = 'ETCD_OPERATOR_SEND';

/** The container and command that the plugin executes. */
export const SEND_EXEC = { container: 'send', command: [...AGENT_COMMAND, 'send'] } as const;
export const HISTORY_EXEC = { container: 'history', command: [...AGENT_COMMAND, 'history'] } as const;
export const BACKUPS_EXEC = { container: 'backups', command: [...AGENT_COMMAND, 'backups'] } as const;

type Settings = {
  readonly image: string;
  readonly nodeIdentity: boolean;
  readonly storeProxy?: StoreProxy | undefined;
  /** The node to which the store's volume is attached. */
  readonly nodeName?: string | undefined;
};

type StoreReader = {
  readonly name: string;
  /** Without a kind, it only provides the namespace. */
  readonly owner: { readonly kind?: string; readonly metadata: ObjectMeta };
  readonly container: string;
  readonly requestEnv: string;
  readonly request: { readonly location: StoreLocation };
};

const storeReaderPod = (
  { name, owner, container, requestEnv, request }: StoreReader,
  { image, nodeName, ...installation }: Settings,
  member: HelperSource | undefined,
): Pod => {
  const store = storeAccess(request.location, true, installation);
  const { namespace = '', name: ownerName = '', uid = '' } = owner.metadata;
  // The plugin's user cannot read PersistentVolumes, so the volume is assumed to be outside the members' node affinity.
  const source =
    request.location.kind === 'pvc' && member !== undefined ? withoutInherited(member, ['affinity']) : member;
  const { metadata, spec } = helperPod(source, {
    labels: { 'app.kubernetes.io/name': 'etcd-download', ...store.labels },
    spec: {
      activeDeadlineSeconds: JOB_DEADLINE_SECONDS,
      terminationGracePeriodSeconds: 0,
      ...omitUndefined({ serviceAccountName: store.serviceAccountName, nodeName }),
      containers: [
        {
          name: container,
          image,
          // The main process only sleeps, because its output would be stored on the node as the container log.
          command: [AGENT_COMMAND[0], '--eval', 'setInterval(() => {}, 60_000)'],
          env: [requestVariable(requestEnv, request), ...store.env],
          volumeMounts: [...store.mounts],
          resources: helperResources(member, 'fetch'),
        },
      ],
      volumes: [...store.volumes],
    },
  });
  const ownerReferences =
    owner.kind === undefined ? [] : [{ apiVersion: API_VERSION, kind: owner.kind, name: ownerName, uid }];
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace, ...metadata, ownerReferences }, spec };
};

/** Returns undefined unless the snapshot is complete. The Pod inherits the settings of `member`. */
export const downloadPod = (
  snapshot: EtcdSnapshot,
  name: string,
  settings: Settings,
  member?: HelperSource,
): Pod | undefined => {
  const stored = knownSnapshot(snapshot);
  if (stored === undefined) return undefined;
  const request: SendRequest = { location: stored.location, sha256: stored.sha256 };
  const owner = { kind: 'EtcdSnapshot', metadata: snapshot.metadata };
  const { container } = SEND_EXEC;
  return storeReaderPod({ name, owner, container, requestEnv: SEND_REQUEST_ENV, request }, settings, member);
};

/** Returns undefined if the schedule's destination is not a known kind of store. */
export const historyPod = (
  { metadata, spec }: EtcdSnapshotSchedule,
  query: HistoryQuery,
  name: string,
  settings: Settings,
  member?: HelperSource,
): Pod | undefined => {
  const destination = readLocation(spec.destination);
  if (destination.kind === 'unclear') return undefined;
  const location = archiveLocation(destination, { namespace: metadata.namespace ?? '', cluster: spec.clusterRef.name });
  const request: HistoryRequest = { ...query, location };
  const owner = { kind: 'EtcdSnapshotSchedule', metadata };
  const { container } = HISTORY_EXEC;
  return storeReaderPod({ name, owner, container, requestEnv: HISTORY_REQUEST_ENV, request }, settings, member);
};

/** Returns undefined for an unknown kind of store. The Pod has no owner, because no object of the cluster need exist. */
export const backupsPod = (
  store: EtcdSnapshotDestination,
  of: { readonly namespace: string; readonly cluster: string },
  name: string,
  settings: Settings,
  member?: HelperSource,
): Pod | undefined => {
  const destination = readLocation(store);
  if (destination.kind === 'unclear') return undefined;
  const request: BackupsRequest = { location: archiveLocation(destination, of) };
  const owner = { metadata: { namespace: of.namespace } };
  const { container } = BACKUPS_EXEC;
  return storeReaderPod({ name, owner, container, requestEnv: BACKUPS_REQUEST_ENV, request }, settings, member);
};

/** The image and the proxy of an archiver's Pod, in the form in which an EtcdSnapshot records its own. */
export const agentSettings = ({ spec }: Pod): Pick<EtcdSnapshotStatus, 'agentImage' | 'storeProxy'> | undefined => {
  const agent = spec?.containers.find(({ env }) => env?.some(({ name }) => name === ARCHIVER_REQUEST_ENV));
  if (agent === undefined) return undefined;
  const env = new Map(agent.env?.map((variable) => [variable.name, variable]));
  const url = env.get('HTTPS_PROXY')?.value;
  const rest = omitUndefined({
    noProxy: env.get('NO_PROXY')?.value,
    secretName: env.get(PROXY_LOGIN_ENV.username)?.valueFrom?.secretKeyRef?.name,
  });
  return omitUndefined({ agentImage: agent.image, storeProxy: url === undefined ? undefined : { url, ...rest } });
};
