/** Decides what a failure says about a change. See docs/design/rollouts.md#blaming-a-change. */

import { quotaOf } from '../../../api/default-quota.ts';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { compare } from '../../../api/util/quantity.ts';
import type { HarmReason } from './harm.ts';
import type { Experiment, Revisions, Trial } from './state/experiment.ts';
import { etcdContainer } from './state/revision.ts';
import { lowersQuota } from './state/rollout.ts';

type Test = (revisions: Revisions) => boolean;

const changes =
  (part: (spec: EtcdMemberSpec) => unknown): Test =>
  ({ current, update }) =>
    !equalJson(part(current.spec), part(update.spec));

const lowersLimit =
  (...names: readonly string[]): Test =>
  ({ current, update }) =>
    names.some((name) => {
      const [from, to] = [current, update].map(({ spec }) => etcdContainer(spec)?.resources?.limits?.[name]);
      return to !== undefined && (from === undefined || compare(to, from) < 0);
    });

const nodeChoice = ({ template: { spec } }: EtcdMemberSpec) => [spec.nodeSelector, spec.affinity, spec.tolerations];

/** Other nodes may have another architecture, or no access to the registry. */
const changesPull = changes((spec) => {
  const { image, imagePullPolicy } = etcdContainer(spec) ?? {};
  const { imagePullSecrets, serviceAccountName } = spec.template.spec;
  return [image, imagePullPolicy, imagePullSecrets, serviceAccountName, nodeChoice(spec)];
});

const changesScheduling = changes(({ template: { spec } }) => {
  const { containers, initContainers = [], imagePullSecrets: _, ...pod } = spec;
  return [pod, [...initContainers, ...containers].map(({ resources, ports }) => [resources, ports])];
});

const changesVolumes = changes(({ template }) => template.spec.volumes);

const always: Test = () => true;
const never: Test = () => false;

type Evidence = {
  /** Whether the change can have this effect at all. */
  readonly canCause: Test;
  /** Whether one such failure is enough. Otherwise it is one that platforms also cause, and has to happen twice. */
  readonly isEnough: Test;
  /** It happens after etcd has begun to serve, so a successful start with the current revision says nothing yet. */
  readonly isLate?: true;
};

/** For a container that has failed several starts in a row, or has not responded for minutes. */
const REPEATED: Evidence = { canCause: always, isEnough: always };

const EVIDENCE: Partial<Record<HarmReason, Evidence>> = {
  Unschedulable: { canCause: changesScheduling, isEnough: always },
  ImagePullFailed: { canCause: changesPull, isEnough: always },
  VersionUnsupported: { canCause: changes((spec) => etcdContainer(spec)?.image), isEnough: always },
  ContainerNotCreated: {
    canCause: changes(({ template }) => template),
    isEnough: (revisions) => changesVolumes(revisions) || lowersLimit('cpu', 'memory')(revisions),
  },
  OutOfMemory: { canCause: always, isEnough: lowersLimit('memory'), isLate: true },
  Evicted: { canCause: always, isEnough: lowersLimit('ephemeral-storage'), isLate: true },
  Restarted: { canCause: always, isEnough: never, isLate: true },
  NotReady: { canCause: always, isEnough: lowersLimit('cpu'), isLate: true },
  MemberSlow: { canCause: always, isEnough: lowersLimit('cpu'), isLate: true },
  SpaceExhausted: {
    canCause: ({ current, update }) => quotaOf(update.spec) <= quotaOf(current.spec),
    isEnough: lowersQuota,
    isLate: true,
  },
  CorruptAlarm: { canCause: always, isEnough: never, isLate: true },
};

export const evidenceFor = (reason: string): Evidence => EVIDENCE[reason as HarmReason] ?? REPEATED;

/** A change that fails this often is given up whatever the evidence, because each attempt takes a member down. */
const MAX_ATTEMPTS = 4;

export const hasAttemptsLeft = ({ earlierFailures = [] }: Trial): boolean => earlierFailures.length + 1 < MAX_ATTEMPTS;

/** Whether the change gets another attempt, now that the member has served with the current revision again. */
export const isExcused = (
  experiment: Experiment,
  { reason, withBothRevisions }: NonNullable<Trial['suspicion']>,
): boolean => {
  const isProven =
    evidenceFor(reason).isEnough(experiment) || experiment.trial.earlierFailures?.includes(reason) === true;
  return hasAttemptsLeft(experiment.trial) && (withBothRevisions === true || !isProven);
};
