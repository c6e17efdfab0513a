/**
 * Schedules a joining member for the cluster as it will be once the members that are leaving have gone. The changes
 * apply to that one Pod and are not part of the template, so they affect no hash.
 */

import type { NodeAffinity, NodeSelectorTerm, PodSpec } from 'kubernetes-types/core/v1.js';
import type { LabelSelector, LabelSelectorRequirement } from 'kubernetes-types/meta/v1.js';
import type { EtcdMemberSpec, EtcdMemberTemplate } from '../../../api/generated/etcdmember.gen.ts';
import { LABELS, ROLE_VOTER, ZONE_LABEL } from '../../../api/names.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ObservedMember } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import { activeSurge, type Surge } from '../cluster/surge.ts';
import { hasOldMembers } from '../takeover/state/old-members.ts';

/** Narrows the spread rules that select this cluster's members. Required anti-affinity always applies in full. */
const countingOnly = ({ metadata, spec }: EtcdMemberTemplate, staying: LabelSelectorRequirement): PodSpec => {
  const labels = { ...metadata.labels, [LABELS.role]: ROLE_VOTER };
  const narrow = <T extends { labelSelector?: LabelSelector }>(rule: T): T => {
    const { labelSelector } = rule;
    if (labelSelector === undefined || !matchesSelector(labels, labelSelector)) return rule;
    const matchExpressions = [...(labelSelector.matchExpressions ?? []), staying];
    return { ...rule, labelSelector: { ...labelSelector, matchExpressions } };
  };
  const { podAntiAffinity } = spec.affinity ?? {};
  const preferred = podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution?.map((term) => ({
    ...term,
    podAffinityTerm: narrow(term.podAffinityTerm),
  }));
  const affinity = preferred && {
    ...spec.affinity,
    podAntiAffinity: { ...podAntiAffinity, preferredDuringSchedulingIgnoredDuringExecution: preferred },
  };
  return {
    ...spec,
    ...omitUndefined({ affinity, topologySpreadConstraints: spec.topologySpreadConstraints?.map(narrow) }),
  };
};

/** Only rebalancing requires a better place. Any other replacement is still worth making on a crowded node. */
const avoiding = (pod: PodSpec, { purpose, avoidNodes = [], avoidZones = [] }: Surge): PodSpec => {
  if (avoidNodes.length + avoidZones.length === 0) return pod;
  // A requirement on a field takes exactly one value.
  const notIn = (key: string, values: readonly string[]) =>
    values.map((value) => ({ key, operator: 'NotIn', values: [value] }));
  const restrict = ({ matchFields = [], matchExpressions = [] }: NodeSelectorTerm): NodeSelectorTerm => ({
    matchFields: [...matchFields, ...notIn('metadata.name', avoidNodes)],
    matchExpressions: [...matchExpressions, ...notIn(ZONE_LABEL, avoidZones)],
  });
  const own = pod.affinity?.nodeAffinity;
  const required = own?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
  const preferred = own?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  const added: NodeAffinity =
    purpose === 'Rebalance'
      ? { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: required.map(restrict) } }
      : { preferredDuringSchedulingIgnoredDuringExecution: [...preferred, { weight: 100, preference: restrict({}) }] };
  return { ...pod, affinity: { ...pod.affinity, nodeAffinity: { ...own, ...added } } };
};

/** The spec from which to build a member's next Pod, or the placeholder Pod that chooses the node of its volume. */
export const joiningSpec = (s: ClusterState, { name, spec }: Pick<ObservedMember, 'name' | 'spec'>): EtcdMemberSpec => {
  const withPod = (pod: PodSpec): EtcdMemberSpec => ({ ...spec, template: { ...spec.template, spec: pod } });
  // The old Pods of a takeover may have the cluster's label, but not a member's.
  if (hasOldMembers(s)) return withPod(countingOnly(spec.template, { key: LABELS.member, operator: 'Exists' }));
  const { kind, target } = s.quorum?.status.operation ?? {};
  if (target !== name) return spec;
  // A recovery or restore that interrupts a move has already put the member's data on a node.
  const surge = kind === 'AddMember' ? activeSurge(s) : undefined;
  // A successor shares its name with its predecessor, whose Pod may still be terminating.
  if (surge?.standIn === undefined) {
    const hasPredecessor = s.slots.some(({ member, strayPods }) => member.name === name && strayPods.length > 0);
    return hasPredecessor
      ? withPod(countingOnly(spec.template, { key: LABELS.member, operator: 'NotIn', values: [name] }))
      : spec;
  }
  const values = name === surge.standIn ? [surge.member] : [surge.standIn, name];
  const pod = countingOnly(spec.template, { key: LABELS.member, operator: 'NotIn', values });
  return withPod(name === surge.standIn || name === surge.member ? avoiding(pod, surge) : pod);
};
