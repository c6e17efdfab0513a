/**
 * Verifies that members accept new TLS connections. etcd reads its certificate for each handshake, so the runtime's open connection
 * keeps working while every new client is refused.
 */
import { present } from '../../../api/present.ts';
import { EtcdError, type EtcdErrorReason } from '../../ports/etcd.ts';
import type { TlsCheck } from '../context.ts';

/** Between two probes of a healthy member. */
const STEADY_MS = 300_000;
/** Between two probes after a failure, and after a change of the certificate. */
const ALERT_MS = 10_000;
/** How long kubelets may take to update a mounted Secret, with a margin. */
const DELIVERY_MS = 180_000;
/** A refused handshake sometimes looks like a reset connection. So a failure is kept for this long without a clear answer. */
const UNCONFIRMED_MS = 60_000;

/** After these faults it is unknown whether the handshake works. After all others etcd has answered. */
const INCONCLUSIVE: readonly EtcdErrorReason[] = ['Unreachable', 'Timeout', 'Cancelled', 'Closed'];

/** Returns why a new connection to the member fails. `request` sends one request on a new connection. */
export type TlsProbe = (
  check: TlsCheck,
  certificate: string | undefined,
  request: () => Promise<unknown>,
) => Promise<string | undefined>;

type Result = {
  readonly at: number;
  readonly failure?: string;
  /** Since when new connections get no answer, although the open one does. */
  readonly unansweredSince?: number;
};

const UNANSWERED = 'new connections have timed out or been reset for a minute, while an open one works';

const failureIn = (error: unknown): string | undefined =>
  // With the operation `dial`, the runtime lacks a Secret and has not tried a handshake.
  error instanceof EtcdError && error.reason === 'TlsRefused' && error.operation !== 'dial' ? error.detail : undefined;

const isConclusive = (error: unknown): boolean =>
  error === undefined || (error instanceof EtcdError && !INCONCLUSIVE.includes(error.reason));

/** Keeps the results for the members of one cluster. */
export const createTlsProbe = (): TlsProbe => {
  const results = new Map<string, Result>();
  let delivered: { readonly certificate: string | undefined; readonly until: number } | undefined;

  const record = ({ container, now }: TlsCheck, error: unknown): string | undefined => {
    if (isConclusive(error)) results.set(container, { at: now, ...present({ failure: failureIn(error) }) });
    const result = results.get(container);
    return result !== undefined && now - result.at < UNCONFIRMED_MS ? result.failure : undefined;
  };

  return async (check, certificate, request) => {
    const { container, now, error } = check;
    if (delivered === undefined || delivered.certificate !== certificate) {
      delivered = { certificate, until: delivered === undefined ? now : now + DELIVERY_MS };
    }
    for (const [id, { at }] of results) if (id !== container && now - at > 2 * STEADY_MS) results.delete(id);
    const last = results.get(container);
    // The first request to a container has opened a new connection. So has one that ended with a TLS error.
    if (last === undefined || !isConclusive(error) || failureIn(error) !== undefined) return record(check, error);
    const isAlert = last.failure !== undefined || last.at < delivered.until;
    if (now - last.at < (isAlert ? ALERT_MS : STEADY_MS)) return last.failure;
    const outcome = await request().then(
      () => undefined,
      (cause: unknown) => cause,
    );
    if (!isConclusive(outcome)) {
      const { unansweredSince = now } = last;
      const lasting = now - unansweredSince >= UNCONFIRMED_MS ? { at: now, failure: last.failure ?? UNANSWERED } : {};
      results.set(container, { ...last, unansweredSince, ...lasting });
    }
    return record(check, outcome);
  };
};
