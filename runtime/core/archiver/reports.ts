/**
 * Validates what agents report about an archive. A tenant controls their Pods, and a value that the API server rejects
 * would block every later update of the status.
 */
import { type ArchiveWindow, MAX_REPORTED } from '../../../api/backup/archive.ts';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { plainText } from '../../../api/util/plain-text.ts';
import {
  ARCHIVER_TASKS,
  type ArchiveProofReport,
  type ArchiverProblem,
  type ArchiverReport,
} from '../store/archive.ts';

type Reader<T> = (value: unknown) => T;

const invalid = (): never => {
  throw new TypeError('invalid report');
};
const fields: Reader<Record<string, unknown>> = (value) =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : invalid();
const matching =
  (pattern: RegExp): Reader<string> =>
  (value) =>
    typeof value === 'string' && pattern.test(value) ? value : invalid();
const oneOf = <T>(value: unknown, allowed: readonly T[]): T => allowed.find((one) => one === value) ?? invalid();
const optional = <T>(value: unknown, read: Reader<T>): T | undefined => (value === undefined ? undefined : read(value));
const list = <T>(value: unknown, read: Reader<T>): T[] =>
  Array.isArray(value) ? value.slice(-MAX_REPORTED).map(read) : invalid();

const text: Reader<string> = (value) => (typeof value === 'string' ? plainText(value, 500) : invalid());
const amount: Reader<number> = (value) =>
  typeof value === 'number' && value >= 0 && value <= Number.MAX_SAFE_INTEGER ? Math.round(value) : invalid();
const revision = matching(/^\d{1,19}$/);
/** They are passed on in an environment variable, in which Kubernetes would expand `$(NAME)`. */
const fileNames: Reader<string[]> = (value) => list(value, matching(/^[\w./:+-]{1,200}$/));
const time: Reader<string> = (value) => new Date(matching(/^\d{4}-\d\d-\d\dT[\d:.]{8,18}Z$/)(value)).toISOString();

const readWindow: Reader<ArchiveWindow> = (value) => {
  const { fromRevision, toRevision, from, to } = fields(value);
  return { fromRevision: revision(fromRevision), toRevision: revision(toRevision), from: time(from), to: time(to) };
};

const readProblem: Reader<ArchiverProblem> = (value) => {
  const { task, reason, message, forMs } = fields(value);
  return { task: oneOf(task, ARCHIVER_TASKS), reason: text(reason), message: text(message), forMs: amount(forMs) };
};

const readArchive: Reader<NonNullable<ArchiverReport['archive']>> = (value) => {
  const archive = fields(value);
  return {
    ...omitUndefined({
      archivedRevision: optional(archive.archivedRevision, revision),
      archivedUntil: optional(archive.archivedUntil, time),
      lagMs: optional(archive.lagMs, amount),
      finalRevision: optional(archive.finalRevision, revision),
    }),
    windows: list(archive.windows, readWindow),
    needsBase: oneOf(archive.needsBase, [true, false]),
    sizeBytes: amount(archive.sizeBytes),
    damaged: fileNames(archive.damaged),
  };
};

const orUndefined =
  <T>(read: Reader<T>): Reader<T | undefined> =>
  (value) => {
    try {
      return read(value);
    } catch {
      return undefined;
    }
  };

export const readArchiverReport: Reader<ArchiverReport | undefined> = orUndefined((value) => {
  const { clusterID, problems, takingBase, archive } = fields(value);
  return {
    clusterID: text(clusterID),
    problems: list(problems, readProblem),
    ...(takingBase === true ? { takingBase } : {}),
    ...omitUndefined({ archive: optional(archive, readArchive) }),
  };
});

export const readArchiveProof: Reader<(ArchiveProofReport & { damaged?: string[] }) | undefined> = orUndefined(
  (value) => {
    const proof = fields(value);
    return {
      result: oneOf(proof.result, ['Equal', 'Different', 'Damaged', 'NotCompared'] as const),
      message: text(proof.message),
      ...omitUndefined({ revision: optional(proof.revision, revision), damaged: optional(proof.damaged, fileNames) }),
    };
  },
);

export const readOtherHistory: Reader<EtcdSnapshotStatus['otherHistory']> = orUndefined((value) => {
  const other = fields(value);
  return {
    clusterID: matching(/^[0-9a-f]{1,16}$/)(other.clusterID),
    revision: revision(other.revision),
    time: time(other.time),
  };
});
