/**
 * Applies a series of random edits to an EtcdCluster against the full operator, after `kubectl etcd plan` has predicted
 * each one. Members must restart, join and leave in the predicted order, and the operator must reject the same edits as
 * the prediction.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { LABELS } from '../../api/names.ts';
import type { Struct } from '../../functions/composing/exchange.ts';
import type { Installed, SimulatedStep } from '../../kubectl/cluster/forecast.ts';
import { merged } from '../../kubectl/commands/plan/edit.ts';
import { simulate } from '../../kubectl/simulate/simulate.ts';
import * as hashes from '../../runtime/controllers/template-hash.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { randomFrom } from '../random.ts';
import { CLUSTER, NAMESPACE, openStage, type Stage } from './stage.ts';
import { both, bringCertificates } from './tls-secrets.ts';

const composition = parse(readFileSync(join(import.meta.dirname, '../../compositions/etcdcluster.yaml'), 'utf8')) as {
  spec: { pipeline: { input: Struct }[] };
};
const installed: Installed = {
  steps: composition.spec.pipeline.map(({ input }) => input),
  policies: [],
  namespaceLabels: {},
};

export const WHERES = ['on volumes', 'in memory'] as const;
type Where = (typeof WHERES)[number];

type Choice = readonly [field: string, values: readonly unknown[]];

/** Null removes a field, as in a merge patch. */
const CHOICES: readonly Choice[] = [
  ['replicas', [0, 1, 2, 3, 4, 5]],
  ['version', ['3.5.23', '3.5.35', '3.6.11', '3.6.16', '3.6.17', '3.7.3', '4.0.0']],
  ['options', [null, { snapshotCount: 5_000 }, { quotaBackendBytes: 0 }, { quotaBackendBytes: 4_294_967_296 }]],
  ['resources', [null, { limits: { memory: '1Gi' } }, { limits: { memory: '1024Mi' } }, { limits: { memory: '2Gi' } }]],
  ['additionalMetadata', [null, { labels: { team: 'a' } }, { annotations: { note: 'b' } }]],
  ['nodeSelector', [null, { 'kubernetes.io/os': 'linux' }]],
  ['priorityClassName', [null, 'high']],
  ['progressDeadlineSeconds', [null, 300]],
  ['networkPolicy', [null, { clients: [] }]],
  ['tls', [both]],
  ['clientService', [null, { type: 'NodePort' }]],
];

