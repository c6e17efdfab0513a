/**
 * Builds the Pod through which `kubectl etcd snapshot download` reads a stored snapshot. The Pod holds the store
 * credentials and decryption keys, so that neither reaches the user's machine.
 */
import type { Container, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { type HelperSource, helperPod, withoutInherited } from '../../../api/helper-pod.ts';
import { helperResources } from '../../../api/helper-resources.ts';
import { API_VERSION } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/omit-undefined.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import { type KnownSnapshot, knownSnapshot } from '../store/known-snapshots.ts';
import type { StoreAccess } from '../store/location.ts';
import { storeAccess } from '../store/stores.ts';
import { JOB_DEADLINE_SECONDS } from './agent-job.ts';

/** The request for the agent, passed as JSON in its environment. It contains no secrets. */
export type SendRequest = Pick<KnownSnapshot, 'location' | 'sha256'>;
export const SEND_REQUEST_ENV = 'ETCD_OPERATOR_SEND';

/** The container and command that the plugin executes. */
export const SEND_EXEC = { container: 'send', command: [...AGENT_COMMAND, 'send'] } as const;

const container = (image: string, { location, sha256 }: SendRequest, store: StoreAccess): Container => ({
  name: SEND_EXEC.container,
  image,
  // The main process only sleeps, because data written to its stdout would be stored on the node as the container log.
  command: [AGENT_COMMAND[0], '--eval', 'setInterval(() => {}, 60_000)'],
  env: [{ name: SEND_REQUEST_ENV, value: JSON.stringify({ location, sha256 }) }, ...store.env],
  volumeMounts: [...store.mounts],
});

/** Returns undefined unless the snapshot is complete. The Pod inherits the settings of `member`. */
export const downloadPod = (
  snapshot: EtcdSnapshot,
  name: string,
  { image, nodeIdentity }: { readonly image: string; readonly nodeIdentity: boolean },
  member?: HelperSource,
): Pod | undefined => {
  const stored = knownSnapshot(snapshot);
  if (stored === undefined) return undefined;
  const store = storeAccess(stored.location, true, { nodeIdentity, storeProxy: snapshot.status?.storeProxy });
  const { namespace = '', uid = '' } = snapshot.metadata;
  // The plugin's user cannot read PersistentVolumes, so the volume is assumed to be outside the members' node affinity.
  const source =
    stored.location.kind === 'pvc' && member !== undefined ? withoutInherited(member, ['affinity']) : member;
  const { metadata, spec } = helperPod(source, {
    labels: { 'app.kubernetes.io/name': 'etcd-download' },
    spec: {
      activeDeadlineSeconds: JOB_DEADLINE_SECONDS,
      terminationGracePeriodSeconds: 0,
      ...omitUndefined({ serviceAccountName: store.serviceAccountName }),
      containers: [{ ...container(image, stored, store), resources: helperResources(member, 'fetch') }],
      volumes: [...store.volumes],
    },
  });
  const ownerReferences = [{ apiVersion: API_VERSION, kind: 'EtcdSnapshot', name: stored.name, uid }];
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace, ...metadata, ownerReferences }, spec };
};
