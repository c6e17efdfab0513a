/** A tenant's own image answers in ways that are meant to hold up the runtime, which looks after the clusters of all tenants. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { LABELS } from '../../../api/names.ts';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { etcdCluster, inMemory, memberIn, podOf, ready } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { connected, inNamespace, type Place } from '../place.ts';
import { runtimeMetrics } from '../runtime.ts';
import { hostileRepository } from './hostile-image.ts';

/** The hostile clusters, each with the question that it waits for. `hostile-etcd.ts` has the attacks. */
const CLUSTERS = {
  'metrics-1': 'metrics',
  'members-1': 'MemberList',
  'drip-1': 'Status',
  'silent-1': 'Status',
  // Each of these holds a worker for up to ten minutes.
  'full-1': 'Defragment',
  'full-2': 'Defragment',
  'full-3': 'Defragment',
  'full-4': 'Defragment',
} as const;

/** For Crossplane, the nodes and the runtime together, on a busy machine. */
const MAX_DURATION_MS = 180_000;

/** In seconds. It is one at most if the machine has time. A held worker comes back after ten minutes. */
const MAX_WAITED = 60;

const { cluster } = await connected();

type Taken = { readonly seconds: number; readonly waited: number };

/** Makes a cluster of one member. `waited` is the part of the time for which Crossplane's EtcdMember had no Pod from the runtime. */
const newCluster = async (place: Place, name: string): Promise<Taken> => {
  const began = performance.now();
  await place.apply(etcdCluster(name, { replicas: 1, storage: inMemory }));
  await ready(place, name, { deadlineMs: MAX_DURATION_MS, everyMs: 100 });
  const seconds = (performance.now() - began) / 1_000;
  const [member, pod] = [await memberIn(place, `${name}-0`), await podOf(place, `${name}-0`)];
  const madeAt = ({ metadata }: typeof member | typeof pod): number => Date.parse(metadata.creationTimestamp ?? '');
  return { seconds, waited: (madeAt(pod) - madeAt(member)) / 1_000 };
};

const said = ({ seconds, waited }: Taken): string => `${seconds.toFixed(1)} s, ${waited} s of it until it had a Pod`;

/** How often the runtime has asked the hostile members, by cluster and question: `silent-1 Status`. */
const questions = async (place: Place): Promise<ReadonlyMap<string, number>> => {
  const logs = await place.kubectl([
    ...['logs', '--selector', LABELS.cluster, '--prefix', '--tail=-1', '--max-log-requests=20', '--ignore-errors'],
  ]);
  const counts = new Map<string, number>();
  for (const [, name = '', question = ''] of logs.matchAll(/^\[pod\/(\w+-\d+)-\S+\] (\w+)$/gm)) {
    const key = `${name} ${question}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return counts;
};

const allAttacksRun = (place: Place): Promise<void> =>
  eventually(
    'the runtime has asked each hostile member',
    async () => {
      const asked = await questions(place);
      const missing = Object.entries(CLUSTERS)
        .map(([name, question]) => `${name} ${question}`)
        .filter((one) => !asked.has(one));
      if (missing.length > 0) notYet(`not asked: ${missing.join(', ')}`);
    },
    { deadlineMs: MAX_DURATION_MS, everyMs: 1_000 },
  );

/** What changes if a runtime Pod is restarted or replaced, or if it loses its lease. */
const standing = (): Promise<string> =>
  cluster.kubectl([
    ...['-n', systemNamespace, 'get', 'pods,leases', '-o'],
    'jsonpath={range .items[*]}{.metadata.name} {.status.containerStatuses[*].restartCount}{.spec.leaseTransitions}{"\\n"}{end}',
  ]);

/** Memory in MiB and processor time in seconds of all runtime Pods together. */
const used = async (): Promise<{ readonly memory: number; readonly processor: number }> => {
  const texts = [...(await runtimeMetrics(cluster)).values()];
  const sum = (name: string): number =>
    texts.reduce((total, text) => total + Number(new RegExp(`^${name} (\\S+)`, 'm').exec(text)?.[1]), 0);
  return { memory: sum('process_resident_memory_bytes') / 2 ** 20, processor: sum('process_cpu_seconds_total') };
};

describe('a tenant whose members are hostile', () => {
  test(
    'does not delay the clusters of another tenant',
    inNamespace('honest', async (honest, t) => {
      const repository = await hostileRepository(cluster, (line) => t.diagnostic(line));
      const before = await standing();
      assert.match(before, new RegExp(`^${runtimeName} \\d`, 'm'), 'the runtime has a lease');
      const quiet = await newCluster(honest, 'before');

      await inNamespace('hostile', async (hostile) => {
        const spec = { replicas: 1, storage: inMemory, image: { repository } };
        const [start, began] = [await used(), performance.now()];
        await hostile.apply(...Object.keys(CLUSTERS).map((name) => etcdCluster(name, spec)));
        await allAttacksRun(hostile);
        const held = await newCluster(honest, 'meanwhile');
        const [end, asked] = [await used(), await questions(hostile)];
        t.diagnostic(`a new cluster took ${said(quiet)}`);
        t.diagnostic(`beside hostile members ${said(held)}`);
        t.diagnostic(
          `the runtime has ${end.memory.toFixed(0)} MiB, before ${start.memory.toFixed(0)} MiB, and took ` +
            `${(end.processor - start.processor).toFixed(1)} s of a processor in ${((performance.now() - began) / 1_000).toFixed(1)} s`,
        );
        t.diagnostic(`asked: ${[...asked].map(([question, times]) => `${question} ${times}`).join(', ')}`);
        assert.ok(held.waited < MAX_WAITED, `the runtime let the honest cluster wait for ${held.waited} s`);
      })(t);
      assert.equal(await standing(), before, 'a runtime Pod was restarted or has lost its lease');
    }),
  );
});
