/** Converts the chart's values for the resources, placement and metadata of Pods. */
import { isList, isRecord, isString } from '../../util/fields.ts';
import {
  buildMemberAffinity,
  convertResources,
  convertRules,
  convertTolerations,
  type OldCluster,
  type PodLabels,
} from '../members.ts';
import { convertPodMetadata } from '../pod-settings.ts';
import { isBlank, type Json, nonEmpty } from '../reader.ts';

/** The presets of Bitnami's common chart. */
const PRESETS = new Map<string, readonly [cpu: string, memory: string, cpuLimit: string, memoryLimit: string]>([
  ['nano', ['100m', '128Mi', '150m', '192Mi']],
  ['micro', ['250m', '256Mi', '375m', '384Mi']],
  ['small', ['500m', '512Mi', '750m', '768Mi']],
  ['medium', ['500m', '1Gi', '750m', '1536Mi']],
  ['large', ['1', '2Gi', '1500m', '3Gi']],
  ['xlarge', ['1', '3Gi', '3', '6Gi']],
  ['2xlarge', ['1', '3Gi', '6', '12Gi']],
]);

/** Keys that were renamed before the chart had presets. */
const BEFORE_PRESETS = ['statefulset', 'securityContext', 'auth.rbac.enabled'];

const takeChoice = ({ take, reject }: OldCluster, path: string, choices: readonly string[]): string | undefined => {
  const value = take(path, isString);
  if (value !== undefined && !choices.includes(value)) reject(path.split('.'), `must be one of ${choices.join(', ')}`);
  return value;
};

export const convertPodResources = (old: OldCluster): Json | undefined => {
  const chosen = takeChoice(old, 'resourcesPreset', ['none', ...PRESETS.keys()]);
  // As in the chart, even `limits: {}` overrides the preset.
  if (!isBlank(old.peek('resources'))) return convertResources(old, 'resources');
  const preset = PRESETS.get(chosen ?? (BEFORE_PRESETS.some(old.fields.has) ? 'none' : 'micro'));
  if (preset === undefined) return undefined;
  const [cpu, memory, cpuLimit, memoryLimit] = preset;
  if (chosen === undefined)
    old.warn(
      'resourcesPreset',
      `defaults to micro, which limits members to ${memoryLimit} of memory. Older chart versions set no limit, so check spec.resources`,
    );
  return {
    requests: { cpu, memory, 'ephemeral-storage': '50Mi' },
    limits: { cpu: cpuLimit, memory: memoryLimit, 'ephemeral-storage': '2Gi' },
  };
};

const STRENGTHS = ['soft', 'hard'];

const convertNodePreset = (old: OldCluster): Json | undefined => {
  const at = 'nodeAffinityPreset';
  const type = takeChoice(old, `${at}.type`, STRENGTHS);
  if (type === undefined) return undefined;
  const [key, values] = [old.take(`${at}.key`, isString), old.take(`${at}.values`, isList)?.map(String)];
  if (key === undefined || values === undefined) old.reject([at], 'needs a key and values');
  const term = { matchExpressions: [{ key, operator: 'In', values }] };
  return type === 'hard'
    ? { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [term] } }
    : { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: term }] };
};

const convertAffinity = (old: OldCluster, labels: PodLabels): unknown => {
  const explicit = convertRules(old, 'affinity', isRecord, labels);
  if (explicit !== undefined) {
    old.ignore('nodeAffinityPreset', 'podAffinityPreset', 'podAntiAffinityPreset');
    return explicit;
  }
  const nodeAffinity = convertNodePreset(old);
  const together = takeChoice(old, 'podAffinityPreset', STRENGTHS);
  const apart = old.fields.has('podAntiAffinityPreset') ? takeChoice(old, 'podAntiAffinityPreset', STRENGTHS) : 'soft';
  // A soft anti-affinity is the operator's default too, but any spec.affinity replaces it.
  if (nodeAffinity === undefined && together === undefined && apart === 'soft') return undefined;
  const [podAffinity, podAntiAffinity] = [together, apart].map(
    (type) => type && buildMemberAffinity(old.to, type === 'hard'),
  );
  return nonEmpty({ nodeAffinity, podAffinity, podAntiAffinity }) ?? {};
};

const convertPullSecrets = ({ take }: OldCluster): Json[] | undefined => {
  const entries = ['global.imagePullSecrets', 'image.pullSecrets'].flatMap((path) => take(path, isList) ?? []);
  const names = new Set(entries.map((entry) => (isRecord(entry) ? entry.name : entry)).filter(Boolean));
  return names.size === 0 ? undefined : [...names].map((name) => ({ name: String(name) }));
};

export const convertPodSettings = (old: OldCluster, chartLabels: PodLabels['old']): Json => {
  const { take, takeStrings } = old;
  const [common, own] = [takeStrings('commonLabels'), takeStrings('podLabels')];
  const labels = { old: chartLabels, kept: { ...common, ...own } };
  return {
    affinity: convertAffinity(old, labels),
    topologySpreadConstraints: convertRules(old, 'topologySpreadConstraints', isList, labels),
    nodeSelector: takeStrings('nodeSelector'),
    tolerations: convertTolerations(old, 'tolerations'),
    priorityClassName: take('priorityClassName', isString),
    imagePullSecrets: convertPullSecrets(old),
    additionalMetadata: nonEmpty({ labels: common, annotations: takeStrings('commonAnnotations') }),
    podMetadata: convertPodMetadata(
      { labels: own, annotations: takeStrings('podAnnotations') },
      { labels: 'podLabels', annotations: 'podAnnotations' },
      old.warn,
    ),
  };
};
