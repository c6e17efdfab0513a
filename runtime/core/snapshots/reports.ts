/** The fields of what the agent reports about a snapshot and about a restore test. */
import {
  amount,
  decimal,
  etcdID,
  type Failure,
  failureFields,
  ifValid,
  invalid,
  list,
  matching,
  object,
  oneOf,
  optional,
  outcome,
  parseOutcome,
  type Reader,
  type Termination,
  text,
  time,
} from '../agent-report.ts';
import { readArchiveProof } from '../archiver/reports.ts';
import { ManifestUnreadable, parseManifest, type SnapshotManifest } from '../store/manifest.ts';
import type { ProofReport } from './proof-plan.ts';
import type { AgentReport } from './snapshot-plan.ts';

const word = text(50);

/**
 * A restore finds the snapshot by this, so it cannot be cleaned up. It starts with the prefix in the spec, which may
 * contain any whitespace.
 */
const location = matching(/^[\P{Cc}\s]+$/u);

const readManifest: Reader<SnapshotManifest> = (value) => {
  try {
    const manifest = parseManifest(JSON.stringify(value));
    return { ...manifest, etcdVersion: word(manifest.etcdVersion), takenAt: word(manifest.takenAt) };
  } catch (error) {
    if (error instanceof ManifestUnreadable) return invalid(...(error.field === undefined ? [] : [error.field]));
    throw error;
  }
};

const readRetention = object({
  removed: optional(list(text(300), 1_000)),
  count: optional(amount),
  sizeBytes: optional(amount),
  oldest: ifValid(time),
  noncurrentBytes: optional(amount),
  unreadable: optional(amount),
  error: optional(text(500)),
});

const readStored = object({
  done: oneOf([true]),
  uri: location,
  key: location,
  manifest: readManifest,
  retention: ifValid(readRetention),
  otherHistory: ifValid(object({ clusterID: etcdID, revision: decimal, time })),
});

const readSpace = object({
  sizeBytes: amount,
  prefixes: list(object({ prefix: text(100), sizeBytes: amount, keys: amount, writes: amount }), 10),
});

const readPassed = object({
  done: oneOf([true]),
  etcdVersion: word,
  revision: decimal,
  keys: optional(decimal),
  hash: optional(amount),
  compared: list(word, 10),
  space: ifValid(readSpace),
  remark: optional(text(500)),
  archive: readArchiveProof,
});

const readFailure = object(failureFields);

export const unknownFailure = (message: string): Failure => ({ done: false, reason: 'Unknown', message });

export const parseSnapshotReport = (end: Termination): AgentReport =>
  parseOutcome<AgentReport>(end, outcome(readStored, readFailure), unknownFailure);

export const parseProofReport = (container: string, end: Termination): ProofReport =>
  parseOutcome<ProofReport>(end, outcome(readPassed, readFailure), (why) => unknownFailure(`${container}: ${why}`));
