/** Reports settings with which members cannot run, which only the user can correct. */

import { imageFields } from '../../../api/etcd-image.ts';
import { configuredOptions } from '../../../api/etcd-options.ts';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { POD_SPEC_FIELDS } from '../../../api/spec-fields.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import type { ClusterState } from '../cluster/state.ts';
import { settingsFailure } from '../pods/settings-failure.ts';
import { etcdContainer, isOutdated, otherContainers, runsRevision } from '../rollout/state/revision.ts';
import { isHalted, type Rollout } from '../rollout/state/rollout.ts';
import { type Cause, type StatusInput, summarizeProblems } from './status-input.ts';

/** A member's settings by the fields of the EtcdCluster from which they come. */
const byField = (spec: EtcdMemberSpec): Readonly<Record<string, unknown>> => ({
  'spec.version': spec.version,
  'spec.image': imageFields(etcdContainer(spec)?.image, spec.version).image,
  'spec.imageTagSuffix': imageFields(etcdContainer(spec)?.image, spec.version).imageTagSuffix,
  'spec.resources': etcdContainer(spec)?.resources,
  ...Object.fromEntries(configuredOptions(spec.options).map(({ name, value }) => [`spec.options.${name}`, value])),
  'spec.extraArgs': spec.options?.extraArgs,
  ...Object.fromEntries(POD_SPEC_FIELDS.map((name) => [`spec.${name}`, spec.template.spec[name]])),
  'spec.tls': spec.tls,
  'spec.auth.jwt': spec.jwt,
  'the containers that a policy or Composition adds': otherContainers(spec),
});

const changedFields = ({ current, update }: Rollout): string => {
  const [from, to] = [byField(current.spec), byField(update.spec)];
  const fields = Object.keys({ ...from, ...to }).filter((field) => !equalJson(from[field], to[field]));
  return fields.length === 0 ? 'the Pod template' : fields.join(', ');
};

/** The change that was given up. */
export const failedChange = ({ rollout, metadataChange }: ClusterState): Cause | undefined => {
  const isRollout = rollout?.state === 'RolledBack';
  const failure = isRollout ? rollout.failure : metadataChange?.trial.failure;
  if (failure === undefined) return undefined;
  const { member, reason, message } = failure;
  const fields = isRollout ? changedFields(rollout) : 'spec.podMetadata or spec.additionalMetadata';
  // Credentials that have expired show only with the next image.
  const usesCredentials = reason === 'ImagePullFailed' && rollout?.update.spec.template.spec.imagePullSecrets?.length;
  const hint = usesCredentials ? '; also check the Secrets in spec.imagePullSecrets' : '';
  return {
    reason: 'RolloutFailed',
    message: `the change of ${fields} failed on ${member} with ${reason}, so the members keep their previous settings: ${message}${hint}`,
    details: { members: [member] },
  };
};

/** The members that cannot run with their settings and have no others to return to. */
export const failingMembers = ({ s, problems }: StatusInput): Cause | undefined => {
  const before = s.quorum?.status.conditions?.find(({ type, status }) => type === 'Stalled' && status === 'True');
  const failing = problems.filter(({ name, report }) => {
    const slot = s.occupied.find(({ member }) => member.name === name);
    const isAboutToChange =
      slot !== undefined &&
      (isOutdated(slot) || (s.rollout !== undefined && !isHalted(s.rollout) && !runsRevision(slot, s.rollout.update)));
    const failure = slot === undefined || isAboutToChange ? undefined : settingsFailure(s, slot);
    // A crash-looping container runs for a moment now and then, which must not reset the condition.
    return failure?.reason === report.reason && (failure.isLasting || before?.reason === failure.reason);
  });
  const [first] = failing;
  return first && summarizeProblems(failing, first.report.reason);
};
