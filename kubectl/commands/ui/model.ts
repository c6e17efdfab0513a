/**
 * Makes what the page of `kubectl etcd ui` shows of one cluster: the answers of the other commands, and what the members measure.
 * The page itself decides nothing about a cluster.
 */
import { databaseLimitOfVolume } from '../../../api/default-quota.ts';
import { DATA_VOLUME } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { amountOf } from '../../../api/quantity.ts';
import type { Action, Kubectl } from '../../advice/actions.ts';
import type { ClusterExplanation } from '../../advice/explain.ts';
import {
  ifKnown,
  type NotShown,
  type ObservedCauses,
  type ObservedCluster,
  type Read,
} from '../../cluster/observed.ts';
import { type ClusterStatus, statusOf } from '../../cluster/status.ts';
import { type ClusterCertificates, certificatesOf, type IssuedCertificate } from '../certs/model.ts';
import { isGood, type SnapshotList, snapshotList, takeCommand } from '../snapshot/model.ts';
import { type ClusterTimeline, timelineOf } from '../timeline/model.ts';
import { type MemberMeasures, type Memory, measuresOf, type SizeAt } from './metrics.ts';

/** A size that was measured while the page was open, or that of a snapshot, which is a copy of the whole database. */
export type DatabaseSize = SizeAt & { readonly snapshot?: string };

export type ClusterPage = {
  readonly status: ClusterStatus;
  readonly explanation: ClusterExplanation;
  readonly timeline: ClusterTimeline;
  readonly certificates: ClusterCertificates;
  /** Absent if they could not be read. */
  readonly snapshots?: SnapshotList;
  /** Commands that make the backups better. */
  readonly backupActions: readonly Action[];
  readonly measures: readonly MemberMeasures[];
  readonly database: {
    /** The oldest first. */
    readonly sizes: readonly DatabaseSize[];
    /** At this size etcd refuses writes. Absent if no member told it. */
    readonly quotaBytes?: number;
    /** The database size that the volumes hold. Present only if that is below the quota. */
    readonly volumeLimitBytes?: number;
  };
  /** All that is missing on the page, each part once. */
  readonly notShown: readonly NotShown[];
};

export type PageFacts = {
  readonly observed: ObservedCluster;
  readonly events: ObservedCauses['events'];
  readonly explanation: ClusterExplanation;
  readonly issued: Read<readonly IssuedCertificate[]>;
  readonly memory: Memory;
  /** Members whose measures could not be read. */
  readonly unmeasured: readonly NotShown[];
};

const sizesIn = (snapshots: SnapshotList | undefined, { sizes }: Memory): DatabaseSize[] =>
  [
    ...(snapshots?.items ?? []).flatMap(({ name, takenAt, sizeBytes }) =>
      takenAt === undefined || sizeBytes === undefined ? [] : [{ at: takenAt, bytes: sizeBytes, snapshot: name }],
    ),
    ...sizes,
  ].sort((a, b) => Date.parse(a.at) - Date.parse(b.at));

const forBackups = (
  { name, etcdCluster }: ObservedCluster,
  snapshots: SnapshotList | undefined,
  kubectl: Kubectl,
): Action[] => {
  if (snapshots === undefined) return [];
  const good = snapshots.items.find(isGood);
  if (good === undefined)
    return [{ purpose: 'take a snapshot now', command: kubectl(takeCommand(name, ifKnown(etcdCluster))) }];
  return good.proof === undefined
    ? [{ purpose: 'prove that it can be restored', command: kubectl(`etcd snapshot prove ${good.name}`) }]
    : [];
};

/** Reads the EtcdMembers, because a policy may have set the size. Those of the Go operator have no template. */
const volumeLimitBelow = ({ members }: ObservedCluster, quotaBytes: number | undefined): number | undefined => {
  const limits = (ifKnown(members) ?? []).flatMap(({ spec: { volumeClaimTemplate, template } }) => {
    const size =
      volumeClaimTemplate?.spec.resources?.requests?.storage ??
      template?.spec.volumes?.find(({ name }) => name === DATA_VOLUME)?.emptyDir?.sizeLimit;
    const bytes = amountOf(size ?? '');
    return bytes === undefined ? [] : [databaseLimitOfVolume(bytes)];
  });
  const limit = Math.min(...limits);
  return quotaBytes !== undefined && limit < quotaBytes ? limit : undefined;
};

export const clusterPage = (facts: PageFacts, kubectl: Kubectl): ClusterPage => {
  const { observed, events, explanation, issued, memory, unmeasured } = facts;
  const { name, namespace, now } = observed;
  const items = ifKnown(observed.snapshots);
  const snapshots = items === undefined ? undefined : snapshotList(items, namespace, name, now);
  const timeline = timelineOf(observed, events, 0);
  const certificates = certificatesOf(observed, issued);
  const measures = measuresOf(memory);
  const quotas = measures.flatMap(({ quotaBytes }) => quotaBytes ?? []);
  // While members restart with another quota, the smallest one is reached first.
  const quotaBytes = quotas.length === 0 ? undefined : Math.min(...quotas);
  const missing = [...explanation.notShown, ...timeline.notShown, ...certificates.notShown, ...unmeasured];
  return {
    status: statusOf(observed),
    explanation,
    timeline,
    certificates,
    ...present({ snapshots }),
    backupActions: forBackups(observed, snapshots, kubectl),
    measures,
    database: {
      sizes: sizesIn(snapshots, memory),
      ...present({ quotaBytes, volumeLimitBytes: volumeLimitBelow(observed, quotaBytes) }),
    },
    notShown: [...new Map(missing.map((one) => [one.what, one])).values()],
  };
};
