/**
 * Simulates an edit of an EtcdCluster on a copy of the live cluster. The composition functions render the objects, the
 * operator's own planner chooses each step, and every step succeeds immediately.
 */
import { equalJson } from '../../api/equal-json.ts';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import { restartPart } from '../../api/restart-part.ts';
import { QUORUM_KEY } from '../../functions/composing/settling.ts';
import { memberKey } from '../../functions/composing/slots.ts';
import { type Rendered, render } from '../../functions/policy/pipeline.ts';
import type { Observed } from '../../runtime/core/cluster/observed.ts';
import { type Decision, plan } from '../../runtime/core/plan.ts';
import { memberStatus } from '../../runtime/core/report/member-report.ts';
import { quorumStatus } from '../../runtime/core/report/report.ts';
import { DEFAULT_INSTALLATION } from '../../runtime/core/store/installation.ts';
import { type Successors, successorsOf } from '../../runtime/core/successors.ts';
import type { Installed, Simulated, SimulatedStep } from '../cluster/forecast.ts';
import type { Cause } from '../cluster/health.ts';
import { carriedOut, changed } from './apply-step.ts';
import { authIn, copyOf, type Hashes, hasIll, healed, type Live, memberFrom } from './cluster-copy.ts';
import { causeOf, differences, inWhole, isMember, type Objects, otherObjects, toldOf } from './describe.ts';

