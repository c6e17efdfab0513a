/**
 * Where etcdctl runs for `kubectl etcd ctl`, and how it connects. It usually runs in a member Pod, which has the binary
 * and the certificates. A password cannot be passed there safely, because exec cannot set environment variables and
 * other processes can read the arguments. A cluster with authentication therefore needs a separate Pod that gets the
 * password from its Secret.
 */
import type { Container, EnvVar, Pod, Volume } from 'kubernetes-types/core/v1.js';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { type HelperSource, helperPod } from '../../api/helper-pod.ts';
import { helperResources } from '../../api/helper-resources.ts';
import { parseMetadataRecord } from '../../api/metadata-record.ts';
import {
  ANNOTATIONS,
  API_VERSION,
  CLIENT_TLS_MOUNT,
  CLIENT_TLS_VOLUME,
  CONTAINER,
  clientURL,
  inUseSecretName,
  snapshotSelector,
  TLS_FILES,
} from '../../api/names.ts';
import { withoutDefaultIDs } from '../../api/user-ids.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { isStatefulSetPod } from './adopted.ts';

export const ETCDCTL = 'etcdctl';
const ETCDCTL_PATH = '/usr/local/bin/etcdctl';

const isReady = ({ status }: Pod): boolean =>
  status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true;

/** Whether the etcd container is running. */
export const isRunning = ({ metadata, status }: Pod): boolean =>
  metadata?.deletionTimestamp === undefined &&
  status?.containerStatuses?.some(({ name, state }) => name === CONTAINER && state?.running !== undefined) === true;

const usesTls = ({ spec }: Pod): boolean => spec?.volumes?.some(({ name }) => name === CLIENT_TLS_VOLUME) === true;

export type EtcdctlTarget = {
  /** A running member Pod, preferably a ready one. */
  readonly pod: Pod & { readonly metadata: { readonly name: string } };
  readonly endpoints: string;
  readonly tls: boolean;
  /** The endpoints are adopted members, and `pod` is only the template for a temporary Pod. */
  readonly adopted?: true;
};

/** The members that etcdctl connects to. Undefined if none is running. */
export const selectEtcdctlTarget = (
  cluster: string,
  namespace: string,
  pods: readonly Pod[],
): EtcdctlTarget | undefined => {
  const running = pods.filter((pod) => isRunning(pod) && !isStatefulSetPod(pod));
  const serving = running.filter(isReady);
  const candidates = serving.length > 0 ? serving : running;
  const [pod] = candidates;
  const name = pod?.metadata?.name;
  if (pod === undefined || name === undefined) return undefined;
  const tls = usesTls(pod);
  return {
    pod: { ...pod, metadata: { ...pod.metadata, name } },
    // While TLS is being enabled only some members use it, but etcdctl has one TLS configuration for all endpoints.
    endpoints: candidates
      .filter((candidate) => usesTls(candidate) === tls)
      .map(({ metadata }) => clientURL(cluster, namespace, metadata?.name ?? '', tls ? 'https' : 'http'))
      .join(','),
    tls,
  };
};

/** OpenShift assigns each namespace a range of IDs from here upwards. */
const FIRST_ASSIGNED_ID = 1_000_000_000;

const hasAssignedID = ({ spec }: Pod): boolean =>
  [spec, ...(spec?.containers ?? [])].some(
    (podOrContainer) => (podOrContainer?.securityContext?.runAsUser ?? 0) >= FIRST_ASSIGNED_ID,
  );

/**
 * The adopted members, as long as the operator has no voter of its own. Their Pods keep etcdctl and the certificates in
 * unknown places, so etcdctl runs in a temporary Pod with the image in the spec.
 */
export const selectAdoptedTarget = (
  quorum: EtcdQuorum | undefined,
  source: HelperSource | undefined,
  pods: readonly Pod[],
): EtcdctlTarget | undefined => {
  const { takingOver, voters = [] } = quorum?.status ?? {};
  const sources = takingOver?.snapshotFrom ?? [];
  const [first] = sources;
  if (first === undefined || source === undefined || voters.length > 0) return undefined;
  const { spec } = source.template;
  return {
    pod: { metadata: { name: first.member }, spec: pods.some(hasAssignedID) ? withoutDefaultIDs(spec) : spec },
    endpoints: sources.map(({ url }) => url).join(','),
    tls: first.url.startsWith('https:'),
    adopted: true,
  };
};

/** The command to run in a member Pod, whose server certificate is also valid for client authentication. */
export const memberPodCommand = ({ endpoints, tls }: EtcdctlTarget, args: readonly string[]): string[] => [
  ETCDCTL_PATH,
  `--endpoints=${endpoints}`,
  ...(tls
    ? (['cacert', 'cert', 'key'] as const).map(
        (flag) => `--${flag}=${CLIENT_TLS_MOUNT}/${TLS_FILES[flag === 'cacert' ? 'ca' : flag]}`,
      )
    : []),
  ...args,
];

