/**
 * Creates a typical hand-written etcd cluster: a StatefulSet with a headless Service for peers and a Service for
 * clients.
 */
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { PodSpec, Service } from 'kubernetes-types/core/v1.js';
import { PORTS, type Scheme } from '../../../api/names.ts';
import { restrictedContainer, restrictedPod, type TestNamespace } from './namespace.ts';

/** Variations that charts and other operators use. */
export type OldClusterOptions = {
  readonly replicas?: number;
  readonly headless?: string;
  /** The domain after the Pod name in URLs. Defaults to the name of the headless Service. */
  readonly domain?: string;
  readonly clients?: Scheme;
  readonly peers?: Scheme;
  readonly flags?: readonly string[];
  readonly storage?: { readonly size: string; readonly storageClassName?: string };
  /** Each is mounted at `/NAME`. */
  readonly secrets?: readonly string[];
  /** Labels of the Services. */
  readonly labels?: Readonly<Record<string, string>>;
};

const commandOf = (
  name: string,
  { replicas = 3, headless = name, domain = headless, clients = 'http', peers = 'http', flags = [] }: OldClusterOptions,
): string[] => [
  'etcd',
  '--name=$(NAME)',
  '--data-dir=/data/etcd',
  `--listen-client-urls=${clients}://0.0.0.0:${PORTS.client}`,
  `--listen-peer-urls=${peers}://0.0.0.0:${PORTS.peer}`,
  `--listen-metrics-urls=http://0.0.0.0:${PORTS.metrics}`,
  `--advertise-client-urls=${clients}://$(NAME).${domain}:${PORTS.client}`,
  `--initial-advertise-peer-urls=${peers}://$(NAME).${domain}:${PORTS.peer}`,
  `--initial-cluster=${Array.from({ length: replicas }, (_, i) => `${name}-${i}=${peers}://${name}-${i}.${domain}:${PORTS.peer}`)}`,
  `--initial-cluster-token=${name}`,
  ...flags,
];

const podOf = (name: string, version: string, { secrets = [], ...options }: OldClusterOptions): PodSpec => ({
  automountServiceAccountToken: false,
  securityContext: restrictedPod,
  containers: [
    {
      name: 'etcd',
      image: `quay.io/coreos/etcd:v${version}`,
      command: commandOf(name, options),
      env: [{ name: 'NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
      // The same request as new members have. Without it, old members are starved of CPU on a busy machine.
      resources: { requests: { cpu: '100m' } },
      readinessProbe: { httpGet: { path: '/health', port: PORTS.metrics }, periodSeconds: 1 },
      securityContext: restrictedContainer,
      volumeMounts: ['data', ...secrets].map((volume) => ({ name: volume, mountPath: `/${volume}` })),
    },
  ],
  volumes: secrets.map((secretName) => ({ name: secretName, secret: { secretName } })),
});

export const oldCluster = async (
  ns: TestNamespace,
  name: string,
  version: string,
  options: OldClusterOptions = {},
): Promise<void> => {
  const { replicas = 3, headless = name, labels = {} } = options;
  const { size, ...storageClass } = options.storage ?? { size: '1Gi' };
  const app = { app: name };
  const service = (serviceName: string, spec: Service['spec']): Service => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: serviceName, labels },
    spec: { selector: app, ports: [{ port: PORTS.client }], ...spec },
  });
  const etcd: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name },
    spec: {
      replicas,
      serviceName: headless,
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: app },
      template: { metadata: { labels: app }, spec: podOf(name, version, options) },
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: size } }, ...storageClass },
        },
      ],
    },
  };
  await ns.apply(
    service(headless, { clusterIP: 'None', publishNotReadyAddresses: true }),
    service(`${name}-client`, {}),
    etcd,
  );
  await ns.kubectl(['rollout', 'status', `statefulset/${name}`, '--timeout=300s'], { timeoutMs: 310_000 });
};
