/**
 * Simulates an edit of an EtcdCluster on a copy of the live cluster. The composition functions render the objects, the
 * operator's own planner chooses each step, and every step succeeds immediately.
 */

import type { Service } from 'kubernetes-types/core/v1.js';
import { quotaOf } from '../../api/default-quota.ts';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember, EtcdMemberSpec } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import type { EtcdSnapshotSchedule } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { restartRelevantSpec } from '../../api/restart-part.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { SCHEDULE_KEY, SECOND_SCHEDULE_KEY } from '../../functions/backup/compose.ts';
import { QUORUM_KEY } from '../../functions/composing/cluster-state.ts';
import { memberKey } from '../../functions/composing/slots.ts';
import { type ClusterInNamespace, type Rendered, render } from '../../functions/policy/pipeline.ts';
import type { Observed } from '../../runtime/core/cluster/observed.ts';
import type { Slot } from '../../runtime/core/cluster/state.ts';
import { type Decision, plan } from '../../runtime/core/plan.ts';
import { failedChange } from '../../runtime/core/report/failed-settings.ts';
import { memberStatus } from '../../runtime/core/report/member-report.ts';
import { quorumStatus } from '../../runtime/core/report/report.ts';
import { needsPeerTlsFirst } from '../../runtime/core/rollout/canary.ts';
import { withCurrentRevision } from '../../runtime/core/rollout/state/revision.ts';
import { isHalted } from '../../runtime/core/rollout/state/rollout.ts';
import { listSuccessors } from '../../runtime/core/step-traits.ts';
import { DEFAULT_INSTALLATION } from '../../runtime/core/store/installation.ts';
import type { Successors } from '../../runtime/core/successors.ts';
import type { Installed, Simulated, SimulatedStep } from '../cluster/forecast.ts';
import type { Cause } from '../cluster/health.ts';
import { applyMembershipChange, applyStep } from './apply-step.ts';
import { archiveRemarks, stopRemark } from './archive.ts';
import {
  copyCluster,
  type Hashes,
  hasUnreadyMember,
  type LiveCluster,
  memberFrom,
  simulatedAuth,
  withAllServing,
} from './cluster-copy.ts';
import { describeConsequences, type Settings } from './consequences.ts';
import { causeOf, describeStep, diffObjects, finalizeSteps, isMember, type Objects, otherObjects } from './describe.ts';
import { retentionRemarks } from './retention.ts';

/** The API server gives a Service its address, and the functions render some objects only once they know it. */
const withAddress = (object: object): object => {
  const { kind, spec } = object as Service;
  return kind === 'Service' ? { ...object, spec: { clusterIP: '192.0.2.1', ...spec } } : object;
};

/** The composed objects that the functions observe. `others` are those that the planner does not use. */
const composedObjects = ({ quorum, members, cluster, namespace }: Observed, others: Objects): Objects => {
  const head = (kind: string, name: string) => ({
    apiVersion: API_VERSION,
    kind,
    metadata: { name, namespace, generation: 1 },
  });
  return {
    ...Object.fromEntries(Object.entries(others).map(([key, object]) => [key, withAddress(object)])),
    ...(quorum === undefined
      ? {}
      : { [QUORUM_KEY]: { ...head('EtcdQuorum', cluster), spec: quorum.spec, status: quorum.status } }),
    ...Object.fromEntries(
      members.map(({ name, ordinal, spec, status }) => [
        memberKey(ordinal),
        { ...head('EtcdMember', name), spec, status },
      ]),
    ),
  };
};

/** Applies the rendered objects, as Crossplane would. */
const applyRendered = (observed: Observed, objects: Objects, hashes: Hashes): Observed => {
  const renderedObject = objects[QUORUM_KEY] as EtcdQuorum | undefined;
  if (renderedObject === undefined || observed.quorum === undefined) return observed;
  const { resourceRefs } = observed.quorum.spec;
  const quorum = { ...observed.quorum, spec: { ...renderedObject.spec, ...omitUndefined({ resourceRefs }) } };
  const from = { claimUID: observed.quorum.controllerUID ?? '', hashes, now: observed.now };
  const members = Object.values(objects)
    .filter(isMember)
    .map((object) => {
      const before = observed.members.find(({ name }) => name === object.metadata.name);
      return memberFrom({ ...object, status: before?.status ?? {} }, from, before);
    });
  return { ...observed, quorum, members, auth: simulatedAuth(quorum) };
};

