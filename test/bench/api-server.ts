/** Measures what the operator's definitions and admission policies cost an API server that has nothing else to do. */
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { API_VERSION } from '../../api/names.ts';
import { root } from '../../scripts/release/bundle.ts';
import { checkOutRelease } from '../acceptance/support/releases.ts';
import { type ApiServer, startDedicatedServer } from '../contract/api/apiserver.ts';
import { definitions } from '../contract/api/definitions.ts';
import { eventually } from '../e2e/support/eventually.ts';
import { parseManifests } from '../tools/cluster/manifests.ts';
import { median } from './cluster.ts';
import type { Measurement } from './function.ts';
import { type Comparison, compareInTurns } from './turns.ts';

const WRITES = 300;
/** The API server compiles new policies within a second, and builds its OpenAPI documents in the background. */
const SETTLE_MS = 10_000;

const send = async (server: ApiServer, method: string, path: string, body?: unknown) => {
  const response = await server.request(method, path, body);
  if (response.code >= 300) throw new Error(`${method} ${path}: ${response.body.message}`);
  return response.body;
};

const timeWrites = async (server: ApiServer, plural: string, object: object): Promise<number> => {
  const times: number[] = [];
  while (times.length < WRITES) {
    const began = performance.now();
    await send(server, 'POST', `/api/v1/namespaces/default/${plural}?dryRun=All`, {
      metadata: { name: 'a' },
      ...object,
    });
    times.push(performance.now() - began);
  }
  return median(times);
};

const sample = async (server: ApiServer) => {
  await pause(SETTLE_MS);
  const pod = await timeWrites(server, 'pods', { spec: { containers: [{ name: 'a', image: 'a' }] } });
  const secret = await timeWrites(server, 'secrets', { stringData: { key: 'value' } });
  // Each request collects garbage first, and the second one also frees what the first has moved out of Go's pools.
  await send(server, 'GET', '/debug/pprof/heap?gc=1');
  const profile: string = await send(server, 'GET', '/debug/pprof/heap?gc=1&debug=1');
  const metrics: string = await send(server, 'GET', '/metrics');
  const mebibytes = (pattern: RegExp, text: string): number => Number(pattern.exec(text)?.[1]) / 2 ** 20;
  const heap = mebibytes(/^# HeapAlloc = (\d+)/m, profile);
  return { heap, resident: mebibytes(/^process_resident_memory_bytes (\S+)/m, metrics), pod, secret };
};

const installDefinitions = async (server: ApiServer, sources: string): Promise<void> => {
  const all = await definitions(sources);
  await server.define(...all);
  // The server builds a kind's validators at the first request for it.
  for (const [plural] of all.map(({ metadata }) => metadata.name.split('.')))
    await eventually(`${plural} are served`, () => send(server, 'GET', `/apis/${API_VERSION}/${plural}`));
};

const installPolicies = async (server: ApiServer, sources: string): Promise<void> => {
  const manifests = parseManifests(await server.kubectl('kustomize', join(sources, 'deploy')));
  const collections: Record<string, string> = {
    ValidatingAdmissionPolicy: 'validatingadmissionpolicies',
    ValidatingAdmissionPolicyBinding: 'validatingadmissionpolicybindings',
  };
  for (const manifest of manifests.filter(({ kind }) => kind in collections))
    await send(server, 'POST', `/apis/admissionregistration.k8s.io/v1/${collections[manifest.kind]}`, manifest);
};

const measure = async (commit: string | undefined): Promise<Measurement[]> => {
  const sources = commit === undefined ? root : await checkOutRelease(commit);
  await using server = await startDedicatedServer();
  const empty = await sample(server);
  await installDefinitions(server, sources);
  const defined = await sample(server);
  await installPolicies(server, sources);
  const full = await sample(server);
  return [
    { what: 'empty API server: live heap', value: empty.heap, unit: 'MiB' },
    { what: 'empty API server: resident memory', value: empty.resident, unit: 'MiB' },
    { what: 'the definitions add: live heap', value: defined.heap - empty.heap, unit: 'MiB' },
    { what: 'the admission policies add: live heap', value: full.heap - defined.heap, unit: 'MiB' },
    { what: 'both add: live heap', value: full.heap - empty.heap, unit: 'MiB' },
    { what: 'both add: resident memory', value: full.resident - empty.resident, unit: 'MiB' },
    { what: 'creating a Pod, without them', value: empty.pod, unit: 'ms' },
    { what: 'creating a Pod, with them', value: full.pod, unit: 'ms' },
    { what: 'creating a Secret, without them', value: empty.secret, unit: 'ms' },
    { what: 'creating a Secret, with them', value: full.secret, unit: 'ms' },
  ];
};

export const benchApiServer = (comparison: Comparison | undefined): Promise<Measurement[]> =>
  comparison === undefined ? measure(undefined) : compareInTurns(comparison, measure);
