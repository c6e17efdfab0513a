/**
 * The label and annotation on a retained volume. Users can edit them, so the controller keeps any volume whose metadata
 * it cannot parse.
 */

import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import { ANNOTATIONS, LABELS, memberOfIncarnation } from './names.ts';

/** What a member needs to resume from a retained volume. */
export type RetainedMember = {
  readonly clusterID: string;
  readonly memberID: string;
  /** The version of etcd that wrote the data. */
  readonly version: string;
  /** Whether the other members expect TLS at this member's peer URL. */
  readonly peerTls: boolean;
  /** Milliseconds since the epoch. */
  readonly deletedAt: number;
  /** The URI of `spec.bootstrap.restore`, and empty if there was none. Absent if that is unknown. */
  readonly source?: string;
  /** The default quota in bytes, if the data was written under one. */
  readonly quota?: number;
};

/** A later year would need a sign, which a label value cannot have, or exceed the range of a Date. */
const LATEST = Date.UTC(9999, 11, 31);

/** Formats a time as a label value, which cannot contain colons: `2026-01-04T00.00Z`. Rounds up to a whole minute. */
export const formatRetainedUntil = (until: number): string =>
  `${new Date(Math.ceil(Math.min(until, LATEST) / 60_000) * 60_000).toISOString().slice(0, 16).replace(':', '.')}Z`;

/**
 * Parses the time after which the controller deletes the volume. Returns undefined for a malformed label, in which case
 * the volume is kept until the user deletes it.
 */
export const parseRetainedUntil = (label: string | undefined): number | undefined => {
  const match = /^(\d{4}-\d{2}-\d{2})(?:T(\d{2})\.(\d{2})Z)?$/.exec(label ?? '');
  if (match === null) return undefined;
  const time = Date.parse(`${match[1]}T${match[2] ?? '00'}:${match[3] ?? '00'}:00Z`);
  return Number.isNaN(time) ? undefined : time;
};

type Texts = { readonly [key: string]: string };

/**
 * When a retained volume expires, if ever. A volume without the final-snapshot annotation never does, whatever its
 * label says, because it may have the only copy of the data.
 */
export const expiryOf = (labels: Texts, annotations: Texts): number | undefined =>
  annotations[ANNOTATIONS.finalSnapshot] === undefined ? undefined : parseRetainedUntil(labels[LABELS.retainedUntil]);

export const formatRetainedMember = ({ deletedAt, ...member }: RetainedMember): string =>
  JSON.stringify({ ...member, deletedAt: new Date(deletedAt).toISOString() });

const HEX = /^[0-9a-f]{1,16}$/;

/** Returns undefined if the annotation is missing or malformed. No member can resume from such a volume. */
export const parseRetainedMember = (annotation: string | undefined): RetainedMember | undefined => {
  const fields = parseObject(annotation);
  const { clusterID, memberID, version, peerTls, source, quota } = fields;
  const deletedAt = Date.parse(String(fields.deletedAt));
  if (typeof clusterID !== 'string' || !HEX.test(clusterID)) return undefined;
  if (typeof memberID !== 'string' || !HEX.test(memberID)) return undefined;
  if (typeof version !== 'string' || !/^\d+\.\d+\.\d+$/.test(version)) return undefined;
  if (typeof peerTls !== 'boolean' || Number.isNaN(deletedAt)) return undefined;
  return {
    clusterID,
    memberID,
    version,
    peerTls,
    deletedAt,
    ...(typeof source === 'string' ? { source } : {}),
    ...(typeof quota === 'number' ? { quota } : {}),
  };
};

const parseObject = (text: string | undefined): { readonly [field: string]: unknown } => {
  try {
    const value: unknown = JSON.parse(text ?? '{}');
    return typeof value === 'object' && value !== null ? (value as { readonly [field: string]: unknown }) : {};
  } catch {
    return {};
  }
};

/** Parses the revision floor annotation, which holds the lowest revision at which the volume's member may start. */
export const parseRevisionFloor = (annotation: string | undefined): bigint | undefined =>
  annotation !== undefined && /^\d{1,19}$/.test(annotation) ? BigInt(annotation) : undefined;

/** A volume that was retained when an EtcdCluster was deleted. */
export type RetainedVolume = {
  readonly name: string;
  readonly uid: string;
  /** Name of the EtcdMember that it belonged to. */
  readonly member: string;
  readonly deleting: boolean;
  /** When it expires. Undefined if it is kept until the user deletes it. */
  readonly until: number | undefined;
  /** The lowest revision at which its member may start. A cluster that replaced another has higher revisions. */
  readonly revision?: bigint | undefined;
  /** Absent if no member can resume from it, for example because it was only kept for inspection. */
  readonly of?: RetainedMember | undefined;
};

export const readRetainedVolume = (metadata: ObjectMeta = {}): RetainedVolume => {
  const { name = '', uid = '', labels = {}, annotations = {}, deletionTimestamp } = metadata;
  return {
    name,
    uid,
    // Derived from the name because a user may have changed the label, and the cluster would then wait forever for an
    // EtcdMember that does not exist.
    member: memberOfIncarnation(name),
    deleting: deletionTimestamp !== undefined,
    until: expiryOf(labels, annotations),
    revision: parseRevisionFloor(annotations[ANNOTATIONS.revisionFloor]),
    of: parseRetainedMember(annotations[ANNOTATIONS.retainedMember]),
  };
};

export type MemberVolume = RetainedVolume & { readonly of: RetainedMember };

export const isMemberVolume = (volume: RetainedVolume): volume is MemberVolume =>
  volume.of !== undefined && !volume.deleting;

/**
 * The volumes of the most recent cluster, which is the one with the highest revision. Others may belong to a cluster
 * that a recovery or restore replaced. The deletion time does not distinguish them, because all volumes were retained
 * at about the same time.
 */
export const volumesOfLastCluster = (volumes: readonly RetainedVolume[]): readonly MemberVolume[] => {
  const members = volumes.filter(isMemberVolume);
  const last = members.toSorted(
    (a, b) =>
      Number((b.revision ?? 0n) - (a.revision ?? 0n)) || b.of.deletedAt - a.of.deletedAt || (a.name < b.name ? -1 : 1),
  )[0]?.of;
  return members.filter(({ of }) => of.clusterID === last?.clusterID);
};
