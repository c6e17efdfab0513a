/**
 * Applies a series of random edits to an EtcdCluster against the full operator, after `kubectl etcd plan` has predicted
 * each one. Members must restart, join and leave in the predicted order, and the operator must reject the same edits as
 * the prediction.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { IMAGE_CHECK_ROLE, LABELS, PLACEHOLDER_ROLE } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Struct } from '../../../functions/composing/protocol.ts';
import type { Installed, SimulatedStep } from '../../../kubectl/cluster/forecast.ts';
import { simulate, simulateNew } from '../../../kubectl/simulate/simulate.ts';
import { applyMergePatch } from '../../../kubectl/util/merge-patch.ts';
import * as hashes from '../../../runtime/controllers/template-hash.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { randomFrom } from '../../tools/random.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { CLUSTER, createHarness, type Harness, NAMESPACE } from '../support/harness.ts';

const composition = parse(
  readFileSync(join(import.meta.dirname, '../../../compositions/etcdcluster.yaml'), 'utf8'),
) as {
  spec: { pipeline: { input: Struct }[] };
};
const installed: Installed = {
  steps: composition.spec.pipeline.map(({ input }) => input),
  policies: [],
  namespaceLabels: {},
};

export const EDIT_STARTS = ['on volumes', 'in memory', 'stalled'] as const;
type Start = (typeof EDIT_STARTS)[number];

type Choice = readonly [field: string, values: readonly unknown[]];

/** Null removes a field, as in a merge patch. */
const CHOICES: readonly Choice[] = [
  ['replicas', [0, 1, 2, 3, 4, 5]],
  ['version', ['3.5.23', '3.5.35', '3.6.11', '3.6.16', '3.6.17', '3.7.3', '4.0.0']],
  ['options', [null, { snapshotCount: 5_000 }, { quotaBackendBytes: 0 }, { quotaBackendBytes: 4_294_967_296 }]],
  ['resources', [null, { limits: { memory: '1Gi' } }, { limits: { memory: '1024Mi' } }, { limits: { memory: '2Gi' } }]],
  ['additionalMetadata', [null, { labels: { team: 'a' } }, { annotations: { note: 'b' } }]],
  ['podMetadata', [null, { labels: { team: 'b' } }, { annotations: { note: 'b' } }]],
  ['nodeSelector', [null, { 'kubernetes.io/os': 'linux' }]],
  ['priorityClassName', [null, 'high']],
  ['progressDeadlineSeconds', [null, 300]],
  ['networkPolicy', [null, { clients: [] }]],
  ['tls', [fullTls, { ...fullTls, client: { ...fullTls.client, operatorClientSecretRef: null } }]],
  ['clientService', [null, { type: 'NodePort' }]],
];

