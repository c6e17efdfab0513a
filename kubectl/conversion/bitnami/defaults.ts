/**
 * Removes the chart's defaults for values that have no equivalent. Many users copy the whole values.yaml, and only what
 * they changed deserves a warning.
 */
import { equalJson } from '../../../api/util/equal-json.ts';
import { isRecord } from '../../util/fields.ts';
import type { Json } from '../reader.ts';

/** A pattern for the whole path, and the defaults in any chart version. Empty defaults need no entry. */
const TABLE: Readonly<Record<string, readonly unknown[]>> = {
  'global.compatibility.openshift.adaptSecurityContext': ['auto', 'disabled'],
  'global.security.allowInsecureImages': [false, true],
  'common.exampleValue': ['common-chart'],
  clusterDomain: ['cluster.local'],
  'usePasswordFiles|removeMemberOnContainerTermination|(service|preUpgradeJob).enabled': [true],
  '(auth.rbac.)?allowNoneAuthentication|(serviceAccount|pdb).create|serviceAccount.automountServiceAccountToken': [
    true,
    false,
  ],
  'automountServiceAccountToken|shareProcessNamespace|useConfigmap|disasterRecovery.debug|pdb.enabled': [false],
  'image.registry': ['docker.io'],
  'image.repository': ['bitnami/etcd', 'bitnamilegacy/etcd'],
  'image.pullPolicy': ['IfNotPresent'],
  'auth.token.privateKey.filename': ['jwt-token.pem'],
  'auth.token.signMethod': ['RS256'],
  initialClusterToken: ['etcd-cluster-k8s'],
  logLevel: ['info'],
  'updateStrategy.type|statefulset.updateStrategy': ['RollingUpdate'],
  '(statefulset.)?podManagementPolicy': ['Parallel'],
  '(containerPorts|service.ports).client|service.port': [2379],
  '(containerPorts|service.ports).peer|service.peerPort': [2380],
  '(containerPorts|service.ports).metrics': [9090],
  '.*[sS]ecurityContext.(enabled|runAsNonRoot|readOnlyRootFilesystem)': [true],
  '.*SecurityContext.(privileged|allowPrivilegeEscalation)': [false],
  '.*[sS]ecurityContext.(fsGroup|runAsUser|runAsGroup)': [1001],
  '.*SecurityContext.fsGroupChangePolicy': ['Always'],
  '.*SecurityContext.capabilities.drop': [['ALL']],
  '.*SecurityContext.seccompProfile.type': ['RuntimeDefault'],
  '(liveness|readiness)Probe.enabled': [true],
  '(liveness|readiness)Probe.initialDelaySeconds': [60],
  '(liveness|readiness)Probe.(timeoutSeconds|failureThreshold)': [5],
  '(liveness|readiness)Probe.successThreshold': [1],
  'livenessProbe.periodSeconds': [30],
  'readinessProbe.periodSeconds': [10],
  'service.type': ['ClusterIP'],
  'service.dnsBase': ['svc.cluster.local'],
  'service.externalTrafficPolicy': ['Cluster'],
  'service.sessionAffinity': ['None'],
  'persistence.accessModes?': [['ReadWriteOnce'], 'ReadWriteOnce'],
  'networkPolicy.allowExternalEgress': [true],
  'disasterRecovery.cronjob.historyLimit|defrag.cronjob.(successful|failed)JobsHistoryLimit': [1],
  'disasterRecovery.cronjob.snapshotsDir': ['/snapshots'],
  '(disasterRecovery|defrag).cronjob.resourcesPreset': ['nano', 'none'],
  'defrag.cronjob.concurrencyPolicy': ['Forbid'],
  'defrag.cronjob.restartPolicy': ['OnFailure'],
  'preUpgradeJob.podAntiAffinityPreset': ['soft'],
  'preUpgradeJob.resourcesPreset': ['micro'],
  '.+.fips.golang': ['relaxed'],
  'pdb.minAvailable': ['51%', 1],
};

/** Sections that are off by default, and whose other values then have no effect. */
const OPTIONAL: readonly string[] = [
  'diagnosticMode',
  'startupProbe',
  'volumePermissions',
  'metrics',
  'startFromSnapshot',
  'disasterRecovery',
  'defrag',
  'persistentVolumeClaimRetentionPolicy',
];

export const withoutDefaults = (values: Json): Json => {
  const table = Object.entries(TABLE).map(([pattern, defaults]) => ({
    pattern: new RegExp(`^(${pattern})$`),
    defaults,
  }));
  const isDefault = (path: string, value: unknown): boolean =>
    // Helm copies the global values into those of the chart's own dependency.
    path === 'common.global' ||
    (OPTIONAL.includes(path) && isRecord(value) && value.enabled === false) ||
    table.some(
      ({ pattern, defaults }) => defaults.some((defaultValue) => equalJson(defaultValue, value)) && pattern.test(path),
    );
  const prune = (section: Json, prefix: string): Json =>
    Object.fromEntries(
      Object.entries(section)
        .filter(([key, value]) => !isDefault(`${prefix}${key}`, value))
        .map(([key, value]) => [key, isRecord(value) ? prune(value, `${prefix}${key}.`) : value]),
    );
  return prune(values, '');
};
