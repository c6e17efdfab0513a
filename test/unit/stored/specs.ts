/** The clusters that are frozen for each release. Together they cover every branch of the Pod template. */
import { ANNOTATIONS, API_VERSION } from '../../../api/names.ts';
import type { Cluster } from './pipeline.ts';

const cluster = (spec: object, more: Partial<Cluster> = {}): Cluster => ({
  spec: { version: '3.6.16', replicas: 1, storage: { medium: '', size: '1Gi' }, ...spec },
  ...more,
});

const issuer = { name: 'ca', kind: 'Issuer' };
const selector = { matchLabels: { app: 'etcd' } };

/**
 * A release ignores fields, annotations and policies that it does not support, so freeze.ts skips a cluster if the
 * release lacks the file in `needs`.
 */
export const CLUSTERS: Readonly<Record<string, Cluster & { readonly needs?: string }>> = {
  'three members': cluster({ replicas: 3 }),
  'no storage size': cluster({ storage: { medium: '' } }),
  'etcd 3.5': cluster({ version: '3.5.35' }),
  'etcd 3.5 without /livez': cluster({ version: '3.5.10' }),
  'etcd 3.7': cluster({ version: '3.7.0' }),
  'in memory': cluster({ storage: { medium: 'Memory', size: '256Mi' } }),
  'in memory with limits': cluster({
    storage: { medium: 'Memory', size: 268_435_456 },
    resources: { requests: { cpu: 1, memory: '1024Mi' }, limits: { memory: '1Gi' } },
  }),
  options: cluster({
    options: {
      quotaBackendBytes: 3_221_225_472,
      autoCompactionMode: 'revision',
      autoCompactionRetention: '1000',
      snapshotCount: 5_000,
    },
  }),
  "options with etcd's defaults": cluster({
    options: { quotaBackendBytes: 0, autoCompactionMode: 'periodic', autoCompactionRetention: '0' },
    imagePullSecrets: [],
  }),
  'retention without a mode': cluster({ version: '3.5.35', options: { autoCompactionRetention: '1h' } }),
  placement: cluster({
    storage: { medium: '', size: '20Gi', storageClassName: 'fast', retention: 'Retain' },
    affinity: {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'rack', labelSelector: selector }],
      },
    },
    topologySpreadConstraints: [
      { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' },
      { maxSkew: 2, topologyKey: 'rack', whenUnsatisfiable: 'ScheduleAnyway', labelSelector: selector },
    ],
    tolerations: [{ key: 'dedicated', operator: 'Exists' }],
    nodeSelector: { disk: 'nvme' },
    priorityClassName: 'etcd',
    image: { repository: 'mirror.example.org/etcd' },
    imagePullSecrets: [{ name: 'mirror' }],
    additionalMetadata: { labels: { team: 'shop' }, annotations: { note: 'x' } },
  }),
  'cert-manager and passwords': cluster({
    tls: {
      client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: issuer } },
      peer: { certManager: { issuerRef: issuer } },
    },
    auth: { enabled: true, rootCredentialsSecretRef: { name: 'root' } },
  }),
  'own Secrets': cluster({
    tls: {
      client: { serverSecretRef: { name: 'server' }, operatorClientSecretRef: { name: 'client' } },
      peer: { secretRef: { name: 'peer' } },
    },
  }),
  'server certificate only': cluster({ tls: { client: { serverSecretRef: { name: 'server' } } } }),
  restored: cluster({ bootstrap: { restore: { source: { pvc: { claimName: 'backups', subPath: 'a.db' } } } } }),
  'extraArgs and a nameless pull secret': {
    ...cluster({ extraArgs: { 'max-txn-ops': '256' }, options: { logLevel: 'warn' }, imagePullSecrets: [{}] }),
    needs: 'functions/composing/extra-args.ts',
  },
  'restarted on request': {
    ...cluster({}, { annotations: { [ANNOTATIONS.restartedAt]: 'today' } }),
    needs: 'functions/members/rendering.ts',
  },
  'policy with patches': {
    ...cluster({}),
    policies: [
      {
        apiVersion: API_VERSION,
        kind: 'EtcdPolicy',
        metadata: { name: 'platform' },
        spec: {
          mode: 'Enforce',
          defaults: { nodeSelector: { pool: 'etcd' } },
          patches: [
            {
              target: 'EtcdMember',
              operations: [
                { op: 'add', path: '/spec/template/spec/containers/0', value: { name: 'sidecar', image: 'agent' } },
                { op: 'replace', path: '/spec/template/spec/terminationGracePeriodSeconds', value: 60 },
              ],
            },
          ],
        },
      },
    ],
    needs: 'functions/policy/overrides.ts',
  },
};