const pick = <T>(random: () => number, from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;

const randomEdit = (random: () => number, spec: EtcdClusterSpec, growTo: string): Record<string, unknown> => {
  const fields = Array.from({ length: 1 + Math.floor(random() * 3) }, () => pick(random, CHOICES));
  const edit = Object.fromEntries(fields.map(([field, values]) => [field, pick(random, values)]));
  // The API server rejects shrinking a volume, so each size is larger than the previous one.
  return random() < 0.15 && spec.storage?.medium !== 'Memory' ? { ...edit, storage: { size: growTo } } : edit;
};

/** What `kubectl etcd plan` simulates for this merge patch of the spec. */
export const predict = (harness: Harness, edit: Record<string, unknown>): ReturnType<typeof simulate> => {
  const { etcdCluster, quorum, members, pods } = harness;
  assert.ok(etcdCluster !== undefined && quorum !== undefined);
  const { spec, metadata } = etcdCluster;
  const live = { name: CLUSTER, namespace: NAMESPACE, now: harness.clock.now(), quorum, members, pods };
  const edited = applyMergePatch(spec, edit) as unknown as EtcdClusterSpec;
  return simulate({ ...live, claimUID: metadata.uid }, installed, { spec }, { spec: edited }, hashes);
};

/** Records member events from now on, such as `stop demo-1`. */
const watchMembers = (harness: Harness): string[] => {
  const events: string[] = [];
  const known = new Set([...harness.pods, ...harness.volumes].map(({ metadata }) => metadata.name));
  const terminating = new Set<string>();
  harness.store.onChange(({ object, type }) => {
    const { name, labels = {}, deletionTimestamp } = object.metadata;
    const member = labels[LABELS.member] ?? '';
    if (object.kind !== 'Pod' || [IMAGE_CHECK_ROLE, PLACEHOLDER_ROLE].includes(labels[LABELS.role] ?? '')) return;
    if (type === 'ADDED') {
      events.push(`${known.has(name) ? 'start' : 'new'} ${member}`);
      known.add(name);
      terminating.delete(name);
    } else if ((deletionTimestamp !== undefined || type === 'DELETED') && !terminating.has(name)) {
      terminating.add(name);
      const { kind, target } = harness.quorum?.status?.operation ?? {};
      events.push(`${kind === 'RemoveMember' && target === member ? 'remove' : 'stop'} ${member}`);
    }
  });
  return events;
};

const EVENTS_BY_STEP: Readonly<Partial<Record<SimulatedStep['do'], readonly string[]>>> = {
  RestartMember: ['stop', 'start'],
  StopMember: ['stop'],
  StartMember: ['start'],
  AddMember: ['new'],
  RemoveMember: ['remove'],
  ReplaceMember: ['stop', 'new'],
};

const settled = (harness: Harness, what: string): Promise<void> =>
  harness.until(({ last, etcdCluster, quorum }) => {
    const reported = etcdCluster?.status?.conditions ?? [];
    const isObserved = etcdCluster?.status?.observedGeneration === etcdCluster?.metadata.generation;
    const { step } = last?.decision ?? {};
    const isIdle =
      step?.do === 'Settled' || step?.do === 'AskHuman' || (step?.do === 'Wait' && step.reason === 'Paused');
    const isQuorumObserved = quorum?.status?.observedGeneration === quorum?.metadata.generation;
    return isIdle && isObserved && isQuorumObserved && reported.length > 0;
  }, `the cluster is idle after ${what}`);

const rejection = ({ etcdCluster }: Harness): string | undefined => {
  const reported = etcdCluster?.status?.conditions?.find(({ type }) => type === 'Accepted');
  return reported?.status === 'False' ? `${reported.reason}: ${reported.message}` : undefined;
};

const TOO_LITTLE = { limits: { memory: '8Mi' } };

/** Commits a limit with which etcd does not start, unless the cluster has it already or cannot try it. */
export const stall = async (harness: Harness): Promise<void> => {
  if (harness.pods.length === 0 || rejection(harness) !== undefined) return;
  harness.kubelet.failPods(({ spec }) =>
    spec?.containers[0]?.resources?.limits?.memory === TOO_LITTLE.limits.memory
      ? { exit: { exitCode: 137, reason: 'OOMKilled', terminationMessage: '' } }
      : undefined,
  );
  harness.edit({ resources: TOO_LITTLE });
  await harness.until(({ quorum }) => quorum?.status?.trial?.failure !== undefined, 'the change has failed');
  await harness.advance(60_000);
};

/** With any of these, the operator tries the limit again, and no preview can know whether that still fails. */
const RESTARTING = ['version', 'options', 'nodeSelector', 'priorityClassName', 'tls', 'storage'];

const createCluster = async (harness: Harness, random: () => number, start: Start): Promise<void> => {
  const { version, replicas, ...fields } = randomEdit(random, { version: '' }, '1Gi');
  const storage = start === 'in memory' ? { medium: 'Memory' } : { size: '1Gi' };
  // plan only mentions the second round of replacements with which in-memory members switch to peer TLS.
  const tls = start === 'in memory' && { tls: { peer: fullTls.peer } };
  const size = { replicas: replicas || 3, version: version === '4.0.0' ? undefined : version };
  harness.apply(applyMergePatch({}, { ...omitUndefined(size), ...tls, ...fields, storage }));
  const { objects, members } = simulateNew(installed, CLUSTER, NAMESPACE, harness.etcdCluster?.spec as EtcdClusterSpec);
  await harness.settled();
  const names = (found: readonly { readonly metadata: { readonly name?: string } }[]) =>
    found.map(({ metadata }) => metadata.name).sort();
  assert.deepEqual(names(harness.members), names(members));
  assert.deepEqual(
    harness.pods.map(({ spec }) => spec?.containers[0]?.resources),
    members.map(({ spec }) => spec.template.spec.containers[0]?.resources),
  );
  const services = objects.flatMap(({ kind, name }) => (kind === 'Service' ? [name] : []));
  assert.deepEqual(names(harness.store.list(resources.services)), services.sort());
};

/** Throws if the new cluster or an edit deviates from its prediction. Returns a description of each edit. */
export const checkRandomEdits = async (start: Start, seed: number, edits: number): Promise<string[]> => {
  const random = randomFrom(seed);
  const harness = createHarness();
  putCertificates(harness);
  for (const { metadata, ...node } of harness.store.list(resources.nodes)) {
    const labels = { ...metadata.labels, 'kubernetes.io/os': 'linux' };
    harness.store.put(resources.nodes, { ...node, metadata: { ...metadata, labels } });
  }
  const done: string[] = [];
  try {
    await createCluster(harness, randomFrom(seed + 1), start);
    for (let at = 0; at < edits; at += 1) {
      if (start === 'stalled') await stall(harness);
      const { etcdCluster } = harness;
      assert.ok(etcdCluster !== undefined);
      const edit = randomEdit(random, etcdCluster.spec, `${at + 2}Gi`);
      // The API server rejects pausing an in-memory cluster.
      if (start === 'in memory' && edit.replicas === 0) edit.replicas = 3;
      if (start === 'stalled' && RESTARTING.some((field) => field in edit)) edit.resources ??= null;
      const predicted = predict(harness, edit);
      const events = watchMembers(harness);
      const what = `seed ${seed}, edit ${at + 1}: ${JSON.stringify(edit)}`;
      harness.edit(edit);
      await settled(harness, what);
      const expected = predicted.steps.flatMap(({ do: step, member, unsure }) =>
        (EVENTS_BY_STEP[step] ?? []).map((word) => `${word} ${unsure === true ? 'one of them' : member}`),
      );
      const happened = events.map((event, at) =>
        expected[at]?.endsWith('one of them') === true ? event.replace(/demo-\d$/, 'one of them') : event,
      );
      const why = `${what}\n${JSON.stringify(predicted, null, 1)}\n${harness.reconcileLog
        .filter((line) => !line.includes(': idle '))
        .slice(-40)
        .join('\n')}`;
      assert.deepEqual(happened, expected, why);
      const { refusal } = predicted;
      assert.equal(
        rejection(harness),
        refusal === undefined ? undefined : `${refusal.reason}: ${refusal.message}`,
        what,
      );
      const hasFailed = harness.quorum?.status?.conditions?.some(({ reason }) => reason === 'RolloutFailed') === true;
      assert.equal(hasFailed, predicted.stops?.reason === 'RolloutFailed', why);
      const prefix = hasFailed ? 'still stalled, ' : refusal === undefined ? '' : `refused (${refusal.reason}), `;
      done.push(`${JSON.stringify(edit)}: ${prefix}${expected.join(', ') || 'nothing'}`);
    }
    assert.deepEqual(harness.violations, []);
  } finally {
    harness.close();
  }
  return done;
};