/** Updates the status as the controller would, for the functions to read on their next run. */
const applyStatus = (observed: Observed, decision: Decision): Observed => {
  const { slots } = decision.clusterState;
  return {
    ...observed,
    ...(observed.quorum === undefined
      ? {}
      : { quorum: { ...observed.quorum, status: quorumStatus(decision)?.status ?? observed.quorum.status } }),
    members: observed.members.map((member) => {
      const slot = slots.find((slot) => slot.member.name === member.name);
      const status = slot === undefined ? undefined : memberStatus(decision.clusterState, slot);
      return status === undefined ? member : { ...member, status };
    }),
  };
};

const isAddition = (step: Decision['step']): boolean => step.do === 'BeginOperation' && step.kind === 'AddMember';

/**
 * New Pods get the previous settings instead of those in the spec while a change is held back or has failed. So does a
 * member that joins during the soak of the one before it, or before the others have peer TLS.
 */
const applyAssigned = (
  observed: Observed,
  { step, clusterState }: Decision,
  isSoaking: boolean,
): Observed | undefined => {
  const { rollout, slots, metadataChange } = clusterState;
  const served = observed.quorum?.status.servedSettings;
  const joinsEarly = (slot: Slot): boolean =>
    isAddition(step) && rollout !== undefined && (isSoaking || needsPeerTlsFirst(rollout, slot));
  const members = observed.members.map((member) => {
    const slot = slots.find((candidate) => candidate.member.name === member.name);
    if (slot === undefined || served === undefined || !(isHalted(rollout) || joinsEarly(slot))) return member;
    const { spec, ...current } = withCurrentRevision(observed, slot, served);
    // Labels are tried by themselves, and a simulated Pod never fails with them.
    const { metadata } = (metadataChange?.state === 'RolledBack' ? spec : member.spec).template;
    return { ...current, spec: { ...spec, template: { ...spec.template, metadata } }, status: member.status };
  });
  return applyStep({ ...observed, members }, step);
};

/**
 * Simulated time per iteration. It exceeds the planner's short grace periods, such as that for an unneeded EtcdMember.
 */
const ITERATION_MS = 10_000;
/** Enough for nine members that are each replaced and restarted twice. */
const MAX_ITERATIONS = 300;

/** What the operator submits in a dry run before it stops each member, in the order of the steps. */
type Preflights = { readonly successors: readonly Successors[] };

/** `objects` are those that the functions rendered last. */
type SimulationRun = Pick<Simulated, 'waitsFor' | 'steps' | 'stops'> & Preflights & { readonly objects: Objects };

/** Alternates between the functions and the planner until neither changes anything. */
const runUntilStable = (
  from: Observed,
  others: Objects,
  renderFrom: (objects: Objects) => Objects,
  hashes: Hashes,
): SimulationRun => {
  const steps: SimulatedStep[] = [];
  const waitsFor: Cause[] = [];
  const successors: Successors[] = [];
  let observed = from;
  let objects = others;
  let before = '';
  let isSoaking = false;
  let formerLeader: string | undefined;
  for (let iteration = 0; iteration < MAX_ITERATIONS; iteration += 1) {
    objects = renderFrom(composedObjects(observed, otherObjects(objects)));
    observed = applyRendered({ ...observed, now: observed.now + ITERATION_MS }, objects, hashes);
    const decision = plan(observed);
    const { step } = decision;
    observed = applyStatus(observed, decision);
    steps.push(...describeStep(observed, step, formerLeader));
    formerLeader = step.do === 'MoveLeader' && step.restarts !== undefined ? step.from : undefined;
    const needed = listSuccessors(decision.clusterState, step, DEFAULT_INSTALLATION);
    if (needed !== undefined) successors.push(needed);
    const next = applyAssigned(observed, decision, isSoaking);
    // The simulation skips the soak. Only additions go on during a real one.
    if (isAddition(step)) isSoaking ||= decision.clusterState.rollout?.state === 'Pending';
    else if (step.do === 'DeletePods' || step.do === 'BeginOperation' || step.do === 'RecordSurge') isSoaking = false;
    const cause = causeOf(step);
    if (next !== undefined) observed = next;
    else if (cause !== undefined && hasUnreadyMember(observed)) {
      waitsFor.push(cause);
      observed = withAllServing(observed);
    } else {
      // Run once more, because the functions may react to the status that was just written.
      const now = JSON.stringify([cause?.reason, objects]);
      if (now === before)
        return {
          waitsFor,
          successors,
          objects,
          steps: finalizeSteps(steps),
          ...omitUndefined({ stops: cause ?? failedChange(decision.clusterState) }),
        };
      before = now;
    }
  }
  const message = 'the operator would never finish this change';
  return { waitsFor, successors, objects, steps: finalizeSteps(steps), stops: { reason: 'InvariantBroken', message } };
};

