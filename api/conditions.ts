/**
 * Every condition that the operator writes, by kind, with what `True` means. The types below are derived from this table, so code
 * cannot write or read a condition that is missing here. `npm run generate` writes docs/reference/conditions.md from it.
 */
import type { EtcdMemberStatus } from './generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from './generated/etcdquorum.gen.ts';

/** The controller writes these on the EtcdQuorum, and the Status function copies them to the EtcdCluster. */
const PROJECTED = {
  Available: 'A majority of the members is serving clients and, with TLS, at least one accepts new connections.',
  Progressing:
    'The operator is changing the cluster or waiting for a change to finish. False with reason DeadlineExceeded if that takes longer than spec.progressDeadlineSeconds.',
  Degraded:
    'A member has a problem, the cluster is at risk, or the restore of a new cluster is failing. Planned changes leave it False, so it is suitable for alerts. The message names the member and the cause.',
  Stalled:
    'The operator cannot continue until you intervene. The message explains what to do. Ready is False meanwhile, and Available shows whether clients are served.',
} as const;

const READY =
  'All members are serving and match the spec, each accepts new TLS connections, and etcd enforces the requested TLS and authentication.';
const CERTIFICATES_VALID =
  "Every certificate is valid by etcd's rules, and no handshake with a member fails. Only with TLS.";
const PLACEMENT_HEALTHY =
  'No single node or zone holds so many voters that its loss would cost the quorum. Zones count only if there are enough to avoid that. Only with three or more members. It does not affect Ready.';
const BACKUP_HEALTHY = 'There is a good snapshot that is recent enough, and the last restore test passed.';

export const CONDITIONS = {
  EtcdCluster: {
    Ready: READY,
    Synced:
      'Crossplane ran the functions and applied their output. Written by Crossplane, and set to Unknown by the operator if Crossplane leaves the status out of date.',
    ...PROJECTED,
    Accepted: 'The spec is applied as written. False if, for example, etcd cannot move to the requested version.',
    CertificatesValid: CERTIFICATES_VALID,
    PlacementHealthy: PLACEMENT_HEALTHY,
    BackupHealthy: `${BACKUP_HEALTHY} Only with spec.backup.`,
    ExternalServiceReady:
      'The external Service has an address and routes to the members, and the server certificate has its names. Only with spec.externalService. The cluster is Stalled if the Service is refused, or still lacks an address or a name after spec.progressDeadlineSeconds.',
    PolicyCompliant: 'The cluster is within the limits of every EtcdPolicy that selects it.',
    Exposed:
      'Somebody who was not let in can reach the data, and the message explains how to fix that. False only once the operator has verified that members authenticate clients and peers, and Unknown if it cannot tell.',
  },
  EtcdQuorum: {
    Ready: READY,
    Synced: 'The controller can reach the cluster, and the API server and etcd accept its requests.',
    ...PROJECTED,
    CertificatesValid: CERTIFICATES_VALID,
    PlacementHealthy: PLACEMENT_HEALTHY,
    SecurityEnforced:
      'Every member enforces the TLS and authentication that the spec requests. Only if it requests any.',
  },
  EtcdMember: {
    Ready: 'The member serves clients. The reason may still report a problem, such as SpaceLow.',
    Synced: 'The controller manages this member.',
  },
  EtcdCertificateSet: { CertificatesReady: 'cert-manager has issued every certificate.' },
  EtcdSnapshot: {
    Ready: 'The snapshot is stored and verified.',
    Proven: 'The restore test passed. Only present once a test has been requested.',
  },
  EtcdSnapshotSchedule: {
    Ready: 'Both Active and BackupHealthy are True.',
    Active: 'The schedule is valid and not suspended.',
    BackupHealthy: BACKUP_HEALTHY,
  },
  EtcdUser: {
    Ready: 'etcd has the user with the permissions in the spec, and the Secret has its current credentials.',
    Accepted:
      'The cluster allows the spec. While it is False, the last accepted credentials and permissions stay in force.',
  },
  EtcdRestore: { Ready: 'The restore is complete.' },
  EtcdDefrag: { Ready: 'Every member was defragmented or skipped.' },
  EtcdDefragPolicy: { Ready: 'The same as Active.', Active: 'The schedule is valid and not suspended.' },
} as const;

type Kind = keyof typeof CONDITIONS;

/** The condition types of one kind, or of all kinds. */
export type ConditionType<K extends Kind = Kind> = K extends Kind ? keyof (typeof CONDITIONS)[K] : never;

export type ProjectedConditionType = keyof typeof PROJECTED;
export const PROJECTED_CONDITIONS = Object.keys(PROJECTED) as readonly ProjectedConditionType[];

/** Machine-readable details of an EtcdQuorum condition, so that tools do not have to parse its message. */
export type ConditionDetails = Omit<NonNullable<EtcdQuorumStatus['conditionDetails']>[number], 'type'>;
export type RecoveryOption = NonNullable<ConditionDetails['recoveryOptions']>[number];

/** The same for the Ready condition of an EtcdMember. */
export type MemberDetails = NonNullable<EtcdMemberStatus['readyDetails']>;

/** Less than the five minutes after which the first deadlines of a stuck cluster pass. */
const LONG_STUCK_MS = 240_000;

/** Whether a cluster with this Ready condition has not been ready for so long that news about it is not urgent. */
export const isLongStuck = (
  ready: { readonly status?: unknown; readonly lastTransitionTime?: unknown } | undefined,
  now: number,
): boolean => ready?.status === 'False' && now - Date.parse(String(ready.lastTransitionTime)) >= LONG_STUCK_MS;
