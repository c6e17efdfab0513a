/**
 * Builds the data for one cluster's page from the models of the other commands and the members' metrics. The code in the browser only
 * formats it.
 */
import { databaseLimitOfVolume } from '../../../api/default-quota.ts';
import { DATA_VOLUME } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import type { Action, Kubectl } from '../../advice/actions.ts';
import { showHistory } from '../../advice/archive-actions.ts';
import type { ClusterExplanation } from '../../advice/explain.ts';
import { isAdoptedInPlace } from '../../cluster/adopted.ts';
import {
  ifKnown,
  type NotShown,
  type ObservedCauses,
  type ObservedCluster,
  type Read,
} from '../../cluster/observed.ts';
import { buildStatus, type ClusterStatus } from '../../cluster/status.ts';
import { buildCertificateReport, type ClusterCertificates, type IssuedCertificate } from '../certs/model.ts';
import { buildSnapshotList, isUsable, type SnapshotList, takeCommand } from '../snapshot/model.ts';
import { buildSpaceReport, type ClusterSpace } from '../space/model.ts';
import { buildPageTimeline, type PageEvent } from './events.ts';
import { type DisplayState, displayState } from './list.ts';
import { latestMemberMetrics, type MemberMetrics, type MetricsHistory, type SizeSample } from './metrics.ts';

/** A size sampled while the page was open, or the size of a snapshot, which is a copy of the whole database. */
export type DatabaseSize = SizeSample & { readonly snapshot?: string };

export type DataVolume = {
  /** The requested size of the smallest data volume. */
  readonly sizeBytes: number;
  /** The database size that fits next to the write-ahead log and the copy that a defragmentation writes. */
  readonly limitBytes: number;
};

export type Database = {
  /** Oldest first. */
  readonly sizes: readonly DatabaseSize[];
  /** The most that a defragmentation would free on any member. Absent if no member reported it. */
  readonly reclaimableBytes?: number;
  /** The size at which etcd rejects writes. Absent if no member reported it. */
  readonly quotaBytes?: number;
  readonly volume?: DataVolume;
  /** The limit that a growing database reaches first. Absent unless both are known. */
  readonly limitedBy?: 'quota' | 'volume';
};

export type ClusterPage = {
  readonly status: ClusterStatus;
  readonly displayState: DisplayState;
  readonly explanation: ClusterExplanation;
  /** The GitOps tool that would revert a suggested edit. Absent if there is none, or if no action edits the EtcdCluster. */
  readonly editRevertedBy?: string;
  /** Newest first. */
  readonly timeline: readonly PageEvent[];
  readonly certificates: ClusterCertificates;
  /** Absent if the snapshots could not be read. */
  readonly snapshots?: SnapshotList;
  /** Commands that take a missing snapshot or run a missing restore test. */
  readonly backupActions: readonly Action[];
  /** Shown with the windows of a continuous backup. */
  readonly archiveActions: readonly Action[];
  readonly measures: readonly MemberMetrics[];
  readonly database: Database;
  /** Usage by key prefix. Absent until a restore test has measured it. */
  readonly space?: ClusterSpace;
  /** Everything that could not be read, without duplicates. */
  readonly notShown: readonly NotShown[];
};

export type PageInput = {
  readonly observed: ObservedCluster;
  readonly events: ObservedCauses['events'];
  readonly explanation: ClusterExplanation;
  readonly issued: Read<readonly IssuedCertificate[]>;
  readonly history: MetricsHistory;
  /** Members whose metrics could not be read. */
  readonly scrapeErrors: readonly NotShown[];
};

const collectSizes = (snapshots: SnapshotList | undefined, { sizes }: MetricsHistory): DatabaseSize[] =>
  [
    ...(snapshots?.items ?? []).flatMap(({ name, takenAt, sizeBytes }) =>
      takenAt === undefined || sizeBytes === undefined ? [] : [{ at: takenAt, bytes: sizeBytes, snapshot: name }],
    ),
    ...sizes,
  ].sort((a, b) => Date.parse(a.at) - Date.parse(b.at));

