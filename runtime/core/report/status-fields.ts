/**
 * Declares who owns each field of the EtcdQuorum's status. Every write replaces the whole status, so a field that nobody
 * computes or carries over would be erased. A field without an entry is a compile error.
 */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';

/** Written by the handlers of steps. The report carries it over unchanged. */
const STEP = { owner: 'step' } as const;
/** Computed by the report. A change always justifies a write. */
const ESSENTIAL = { owner: 'report', weight: 'essential' } as const;
/** Computed by the report. A change justifies a write once the cluster has bootstrapped. */
const DETAIL = { owner: 'report', weight: 'detail' } as const;
/** Computed by the report, and written only together with another change. */
const INCIDENTAL = { owner: 'report', weight: 'incidental' } as const;

type Ownership = typeof STEP | typeof ESSENTIAL | typeof DETAIL | typeof INCIDENTAL;
type Field = keyof EtcdQuorumStatus;

const FIELDS = {
  authEnabled: STEP,
  backupSearch: STEP,
  bootstrap: STEP,
  corruptMembers: STEP,
  growth: STEP,
  operation: STEP,
  pastChanges: STEP,
  pastRestores: STEP,
  rebalancing: STEP,
  recovered: STEP,
  repairs: STEP,
  restored: STEP,
  restoring: STEP,
  retainedQuota: STEP,
  returning: STEP,
  surge: STEP,
  writesBlockedAt: STEP,

  archive: ESSENTIAL,
  caChange: ESSENTIAL,
  clusterID: ESSENTIAL,
  clusterUID: ESSENTIAL,
  conditions: ESSENTIAL,
  downgradableTo: ESSENTIAL,
  externalAccess: ESSENTIAL,
  loss: ESSENTIAL,
  missingMembers: ESSENTIAL,
  observedGeneration: ESSENTIAL,
  phase: ESSENTIAL,
  pendingTLS: ESSENTIAL,
  previousVolumes: ESSENTIAL,
  snapshots: ESSENTIAL,
  survivors: ESSENTIAL,
  volumesUsePeerTLS: ESSENTIAL,

  certificateSecrets: DETAIL,
  certificatesExpireAt: DETAIL,
  clientCA: DETAIL,
  clientHost: DETAIL,
  conditionDetails: DETAIL,
  database: DETAIL,
  leader: DETAIL,
  learners: DETAIL,
  memberGenerations: DETAIL,
  members: DETAIL,
  metadataTrial: DETAIL,
  servedSettings: DETAIL,
  trialSettings: DETAIL,
  smallestVolumeSize: DETAIL,
  takingOver: DETAIL,
  trial: DETAIL,
  version: DETAIL,
  volumeClass: DETAIL,
  voters: DETAIL,

  decision: INCIDENTAL,
  furthest: INCIDENTAL,
  readyMembers: INCIDENTAL,
} satisfies Record<Field, Ownership>;

type FieldOf<O extends Partial<Ownership>> = { [F in Field]: (typeof FIELDS)[F] extends O ? F : never }[Field];

/** The fields that the report must compute. It leaves one out by setting it to undefined. */
export type ReportedFields = { readonly [F in FieldOf<{ owner: 'report' }>]: EtcdQuorumStatus[F] | undefined };

const pick =
  <O extends Ownership>(ownership: O) =>
  (status: EtcdQuorumStatus): Pick<EtcdQuorumStatus, FieldOf<O>> =>
    Object.fromEntries(Object.entries(status).filter(([field]) => FIELDS[field as Field] === ownership)) as Pick<
      EtcdQuorumStatus,
      FieldOf<O>
    >;

export const pickStepFields = pick(STEP);
export const pickEssentials = pick(ESSENTIAL);
export const pickDetails = pick(DETAIL);
