/**
 * Classifies gRPC errors from etcd. The status code alone is not enough: etcd uses FailedPrecondition for eight
 * different errors.
 */

import type { EtcdErrorReason } from '../../ports/etcd.ts';

export type GrpcFailure = { readonly code: number; readonly details: string };
export type ErrorClassification = { readonly reason: EtcdErrorReason; readonly mayHaveHappened: boolean };

const CANCELLED = 1;
const DEADLINE_EXCEEDED = 4;
const UNAVAILABLE = 14;

/**
 * etcd's error messages, most specific first. They are matched as substrings because etcd 3.5 passes some errors
 * through from internal packages ("auth: user name is empty", code Unknown).
 */
const KNOWN_MESSAGES: readonly (readonly [part: string, reason: EtcdErrorReason, mayHaveHappened: boolean])[] = [
  ['which is in sync with leader', 'LearnerNotReady', false],
  ['can only promote a learner member', 'NotALearner', false],
  ['too many learner members', 'TooManyLearners', false],
  ['unhealthy cluster', 'UnhealthyCluster', false],
  ['not enough started members', 'NotEnoughStarted', false],
  ['member not found', 'MemberNotFound', false],
  ['member ID already exist', 'MemberExists', false],
  ['Peer URLs already exists', 'PeerURLExists', false],
  ['given member URLs are invalid', 'InvalidRequest', false],
  ['rpc not supported for learner', 'NotServedByLearner', false],
  ['bad leader transferee', 'BadLeaderTarget', false],
  ['not leader', 'NotLeader', false],
  // The next three mean that etcd stopped waiting for the request to commit, which it may still do.
  ['leader changed', 'LeaderChanged', true],
  ['request timed out', 'ServerTimeout', true],
  ['server stopped', 'Unavailable', true],
  ['no leader', 'NoLeader', false],
  ['database space exceeded', 'NoSpace', false],
  ['corrupt cluster', 'Corrupt', false],
  ['too many requests', 'RateLimited', false],
  // The next two come from gRPC itself, when a response exceeds this process's size limit.
  ['Received message larger than max', 'BrokenAnswer', true],
  ['Received message that decompresses', 'BrokenAnswer', true],
  ['has been compacted', 'Compacted', false],
  ['is a future revision', 'FutureRevision', false],
  ['permission denied', 'PermissionDenied', false],
  ['root user does not exist', 'RootMissing', false],
  ['root user does not have root role', 'RootMissing', false],
  ['user name already exists', 'UserExists', false],
  ['role name already exists', 'RoleExists', false],
  ['user name not found', 'UserNotFound', false],
  ['auth: user not found', 'UserNotFound', false],
  ['role name not found', 'RoleNotFound', false],
  ['is not granted to the', 'NotGranted', false],
  ['user name is empty', 'AuthRequired', false],
  ['invalid auth token', 'InvalidAuth', false],
  ['revision of auth store is old', 'InvalidAuth', false],
  ['revision in header is old', 'InvalidAuth', false],
  ['authentication failed', 'InvalidAuth', false],
  ['downgrade', 'DowngradeRefused', false],
  ['cluster ID mismatch', 'InvalidRequest', false],
  ['not capable', 'Unsupported', false],
];

/** Fallback for errors whose message is not listed above. */
const FALLBACK_BY_CODE: ReadonlyMap<number, ErrorClassification> = new Map([
  [3, { reason: 'InvalidRequest', mayHaveHappened: false }],
  [7, { reason: 'PermissionDenied', mayHaveHappened: false }],
  [8, { reason: 'RateLimited', mayHaveHappened: false }],
  [11, { reason: 'InvalidRequest', mayHaveHappened: false }],
  [12, { reason: 'Unsupported', mayHaveHappened: false }],
  [13, { reason: 'BrokenAnswer', mayHaveHappened: true }],
  [15, { reason: 'Corrupt', mayHaveHappened: true }],
  [16, { reason: 'InvalidAuth', mayHaveHappened: false }],
]);

/** Matches Node.js TLS errors and TLS alerts, which gRPC embeds in the details of an Unavailable error. */
const tls =
  /certificate|self.signed|altnames|\balert\b|\bSSL\b|wrong version number|unknown ca|UNABLE_TO_|ERR_TLS|ERR_SSL/i;

/**
 * Extracts the cause of a TLS error, dropping OpenSSL source locations, gRPC's preamble and advice meant for Node.js
 * users.
 */
export const tlsCause = (details: string): string =>
  /SSL routines:[^:]*:([^:]+)/.exec(details)?.[1] ??
  details.replace(/^.*Last error: (Error[^:]*: )?/, '').replace(/; if the root CA is installed locally.*/, '');

/** Matches connection errors that occur before the request is sent. */
const neverSent = /No connection established|Name resolution failed|before call started|Failed to connect/i;

/** `writes` is true for a mutating request. */
export const classifyGrpcError = (failure: GrpcFailure, writes: boolean): ErrorClassification => {
  const found = classify(failure);
  return writes ? found : { ...found, mayHaveHappened: false };
};

const classify = ({ code, details }: GrpcFailure): ErrorClassification => {
  if (code === DEADLINE_EXCEEDED) return { reason: 'Timeout', mayHaveHappened: true };
  // The server cancelled the call. Cancellation by the controller is handled earlier.
  if (code === CANCELLED) return { reason: 'Unavailable', mayHaveHappened: true };

  const known = KNOWN_MESSAGES.find(([part]) => details.includes(part));
  if (known !== undefined) return { reason: known[1], mayHaveHappened: known[2] };

  if (code === UNAVAILABLE) {
    const sent = !neverSent.test(details);
    if (tls.test(details)) return { reason: 'TlsRefused', mayHaveHappened: sent };
    // etcd's own errors all have this prefix, so anything else is a transport error.
    return { reason: details.includes('etcdserver:') ? 'Unavailable' : 'Unreachable', mayHaveHappened: sent };
  }
  return FALLBACK_BY_CODE.get(code) ?? { reason: 'Unknown', mayHaveHappened: true };
};
