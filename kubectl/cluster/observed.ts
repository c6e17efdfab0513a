/**
 * The objects read for a cluster. Anything that could not be read carries the cause, so that it is never mistaken for
 * empty.
 */

import type { Event, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import type { EtcdUser } from '../../api/generated/etcduser.gen.ts';

/** A part of the output that is missing, and why. */
export type NotShown = { readonly what: string; readonly why: string };

export type Read<T> =
  { readonly known: true; readonly value: T } | { readonly known: false; readonly missing: NotShown };

export const known = <T>(value: T): Read<T> => ({ known: true, value });

export const ifKnown = <T>(read: Read<T>): T | undefined => (read.known ? read.value : undefined);

export const missingIn = (reads: readonly Read<unknown>[]): NotShown[] =>
  reads.flatMap((read) => (read.known ? [] : [read.missing]));

/** The list may be partial. `items` is undefined if no namespace could be read. */
export type ObservedUsers = { readonly items: readonly EtcdUser[] | undefined; readonly notShown: readonly NotShown[] };

export type ObservedCluster = {
  readonly name: string;
  readonly namespace: string;
  /** When it was read, in milliseconds since the epoch. */
  readonly now: number;
  /** Undefined inside a known value means that the object does not exist. */
  readonly etcdCluster: Read<EtcdCluster | undefined>;
  readonly quorum: Read<EtcdQuorum | undefined>;
  readonly members: Read<readonly EtcdMember[]>;
  readonly pods: Read<readonly Pod[]>;
  readonly snapshots: Read<readonly EtcdSnapshot[]>;
  readonly restores: Read<readonly EtcdRestore[]>;
  /** The EtcdSnapshotSchedule that has the cluster's continuous backup. */
  readonly schedule?: Read<EtcdSnapshotSchedule | undefined>;
  readonly schedules?: Read<readonly EtcdSnapshotSchedule[]>;
  /** Read only by commands that show users, because it takes a list across all namespaces. */
  readonly users?: ObservedUsers;
};

/** What `explain` reads in addition. */
export type ObservedCauses = {
  readonly events: Read<readonly Event[]>;
  /** When the controller last renewed its Lease. Undefined if there is none in the operator's default namespace. */
  readonly runtimeSeenAt: Read<string | undefined>;
};
