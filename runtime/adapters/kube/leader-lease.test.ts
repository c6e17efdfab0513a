import assert from 'node:assert/strict';
import { once } from 'node:events';
import { afterEach, describe, test } from 'node:test';
import { type FakeClock, fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { type FakeKube, startFakeKube } from '../../../test/tools/fakes/fake-kube.ts';
import { type Kube, KubeError, resources } from '../../ports/kube.ts';
import { contendForLease, type LeaderLease, type LeaseIncident } from './leader-lease.ts';

const { leases } = resources;
const at = { namespace: 'default', name: 'runtime' };

describe('the leader lease', () => {
  const open: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const close of open.splice(0).reverse()) await close();
  });

  const server = async (): Promise<FakeKube> => {
    const fake = await startFakeKube();
    open.push(() => fake.close());
    return fake;
  };

  /** A candidate whose incidents can be awaited. */
  const contend = (fake: FakeKube, clock: FakeClock, identity: string) => {
    const incidents: LeaseIncident[] = [];
    const waiting = new Set<() => void>();
    const lease = contendForLease({
      kube: fake.kube,
      ...at,
      identity,
      clock,
      random: () => 0.5,
      onIncident: (incident) => {
        incidents.push(incident);
        for (const check of waiting) check();
      },
    });
    open.push(() => lease.release());
    const waitFor = (what: LeaseIncident['what'], count = 1): Promise<void> =>
      new Promise((resolve) => {
        const check = (): void => {
          if (incidents.filter((incident) => incident.what === what).length < count) return;
          waiting.delete(check);
          resolve();
        };
        waiting.add(check);
        check();
      });
    return { lease, incidents, told: waitFor };
  };

  /** Advances the clock to the next timer and waits for the resulting requests to complete. */
  const tick = async (clock: FakeClock, timers: number): Promise<void> => {
    await clock.armed(timers);
    await clock.advance(clock.nextIn() ?? 0);
    await clock.armed(timers);
  };
  /** Pending timers: a candidate has its retry timer, and a leader also has its renew deadline. */
  const CANDIDATE = 1;
  const LEADER = 2;

  const holder = (fake: FakeKube): string | undefined => fake.state.get(leases, at)?.spec?.holderIdentity;

  test('is acquired by the first of two candidates, and by the second only after a full duration without renewal', async () => {
    const fake = await server();
    const [clockA, clockB] = [fakeClock(), fakeClock()];
    const a = contend(fake, clockA, 'a');
    await a.lease.acquired;
    const b = contend(fake, clockB, 'b');
    await b.told('waiting');
    assert.equal(a.lease.leads(), true);
    assert.equal(b.lease.leads(), false);
    assert.deepEqual(b.incidents, [{ what: 'waiting', holder: 'a' }]);
    // Process a is frozen: its clock stops while that of b keeps running.
    while (clockB.elapsed() < 14_000) await tick(clockB, CANDIDATE);
    assert.equal(b.lease.leads(), false, 'the lease of a has not expired after 14 s');
    await tick(clockB, CANDIDATE);
    await b.lease.acquired;
    assert.equal(holder(fake), 'b');
    assert.equal(fake.state.get(leases, at)?.spec?.leaseTransitions, 1);
    // Process a resumes with no elapsed time on its clock, and discovers from the lease that b is leader.
    await clockA.advance(2000);
    await a.told('lost');
    assert.equal(a.lease.signal.aborted, true);
    assert.equal(a.lease.leads(), false);
  });

  test('stays with a holder that renews it', async () => {
    const fake = await server();
    const clock = fakeClock();
    const a = contend(fake, clock, 'a');
    await a.lease.acquired;
    const b = contend(fake, clock, 'b');
    await b.told('waiting');
    while (clock.elapsed() < 60_000) await tick(clock, LEADER + CANDIDATE);
    assert.equal(a.lease.leads(), true);
    assert.equal(a.lease.signal.aborted, false);
    assert.equal(b.lease.leads(), false);
  });

  test('stays with a holder whose renewals each take just under their deadline', async () => {
    const fake = await server();
    const clock = fakeClock();
    const fourRenewals = Promise.withResolvers<void>();
    let renewals = 0;
    const mergePatch: Kube['mergePatch'] = async (...call) => {
      if (renewals < 4) await clock.advance(4500);
      renewals += 1;
      if (renewals === 4) fourRenewals.resolve();
      return fake.kube.mergePatch(...call);
    };
    const { lease } = contend({ ...fake, kube: { ...fake.kube, mergePatch } }, clock, 'a');
    while (renewals < 4 && !lease.signal.aborted) {
      await Promise.race([clock.armed(LEADER), fourRenewals.promise, once(lease.signal, 'abort')]);
      if (clock.pending() === LEADER) await clock.advance(clock.nextIn() ?? 0);
    }
    assert.equal(lease.leads(), true);
  });

  test('is lost ten seconds after the last successful renewal, before another process can acquire it', async () => {
    const fake = await server();
    const clock = fakeClock();
    const a = contend(fake, clock, 'a');
    await a.lease.acquired;
    fake.inject.fault({ plural: 'leases', status: 503, times: 1000 });
    while (clock.elapsed() < 8000) await tick(clock, LEADER);
    assert.equal(a.lease.leads(), true);
    await clock.advance(10_000 - clock.elapsed());
    assert.equal(a.lease.leads(), false);
    assert.equal(a.lease.signal.aborted, true);
    assert.ok(a.lease.signal.reason instanceof KubeError);
    assert.deepEqual(a.incidents.at(-1), { what: 'lost', why: 'not renewed for 10000 ms' });
  });

  test('is considered lost in a process whose timers fire late', async () => {
    const fake = await server();
    const clock = fakeClock();
    let jump = 0;
    const late = { ...clock, elapsed: () => clock.elapsed() + jump };
    const lease: LeaderLease = contendForLease({ kube: fake.kube, ...at, identity: 'a', clock: late });
    open.push(() => lease.release());
    await lease.acquired;
    jump = 11_000;
    assert.equal(lease.signal.aborted, false, 'no timer has run yet');
    assert.equal(lease.leads(), false);
  });

  test('is acquired by the next candidate soon after it is released', async () => {
    const fake = await server();
    const clock = fakeClock();
    const a = contend(fake, clock, 'a');
    await a.lease.acquired;
    const b = contend(fake, clock, 'b');
    await b.told('waiting');
    const released = a.lease.release();
    assert.equal(a.lease.signal.aborted, true, 'the leader stops as soon as it releases the lease');
    await released;
    assert.equal(holder(fake), '');
    await clock.advance(2000);
    await b.lease.acquired;
    assert.equal(holder(fake), 'b');
  });

  test('stays released even if a renewal was in flight', async () => {
    const fake = await server();
    const clock = fakeClock();
    const begun = Promise.withResolvers<void>();
    const resume = Promise.withResolvers<void>();
    let patches = 0;
    const kube: Kube = {
      ...fake.kube,
      mergePatch: async (...call) => {
        patches += 1;
        const first = patches === 1;
        const answer = await fake.kube.mergePatch(...call);
        if (!first) return answer;
        // The server has renewed the lease, but the response has not reached the candidate yet.
        begun.resolve();
        await resume.promise;
        return answer;
      },
    };
    const lease = contendForLease({ kube, ...at, identity: 'a', clock });
    await lease.acquired;
    await clock.advance(3000);
    await begun.promise;
    const released = lease.release();
    setImmediate(() => resume.resolve());
    await released;
    assert.equal(holder(fake), '');
  });

  test('is acquired immediately by a process with the same identity, because its predecessor has exited', async () => {
    const fake = await server();
    const renewTime = '2030-01-01T00:00:00.000000Z';
    fake.state.put(leases, {
      metadata: { ...at },
      spec: { holderIdentity: 'a', leaseDurationSeconds: 15, renewTime, leaseTransitions: 4 },
    });
    const a = contend(fake, fakeClock(), 'a');
    await a.lease.acquired;
    assert.equal(fake.state.get(leases, at)?.spec?.leaseTransitions, 4);
  });

  test('is lost at the next renewal if another process took it by force', async () => {
    const fake = await server();
    const clock = fakeClock();
    const a = contend(fake, clock, 'a');
    await a.lease.acquired;
    fake.state.change(leases, at, (lease) => {
      lease.spec = { ...lease.spec, holderIdentity: 'thief' };
    });
    await clock.advance(2000);
    await a.told('lost');
    assert.equal(holder(fake), 'thief');
  });

  test('is recreated by the leader if a user deletes it', async () => {
    const fake = await server();
    const clock = fakeClock();
    const a = contend(fake, clock, 'a');
    await a.lease.acquired;
    fake.state.forceRemove(leases, at);
    await clock.advance(2000);
    await a.told('failed');
    while (holder(fake) === undefined) await fake.kube.get({ resource: leases, ...at });
    assert.equal(holder(fake), 'a');
    assert.equal(a.lease.signal.aborted, false);
  });

  test('is acquired by only one of several candidates that find it free at the same time', async () => {
    const fake = await server();
    const clock = fakeClock();
    const candidates = ['a', 'b', 'c'].map((identity) => contend(fake, clock, identity));
    await Promise.race(candidates.map(({ lease }) => lease.acquired));
    for (let n = 0; n < 6; n++) await tick(clock, LEADER + 2 * CANDIDATE);
    assert.equal(candidates.filter(({ lease }) => lease.leads()).length, 1);
  });

  test('survives a lost renewal response, because the leader reads back what it wrote', async () => {
    const fake = await server();
    const clock = fakeClock();
    const a = contend(fake, clock, 'a');
    await a.lease.acquired;
    // The server updates the lease but the response is lost. The leader then reads the new version and uses it.
    fake.inject.fault({ plural: 'leases', verb: 'patch', how: 'lose' });
    await tick(clock, LEADER);
    await tick(clock, LEADER);
    assert.deepEqual(
      a.incidents.map(({ what }) => what),
      ['acquired', 'failed', 'failed'],
      'the lost response, then the conflict with its own write',
    );
    while (clock.elapsed() < 20_000) await tick(clock, LEADER);
    assert.equal(a.lease.leads(), true);
  });

  test('can be released before it was acquired, and is then never acquired', async () => {
    const fake = await server();
    const clock = fakeClock();
    const a = contend(fake, clock, 'a');
    await a.lease.acquired;
    const b = contend(fake, clock, 'b');
    await b.told('waiting');
    await b.lease.release();
    await assert.rejects(b.lease.acquired, (error) => error instanceof KubeError && error.reason === 'Cancelled');
    assert.equal(holder(fake), 'a');
  });
});