/** The plugin renders the current spec differently than the operator did, so a simulation would be wrong. */
export class RenderMismatchError extends Error {
  override readonly name = 'RenderMismatchError';
}

/** Throws {@link RenderMismatchError} if the running operator renders members differently than the plugin. */
const assertSameRendering = (live: LiveCluster, present: Objects): void => {
  const isBusy = live.quorum.status?.conditions?.some(
    ({ type, status }) => type === 'Progressing' && status === 'True',
  );
  if (isBusy === true) return;
  const other = live.members.find(({ metadata, spec }) => {
    const renderedObject = Object.values(present).find(
      (object) => isMember(object) && object.metadata.name === metadata.name,
    );
    return (
      renderedObject !== undefined &&
      !equalJson(restartRelevantSpec((renderedObject as EtcdMember).spec), restartRelevantSpec(spec))
    );
  });
  if (other !== undefined) throw new RenderMismatchError(other.metadata.name);
};

/** The parts of an EtcdCluster that determine what is rendered. */
export type ClusterInput = { readonly spec: EtcdClusterSpec; readonly annotations?: ClusterInNamespace['annotations'] };

/**
 * Switching mutual TLS restarts the members although their template stays the same. The controller detects that from
 * the CAs of each Pod, which the copy does not have, so the switch is treated as a change of the template.
 */
const withMutualTls = (hashes: Hashes, { spec: current }: EtcdQuorum): Hashes => {
  const suffix = ({ tls }: EtcdMemberSpec): string =>
    (tls?.client?.mutual === true) === (current.tls?.client?.mutual === true) ? '' : '-switched';
  return {
    templateHash: (spec) => hashes.templateHash(spec) + suffix(spec),
    restartHash: (spec) => hashes.restartHash(spec) + suffix(spec),
    fixedHash: (spec) => hashes.fixedHash(spec) + suffix(spec),
  };
};

