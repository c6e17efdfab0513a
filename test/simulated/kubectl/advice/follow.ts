/** Causes a problem, does what `explain` says about it, and checks what becomes of the cluster and its client. */
import assert from 'node:assert/strict';
import type { Reason } from '../../../../api/reasons.ts';
import type { Suggestion } from '../../../../kubectl/advice/actions.ts';
import type { ClusterExplanation } from '../../../../kubectl/advice/explain.ts';
import type { Fix } from '../../../../kubectl/advice/fixes.ts';
import { runAs } from '../../../../kubectl/commands/user.fixture.ts';
import { runProgram } from '../../../../kubectl/program.ts';
import { applyMergePatch } from '../../../../kubectl/util/merge-patch.ts';
import { resources } from '../../../../runtime/ports/kube.ts';
import type { Patch } from '../../../tools/bad-commits/row.ts';
import { type Cluster, startClusterWith } from '../../rollout/bad-commits/cluster.ts';
import type { Harness } from '../../support/harness.ts';
import { KINDS, type Kind } from './clusters.ts';

export type Case = {
  readonly when: string;
  readonly on: readonly Kind[];
  /** A merge patch of the cluster's first spec. */
  readonly with?: Patch;
  readonly prepare?: (harness: Harness) => void;
  /** A merge patch of the spec, or a fault. */
  readonly cause?: Patch | ((harness: Harness, cluster: Cluster) => unknown);
  /** The reason or state that `explain` reports, and no longer does in the end. */
  readonly reason: Reason | 'SharedNode' | 'Paused';
  /** All fixes that it suggests, in order. Defaults to only the one that is followed. */
  readonly offers?: readonly Fix[];
  /** What the user enters for `kubectl edit`. The advice or the message must name each field. */
  readonly edit?: Patch;
  /** What happens outside of kubectl, such as the repair of a node. */
  readonly byHand?: (harness: Harness) => unknown;
  /** What the advice says to do after its command. */
  readonly afterwards?: (harness: Harness, cluster: Cluster) => unknown;
  /** The fix leaves the reason, and this tells that it has done its part. */
  readonly helps?: (cluster: Cluster) => boolean;
};

const runPlugin = async (cluster: Cluster, words: readonly string[]): Promise<string> => {
  const { harness } = cluster;
  let printed = '';
  const answer = () => (words[0] === 'recover' ? (harness.quorum?.status?.clusterID ?? '') : (words[1] ?? ''));
  await runProgram(
    words,
    async (command, { output }, args) => {
      const user = { output, answer, now: harness.clock.now, whileWaiting: () => cluster.run(5_000) };
      const result = await runAs(harness, command, args, user);
      printed = result.output;
      return result.code;
    },
    { out: assert.fail, err: assert.fail },
  );
  return printed;
};

const explain = async (cluster: Cluster): Promise<ClusterExplanation> =>
  JSON.parse(await runPlugin(cluster, ['explain', 'demo', '-o', 'json']));

const causesIn = ({ waitsFor, troubles, remarks }: ClusterExplanation) => [
  ...(waitsFor === undefined ? [] : [waitsFor]),
  ...troubles,
  ...remarks,
];

const reports = (explanation: ClusterExplanation, reason: string): boolean =>
  explanation.state === reason || causesIn(explanation).some((cause) => cause.reason === reason);

const explainUntil = async (cluster: Cluster, goal: (explanation: ClusterExplanation) => boolean) => {
  const deadline = cluster.harness.clock.elapsed() + 900_000;
  for (;;) {
    const explanation = await explain(cluster);
    if (goal(explanation)) return explanation;
    const { state, actions } = explanation;
    if (cluster.harness.clock.elapsed() > deadline)
      assert.fail(`explain keeps saying ${JSON.stringify([state, causesIn(explanation), actions], null, 1)}`);
    await cluster.run(15_000);
  }
};

const fieldsOf = (patch: object): string[] =>
  Object.entries(patch).flatMap(([field, value]) =>
    typeof value === 'object' && value !== null && !Array.isArray(value) ? fieldsOf(value) : [field],
  );