const suggestBackupActions = (
  { name, etcdCluster }: ObservedCluster,
  snapshots: SnapshotList | undefined,
  kubectl: Kubectl,
): Action[] => {
  if (snapshots === undefined) return [];
  const usable = snapshots.items.find(isUsable);
  if (usable === undefined)
    return [{ purpose: 'take a snapshot now', command: kubectl(takeCommand(name, ifKnown(etcdCluster))) }];
  return usable.proof === undefined && usable.proving === undefined
    ? [{ purpose: 'run a restore test on the latest snapshot', command: kubectl(`etcd snapshot prove ${usable.name}`) }]
    : [];
};

/** Reads the EtcdMembers, because a policy may have set the size. Members of `cozystack/etcd-operator` have no template. */
const smallestVolume = ({ members, quorum }: ObservedCluster): DataVolume | undefined => {
  // The spec does not describe the volumes of adopted members.
  if (isAdoptedInPlace(ifKnown(quorum))) return undefined;
  const sizes = (ifKnown(members) ?? []).flatMap(({ spec: { volumeClaimTemplate, template } }) => {
    const size =
      ifKnown(quorum)?.status?.smallestVolumeSize ??
      volumeClaimTemplate?.spec.resources?.requests?.storage ??
      template?.spec.volumes?.find(({ name }) => name === DATA_VOLUME)?.emptyDir?.sizeLimit;
    return quantityToNumber(size ?? '') ?? [];
  });
  if (sizes.length === 0) return undefined;
  const sizeBytes = Math.min(...sizes);
  return { sizeBytes, limitBytes: databaseLimitOfVolume(sizeBytes) };
};

const describeDatabase = (
  sizes: readonly DatabaseSize[],
  measures: readonly MemberMetrics[],
  volume: DataVolume | undefined,
): Database => {
  const quotas = measures.flatMap(({ quotaBytes }) => quotaBytes ?? []);
  // Members have different quotas during a rolling update, and the smallest is reached first.
  const quotaBytes = quotas.length === 0 ? undefined : Math.min(...quotas);
  const unused = measures.flatMap(({ databaseBytes, usedBytes }) =>
    databaseBytes === undefined || usedBytes === undefined ? [] : databaseBytes - usedBytes,
  );
  return {
    sizes,
    ...omitUndefined({
      quotaBytes,
      volume,
      reclaimableBytes: unused.length === 0 ? undefined : Math.max(0, ...unused),
    }),
    ...(quotaBytes === undefined || volume === undefined
      ? {}
      : { limitedBy: volume.limitBytes < quotaBytes ? 'volume' : 'quota' }),
  };
};

export const buildClusterPage = (facts: PageInput, kubectl: Kubectl): ClusterPage => {
  const { observed, events, explanation, issued, history, scrapeErrors } = facts;
  const { name, namespace, now } = observed;
  const cluster = ifKnown(observed.etcdCluster);
  const items = ifKnown(observed.snapshots);
  const snapshots = items === undefined ? undefined : buildSnapshotList(items, namespace, name, now);
  const space = buildSpaceReport(observed, items ?? [], cluster);
  const status = buildStatus(observed);
  const timeline = buildPageTimeline(observed, events);
  const certificates = buildCertificateReport(observed, issued);
  const measures = latestMemberMetrics(history);
  const suggestsEdit = explanation.actions.some(({ editsSpec }) => editsSpec === true);
  const missing = [...explanation.notShown, ...timeline.notShown, ...certificates.notShown, ...scrapeErrors];
  return {
    status,
    displayState: displayState(status, cluster, now),
    explanation,
    timeline: timeline.events,
    certificates,
    ...omitUndefined({
      snapshots,
      space: 'missing' in space ? undefined : space,
      editRevertedBy: suggestsEdit ? explanation.keptBy : undefined,
    }),
    backupActions: suggestBackupActions(observed, snapshots, kubectl),
    archiveActions: status.archive === undefined ? [] : [showHistory(name, kubectl)],
    measures,
    database: describeDatabase(collectSizes(snapshots, history), measures, smallestVolume(observed)),
    notShown: [...new Map(missing.map((part) => [part.what, part])).values()],
  };
};
