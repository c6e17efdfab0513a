import { plainText } from '../../../api/util/plain-text.ts';
import type { GrpcFailure } from './errors.ts';

/** The details are untrusted and end up in logs. etcd's own messages are much shorter. */
const MAX_DETAILS_LENGTH = 1_000;

/** The status of a failed gRPC call. */
export class GrpcError extends Error {
  readonly code: number;
  readonly details: string;
  constructor({ code, details }: GrpcFailure) {
    // grpc-js appends this label even when the note is empty.
    const sanitized = plainText(details.replace(/\.? Resolution note: *$/, ''), MAX_DETAILS_LENGTH);
    super(sanitized);
    this.code = code;
    this.details = sanitized;
  }
}

/** Wraps an error of a grpc-js stream. */
export const toGrpcError = (failure: unknown): unknown =>
  failure instanceof Error && !(failure instanceof GrpcError) && 'code' in failure && 'details' in failure
    ? new GrpcError(failure as unknown as GrpcFailure)
    : failure;
