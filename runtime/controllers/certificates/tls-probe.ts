/**
 * Verifies that members accept new TLS connections. etcd reloads its certificate on every handshake, so the
 * controller's existing connection can keep working while every new client is rejected.
 */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { EtcdError, type EtcdErrorReason } from '../../ports/etcd.ts';
import type { TlsCheck } from '../context.ts';

/** The probe interval for a healthy member. */
const STEADY_INTERVAL_MS = 300_000;
/** The probe interval after a failure or a certificate change. */
const FAST_INTERVAL_MS = 10_000;
/** How long the kubelet may take to update a mounted Secret, plus a margin. */
const SECRET_PROPAGATION_MS = 180_000;
/**
 * A rejected handshake sometimes appears as a connection reset, so a failure is still reported for this long while
 * results are inconclusive.
 */
const UNCONFIRMED_MS = 60_000;

/** Errors that leave it unknown whether the handshake works. Any other error means that etcd responded. */
const INCONCLUSIVE: readonly EtcdErrorReason[] = ['Unreachable', 'Timeout', 'Cancelled', 'Closed'];

export type TlsProbe = {
  /** Returns why new connections to the member fail, if they do. `request` must send one request on a new connection. */
  run(check: TlsCheck, certificate: string | undefined, request: () => Promise<unknown>): Promise<string | undefined>;
  /** Whether `run` would connect to this container. */
  isDue(container: string, now: number): boolean;
};

type Result = {
  readonly at: number;
  readonly failure?: string;
  /** When new connections stopped getting a response while the existing one still worked. */
  readonly unansweredSince?: number;
};

const NO_RESPONSE_MESSAGE =
  'new connections have timed out or been reset for a minute, although an existing connection works';

const handshakeFailure = (error: unknown): string | undefined =>
  // An error from the `dial` operation means that a Secret is missing and no handshake was attempted.
  error instanceof EtcdError && error.reason === 'TlsRefused' && error.operation !== 'dial' ? error.detail : undefined;

const isConclusive = (error: unknown): boolean =>
  error === undefined || (error instanceof EtcdError && !INCONCLUSIVE.includes(error.reason));

/** Creates a probe that tracks the results for the members of one cluster. */
export const createTlsProbe = (): TlsProbe => {
  const results = new Map<string, Result>();
  let delivered: { readonly certificate: string | undefined; readonly until: number } | undefined;

  const record = ({ container, now }: TlsCheck, error: unknown): string | undefined => {
    if (isConclusive(error))
      results.set(container, { at: now, ...omitUndefined({ failure: handshakeFailure(error) }) });
    const result = results.get(container);
    return result !== undefined && now - result.at < UNCONFIRMED_MS ? result.failure : undefined;
  };

  const isDue: TlsProbe['isDue'] = (container, now) => {
    const last = results.get(container);
    const isFastInterval = last?.failure !== undefined || (last?.at ?? 0) < (delivered?.until ?? 0);
    return last !== undefined && now - last.at >= (isFastInterval ? FAST_INTERVAL_MS : STEADY_INTERVAL_MS);
  };

  const run: TlsProbe['run'] = async (check, certificate, request) => {
    const { container, now, error } = check;
    if (delivered === undefined || delivered.certificate !== certificate) {
      delivered = { certificate, until: delivered === undefined ? now : now + SECRET_PROPAGATION_MS };
    }
    for (const [id, { at }] of results) if (id !== container && now - at > 2 * STEADY_INTERVAL_MS) results.delete(id);
    const last = results.get(container);
    // The first request to a container used a new connection, as did any request that failed with a TLS error.
    if (last === undefined || !isConclusive(error) || handshakeFailure(error) !== undefined)
      return record(check, error);
    if (!isDue(container, now)) return last.failure;
    const outcome = await request().then(
      () => undefined,
      (cause: unknown) => cause,
    );
    if (!isConclusive(outcome)) {
      const { unansweredSince = now } = last;
      const lasting =
        now - unansweredSince >= UNCONFIRMED_MS ? { at: now, failure: last.failure ?? NO_RESPONSE_MESSAGE } : {};
      results.set(container, { ...last, unansweredSince, ...lasting });
    }
    return record(check, outcome);
  };

  return { run, isDue };
};
