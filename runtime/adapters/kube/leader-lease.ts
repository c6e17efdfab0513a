/**
 * Elects a leader with a Lease object. At most one process acts, as long as the clocks of all run at about the same speed.
 *
 * The leader stops `renewDeadlineMs` after its last renewal. Another process takes over `durationMs` after it last saw a renewal.
 * The time between the two is left for calls that are still running. The times of two machines are never compared.
 */
import type { Lease } from 'kubernetes-types/coordination/v1.js';
import { type Clock, pause } from '../../ports/clock.ts';
import { isKubeError, type Kube, KubeError, resources, type Stored } from '../../ports/kube.ts';
import { systemClock } from '../system-clock.ts';

export type LeaseIncident =
  | { what: 'waiting'; holder: string }
  | { what: 'acquired' }
  | { what: 'failed'; fault: KubeError }
  | { what: 'lost'; why: string }
  | { what: 'released' };

export type LeaderLeaseOptions = {
  kube: Kube;
  namespace: string;
  name: string;
  /**
   * Must be unique among processes that run at the same time, as a Pod's name is. If the Pod's container starts again, the old
   * process has certainly ended. So the new process can take the old lease at once.
   */
  identity: string;
  durationMs?: number;
  renewDeadlineMs?: number;
  retryMs?: number;
  onIncident?: (incident: LeaseIncident) => void;
  clock?: Clock;
  random?: () => number;
};

/**
 * One candidate for the lease. It can lead only once. A process that has lost the lease must end, because work that it has begun
 * may still be running.
 */
export type LeaderLease = {
  /** Resolves when this process leads; rejects with `Cancelled` if it was released before. */
  readonly acquired: Promise<void>;
  /** Aborted when the lease is lost or released, before another process can get it. */
  readonly signal: AbortSignal;
  /** Compares times, because timers come late if the process was stopped for a minute. */
  leads(): boolean;
  /** Releases the lease, so that the next leader need not wait until it expires. Call it only after all work has ended. */
  release(): Promise<void>;
};

/** A time with six decimals, because the API server refuses any other number of them. */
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

  /** The lease as it was seen last, and the time of the last change in it. */
  let observed: Stored<Lease> | undefined;
  let seenAt = 0;
  let observedRenewal: string | undefined;
  /** When the last successful renewal was sent. The time of the answer would be too late. */
  let renewedAt: number | undefined;
  let cancelDeadline = (): void => {};
  let waitingFor: string | undefined;

  const look = (lease: Stored<Lease>): void => {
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

  const noteRenewal = (sentAt: number, lease: Stored<Lease>): void => {
    look(lease);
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

  const specOf = (lease: Stored<Lease> | undefined): NonNullable<Lease['spec']> => {
    const now = microTime(clock.now());
    const isOwn = lease?.spec?.holderIdentity === identity;
    return {
      holderIdentity: identity,
      leaseDurationSeconds: Math.ceil(durationMs / 1000),
      renewTime: now,
      ...(isOwn ? {} : { acquireTime: now, leaseTransitions: (lease?.spec?.leaseTransitions ?? -1) + 1 }),
    };
  };

  /** One try to get or keep the lease. */
  const attempt = async (): Promise<void> => {
    const sentAt = clock.elapsed();
    // Leaves time for a second try before the deadline.
    const call = { deadlineMs: Math.max(1000, renewDeadlineMs / 2) };
    const leading = renewedAt !== undefined;
    // The leader knows the version that it wrote last. Every other process reads the lease first.
    if (!leading || observed === undefined) {
      const found = await kube.get(ref, call);
      if (found === undefined) {
        noteRenewal(
          sentAt,
          await kube.create(resources.leases, { metadata: { name, namespace }, spec: specOf(undefined) }, call),
        );
        return;
      }
      look(found);
    }
    const current = observed as Stored<Lease>;
    const holder = current.spec?.holderIdentity ?? '';
    const fresh = clock.elapsed() - seenAt < (current.spec?.leaseDurationSeconds ?? 0) * 1000;
    if (holder !== identity && holder !== '') {
      if (leading) return lose(`${holder} holds the lease now`);
      if (fresh) {
        if (holder !== waitingFor) report({ what: 'waiting', holder });
        waitingFor = holder;
        return;
      }
    }
    const { resourceVersion, uid } = current.metadata;
    const patch = { metadata: { resourceVersion, uid }, spec: specOf(current) };
    noteRenewal(sentAt, await kube.mergePatch(ref, patch, call));
  };

  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      try {
        await attempt();
      } catch (error) {
        const fault = KubeError.from(error, `lease ${namespace}/${name}`);
        report({ what: 'failed', fault });
        // Another process has written or deleted the lease, and may be the leader already. So this one reads it again at once.
        if (isKubeError(fault, 'Conflict', 'NotFound', 'Invalid', 'AlreadyExists') && observed !== undefined) {
          observed = undefined;
          continue;
        }
      }
      await pause(clock, retryMs * (0.9 + 0.2 * random()), stopping.signal);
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
      // Waits for a renewal that is still running. Otherwise it could reach the API server after the release and undo it.
      await running;
      if (observed?.spec?.holderIdentity !== identity) return;
      const { resourceVersion, uid } = observed.metadata;
      const spec = { holderIdentity: '', leaseDurationSeconds: 1, renewTime: microTime(clock.now()) };
      try {
        await kube.mergePatch(ref, { metadata: { resourceVersion, uid }, spec }, { deadlineMs: 2000 });
        report({ what: 'released' });
      } catch (error) {
        // The lease then expires by itself.
        report({ what: 'failed', fault: KubeError.from(error, `lease ${namespace}/${name}`) });
      }
    },
  };
};