/**
 * The command to run in a Pod from {@link buildEtcdctlPod}, whose environment holds the connection settings. Both timeouts
 * include authentication and the wait for the new Pod's network, which exceed etcdctl's defaults. They are flags rather
 * than variables because etcdctl fails if a variable is set and the user also passes the flag.
 */
export const temporaryPodCommand = (args: readonly string[]): string[] => [
  ETCDCTL_PATH,
  '--dial-timeout=20s',
  '--command-timeout=20s',
  ...args,
];

const TLS_MOUNT = '/etc/etcdctl';
/** Limits how long a Pod with the password keeps running if the plugin is killed before deleting it. */
const MAX_SECONDS = 4 * 3_600;

const tlsVolume = (cluster: string, hasCertificate: boolean): Volume => ({
  name: 'tls',
  projected: {
    defaultMode: 0o440,
    sources: [
      // Mount only the CA, because the Secret also holds the members' private key.
      { secret: { name: inUseSecretName(cluster, 'server'), items: [{ key: TLS_FILES.ca, path: TLS_FILES.ca }] } },
      ...(hasCertificate
        ? [
            {
              secret: {
                name: inUseSecretName(cluster, 'operator-client'),
                items: [TLS_FILES.cert, TLS_FILES.key].map((key) => ({ key, path: key })),
              },
            },
          ]
        : []),
    ],
  },
});

/** If the spec references no Secret, root has no password and authenticates with the operator's certificate. */
const hasRootPassword = ({ spec, status }: EtcdQuorum): boolean =>
  status?.authEnabled === true && spec.auth?.rootCredentialsSecretName !== undefined;

const environment = (
  cluster: string,
  { endpoints, tls }: EtcdctlTarget,
  hasCertificate: boolean,
  hasPassword: boolean,
): EnvVar[] => [
  { name: 'ETCDCTL_ENDPOINTS', value: endpoints },
  ...(tls ? [{ name: 'ETCDCTL_CACERT', value: `${TLS_MOUNT}/${TLS_FILES.ca}` }] : []),
  ...(hasCertificate
    ? [
        { name: 'ETCDCTL_CERT', value: `${TLS_MOUNT}/${TLS_FILES.cert}` },
        { name: 'ETCDCTL_KEY', value: `${TLS_MOUNT}/${TLS_FILES.key}` },
      ]
    : []),
  ...(hasPassword
    ? [
        { name: 'ETCDCTL_USER', value: 'root' },
        {
          name: 'ETCDCTL_PASSWORD',
          valueFrom: { secretKeyRef: { name: inUseSecretName(cluster, 'root'), key: 'password' } },
        },
      ]
    : []),
];

const buildContainer = (target: EtcdctlTarget, env: EnvVar[], image: string): Container => ({
  name: ETCDCTL,
  image,
  // The image has no shell or `sleep`, so an idle gateway keeps the Pod running until it is deleted.
  command: ['/usr/local/bin/etcd', 'gateway', 'start', '--listen-addr=127.0.0.1:23790', '--endpoints=127.0.0.1:2379'],
  env,
  ...(target.tls ? { volumeMounts: [{ name: 'tls', mountPath: TLS_MOUNT, readOnly: true }] } : {}),
});

/**
 * A Pod whose environment configures etcdctl. It runs on a member's node, which already has the image. `member` is
 * undefined if the user cannot read EtcdMembers, and the settings then come from the member's Pod.
 */
export const buildEtcdctlPod = (
  quorum: EtcdQuorum,
  target: EtcdctlTarget,
  name: string,
  member?: HelperSource,
): Pod => {
  const { name: cluster = '', namespace = '', uid = '' } = quorum.metadata;
  const hasCertificate = target.tls && quorum.spec.tls?.client?.operatorClientSecretName !== undefined;
  const running = target.pod.spec ?? { containers: [] };
  const record = target.pod.metadata?.annotations?.[ANNOTATIONS.metadata];
  const inherited = record === undefined ? (quorum.spec.additionalMetadata ?? {}) : parseMetadataRecord(record);
  const source = member ?? { template: { metadata: inherited, spec: running } };
  const image = running.containers.find((container) => container.name === CONTAINER)?.image ?? '';
  const env = environment(cluster, target, hasCertificate, hasRootPassword(quorum));
  const { metadata, spec } = helperPod(source, {
    // The cluster's NetworkPolicy admits Pods with these labels.
    labels: { ...snapshotSelector(cluster), 'app.kubernetes.io/component': ETCDCTL },
    spec: {
      activeDeadlineSeconds: MAX_SECONDS,
      terminationGracePeriodSeconds: 0,
      ...omitUndefined({ nodeName: running.nodeName }),
      containers: [{ ...buildContainer(target, env, image), resources: helperResources(source, 'etcdctl') }],
      ...(target.tls ? { volumes: [tlsVolume(cluster, hasCertificate)] } : {}),
    },
  });
  const ownerReferences = [{ apiVersion: API_VERSION, kind: 'EtcdQuorum', name: cluster, uid }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, ...metadata, ownerReferences },
    spec: withoutDefaultIDs(spec, running),
  };
};
