/** Finds the mistakes in a spec that the API server cannot see: those that take a cron parser, or the nodes. */
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type Reader, tryRead } from '../../cli/read.ts';
import type { ClusterForecast } from '../../cluster/forecast.ts';
import { ifKnown, missingIn } from '../../cluster/observed.ts';

/** The operator applies the rest of such an edit, and then reports that the cluster is stalled. */
export const withScheduleCheck = async (forecast: ClusterForecast, spec: EtcdClusterSpec): Promise<ClusterForecast> => {
  const { findInvalidSchedules } = await import('../../lazy.ts');
  const message = findInvalidSchedules(spec, Date.parse(forecast.at)).join('. ');
  if (message === '') return forecast;
  return ['Changes', 'Nothing', 'New'].includes(forecast.outcome)
    ? { ...forecast, outcome: 'Stops', stops: { reason: 'ScheduleInvalid' satisfies Reason, message } }
    : { ...forecast, remarks: [...forecast.remarks, message] };
};

/** The label keys that the spec expects nodes to have, each with the field that names it. */
const nodeLabelKeys = ({
  nodeSelector = {},
  topologySpreadConstraints = [],
  affinity,
}: EtcdClusterSpec): Map<string, string> => {
  const { nodeAffinity, podAffinity, podAntiAffinity } = affinity ?? {};
  const podTerms = [podAffinity, podAntiAffinity].flatMap((rules) => [
    ...(rules?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(rules?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ]);
  const requirements = [
    ...(nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []),
    ...(nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ preference }) => preference),
  ]
    .flatMap(({ matchExpressions = [] }) => matchExpressions)
    .filter(({ operator }) => operator !== 'NotIn' && operator !== 'DoesNotExist');
  return new Map([
    ...Object.keys(nodeSelector).map((key) => [key, 'nodeSelector'] as const),
    ...topologySpreadConstraints.map(({ topologyKey }) => [topologyKey, 'topologySpreadConstraints'] as const),
    ...podTerms.map(({ topologyKey }) => [topologyKey, 'affinity'] as const),
    ...requirements.map(({ key }) => [key, 'affinity'] as const),
  ]);
};

/** Only a note, because an autoscaler may add such a node. Keys that the cluster already uses are not checked. */
export const withNodeLabelCheck = async (
  forecast: ClusterForecast,
  current: EtcdClusterSpec | undefined,
  desired: EtcdClusterSpec,
  reader: Reader,
): Promise<ClusterForecast> => {
  const added = [...nodeLabelKeys(desired)].filter(
    ([key]) => current === undefined || !nodeLabelKeys(current).has(key),
  );
  if (added.length === 0) return forecast;
  const what = 'whether any node has the labels that the spec names';
  const nodes = await tryRead(what, 'list nodes', reader.kube.list(resources.nodes, reader));
  const remarks = added
    .filter(([key]) => ifKnown(nodes)?.items.every(({ metadata }) => metadata.labels?.[key] === undefined))
    .map(
      ([key, field]) =>
        `no node has the label ${key} that spec.${field} names, so the rule either has no effect or keeps members from being scheduled. Check its spelling`,
    );
  return {
    ...forecast,
    remarks: [...forecast.remarks, ...remarks],
    notShown: [...forecast.notShown, ...missingIn([nodes])],
  };
};
