/**
 * Leader election with a Lease. There is at most one leader, provided that all clocks run at roughly the same rate.
 *
 * The leader steps down `renewDeadlineMs` after its last renewal, and a candidate takes over `durationMs` after it last
 * observed a renewal. The difference lets in-flight calls finish. Timestamps from different machines are never
 * compared.
 */
import type { Lease } from 'kubernetes-types/coordination/v1.js';
import { type Clock, sleep } from '../../ports/clock.ts';
import { isKubeError, type Kube, KubeError, resources, type Stored } from '../../ports/kube.ts';
import { systemClock } from '../system-clock.ts';

export type LeaseIncident =
  | { what: 'waiting'; holder: string }
  | { what: 'acquired' }
  | { what: 'failed'; error: KubeError }
  | { what: 'lost'; why: string }
  | { what: 'released' };

export type LeaderLeaseOptions = {
  kube: Kube;
  namespace: string;
  name: string;
  /**
   * Must be unique among concurrent processes, like a Pod name. When a container restarts, the old process has
   * certainly exited, so the new one can take over its lease immediately.
   */
  identity: string;
  /**
   * Lets all processes with this identity hold the lease together. None of them knows whether it is the last, so the
   * lease is never released and has to expire.
   */
  shared?: boolean;
  durationMs?: number;
  renewDeadlineMs?: number;
  retryMs?: number;
  onIncident?: (incident: LeaseIncident) => void;
  clock?: Clock;
  random?: () => number;
};

/**
 * A candidate for the lease, which can become leader only once. A process that loses the lease must exit, because work
 * that it started may still be running.
 */
export type LeaderLease = {
  /** Resolves when this process becomes leader, or rejects with `Cancelled` if it is released first. */
  readonly acquired: Promise<void>;
  /** Aborted when the lease is lost or released, before another process can acquire it. */
  readonly signal: AbortSignal;
  /** Checks the clock rather than relying on timers, which fire late if the process was suspended. */
  leads(): boolean;
  /**
   * Releases the lease so that the next leader need not wait for it to expire. Call only after all work has stopped.
   */
  release(): Promise<void>;
};

/** Formats a MicroTime, for which the API server requires exactly six fractional digits. */
const microTime = (ms: number): string => new Date(ms).toISOString().replace('Z', '000Z');

