/**
 * Where etcdctl runs for `kubectl etcd ctl`, and how it connects. Usually that is the Pod of a member, which has the program and the
 * certificates. It cannot have the password: Kubernetes gives a command no environment, and other processes can read its arguments.
 * So a cluster with passwords needs a Pod that has the password from its Secret.
 */
import type { Container, EnvVar, Pod, PodSpec, Volume } from 'kubernetes-types/core/v1.js';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import {
  API_VERSION,
  CLIENT_TLS_MOUNT,
  CLIENT_TLS_VOLUME,
  CONTAINER,
  clientURL,
  inUseName,
  snapshotSelector,
  TLS_FILES,
} from '../../api/names.ts';
import { present } from '../../api/present.ts';

export const ETCDCTL = 'etcdctl';
const ETCDCTL_PATH = '/usr/local/bin/etcdctl';

const isReady = ({ status }: Pod): boolean =>
  status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True') === true;

/** Whether the container of etcd runs. */
export const isRunning = ({ metadata, status }: Pod): boolean =>
  metadata?.deletionTimestamp === undefined &&
  status?.containerStatuses?.some(({ name, state }) => name === CONTAINER && state?.running !== undefined) === true;

const usesTls = ({ spec }: Pod): boolean => spec?.volumes?.some(({ name }) => name === CLIENT_TLS_VOLUME) === true;

export type Members = {
  /** The Pod of a member that runs, and serves if any does. */
  readonly pod: Pod & { readonly metadata: { readonly name: string } };
  readonly endpoints: string;
  readonly tls: boolean;
};

/** The members that etcdctl asks. Undefined if none runs. */
export const membersIn = (cluster: string, namespace: string, pods: readonly Pod[]): Members | undefined => {
  const running = pods.filter(isRunning);
  const serving = running.filter(isReady);
  const able = serving.length > 0 ? serving : running;
  const [pod] = able;
  const name = pod?.metadata?.name;
  if (pod === undefined || name === undefined) return undefined;
  const tls = usesTls(pod);
  return {
    pod: { ...pod, metadata: { ...pod.metadata, name } },
    // While TLS is being turned on, the members differ. etcdctl has one set of certificates for all.
    endpoints: able
      .filter((one) => usesTls(one) === tls)
      .map(({ metadata }) => clientURL(cluster, namespace, metadata?.name ?? '', tls ? 'https' : 'http'))
      .join(','),
    tls,
  };
};

/** What is run in the Pod of a member. Its own certificate is also valid for a client. */
export const inMember = ({ endpoints, tls }: Members, args: readonly string[]): string[] => [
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
 * The command in a Pod of {@link podFor}, whose environment has the rest. Dialling includes the login, which on a busy node takes
 * longer than etcdctl's default of two seconds. The limit is a flag and not a variable, since etcdctl fails if a person sets the
 * flag as well.
 */
export const inOwnPod = (args: readonly string[]): string[] => [ETCDCTL_PATH, '--dial-timeout=10s', ...args];

const TLS_MOUNT = '/etc/etcdctl';
/** If this program is killed before it can delete the Pod, the password does not stay in a running one. */
const MAX_SECONDS = 4 * 3_600;

const certificates = (cluster: string, hasCertificate: boolean): Volume => ({
  name: 'tls',
  projected: {
    defaultMode: 0o440,
    sources: [
      // The Secret has the private key of the members, too. It stays out of this Pod.
      { secret: { name: inUseName(cluster, 'server'), items: [{ key: TLS_FILES.ca, path: TLS_FILES.ca }] } },
      ...(hasCertificate
        ? [
            {
              secret: {
                name: inUseName(cluster, 'operator-client'),
                items: [TLS_FILES.cert, TLS_FILES.key].map((key) => ({ key, path: key })),
              },
            },
          ]
        : []),
    ],
  },
});

/** If the claim names no Secret, root has no password and logs in by the operator's certificate. */
const hasRootPassword = ({ spec, status }: EtcdQuorum): boolean =>
  status?.authEnabled === true && spec.auth?.rootCredentialsSecretName !== undefined;

const environment = (
  cluster: string,
  { endpoints, tls }: Members,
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
          valueFrom: { secretKeyRef: { name: inUseName(cluster, 'root'), key: 'password' } },
        },
      ]
    : []),
];

const containerFor = (of: Members, env: EnvVar[], image: string): Container => ({
  name: ETCDCTL,
  image,
  imagePullPolicy: 'IfNotPresent',
  // The image has no shell and no `sleep`. This waits for connections that nothing makes, until the Pod is deleted.
  command: ['/usr/local/bin/etcd', 'gateway', 'start', '--listen-addr=127.0.0.1:23790', '--endpoints=127.0.0.1:2379'],
  env,
  resources: { requests: { cpu: '10m', memory: '32Mi' }, limits: { memory: '512Mi' } },
  securityContext: {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    readOnlyRootFilesystem: true,
  },
  ...(of.tls ? { volumeMounts: [{ name: 'tls', mountPath: TLS_MOUNT, readOnly: true }] } : {}),
});

/** A Pod in which etcdctl finds all that it needs in its environment. It runs beside a member, whose node has the image. */
export const podFor = (quorum: EtcdQuorum, of: Members, name: string): Pod => {
  const cluster = quorum.metadata.name ?? '';
  const hasCertificate = of.tls && quorum.spec.tls?.client?.operatorClientSecretName !== undefined;
  const {
    nodeName,
    securityContext,
    tolerations,
    imagePullSecrets,
    containers = [],
  }: Partial<PodSpec> = of.pod.spec ?? {};
  const image = containers.find((one) => one.name === CONTAINER)?.image ?? '';
  const env = environment(cluster, of, hasCertificate, hasRootPassword(quorum));
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: quorum.metadata.namespace ?? '',
      // The NetworkPolicy of the cluster lets Pods with these labels in.
      labels: { ...snapshotSelector(cluster), 'app.kubernetes.io/component': ETCDCTL },
      ownerReferences: [{ apiVersion: API_VERSION, kind: 'EtcdQuorum', name: cluster, uid: quorum.metadata.uid ?? '' }],
    },
    spec: {
      restartPolicy: 'Never',
      activeDeadlineSeconds: MAX_SECONDS,
      terminationGracePeriodSeconds: 0,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      ...present({ nodeName, securityContext, tolerations, imagePullSecrets }),
      containers: [containerFor(of, env, image)],
      ...(of.tls ? { volumes: [certificates(cluster, hasCertificate)] } : {}),
    },
  };
};
