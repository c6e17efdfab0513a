import { plainText } from '../../../api/util/plain-text.ts';
import { type EtcdCall, EtcdError, type EtcdHealthProbe, type EtcdProbe } from '../../ports/etcd.ts';
import { type BoundedResponse, fetchBounded, ResponseTooLargeError } from '../bounded-fetch.ts';
import { resolvableURL } from '../resolv-conf.ts';
import { readEtcdMetrics } from './metrics-text.ts';

const READ_MS = 2_000;
/** An idle member's /metrics response is 170 kB. A much larger one is not from etcd and must not exhaust memory. */
const MAX_METRICS_BYTES = 1024 * 1024;
/** The response has one line per health check. */
const MAX_HEALTH_BYTES = 16 * 1024;
const MAX_REMARK_LENGTH = 512;

const request = async (
  operation: 'livez' | 'readyz' | 'metrics',
  url: string,
  maxBytes: number,
  call: EtcdCall | undefined,
): Promise<BoundedResponse> => {
  const deadlineMs = call?.deadlineMs ?? READ_MS;
  const deadline = AbortSignal.timeout(deadlineMs);
  const signal = call?.signal === undefined ? deadline : AbortSignal.any([call.signal, deadline]);
  const createError = (reason: EtcdError['reason'], detail: string, cause: unknown) =>
    new EtcdError({ reason, operation, url, detail, mayHaveHappened: false, cause });
  try {
    return await fetchBounded(new URL(`/${operation}`, resolvableURL(url)), maxBytes, signal);
  } catch (cause) {
    if (call?.signal?.aborted === true) throw createError('Cancelled', 'cancelled by the caller', cause);
    if (deadline.aborted) throw createError('Timeout', `no response within ${deadlineMs} ms`, cause);
    const detail = cause instanceof Error ? cause.message : String(cause);
    throw createError(cause instanceof ResponseTooLargeError ? 'BrokenAnswer' : 'Unreachable', detail, cause);
  }
};

const probe = async (operation: 'livez' | 'readyz', url: string, call: EtcdCall | undefined): Promise<EtcdProbe> => {
  const { status, body } = await request(operation, url, MAX_HEALTH_BYTES, call);
  if (status === 200) return { ok: true };
  const text = body.toString('utf8');
  // etcd lists one check per line, prefixed with [+] if it passed or [-] if it failed.
  const failed = text.split('\n').filter((line) => line.startsWith('[-]'));
  return { ok: false, why: plainText(`${status} ${failed.length > 0 ? failed.join('; ') : text}`, MAX_REMARK_LENGTH) };
};

/** Probes a member's plain HTTP port, using a new connection for each request. */
export const createEtcdHealthProbe = (): EtcdHealthProbe => ({
  livez: (url, call) => probe('livez', url, call),
  readyz: (url, call) => probe('readyz', url, call),
  metrics: async (url, call) => {
    const { status, body } = await request('metrics', url, MAX_METRICS_BYTES, call);
    const malformed = (detail: string): EtcdError =>
      new EtcdError({ reason: 'BrokenAnswer', operation: 'metrics', url, detail, mayHaveHappened: false });
    if (status !== 200) throw malformed(`status ${status}: ${plainText(body.toString('utf8', 0, 1_000), 200)}`);
    try {
      return readEtcdMetrics(body.toString('latin1'));
    } catch (cause) {
      throw cause instanceof RangeError ? malformed(cause.message) : cause;
    }
  },
});
