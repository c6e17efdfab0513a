/**
 * Measures the cost of EtcdPolicies: previewing 500 EtcdClusters, and the cost per additional policy in each reconcile
 * and admission. Every policy matches every cluster, which is the worst case.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { RunFunctionRequest } from '@crossplane-org/function-sdk-typescript';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { INPUT_API_VERSION } from '../../functions/composing/step-input.ts';
import { REQUIRED } from '../../functions/policy/compose.ts';
import { render } from '../../functions/policy/pipeline.ts';
import { decodeRequest, encodeResponse } from '../../functions/server/run-function.ts';
import { compose } from '../../functions/steps.ts';
import { root } from '../../scripts/release/bundle.ts';
import { type ApiServer, startApiServer } from '../contract/api/apiserver.ts';
import { definitions } from '../contract/api/definitions.ts';
import type { Measurement } from './function.ts';

const CLUSTERS = 500;
const POLICIES = 20;
const CALLS = 1_000;
const ADMISSIONS = 300;

const spec: EtcdClusterSpec = {
  version: '3.6.16',
  replicas: 3,
  storage: { medium: '', size: '8Gi' },
  resources: { requests: { cpu: '500m', memory: '1Gi' }, limits: { memory: '1Gi' } },
  nodeSelector: { 'kubernetes.io/arch': 'amd64' },
  additionalMetadata: { labels: { 'app.kubernetes.io/part-of': 'shop' } },
  backup: {
    schedule: '30 2 * * *',
    destination: {
      s3: { endpoint: 'https://s3.example.org', bucket: 'etcd', credentialsSecretRef: { name: 'etcd-s3' } },
    },
  },
};

const etcdCluster = (name: string): object => ({
  apiVersion: API_VERSION,
  kind: 'EtcdCluster',
  metadata: { name, namespace: 'default' },
  spec,
});

/** Typical limits and defaults of a platform team. The spec above complies with them. */
const policy = (number: number, memory = '2Gi'): EtcdPolicy => ({
  apiVersion: API_VERSION,
  kind: 'EtcdPolicy',
  metadata: { name: `policy-${number}` },
  spec: {
    mode: 'Enforce',
    order: number,
    existing: 'Change',
    defaults: {
      options: { snapshotCount: 10_000 + number },
      resources: { limits: { cpu: memory === '2Gi' ? '2' : '1' } },
    },
    limits: {
      versions: { from: '3.5.24' },
      replicas: [1, 3, 5],
      memory,
      storageSize: '100Gi',
      imageRepositories: ['quay.io/coreos/etcd'],
      priorityClasses: [],
      nodeLabels: ['kubernetes.io/*'],
      metadata: ['app.kubernetes.io/*'],
      secrets: ['etcd-*'],
      storeIdentities: ['Secret'],
    },
  },
});

const numbers = (count: number): number[] => Array.from({ length: count }, (_, number) => number);
const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;

export const benchPolicy = async (): Promise<Measurement[]> => [
  ...(await benchCommand()),
  ...benchStep(),
  ...(await benchAdmission()),
];

