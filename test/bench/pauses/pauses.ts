/**
 * Measures what clients feel during each planned operation on a large database, with this operator and with a plain
 * StatefulSet. Needs the local cluster. ETCD_OPERATOR_BENCH_MB, _VOLUMES, _SUBJECTS and _OPERATIONS select other cases,
 * as lists separated by commas.
 */
import { mkdtempDisposable, open } from 'node:fs/promises';
import { join } from 'node:path';
import { clientServiceName, peerServiceName } from '../../../api/names.ts';
import { watchReadyEndpoints } from '../../e2e/support/client.ts';
import type { TestNamespace } from '../../e2e/support/namespace.ts';
import { stateDirectory } from '../../tools/cluster/layout.ts';
import { inPlace, median } from '../cluster.ts';
import type { Measurement } from '../function.ts';
import { startApiServer } from './api-server.ts';
import { type Felt, measureDuring } from './clients.ts';
import { evictPageCache, fill, leadFromApiServer, withMembers } from './members.ts';
import { NAME, operatorSubject, type Subject, statefulSetSubject } from './subjects.ts';

const RUNS = Number(process.env.ETCD_OPERATOR_BENCH_RUNS ?? 3);
const PAUSE_BUDGET_S = 0.5;
const REPLICAS = 3;
const SUBJECTS = { operator: operatorSubject, StatefulSet: statefulSetSubject };

/** All nodes share one disk, on which a member would wait for the writes of other nodes and of the store. */
const VOLUMES = {
  memory: { storage: { size: '8Gi', storageClassName: 'local-sized' }, control: '/dev/shm', isCold: false },
  disk: { storage: { size: '8Gi' }, control: stateDirectory, isCold: true },
};
type Volumes = (typeof VOLUMES)[keyof typeof VOLUMES];

export const selected = (name: string, defaults: readonly string[]): readonly string[] =>
  process.env[`ETCD_OPERATOR_BENCH_${name}`]?.split(',') ?? defaults;

const selectedFrom = <T>(name: string, all: Record<string, T>, defaults = Object.keys(all)): [string, T][] =>
  Object.entries(all).filter(([key]) => selected(name, defaults).includes(key));

const describe = ({ endedWatches, ...times }: Felt): string =>
  Object.entries(times)
    .map(([name, ms]) => `${name.replace(/Ms$/, '')} ${ms.toFixed(0)} ms`)
    .concat(`${endedWatches} watches ended`)
    .join(', ');

type Sample = { readonly operation: string; readonly felt: Felt };

const runOnce = async (ns: TestNamespace, subject: Subject, volumes: Volumes, mb: number): Promise<Sample[]> => {
  await using endpoints = await watchReadyEndpoints(ns, NAME);
  await using directory = await mkdtempDisposable(join(volumes.control, 'bench-'));
  await using unrelated = await open(join(directory.path, 'control'), 'w');
  const access = { endpoints, tls: subject.tls };
  await withMembers(access, REPLICAS, (members) => fill(members, mb));
  await subject.prepare();
  const clients = {
    ...access,
    writeThroughApiServer: await startApiServer(ns, clientServiceName(NAME)),
    writeThroughHeadless: await startApiServer(ns, peerServiceName(NAME)),
    syncUnrelatedFile: () => unrelated.write('entry').then(() => unrelated.datasync()),
  };
  const samples: Sample[] = [];
  for (const [operation, run] of selectedFrom('OPERATIONS', subject.operations)) {
    await subject.settle();
    if (operation === 'slow disk') await leadFromApiServer(clients, REPLICAS);
    const began = performance.now();
    const felt = await withMembers(access, REPLICAS, async (members) => {
      if (volumes.isCold) await Promise.all(members.map(evictPageCache));
      return await measureDuring(clients, () => run(members));
    });
    console.log(`  ${operation} took ${((performance.now() - began) / 1000).toFixed(0)} s: ${describe(felt)}`);
    samples.push({ operation, felt });
  }
  return samples;
};

const medianOf = (samples: readonly Sample[]): Felt => {
  const fields = Object.keys(samples[0]?.felt ?? {}) as (keyof Felt)[];
  return Object.fromEntries(fields.map((field) => [field, median(samples.map(({ felt }) => felt[field]))])) as Felt;
};

/** Every run has a new cluster, because a cluster can be upgraded only once. */
const benchCase = async (title: string, once: (ns: TestNamespace) => Promise<Sample[]>): Promise<Measurement[]> => {
  const samples: Sample[] = [];
  for (let run = 1; run <= RUNS; run += 1) {
    console.log(`${title}, run ${run} of ${RUNS}`);
    samples.push(...(await inPlace(once)));
  }
  console.log(`${title}, medians`);
  return [...Map.groupBy(samples, ({ operation }) => operation)].map(([operation, runs]) => {
    const felt = medianOf(runs);
    console.log(`  ${operation}: ${describe(felt)}`);
    const value = Math.max(felt.pauseMs, felt.pinnedPauseMs, felt.apiServerPauseMs, felt.headlessPauseMs) / 1000;
    return { what: `${title}: ${operation}`, value, unit: 's', budget: PAUSE_BUDGET_S };
  });
};

export const benchPauses = async (): Promise<Measurement[]> => {
  const results: Measurement[] = [];
  for (const mb of selected('MB', ['1000'])) {
    for (const [medium, volumes] of selectedFrom('VOLUMES', VOLUMES, ['memory'])) {
      for (const [name, create] of selectedFrom('SUBJECTS', SUBJECTS)) {
        const once = async (ns: TestNamespace) => runOnce(ns, await create(ns, volumes.storage), volumes, Number(mb));
        results.push(...(await benchCase(`${name}, ${mb} MB, ${medium}`, once)));
      }
    }
  }
  return results;
};
