/**
 * Applies `HelperPod` patches. The controller creates those Pods later, so the patches apply to a template that each
 * EtcdMember carries. A broken patch is then reported at once, and not at the next backup or recovery.
 */
import type { EtcdMember, EtcdMemberHelperTemplate } from '../../api/generated/etcdmember.gen.ts';
import { inheritedSpec, SHARED_FIELDS } from '../../api/helper-pod.ts';
import { GROUP } from '../../api/names.ts';
import { asRecord } from '../composing/cluster.ts';
import type { PolicyContribution } from './effective.ts';
import { applyPolicyPatch, type PatchResult, type ProtectedFields } from './patches.ts';

const keysOf = (value: unknown): string[] => Object.keys(asRecord(value));

const otherKeys = (value: unknown, allowed: readonly string[]): string[] =>
  keysOf(value).filter((key) => !allowed.includes(key));

const PROTECTED: ProtectedFields<EtcdMemberHelperTemplate> = {
  'anything but labels, annotations and spec': (pod) => [
    keysOf(pod).toSorted(),
    otherKeys(pod.metadata, ['labels', 'annotations']),
  ],
  [`spec fields other than ${SHARED_FIELDS.join(', ')}`]: ({ spec }) => otherKeys(spec, SHARED_FIELDS),
  "the operator's labels and annotations": ({ metadata }) =>
    [...keysOf(asRecord(metadata).labels), ...keysOf(asRecord(metadata).annotations)].filter(
      (key) => key.startsWith(`${GROUP}/`) || key === 'app.kubernetes.io/name',
    ),
};

/** `member` must have its own patches already, because helper Pods inherit their results. */
export const patchHelperPods = (
  member: EtcdMember,
  contributions: readonly PolicyContribution[],
): PatchResult<EtcdMember> => {
  const patches = contributions.flatMap(({ name, patches: all = [] }) =>
    all.filter(({ target }) => target === 'HelperPod').map((patch) => ({ name, patch })),
  );
  if (patches.length === 0) return { object: member };
  // The metadata starts empty, because the controller trusts a policy's annotations more than the user's.
  let helperTemplate: EtcdMemberHelperTemplate = {
    metadata: { labels: {}, annotations: {} },
    spec: inheritedSpec(member.spec.template),
  };
  for (const { name, patch } of patches) {
    const { object, problem } = applyPolicyPatch(helperTemplate, patch, PROTECTED);
    if (problem !== undefined) {
      return { object: member, problem: `EtcdPolicy ${name}, patch of HelperPod: ${problem}; correct the policy.` };
    }
    helperTemplate = object;
  }
  return { object: { ...member, spec: { ...member.spec, helperTemplate } } };
};