/** `desired` is the EtcdCluster after the edit. */
export const simulate = (
  live: LiveCluster,
  installed: Installed,
  current: ClusterInput,
  desired: ClusterInput,
  podHashes: Hashes,
): Simulated & Preflights & { readonly remarks: readonly string[]; readonly lowerQuota?: number } => {
  const hashes = withMutualTls(podHashes, live.quorum);
  const { steps, policies, namespaceLabels } = installed;
  const { name, namespace } = live;
  // The function reads the cluster's rendering from an annotation of the EtcdQuorum, and the copy has no annotations.
  const annotated = (objects: Objects): Objects => {
    const quorum = objects[QUORUM_KEY] as EtcdQuorum;
    const metadata = { ...quorum.metadata, ...omitUndefined({ annotations: live.quorum.metadata.annotations }) };
    return { ...objects, [QUORUM_KEY]: { ...quorum, metadata } };
  };
  const rendered = (cluster: ClusterInput, objects: Objects): Rendered =>
    render(steps, { name, namespace, namespaceLabels, ...cluster }, policies, annotated(objects));
  const copy = copyCluster(live, hashes);
  const { operation, ...status } = copy.quorum?.status ?? {};
  // A membership change in progress finishes before the next one starts.
  const ended =
    operation === undefined || copy.quorum === undefined
      ? copy
      : applyMembershipChange(
          { ...copy, quorum: { ...copy.quorum, status } },
          { kind: operation.kind as 'AddMember', target: operation.target ?? '' },
        );
  const initial = rendered(current, composedObjects(copy, {}));
  const before = rendered(current, composedObjects(copy, otherObjects(initial.objects)));
  assertSameRendering(live, before.objects);
  const first = rendered(desired, composedObjects(copy, otherObjects(before.objects)));
  const [problem] = first.problems;
  const refusal = first.refusal ?? (problem === undefined ? undefined : { reason: 'Unrenderable', message: problem });
  const { objects: final, ...run } = runUntilStable(
    ended ?? copy,
    otherObjects(before.objects),
    (objects) => rendered(desired, objects).objects,
    hashes,
  );
  const { continuous, suspend } = scheduleSpec(first.objects, SCHEDULE_KEY) ?? {};
  // The copy has no archiver, so the planner never closes the archive in the simulation.
  const closes = continuous !== undefined && suspend !== true && run.steps.some((step) => step.do === 'StopMember');
  const changes = (key: string) =>
    [retentionRemarks, archiveRemarks].flatMap((remarksOn) =>
      remarksOn(scheduleSpec(before.objects, key), scheduleSpec(first.objects, key)),
    );
  const objects = diffObjects(before.objects, first.objects);
  const dropsOldNames = objects.some(({ change, kind }) => change === 'Deleted' && kind === 'EndpointSlice');
  const addsDefaultPolicy =
    first.spec?.networkPolicy === undefined &&
    objects.some(({ change, kind }) => change === 'Created' && kind === 'NetworkPolicy');
  const [from, to] = [settingsOf(before.objects), settingsOf(final)];
  const lowerQuota = from && to && quotaOf(to.member) < quotaOf(from.member) ? quotaOf(to.member) : undefined;
  const remarks = [
    ...(from && to ? describeConsequences(from, to) : []),
    ...(dropsOldNames
      ? [`clients can no longer use the old Pods' DNS names, or that of Service ${current.spec.takeover?.service}`]
      : []),
    ...(addsDefaultPolicy ? [CLOSES] : []),
    ...(status.trial?.failure !== undefined && run.stops === undefined && run.steps.length > 0
      ? [`the last change failed with ${status.trial.failure.reason}. Unless this edit corrects that, it fails too`]
      : []),
    ...changes(SCHEDULE_KEY),
    ...changes(SECOND_SCHEDULE_KEY).map((remark) => `in the second store, ${remark}`),
    ...(closes ? [stopRemark(live.quorum.status?.version)] : []),
  ];
  return { ...omitUndefined({ refusal, lowerQuota }), ...run, remarks, objects };
};

const CLOSES =
  'while etcd does not authenticate its clients, only those in this namespace can connect. List others in spec.networkPolicy.clients';

/** Undefined if nothing could be rendered. */
const settingsOf = (objects: Objects): Settings | undefined => {
  const quorum = (objects[QUORUM_KEY] as EtcdQuorum | undefined)?.spec;
  const member = Object.values(objects).find(isMember)?.spec;
  return quorum && member && { quorum, member };
};

/** A rendered schedule includes what policies add to spec.backup. */
const scheduleSpec = (objects: Rendered['objects'], key: string): EtcdSnapshotSchedule['spec'] | undefined =>
  (objects[key] as EtcdSnapshotSchedule | undefined)?.spec;

/** The objects of a new cluster, or why it would be rejected. */
export const simulateNew = (
  { steps, policies, namespaceLabels }: Installed,
  name: string,
  namespace: string,
  spec: EtcdClusterSpec,
): Simulated & {
  readonly members: readonly EtcdMember[];
  readonly quorum: EtcdQuorum | undefined;
  readonly backup: EtcdSnapshotSchedule['spec'] | undefined;
  readonly second: EtcdSnapshotSchedule['spec'] | undefined;
} => {
  const { objects, problems, refusal } = render(steps, { name, namespace, namespaceLabels, spec }, policies);
  const [problem] = problems;
  const why = refusal ?? (problem === undefined ? undefined : { reason: 'Unrenderable', message: problem });
  return {
    ...omitUndefined({ refusal: why }),
    waitsFor: [],
    steps: [],
    objects: diffObjects({}, objects),
    members: Object.values(objects).filter(isMember),
    quorum: objects[QUORUM_KEY] as EtcdQuorum | undefined,
    backup: scheduleSpec(objects, SCHEDULE_KEY),
    second: scheduleSpec(objects, SECOND_SCHEDULE_KEY),
  };
};