type Session = {
  readonly cluster: Cluster;
  /** Fails if the API server would reject the result. */
  patch(change: Patch): void;
};

/** Runs the command as it is printed. */
const execute = async ({ cluster, patch }: Session, action: Suggestion, { edit, byHand }: Case, said: string) => {
  const { harness } = cluster;
  const [, verb, kind = '', ...rest] = action.command.split(' ');
  const [name = ''] = rest;
  if (byHand !== undefined) await byHand(harness);
  else if (action.id === 'wait') return;
  else if (verb === 'etcd') await runPlugin(cluster, [kind, ...rest]);
  else if (verb === 'patch') patch(JSON.parse(/-p '(.*)'/.exec(action.command)?.[1] ?? '').spec);
  else if (verb === 'edit' && edit !== undefined) {
    for (const field of fieldsOf(edit)) assert.match(said, new RegExp(field.replace(/Name$/, ''), 'i'));
    patch(edit);
  } else if (verb === 'delete' && kind === 'node') harness.kubelet.deleteNode(name);
  else if (verb === 'delete' && kind.startsWith('Service/'))
    harness.remove(resources.services, kind.split('/')[1] ?? '');
  else assert.fail(`cannot run ${action.command}`);
};

/** What a client has to be configured with. The harness's own client adapts to any change of that. */
const clientSettings = ({ harness: { kubelet, etcd, quorum }, memberPods }: Cluster) => {
  const url = kubelet.clientURL(memberPods()[0]?.metadata.name ?? '');
  return { scheme: new URL(url).protocol, mutual: quorum?.spec.tls?.client?.mutual, password: etcd.rootPassword(url) };
};

export const follow = async (id: Fix, given: Case, kind: Kind): Promise<void> => {
  const { cause, reason, offers = [id], helps } = given;
  let spec = applyMergePatch(KINDS[kind] as Patch, given.with ?? {});
  const cluster = await startClusterWith(spec, (harness) => given.prepare?.(harness));
  const patch = (change: Patch): void => {
    spec = applyMergePatch(spec, change);
    assert.equal(cluster.apply(spec), '');
  };
  try {
    const settings = clientSettings(cluster);
    if (typeof cause === 'function') await cause(cluster.harness, cluster);
    else if (cause !== undefined) patch(cause);

    const before = await explainUntil(cluster, (now) => reports(now, reason) && now.actions.some((a) => a.id === id));
    // This kind of cluster always has this suggestion.
    const isStanding = (fix: string) => reason !== 'PasswordsInPlaintext' && fix === 'encryptClients' && fix !== id;
    const fixes = before.actions.map((action) => action.id).filter((fix) => fix !== 'inspect' && !isStanding(fix));
    assert.deepEqual([...new Set(fixes)], offers, JSON.stringify(before.actions, null, 1));
    const action = before.actions.find((candidate) => candidate.id === id) ?? assert.fail();
    const said = [action.purpose, ...causesIn(before).map(({ message }) => message)].join('\n');

    cluster.takeLongestGapMs();
    await cluster.run(10_000);
    const wasWritable = cluster.takeLongestGapMs() === 0;
    await execute({ cluster, patch }, action, given, said);
    await given.afterwards?.(cluster.harness, cluster);
    const isOver = (now: ClusterExplanation): boolean => helps?.(cluster) ?? !reports(now, reason);
    await explainUntil(cluster, (now) => isOver(now) && now.state === 'Healthy' && cluster.isWhole());

    const gapMs = cluster.takeLongestGapMs();
    const warning = action.warning ?? '';
    if (wasWritable && !/requests fail/.test(warning)) assert.equal(gapMs, 0, 'requests fail without a warning');
    if (!/locks out|Every client/.test(warning)) assert.deepEqual(clientSettings(cluster), settings);
    await cluster.run(60_000);
    assert.equal(cluster.takeLongestGapMs(), 0, 'the client works');
    assert.deepEqual(cluster.harness.violations, []);
  } finally {
    cluster.harness.close();
  }
};