const pick = <T>(random: () => number, from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;

const randomEdit = (random: () => number, spec: EtcdClusterSpec, growTo: string): Record<string, unknown> => {
  const fields = Array.from({ length: 1 + Math.floor(random() * 3) }, () => pick(random, CHOICES));
  const edit = Object.fromEntries(fields.map(([field, values]) => [field, pick(random, values)]));
  // The API server rejects shrinking a volume, so each size is larger than the previous one.
  return random() < 0.15 && spec.storage?.medium !== 'Memory' ? { ...edit, storage: { size: growTo } } : edit;
};

/** Records member events from now on, such as `stop demo-1`. */
const watchMembers = (stage: Stage): string[] => {
  const told: string[] = [];
  const known = new Set([...stage.pods, ...stage.volumes].map(({ metadata }) => metadata.name));
  const ending = new Set<string>();
  stage.store.onChange(({ object, type }) => {
    const { name, labels = {}, deletionTimestamp } = object.metadata;
    const member = labels[LABELS.member] ?? '';
    if (object.kind !== 'Pod') return;
    if (type === 'ADDED') {
      told.push(`${known.has(name) ? 'start' : 'new'} ${member}`);
      known.add(name);
      ending.delete(name);
    } else if ((deletionTimestamp !== undefined || type === 'DELETED') && !ending.has(name)) {
      ending.add(name);
      const { kind, target } = stage.quorum?.status?.operation ?? {};
      told.push(`${kind === 'RemoveMember' && target === member ? 'remove' : 'stop'} ${member}`);
    }
  });
  return told;
};

const WORDS: Readonly<Partial<Record<SimulatedStep['do'], readonly string[]>>> = {
  RestartMember: ['stop', 'start'],
  StopMember: ['stop'],
  StartMember: ['start'],
  AddMember: ['new'],
  RemoveMember: ['remove'],
  ReplaceMember: ['stop', 'new'],
};

const settled = (stage: Stage, what: string): Promise<void> =>
  stage.until(({ last, etcdCluster, quorum }) => {
    const said = etcdCluster?.status?.conditions ?? [];
    const isJudged = etcdCluster?.status?.observedGeneration === etcdCluster?.metadata.generation;
    const { step } = last?.decision ?? {};
    const isStill =
      step?.do === 'Settled' || step?.do === 'AskHuman' || (step?.do === 'Wait' && step.reason === 'Paused');
    const isQuiet = quorum?.status?.observedGeneration === quorum?.metadata.generation;
    return isStill && isJudged && isQuiet && said.length > 0;
  }, `the cluster is idle after ${what}`);

const acceptance = ({ etcdCluster }: Stage): string | undefined => {
  const said = etcdCluster?.status?.conditions?.find(({ type }) => type === 'Accepted');
  return said?.status === 'False' ? `${said.reason}: ${said.message}` : undefined;
};

/** Throws if an edit deviates from its prediction. Returns a description of each edit. */
export const playEdits = async (where: Where, seed: number, edits: number): Promise<string[]> => {
  const random = randomFrom(seed);
  const stage = openStage();
  bringCertificates(stage);
  for (const { metadata, ...node } of stage.store.list(resources.nodes)) {
    const labels = { ...metadata.labels, 'kubernetes.io/os': 'linux' };
    stage.store.put(resources.nodes, { ...node, metadata: { ...metadata, labels } });
  }
  const storage = where === 'in memory' ? { medium: 'Memory' } : { size: '1Gi' };
  stage.apply({ storage });
  await stage.settled();
  const done: string[] = [];
  try {
    for (let at = 0; at < edits; at += 1) {
      const { etcdCluster, quorum } = stage;
      assert.ok(etcdCluster !== undefined && quorum !== undefined);
      const edit = randomEdit(random, etcdCluster.spec, `${at + 2}Gi`);
      // The API server rejects pausing an in-memory cluster.
      if (where === 'in memory' && edit.replicas === 0) edit.replicas = 3;
      const asked = merged(etcdCluster.spec, edit) as unknown as EtcdClusterSpec;
      const live = {
        name: CLUSTER,
        namespace: NAMESPACE,
        now: stage.clock.now(),
        claimUID: etcdCluster.metadata.uid,
        quorum,
        members: stage.members,
        pods: stage.pods,
        cordoned: new Set<string>(),
      };
      const foretold = simulate(live, installed, etcdCluster.spec, asked, hashes);
      const told = watchMembers(stage);
      const what = `seed ${seed}, edit ${at + 1}: ${JSON.stringify(edit)}`;
      stage.edit(edit);
      await settled(stage, what);
      const expected = foretold.steps.flatMap(({ do: step, member, unsure }) =>
        (WORDS[step] ?? []).map((word) => `${word} ${unsure === true ? 'one of them' : member}`),
      );
      const happened = told.map((one, at) =>
        expected[at]?.endsWith('one of them') === true ? one.replace(/demo-\d$/, 'one of them') : one,
      );
      const why = `${what}\n${JSON.stringify(foretold, null, 1)}\n${stage.diary.slice(-40).join('\n')}`;
      assert.deepEqual(happened, expected, why);
      const { refusal } = foretold;
      assert.equal(
        acceptance(stage),
        refusal === undefined ? undefined : `${refusal.reason}: ${refusal.message}`,
        what,
      );
      const fate = refusal === undefined ? '' : `refused (${refusal.reason}), `;
      done.push(`${JSON.stringify(edit)}: ${fate}${expected.join(', ') || 'nothing'}`);
    }
    assert.deepEqual(stage.wrongs, []);
  } finally {
    stage.close();
  }
  return done;
};
