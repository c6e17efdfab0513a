/** Makes what `explain` answers: why the operator acts or does not, and what a person can do now. */

import type { Event } from 'kubernetes-types/core/v1.js';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { present } from '../../api/present.ts';
import { REASONS, type Reason } from '../../api/reasons.ts';
import { type Consent, recoveryOptions } from '../cluster/details.ts';
import type { Cause, State } from '../cluster/health.ts';
import { ifKnown, missingIn, type NotShown, type ObservedCauses, type ObservedCluster } from '../cluster/observed.ts';
import { restoreRemarks } from '../cluster/restore-remarks.ts';
import { type ClusterStatus, OUTPUT_VERSION, statusOf } from '../cluster/status.ts';
import { unheardMembers } from '../cluster/unreachable.ts';
import { duration } from '../util/terminal.ts';
import { type Action, type Kubectl, WATCH } from './actions.ts';
import { meaningOf, type Remedy, remedyFor } from './advice.ts';

export type Trouble = Cause & { readonly member: string; readonly node?: string; readonly pod?: string };

export type Happened = {
  readonly at: string;
  readonly about: string;
  readonly type: string;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
};

export type ClusterExplanation = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterExplanation';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  readonly state: State;
  readonly serving?: boolean;
  readonly sentence: string;
  readonly waitsFor?: Cause;
  /** Set if the runtime does not work. Then all other fields may be old. */
  readonly runtimeProblem?: string;
  /** What the reason means. */
  readonly meaning?: string;
  readonly troubles: readonly Trouble[];
  readonly remarks: readonly Cause[];
  readonly actions: readonly Action[];
  /** Ways to go on that give data up. The operator offers them while the quorum is lost. */
  readonly consents: readonly Consent[];
  /** Members that run and do not answer now, although the operator offers only a snapshot. They may have more data. */
  readonly unheard: readonly string[];
  /** The program that keeps the claim, so that an edit in the cluster would not last. */
  readonly keptBy?: string;
  readonly pages: readonly string[];
  /** The last decision of the runtime, as it recorded it. */
  readonly decision?: { readonly at?: string; readonly rule?: string; readonly seen?: string; readonly next?: string };
  /** The newest first. */
  readonly events: readonly Happened[];
  readonly notShown: readonly NotShown[];
};

/** The runtime renews its lease every few seconds. The clocks of two machines may differ by more than that. */
const LEASE_IS_OLD_MS = 120_000;

/** Why the runtime does not work, by the time when it last renewed its lease. */
export const runtimeProblem = (now: number, seenAt: string | undefined): string | undefined => {
  const silentFor = now - Date.parse(seenAt ?? '');
  return silentFor > LEASE_IS_OLD_MS
    ? `The operator's runtime does not work: its last sign is ${duration(silentFor)} old. Until it runs again, it repairs nothing, and what stands here may be old`
    : undefined;
};

/** Tools that would undo an edit in the cluster, by the marks that they leave on what they keep. */
export const keeperOf = ({ labels = {}, annotations = {} }: ObjectMeta): string | undefined => {
  const argo = annotations['argocd.argoproj.io/tracking-id']?.split(':')[0];
  if (argo !== undefined) return `Argo CD (${argo})`;
  const flux = labels['kustomize.toolkit.fluxcd.io/name'] ?? labels['helm.toolkit.fluxcd.io/name'];
  return flux === undefined ? undefined : `Flux (${flux})`;
};

const timeOf = ({ lastTimestamp, eventTime, firstTimestamp, metadata }: Event): string =>
  lastTimestamp ?? eventTime ?? firstTimestamp ?? metadata?.creationTimestamp ?? '';

const MAX_EVENTS = 8;

/** What the operator did, and what went wrong elsewhere. The rest is the daily work of Kubernetes and Crossplane. */
const isTelling = ({ type, reason = '', involvedObject }: Event): boolean =>
  // Kubernetes uses some of our reasons for Pods, such as Scheduled.
  type === 'Warning' || (Object.hasOwn(REASONS, reason) && involvedObject.kind !== 'Pod');

/** The reason of the kubelet's events about probes. One fault causes many of them, which would push out all others. */
const PROBE_FAILED = 'Unhealthy';

/** Numbers differ between tries, such as the port of a connection. */
const gist = (text: string): string => text.replaceAll(/\d+/g, '#');

/** The runtime writes a trouble of a member to the claim, too, and the kubelet repeats itself. Each event is shown once. */
const happened = (events: readonly Event[], said: string): Happened[] => {
  const sorted = events.filter(isTelling).sort((a, b) => Date.parse(timeOf(b)) - Date.parse(timeOf(a)));
  const shown: Happened[] = [];
  for (const event of sorted) {
    const { involvedObject, type = '', reason = '', message = '', count = 1 } = event;
    if (shown.length === MAX_EVENTS) break;
    const about = `${involvedObject.kind ?? '?'}/${involvedObject.name ?? '?'}`;
    const isSame = (one: Happened): boolean =>
      reason === PROBE_FAILED ? one.about === about : gist(one.message).endsWith(gist(message));
    if (shown.some((one) => one.reason === reason && isSame(one)) || gist(said).endsWith(gist(message))) continue;
    shown.push({ at: timeOf(event), about, type, reason, message, count });
  }
  return shown;
};

const unique = <T>(items: readonly T[], key: (item: T) => string): T[] => [
  ...new Map(items.map((item) => [key(item), item])).values(),
];

/** More would hide the first ones, which matter most. */
const MAX_ACTIONS = 5;

