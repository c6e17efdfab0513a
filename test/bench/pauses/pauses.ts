/**
 * Measures what clients feel during each planned operation on a large database, with this operator and with a plain
 * StatefulSet. Needs the local cluster. ETCD_OPERATOR_BENCH_MB, _CACHES, _SUBJECTS and _OPERATIONS select a part, as
 * lists separated by commas.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { watchReadyEndpoints } from '../../e2e/client.ts';
import { eventually, notYet } from '../../e2e/eventually.ts';
import type { TestNamespace } from '../../e2e/namespace.ts';
import { processOf } from '../../e2e/volume.ts';
import { inPlace } from '../cluster.ts';
import type { Measurement } from '../function.ts';
import { dial, measureDuring } from './clients.ts';
import { type Members, NAME, operatorSubject, type Subject, statefulSetSubject } from './subjects.ts';

const VALUE_BYTES = 15_000;
const FILL_CONCURRENCY = 48;
const PAUSE_BUDGET_S = 0.5;
const SUBJECTS = { operator: operatorSubject, StatefulSet: statefulSetSubject };

const selected = (name: string, all: readonly string[]): readonly string[] =>
  process.env[`ETCD_OPERATOR_BENCH_${name}`]?.split(',') ?? all;

const fill = async (members: Members, megabytes: number): Promise<void> => {
  const { client } = members.at(-1) ?? notYet('no member is serving');
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next * VALUE_BYTES < megabytes * 1e6) {
      const key = `data/${next++}`;
      await eventually(`${key} is written`, () => client.put(key, randomBytes(VALUE_BYTES), { deadlineMs: 30_000 }));
    }
  };
  await Promise.all(Array.from({ length: FILL_CONCURRENCY }, worker));
};

/** Evicts the database through the container's control group, because `drop_caches` leaves mapped pages alone. */
const evictPageCache = async ({ pod }: Members[number]): Promise<void> => {
  const groups = await readFile(`/proc/${await processOf({ name: pod })}/cgroup`, 'utf8');
  const v1 = `/sys/fs/cgroup/memory${/^\d+:memory:(.*)$/m.exec(groups)?.[1]}/memory.force_empty`;
  if (existsSync(v1)) return writeFile(v1, '0');
  // The kernel reports an error if it could reclaim less than that.
  await writeFile(`/sys/fs/cgroup${/^0::(.*)$/m.exec(groups)?.[1]}/memory.reclaim`, '64G').catch((error) => {
    if (error.code !== 'EAGAIN') throw error;
  });
};

const benchSubject = async (ns: TestNamespace, subject: Subject, title: string, mb: number): Promise<Measurement[]> => {
  await using endpoints = await watchReadyEndpoints(ns, NAME);
  const withMembers = async <T>(work: (members: Members) => Promise<T>): Promise<T> => {
    await eventually('three members serve', async () => endpoints.members().length === 3 || notYet('not three'));
    const members = endpoints.members().map(({ name, ip }) => ({ pod: name, client: dial(ip, subject.tls) }));
    try {
      const statuses = await Promise.all(members.map(({ client }) => client.status({ deadlineMs: 30_000 })));
      const leader = members[statuses.findIndex(({ memberId, leaderId }) => memberId === leaderId)];
      return await work(members.toSorted((a, b) => Number(a === leader) - Number(b === leader)));
    } finally {
      for (const { client } of members) client.close();
    }
  };
  await withMembers((members) => fill(members, mb));
  await subject.prepare();
  const results: Measurement[] = [];
  const operations = selected('OPERATIONS', Object.keys(subject.operations));
  for (const [round, cache] of selected('CACHES', ['cold', 'warm']).entries()) {
    // A cluster can be upgraded only once.
    for (const name of operations.filter((one) => one in subject.operations && (one !== 'upgrade' || round === 0))) {
      await subject.settle();
      const { felt, seconds } = await withMembers(async (members) => {
        if (cache === 'cold') await Promise.all(members.map(evictPageCache));
        else for (const { client } of members) await client.hashKv(0n, { deadlineMs: 300_000 });
        const began = performance.now();
        const felt = await measureDuring(endpoints, subject.tls, async () => subject.operations[name]?.(members));
        return { felt, seconds: (performance.now() - began) / 1000 };
      });
      const what = `${title}, ${mb} MB, ${cache}: ${name}`;
      const { pauseMs, p99Ms, pinnedPauseMs, endedWatches } = felt;
      console.log(
        `${what}: ${seconds.toFixed(0)} s; pause ${pauseMs.toFixed(0)} ms, p99 ${p99Ms.toFixed(0)} ms, ` +
          `pinned ${pinnedPauseMs.toFixed(0)} ms, ${endedWatches} watches ended`,
      );
      results.push({ what, value: pauseMs / 1000, unit: 's', ...(title === 'operator' && { budget: PAUSE_BUDGET_S }) });
    }
  }
  return results;
};

export const benchPauses = async (): Promise<Measurement[]> => {
  const results: Measurement[] = [];
  for (const megabytes of selected('MB', ['100', '1000'])) {
    for (const [title, create] of Object.entries(SUBJECTS)) {
      if (!selected('SUBJECTS', [title]).includes(title)) continue;
      results.push(...(await inPlace(async (ns) => benchSubject(ns, await create(ns), title, Number(megabytes)))));
    }
  }
  return results;
};
