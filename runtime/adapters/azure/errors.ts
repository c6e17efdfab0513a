/** Classifies the errors of Azure Blob Storage. */
import type { StoreErrorReason } from '../../ports/snapshot-store.ts';
import type { Rejection, Reply } from '../http-store/client.ts';
import { classifyStatus } from '../http-store/errors.ts';

const BY_CODE: Readonly<Record<string, StoreErrorReason>> = {
  BlobNotFound: 'NotFound',
  ContainerNotFound: 'BucketMissing',
  ContainerBeingDeleted: 'BucketMissing',
  BlobAlreadyExists: 'TakenByOther',
  ConditionNotMet: 'TakenByOther',
  // Another attempt at the same snapshot has committed its blocks, which discards all others.
  InvalidBlockList: 'Unavailable',
  Md5Mismatch: 'Unavailable',
};

/** Azure rejects a signature whose date is further from its own. */
const MAX_SKEW_MS = 15 * 60_000;

export const explain = ({ status, statusText, headers }: Reply): Rejection | undefined => {
  const code = headers['x-ms-error-code']?.toString();
  if (code === undefined) return undefined;
  // Azure repeats its message in the status line, where a response to HEAD has it too.
  const detail = `${code}: ${statusText}`;
  const isSkewed = Math.abs(Date.parse(headers.date ?? '') - Date.now()) > MAX_SKEW_MS;
  if (code === 'AuthenticationFailed' && isSkewed) return { reason: 'ClockSkew', detail };
  if (code === 'AuthorizationFailure')
    return { reason: 'AccessDenied', detail: `${detail}: the account's firewall may not admit this network` };
  // ResourceNotFound, for one, is what an unauthorized caller gets for a blob that exists.
  return { reason: BY_CODE[code] ?? (status === 404 ? 'Refused' : classifyStatus(status)), detail };
};
