/** What a chaos run records. All times are milliseconds on the machine's monotonic clock, which the nodes share. */
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Step } from '../../../runtime/core/cluster/steps.ts';
import type { ActionKind } from './schedule.ts';

export type RunOptions = { readonly seed: number; readonly minutes: number; readonly staleReads: boolean };

export type RunInfo = RunOptions & {
  readonly namespace: string;
  /** The period in which clients were writing. */
  readonly from: number;
  readonly to: number;
  /** Wall-clock time minus monotonic time, for reading logs. */
  readonly wallOffset: number;
  /** The time from healing the last fault to a whole cluster. Absent if it never became whole. */
  readonly recoveryMs?: number | undefined;
  readonly errors: readonly string[];
};

export type Operation = {
  readonly client: number;
  readonly kind: 'get' | 'put' | 'swap';
  readonly key: string;
  /** The value that was read, or the one to write, which is unique in the run. Empty if the key does not exist. */
  readonly value: string;
  /** The modification revision that a swap requires. */
  readonly expected?: number | undefined;
  readonly call: number;
  readonly return: number;
  /** Every error counts as `unknown`, because the request may still take effect. */
  readonly outcome: 'ok' | 'mismatch' | 'unknown';
  /** The modification revision of `value`, if the outcome is `ok`. */
  readonly revision?: number;
  readonly error?: string;
};

export type KeyValue = { readonly key: string; readonly value: string; readonly revision: number };
export type WatchEvent = KeyValue & { readonly at: number };

/** The revision of the first write to a new etcd cluster. */
export const FIRST_REVISION = 2;

export type MemberData = {
  readonly pod: string;
  readonly revision: number;
  readonly hash: number;
  readonly keys: readonly KeyValue[];
};

export type Target = {
  /** For `cut-link` and `partition`, the first node is cut off from the others. */
  readonly nodes?: readonly string[];
  readonly pod?: string;
  readonly uid?: string;
  readonly detail?: string;
};

export type ActionRecord = Target & {
  readonly id: number;
  readonly kind: ActionKind;
  readonly from: number;
  readonly to: number;
  /** `failed` means that the injection returned an error, so its effect is unknown. */
  readonly outcome: 'applied' | 'skipped' | 'failed';
  readonly why?: string;
};

export type MemberSample = {
  readonly pod: string;
  readonly uid: string;
  readonly node: string;
  readonly stopping?: 'evicted' | 'deleted' | undefined;
  /** Absent if the member did not respond. */
  readonly etcd?: {
    readonly id: string;
    readonly leader: string | undefined;
    readonly term: number;
    readonly applied: number;
  };
};

export type Sample = {
  readonly at: number;
  readonly members: readonly MemberSample[];
  /** The Pod names of the voters, according to the member that has applied the most entries. */
  readonly voters: readonly string[];
  /** The client Service's ready endpoints as last reported by the API server. Only for diagnosis. */
  readonly endpoints: number;
};

export type RuntimeExit = {
  readonly startedAt: number;
  readonly at: number;
  readonly pod: string;
  readonly node: string;
  readonly exitCode: number;
  readonly reason: string | undefined;
  readonly podDeleted: boolean;
};

export type RuntimeLine = {
  readonly at: number;
  readonly pod: string;
  readonly level: number;
  readonly msg: string;
  readonly cluster?: string;
  readonly rule?: string;
  readonly step?: Step['do'];
  readonly veto?: string;
  readonly why?: string;
};

export type SnapshotRecord = Pick<EtcdSnapshotStatus, 'phase' | 'proof'> & { readonly name: string };

export type Recording = {
  readonly run: RunInfo;
  readonly history: readonly Operation[];
  /** By node. */
  readonly watches: Readonly<Record<string, readonly WatchEvent[]>>;
  readonly actions: readonly ActionRecord[];
  readonly samples: readonly Sample[];
  readonly exits: readonly RuntimeExit[];
  readonly runtimeLog: readonly RuntimeLine[];
  readonly data: readonly MemberData[];
  readonly snapshots: readonly SnapshotRecord[];
};
