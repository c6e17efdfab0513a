/** Reads the machine-readable details that the operator writes beside its conditions. */
import type { ConditionDetails, MemberDetails } from '../../api/conditions.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';

type Reported = { readonly type: string; readonly message?: string };

export type Details = ConditionDetails &
  MemberDetails & {
    /** A composition function is running and has rejected the EtcdCluster, for example because it is too large. */
    readonly rejectedByFunction?: true;
  };

const unlessEmpty = (details: Details): Details | undefined =>
  Object.keys(details).length === 0 ? undefined : details;

export const quorumDetails = ({ status }: EtcdQuorum, condition: Reported): Details | undefined => {
  const { type: _, ...details } = status?.conditionDetails?.find(({ type }) => type === condition.type) ?? { type: '' };
  return unlessEmpty(details);
};

/** Crossplane reports every failure as `ReconcileError`, so only its message tells a fatal result from an outage. */
export const crossplaneDetails = ({ type, message = '' }: Reported): Details | undefined =>
  type === 'Synced' && message.includes('returned a fatal result') ? { rejectedByFunction: true } : undefined;

export const memberDetails = ({ status }: EtcdMember): Details | undefined => unlessEmpty(status?.readyDetails ?? {});

/** The ID ends up in a command that the user copies into a shell, so anything but an etcd member ID is ignored. */
export const removableMemberID = (details: Details | undefined): string | undefined =>
  /^[0-9a-f]{1,16}$/.exec(details?.unknownMemberID ?? '')?.[0];

/** An option for recovering from quorum loss, as it appears in the plugin's JSON output. */
export type RecoveryChoice = {
  /** When to choose this option, and what it loses. */
  readonly says: string;
  /** The line to add to the spec of the EtcdCluster. */
  readonly line: string;
  /** The member, EtcdSnapshot or archive URI to recover from. Without any, the user has to complete the line. */
  readonly survivor?: string;
  readonly snapshot?: string;
  readonly archive?: string;
};

export const recoverySourceName = ({ survivor, snapshot, archive }: RecoveryChoice): string | undefined =>
  survivor ?? snapshot ?? archive;

export const isIncomplete = (option: RecoveryChoice): boolean => recoverySourceName(option) === undefined;

export const recoveryOptions = (details: Details | undefined): RecoveryChoice[] =>
  (details?.recoveryOptions ?? []).map(({ description, spec, survivor, snapshot, archive }) => ({
    says: description,
    line: spec,
    ...omitUndefined({ survivor, snapshot, archive }),
  }));