export const contendForLease = (options: LeaderLeaseOptions): LeaderLease => {
  const { kube, namespace, name, identity } = options;
  const clock = options.clock ?? systemClock;
  const random = options.random ?? Math.random;
  const durationMs = options.durationMs ?? 15_000;
  const renewDeadlineMs = options.renewDeadlineMs ?? 10_000;
  const retryMs = options.retryMs ?? 2000;
  const report = (incident: LeaseIncident): void => options.onIncident?.(incident);
  const ref = { resource: resources.leases, namespace, name };

  const lead = new AbortController();
  const stopping = new AbortController();
  const acquired = Promise.withResolvers<void>();
  acquired.promise.catch(() => {});

  /** The last observed lease, and the local time at which it last changed. */
  let observed: Stored<Lease> | undefined;
  let seenAt = 0;
  let observedRenewal: string | undefined;
  /** When the last successful renewal was sent. Using the time of the response would overestimate the lease. */
  let renewedAt: number | undefined;
  let cancelDeadline = (): void => {};
  let waitingFor: string | undefined;

  const observe = (lease: Stored<Lease>): void => {
    const renewal = `${lease.metadata.uid} ${lease.spec?.holderIdentity} ${lease.spec?.renewTime}`;
    if (renewal !== observedRenewal) seenAt = clock.elapsed();
    observedRenewal = renewal;
    observed = lease;
  };

  const lose = (why: string): void => {
    if (lead.signal.aborted) return;
    cancelDeadline();
    renewedAt = undefined;
    lead.abort(new KubeError('Cancelled', `lease ${namespace}/${name}: Cancelled: ${why}`));
    report({ what: 'lost', why });
    stopping.abort();
  };

  const recordRenewal = (sentAt: number, lease: Stored<Lease>): void => {
    observe(lease);
    if (stopping.signal.aborted) return;
    const before = renewedAt;
    renewedAt = sentAt;
    cancelDeadline();
    cancelDeadline = clock.after(sentAt + renewDeadlineMs - clock.elapsed(), () =>
      lose(`not renewed for ${renewDeadlineMs} ms`),
    );
    if (before === undefined) {
      report({ what: 'acquired' });
      acquired.resolve();
    }
  };

  const buildSpec = (lease: Stored<Lease> | undefined): NonNullable<Lease['spec']> => {
    const now = microTime(clock.now());
    const isOwn = lease?.spec?.holderIdentity === identity;
    return {
      holderIdentity: identity,
      leaseDurationSeconds: Math.ceil(durationMs / 1000),
      renewTime: now,
      ...(isOwn ? {} : { acquireTime: now, leaseTransitions: (lease?.spec?.leaseTransitions ?? -1) + 1 }),
    };
  };

  /** One attempt to acquire or renew the lease. */
  const attempt = async (): Promise<void> => {
    const sentAt = clock.elapsed();
    // Leave time for a second attempt before the deadline.
    const call = { deadlineMs: Math.max(1000, renewDeadlineMs / 2) };
    const leading = renewedAt !== undefined;
    // The leader reuses the version that it last wrote, while a candidate reads the lease first.
    if (!leading || observed === undefined) {
      const found = await kube.get(ref, call);
      if (found === undefined) {
        recordRenewal(
          sentAt,
          await kube.create(resources.leases, { metadata: { name, namespace }, spec: buildSpec(undefined) }, call),
        );
        return;
      }
      observe(found);
    }
    const current = observed as Stored<Lease>;
    const holder = current.spec?.holderIdentity ?? '';
    const fresh = clock.elapsed() - seenAt < (current.spec?.leaseDurationSeconds ?? 0) * 1000;
    if (holder !== identity && holder !== '') {
      if (leading) return lose(`${holder} now holds the lease`);
      if (fresh) {
        if (holder !== waitingFor) report({ what: 'waiting', holder });
        waitingFor = holder;
        return;
      }
    }
    if (holder === identity && options.shared === true) {
      // A resource version as the precondition would conflict with the renewals of the other holders.
      const operations = [
        { op: 'test', path: '/spec/holderIdentity', value: identity },
        { op: 'add', path: '/spec/renewTime', value: microTime(clock.now()) },
      ] as const;
      return recordRenewal(sentAt, await kube.jsonPatch(ref, operations, call));
    }
    const { resourceVersion, uid } = current.metadata;
    const patch = { metadata: { resourceVersion, uid }, spec: buildSpec(current) };
    recordRenewal(sentAt, await kube.mergePatch(ref, patch, call));
  };

  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      // Measured from the start of the attempt, because a pause after a slow response would use up the renew deadline.
      const nextAt = clock.elapsed() + retryMs * (0.9 + 0.2 * random());
      try {
        await attempt();
      } catch (error) {
        const fault = KubeError.from(error, `lease ${namespace}/${name}`);
        report({ what: 'failed', error: fault });
        // Another process has updated or deleted the lease and may already be leader, so read it again immediately.
        if (isKubeError(fault, 'Conflict', 'NotFound', 'Invalid', 'AlreadyExists') && observed !== undefined) {
          observed = undefined;
          continue;
        }
      }
      await sleep(clock, nextAt - clock.elapsed(), stopping.signal);
    }
    acquired.reject(new KubeError('Cancelled', `lease ${namespace}/${name}: Cancelled: candidacy ended`));
  };
  const running = run();

  return {
    acquired: acquired.promise,
    signal: lead.signal,
    leads: () => renewedAt !== undefined && clock.elapsed() - renewedAt < renewDeadlineMs,
    release: async () => {
      cancelDeadline();
      renewedAt = undefined;
      lead.abort(new KubeError('Cancelled', `lease ${namespace}/${name}: Cancelled: released`));
      stopping.abort();
      // Wait for any in-flight renewal, which could otherwise reach the API server after the release and undo it.
      await running;
      if (observed?.spec?.holderIdentity !== identity || options.shared === true) return;
      const { resourceVersion, uid } = observed.metadata;
      const spec = { holderIdentity: '', leaseDurationSeconds: 1, renewTime: microTime(clock.now()) };
      try {
        await kube.mergePatch(ref, { metadata: { resourceVersion, uid }, spec }, { deadlineMs: 2000 });
        report({ what: 'released' });
      } catch (error) {
        // The lease will expire instead.
        report({ what: 'failed', error: KubeError.from(error, `lease ${namespace}/${name}`) });
      }
    },
  };
};