const troublesOf = ({ members = [], state, waitsFor }: ClusterStatus): Trouble[] => {
  const noneIsReplaced =
    state === 'Deleting' || waitsFor?.reason === 'QuorumLost' || waitsFor?.reason === 'RepairExhausted';
  return members.flatMap(({ name: member, node, pod, problem }) => {
    // The runtime does not report that the Pods of a deleted cluster end.
    if (problem === undefined || (state === 'Deleting' && problem.reason === 'NotReported')) return [];
    const message = (noneIsReplaced ? problem.details?.messageWithoutReplacement : undefined) ?? problem.message;
    return [{ member, ...present({ node, pod }), ...problem, message }];
  });
};

const LOST_DATA = new Set<string>([
  'VolumeLost',
  'VolumeEmpty',
  'DataCorrupt',
  'MemoryLost',
  'ForeignData',
  'ForeignIdentity',
  'RevisionTooLow',
] satisfies Reason[]);

/** The member that the condition of the cluster is about. */
const culpritOf = (cause: Cause, troubles: readonly Trouble[]): Trouble | undefined =>
  troubles.find(({ member, reason }) => reason === cause.reason || cause.details?.members?.includes(member) === true);

const remediesOf = (
  observed: ObservedCluster,
  status: ClusterStatus,
  troubles: readonly Trouble[],
  kubectl: Kubectl,
): Remedy[] => {
  const { name, state, serving, version, wantedVersion, waitsFor, members = [] } = status;
  // In the middle of an upgrade, members run two versions: then the status has both, as in 3.5.35-3.6.16.
  const formerVersion = version === wantedVersion || version?.includes('-') ? undefined : version;
  const mostLostData = troubles.filter(({ reason }) => LOST_DATA.has(reason)).length * 2 > members.length;
  const about = {
    cluster: name,
    state,
    serving,
    formerVersion,
    mostLostData,
    isOnlyMember: members.length === 1,
    volumeSize: ifKnown(observed.etcdCluster)?.spec.storage?.size,
    isBootstrapRestore: status.clusterID === undefined && ifKnown(observed.quorum)?.spec.restore !== undefined,
  };
  const ofMember = (trouble: Trouble): Remedy => remedyFor(trouble.reason, { ...about, ...trouble }, kubectl);
  // The condition often only repeats what a member says. Then the commands are about that member.
  const isSummary =
    waitsFor?.details?.summarizesMembers === true && troubles.some(({ reason }) => reason === waitsFor.reason);
  if (waitsFor === undefined || isSummary) return troubles.map(ofMember);
  const culprit = culpritOf(waitsFor, troubles);
  const subject = { ...about, ...culprit, details: { ...culprit?.details, ...waitsFor.details } };
  const ofCluster = remedyFor(waitsFor.reason, subject, kubectl);
  const others = troubles.filter(({ reason }) => reason !== waitsFor.reason);
  // The condition may still tell of a rollout while a member has a trouble that stops it. Then nothing passes by itself.
  const isStopped = waitsFor.reason === 'RollingOut' && others.some(({ reason }) => reason !== 'NotReported');
  const actions = ofCluster.actions.filter(({ purpose }) => !isStopped || purpose !== WATCH);
  return [{ ...ofCluster, actions }, ...others.map(ofMember)];
};

export const explanationOf = (
  observed: ObservedCluster,
  causes: ObservedCauses,
  kubectl: Kubectl,
): ClusterExplanation => {
  const status = statusOf(observed);
  const { name, namespace, at, state, sentence, waitsFor } = status;
  const troubles = troublesOf(status);
  const etcdCluster = ifKnown(observed.etcdCluster);
  const decision = ifKnown(observed.quorum)?.status?.decision;
  const silent = runtimeProblem(observed.now, ifKnown(causes.runtimeSeenAt));
  const about = { cluster: name, serving: status.serving };
  const remedies: Remedy[] = [
    ...(silent === undefined ? [] : [remedyFor('NotReported', about, kubectl)]),
    ...restoreRemarks(observed).map(({ purpose, command }) => ({ actions: [{ purpose, command: kubectl(command) }] })),
    ...remediesOf(observed, status, troubles, kubectl),
  ];
  const consents = recoveryOptions(waitsFor?.details);
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'ClusterExplanation',
    name,
    namespace,
    at,
    state,
    ...present({
      serving: status.serving,
      sentence,
      waitsFor,
      runtimeProblem: silent,
      meaning: waitsFor === undefined ? undefined : meaningOf(waitsFor.reason, culpritOf(waitsFor, troubles)?.member),
    }),
    troubles,
    remarks: status.remarks,
    actions: unique(
      remedies.flatMap(({ actions }) => actions),
      ({ command }) => command,
    ).slice(0, MAX_ACTIONS),
    consents,
    unheard: unheardMembers(observed, troubles, consents),
    ...present({ keptBy: etcdCluster === undefined ? undefined : keeperOf(etcdCluster.metadata) }),
    pages: unique(
      remedies.flatMap(({ page }) => (page === undefined ? [] : [page])),
      (page) => page,
    ),
    ...present({ decision }),
    events: happened(ifKnown(causes.events) ?? [], waitsFor?.message ?? ''),
    notShown: [
      ...status.notShown,
      ...missingIn([causes.events]),
      // Few people may read the operator's namespace. Only a cluster that waits makes them ask whether the runtime works.
      ...(state === 'Healthy' || state === 'Paused' ? [] : missingIn([causes.runtimeSeenAt])),
    ],
  };
};
