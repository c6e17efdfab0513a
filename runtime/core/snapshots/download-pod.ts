/**
 * Builds the Pod through which `kubectl etcd snapshot download` reads a stored snapshot. The Pod holds the store
 * credentials and decryption keys, so that neither reaches the user's machine.
 */
import type { Container, Pod, PodSpec } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/omit-undefined.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import { type KnownSnapshot, knownSnapshot } from '../store/known-snapshots.ts';
import type { StoreAccess } from '../store/location.ts';
import { storeAccess } from '../store/stores.ts';
import { JOB_DEADLINE_SECONDS, RESTRICTED_CONTAINER, RESTRICTED_POD } from './agent-job.ts';

/** The request for the agent, passed as JSON in its environment. It contains no secrets. */
export type SendRequest = Pick<KnownSnapshot, 'location' | 'sha256'>;
export const SEND_REQUEST_ENV = 'ETCD_OPERATOR_SEND';

/** The container and command that the plugin executes. */
export const SEND_EXEC = { container: 'send', command: [...AGENT_COMMAND, 'send'] } as const;

const container = (image: string, { location, sha256 }: SendRequest, store: StoreAccess): Container => ({
  name: SEND_EXEC.container,
  image,
  imagePullPolicy: 'IfNotPresent',
  // The main process only sleeps, because data written to its stdout would be stored on the node as the container log.
  command: [AGENT_COMMAND[0], '--eval', 'setInterval(() => {}, 60_000)'],
  env: [{ name: SEND_REQUEST_ENV, value: JSON.stringify({ location, sha256 }) }, ...store.env],
  resources: { requests: { cpu: '50m', memory: '96Mi' }, limits: { memory: '512Mi' } },
  securityContext: RESTRICTED_CONTAINER,
  volumeMounts: [...store.mounts],
});

/**
 * Returns undefined unless the snapshot is complete. `member` is a member's Pod spec, which provides the scheduling
 * constraints.
 */
export const downloadPod = (
  snapshot: EtcdSnapshot,
  name: string,
  { image, nodeIdentity }: { readonly image: string; readonly nodeIdentity: boolean },
  member: Partial<PodSpec> = {},
): Pod | undefined => {
  const stored = knownSnapshot(snapshot);
  if (stored === undefined) return undefined;
  const store = storeAccess(stored.location, true, { nodeIdentity, storeProxy: snapshot.status?.storeProxy });
  const { nodeSelector, tolerations, imagePullSecrets } = member;
  const { namespace = '', uid = '' } = snapshot.metadata;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace,
      labels: { 'app.kubernetes.io/name': 'etcd-download' },
      ownerReferences: [{ apiVersion: API_VERSION, kind: 'EtcdSnapshot', name: stored.name, uid }],
    },
    spec: {
      restartPolicy: 'Never',
      activeDeadlineSeconds: JOB_DEADLINE_SECONDS,
      terminationGracePeriodSeconds: 0,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: RESTRICTED_POD,
      ...omitUndefined({ serviceAccountName: store.serviceAccountName, nodeSelector, tolerations, imagePullSecrets }),
      containers: [container(image, stored, store)],
      volumes: [...store.volumes],
    },
  };
};