/** The composed objects that the functions observe. `others` are those that the planner does not use. */
const objectsIn = ({ quorum, members, cluster, namespace }: Observed, others: Objects): Objects => {
  const head = (kind: string, name: string) => ({
    apiVersion: API_VERSION,
    kind,
    metadata: { name, namespace, generation: 1 },
  });
  return {
    ...others,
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
const applied = (observed: Observed, objects: Objects, hashes: Hashes): Observed => {
  const made = objects[QUORUM_KEY] as EtcdQuorum | undefined;
  if (made === undefined || observed.quorum === undefined) return observed;
  const { resourceRefs } = observed.quorum.spec;
  const quorum = { ...observed.quorum, spec: { ...made.spec, ...present({ resourceRefs }) } };
  const from = { claimUID: observed.quorum.controllerUID ?? '', hashes, now: observed.now };
  const members = Object.values(objects)
    .filter(isMember)
    .map((object) => {
      const before = observed.members.find(({ name }) => name === object.metadata.name);
      return memberFrom({ ...object, status: before?.status ?? {} }, from, before);
    });
  return { ...observed, quorum, members, auth: authIn(quorum) };
};

/** Updates the status as the controller would, for the functions to read on their next run. */
const reported = (observed: Observed, decision: Decision): Observed => {
  const { slots } = decision.clusterState;
  return {
    ...observed,
    ...(observed.quorum === undefined
      ? {}
      : { quorum: { ...observed.quorum, status: quorumStatus(decision)?.status ?? observed.quorum.status } }),
    members: observed.members.map((member) => {
      const slot = slots.find((one) => one.member.name === member.name);
      const status = slot === undefined ? undefined : memberStatus(decision.clusterState, slot);
      return status === undefined ? member : { ...member, status };
    }),
  };
};

/**
 * Simulated time per iteration. It exceeds the planner's short grace periods, such as that for an unneeded EtcdMember.
 */
const TURN_MS = 10_000;
/** Enough for nine members that are each replaced and restarted twice. */
const MAX_TURNS = 300;

/** What the operator submits in a dry run before it stops each member, in the order of the steps. */
type Preflights = { readonly successors: readonly Successors[] };

type Course = Pick<Simulated, 'waitsFor' | 'steps' | 'stops'> & Preflights;

/** Alternates between the functions and the planner until neither changes anything. */
const played = (from: Observed, others: Objects, renderFrom: (objects: Objects) => Objects, hashes: Hashes): Course => {
  const steps: SimulatedStep[] = [];
  const waitsFor: Cause[] = [];
  const successors: Successors[] = [];
  let observed = from;
  let objects = others;
  let before = '';
  let formerLeader: string | undefined;
  for (let turn = 0; turn < MAX_TURNS; turn += 1) {
    objects = renderFrom(objectsIn(observed, otherObjects(objects)));
    observed = applied({ ...observed, now: observed.now + TURN_MS }, objects, hashes);
    const decision = plan(observed);
    const { step } = decision;
    observed = reported(observed, decision);
    steps.push(...toldOf(observed, step, formerLeader));
    formerLeader = step.do === 'MoveLeader' && step.restarts !== undefined ? step.from : undefined;
    const needed = successorsOf(decision.clusterState, step, DEFAULT_INSTALLATION);
    if (needed !== undefined) successors.push(needed);
    const next = carriedOut(observed, step);
    const cause = causeOf(step);
    if (next !== undefined) observed = next;
    else if (cause !== undefined && hasIll(observed)) {
      waitsFor.push(cause);
      observed = healed(observed);
    } else {
      // Run once more, because the functions may react to the status that was just written.
      const now = JSON.stringify([cause?.reason, objects]);
      if (now === before) return { waitsFor, successors, steps: inWhole(steps), ...present({ stops: cause }) };
      before = now;
    }
  }
  const message = 'the operator would never finish this change';
  return { waitsFor, successors, steps: inWhole(steps), stops: { reason: 'InvariantBroken', message } };
};

/** The plugin renders the current spec differently than the operator did, so a simulation would be wrong. */
export class Misfit extends Error {
  override readonly name = 'RenderMismatchError';
}

/** Throws {@link Misfit} if the running operator renders members differently than the plugin. */
const checkFit = (live: Live, present: Objects): void => {
  const isBusy = live.quorum.status?.conditions?.some(
    ({ type, status }) => type === 'Progressing' && status === 'True',
  );
  if (isBusy === true) return;
  const other = live.members.find(({ metadata, spec }) => {
    const made = Object.values(present).find((object) => isMember(object) && object.metadata.name === metadata.name);
    return made !== undefined && !equalJson(restartPart((made as EtcdMember).spec), restartPart(spec));
  });
  if (other !== undefined) throw new Misfit(other.metadata.name);
};

/** `was` is the current spec and `asked` is the spec after the edit. */
export const simulate = (
  live: Live,
  installed: Installed,
  was: EtcdClusterSpec,
  asked: EtcdClusterSpec,
  hashes: Hashes,
): Simulated & Preflights => {
  const { steps, policies, namespaceLabels } = installed;
  const { name, namespace } = live;
  // The function reads the cluster's rendering from an annotation of the EtcdQuorum, and the copy has no annotations.
  const annotated = (objects: Objects): Objects => {
    const quorum = objects[QUORUM_KEY] as EtcdQuorum;
    const metadata = { ...quorum.metadata, ...present({ annotations: live.quorum.metadata.annotations }) };
    return { ...objects, [QUORUM_KEY]: { ...quorum, metadata } };
  };
  const rendered = (spec: EtcdClusterSpec, objects: Objects): Rendered =>
    render(steps, { name, namespace, namespaceLabels, spec }, policies, annotated(objects));
  const copy = copyOf(live, hashes);
  const { operation, ...status } = copy.quorum?.status ?? {};
  // A membership change in progress finishes before the next one starts.
  const ended =
    operation === undefined || copy.quorum === undefined
      ? copy
      : changed(
          { ...copy, quorum: { ...copy.quorum, status } },
          { kind: operation.kind as 'AddMember', target: operation.target ?? '' },
        );
  const before = rendered(was, objectsIn(copy, {}));
  checkFit(live, before.objects);
  const first = rendered(asked, objectsIn(copy, otherObjects(before.objects)));
  const [problem] = first.problems;
  const refusal = first.refusal ?? (problem === undefined ? undefined : { reason: 'Unrenderable', message: problem });
  const course = played(
    ended ?? copy,
    otherObjects(before.objects),
    (objects) => rendered(asked, objects).objects,
    hashes,
  );
  return { ...present({ refusal }), ...course, objects: differences(before.objects, first.objects) };
};

/** The objects of a new cluster, or why it would be rejected. */
export const simulateNew = (
  { steps, policies, namespaceLabels }: Installed,
  name: string,
  namespace: string,
  spec: EtcdClusterSpec,
): Simulated & { readonly members: readonly EtcdMember[] } => {
  const { objects, problems, refusal } = render(steps, { name, namespace, namespaceLabels, spec }, policies);
  const [problem] = problems;
  const why = refusal ?? (problem === undefined ? undefined : { reason: 'Unrenderable', message: problem });
  return {
    ...present({ refusal: why }),
    waitsFor: [],
    steps: [],
    objects: differences({}, objects),
    members: Object.values(objects).filter(isMember),
  };
};