/** Writes the manifests as JSON, which is valid YAML. */
const benchCommand = async (): Promise<Measurement[]> => {
  const scratch = await mkdtemp(join(tmpdir(), 'bench-policy-'));
  try {
    const write = async (directory: string, objects: readonly object[]): Promise<void> => {
      await mkdir(join(scratch, directory));
      for (const [index, object] of objects.entries())
        await writeFile(join(scratch, directory, `${index}.yaml`), JSON.stringify(object));
    };
    await write(
      'claims',
      numbers(CLUSTERS).map((number) => etcdCluster(`demo-${number}`)),
    );
    await write(
      'policies',
      numbers(POLICIES).map((number) => policy(number)),
    );
    await write(
      'was',
      numbers(POLICIES).map((number) => policy(number, '3Gi')),
    );
    const run = async (...more: string[]): Promise<number> => {
      const started = performance.now();
      const args = [join(root, 'kubectl/main.ts'), 'validate', '-f', 'claims', '--policies', 'policies', ...more];
      const child = spawn(process.execPath, args, { cwd: scratch, stdio: ['ignore', 'ignore', 'inherit'] });
      const [code] = await once(child, 'exit');
      if (code !== 0) throw new Error(`kubectl etcd validate exited with ${code}`);
      return (performance.now() - started) / 1_000;
    };
    const files = `${CLUSTERS} clusters, ${POLICIES} policies`;
    return [
      { what: `kubectl etcd validate, ${files}`, value: await run(), unit: 's' },
      { what: 'the same with --was', value: await run('--was', 'was'), unit: 's' },
    ];
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
};

/**
 * Decodes the request of a cluster in steady state, runs the `Policy` step and encodes the response, as the function
 * does.
 */
const benchStep = (): Measurement[] => {
  const input = (kind: string) => ({ apiVersion: INPUT_API_VERSION, kind });
  const measureCpuMs = (count: number): number => {
    const policies = numbers(count).map((number) => policy(number));
    const steps = [input('Policy'), input('Members')];
    const named = { name: 'demo', namespace: 'default', namespaceLabels: {}, spec };
    const items = (...objects: object[]) => ({ items: objects.map((resource) => ({ resource })) });
    const observed = Object.entries(render(steps, named, policies).objects).map(([key, resource]) => [
      key,
      { resource: { ...resource, status: { clusterID: 'c', phase: 'Running' } } },
    ]);
    const request = RunFunctionRequest.fromJSON({
      input: input('Policy'),
      observed: { composite: { resource: etcdCluster('demo') }, resources: Object.fromEntries(observed) },
      requiredResources: {
        [REQUIRED.definition]: items({ status: { conditions: [{ type: 'Established', status: 'True' }] } }),
        [REQUIRED.namespace]: items({ metadata: { name: 'default' } }),
        [REQUIRED.policies]: items(...policies),
      },
    });
    const bytes = Buffer.from(RunFunctionRequest.encode(request).finish());
    let before = process.cpuUsage();
    // The first calls warm up the JIT compiler.
    for (let call = -200; call < CALLS; call++) {
      if (call === 0) before = process.cpuUsage();
      encodeResponse(compose(decodeRequest(bytes)));
    }
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1_000 / CALLS;
  };
  const [one, all] = [measureCpuMs(1), measureCpuMs(POLICIES)];
  return [
    { what: 'Policy step with 1 policy, CPU time', value: one, unit: 'ms' },
    { what: `Policy step with ${POLICIES} policies, CPU time`, value: all, unit: 'ms' },
    { what: 'per additional policy, per reconcile', value: (all - one) / (POLICIES - 1), unit: 'ms' },
  ];
};

/** Sends sequential dry-run creates of an EtcdCluster to a real API server. */
const benchAdmission = async (): Promise<Measurement[]> => {
  await using server = await startApiServer();
  await server.define(...(await definitions(root)));
  const without = await admissionMs(server);
  await server.kubectl('apply', '-f', join(root, 'deploy/policy/admission.gen.yaml'));
  await enforce(server, policy(0));
  const one = await admissionMs(server);
  await enforce(server, ...numbers(POLICIES - 1).map((number) => policy(number + 1)));
  const all = await admissionMs(server);
  return [
    { what: 'admission without policies, median', value: without, unit: 'ms' },
    { what: 'admission with 1 policy, median', value: one, unit: 'ms' },
    { what: `admission with ${POLICIES} policies, median`, value: all, unit: 'ms' },
    { what: 'per additional policy, per admission', value: (all - one) / (POLICIES - 1), unit: 'ms' },
  ];
};

const dryRunCreate = (server: ApiServer, object: object) =>
  server.request('POST', `/apis/${API_VERSION}/namespaces/default/etcdclusters?dryRun=All`, object, 'jane');

/** Creates the policies and waits until the API server enforces the last one. It observes them in creation order. */
const enforce = async (server: ApiServer, ...policies: readonly EtcdPolicy[]): Promise<void> => {
  const marker = `mark-${policies.length}`;
  const last = {
    ...policy(0),
    metadata: { name: marker },
    spec: { mode: 'Enforce', limits: { tolerations: [marker] } },
  };
  for (const each of [...policies, last]) {
    const { code, body } = await server.request('POST', `/apis/${API_VERSION}/etcdpolicies`, each);
    if (code !== 201) throw new Error(body.message);
  }
  const tolerant = { ...etcdCluster('probe'), spec: { ...spec, tolerations: [{ operator: 'Exists' }] } };
  const isEnforced = async (): Promise<boolean> =>
    String((await dryRunCreate(server, tolerant)).body.message).includes(marker);
  const until = async (wanted: boolean): Promise<void> => {
    const deadline = performance.now() + 60_000;
    while ((await isEnforced()) !== wanted) {
      if (performance.now() > deadline) throw new Error('the API server did not pick up the policies within a minute');
      await pause(50);
    }
  };
  await until(true);
  await server.request('DELETE', `/apis/${API_VERSION}/etcdpolicies/${marker}`);
  await until(false);
};

const admissionMs = async (server: ApiServer): Promise<number> => {
  const times: number[] = [];
  for (let call = -50; call < ADMISSIONS; call++) {
    const started = performance.now();
    const { code, body } = await dryRunCreate(server, etcdCluster('demo'));
    if (code !== 201) throw new Error(body.message);
    if (call >= 0) times.push(performance.now() - started);
  }
  return median(times);
};
