/** Runs the real controller against a fake cluster, so that changes to the status it writes are caught here. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Event } from 'kubernetes-types/core/v1.js';
import { findCondition } from '../../functions/composing/conditions.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { bootstrappedWithTls } from '../../test/simulated/certificates/tls-secrets.ts';
import { annotateVolume, podName, whileStopped } from '../../test/simulated/pods/holds/causes.ts';
import { OUT_OF_MEMORY } from '../../test/simulated/rollout/bad-commits/platform.ts';
import { createHarness, type Harness } from '../../test/simulated/support/harness.ts';
import { StatusError } from '../../test/tools/fakes/fake-kube-store.ts';
import { readCluster } from '../cli/read.ts';
import { MIGRATION } from '../cluster/adopted.ts';
import { known, type ObservedCauses } from '../cluster/observed.ts';
import { status } from '../commands/status/command.ts';
import { runAs } from '../commands/user.fixture.ts';
import type { Kubectl } from './actions.ts';
import { buildExplanation, type ClusterExplanation } from './explain.ts';
import { explanationText } from './explain-text.ts';

const kubectl: Kubectl = (rest, namespace = 'team-a') =>
  `kubectl ${rest}${namespace === null ? '' : ` -n ${namespace}`}`;
const page = { width: 100, colours: false };

const explain = async (harness: Harness, causes: Partial<ObservedCauses> = {}): Promise<ClusterExplanation> => {
  const reader = { kube: harness.server.kube, signal: new AbortController().signal, deadlineMs: undefined };
  const observed = await readCluster(reader, 'team-a', 'demo', harness.clock.now);
  return buildExplanation(observed, { events: known([]), runtimeSeenAt: known(undefined), ...causes }, kubectl);
};

const bootstrapped = async (): Promise<Harness> => {
  const harness = createHarness();
  harness.apply({});
  await harness.settled();
  return harness;
};

const TAKEOVER = { clusterID: '1', service: 'old', revision: '1', size: 3, since: '2030-01-01T00:00:00Z' };

const commands = ({ actions }: ClusterExplanation): string[] => actions.map(({ command }) => command);

describe('explain', () => {
  it('reports that no action is needed for a healthy cluster', async () => {
    const harness = await bootstrapped();
    const found = await explain(harness);
    assert.equal(found.state, 'Healthy');
    assert.match(explanationText(page, found), /No action is needed\./);
    assert.doesNotMatch(explanationText(page, found), /decided:/);
    harness.close();
  });

  it('shows the TLS error and points to the certificates, not the network, if a handshake fails', async () => {
    const harness = createHarness();
    await bootstrappedWithTls(harness);
    for (const { metadata } of harness.pods) {
      const url = harness.kubelet.clientURL(metadata.name);
      harness.etcd.refuseHandshakes(url, 'unable to get issuer certificate');
      harness.etcd.clients.forget(url);
    }
    await harness.advance(70_000);
    const found = await explain(harness);
    assert.equal(found.waitsFor?.reason, 'TLSHandshakeFailed');
    assert.match(found.waitsFor.message, /unable to get issuer certificate/);
    assert.match(found.pages.join(), /credentials-rejected/);
    assert.doesNotMatch(explanationText(page, found), /network/i);
    harness.close();
  });

  it('names the member on a lost node and shows how to replace it immediately', async () => {
    const harness = await bootstrapped();
    harness.kubelet.loseNode('node-1');
    await harness.advance(90_000);
    const found = await explain(harness);
    assert.equal(found.state, 'Degraded');
    assert.equal(found.decision?.rule, 'waitForMembers');
    assert.doesNotMatch(explanationText(page, found), /waitForMembers/);
    assert.deepEqual(
      found.troubles.map(({ member, reason, node }) => [member, reason, node]),
      [['demo-1', 'NodeLost', 'node-1']],
    );
    assert.deepEqual(commands(found), ['kubectl describe node node-1', 'kubectl delete node node-1']);
    harness.close();
  });

  it('shows recovery options only when the operator offers them, in a separate section and never as a command', async () => {
    const harness = await bootstrapped();
    harness.kubelet.loseNode('node-1');
    harness.kubelet.loseNode('node-2');
    await harness.advance(30_000);
    const early = await explain(harness);
    assert.deepEqual(early.consents, []);
    assert.match(early.actions[0]?.purpose ?? '', /wait a minute first/);
    await harness.advance(60_000);
    const found = await explain(harness);
    assert.equal(found.state, 'NotServing');
    const { clusterID } = harness.quorum?.status ?? {};
    const [consent] = found.consents;
    assert.equal(consent?.line, `recovery: {survivor: demo-0, clusterID: "${clusterID}", acceptDataLoss: true}`);
    assert.match(consent.says, /data is permanently lost, accept losing/);
    assert.ok(!commands(found).some((command) => command.includes('delete')));
    const text = explanationText(page, found);
    assert.equal(text.split('acceptDataLoss').length, 2, 'the recovery line is printed once');
    assert.match(text, /Last resort, with data loss\. Read the runbook under Docs first\n/);
    assert.match(text, /^Docs +https:\/\/\S+\/docs\/runbooks\/quorum-loss\.md$/m);
    assert.doesNotMatch(text, /if you delete the Node/);
    const slow = explanationText(page, { ...found, unheard: ['demo-2'] });
    assert.match(slow, /Wait first: demo-2 may have more data than the backup/);
    harness.close();
  });

  it('explains the quorum loss rather than a single member after two volumes are lost', async () => {
    const harness = await bootstrapped();
    for (const ordinal of [0, 1]) {
      const { name } = harness.podOf(ordinal).metadata;
      harness.remove(resources.persistentvolumeclaims, name);
      harness.remove(resources.pods, name);
    }
    await harness.advance(90_000);
    const found = await explain(harness);
    assert.equal(harness.quorum?.status?.conditions?.find(({ type }) => type === 'Stalled')?.reason, 'VolumeLost');
    assert.deepEqual([found.state, found.waitsFor?.reason], ['NotServing', 'QuorumLost']);
    assert.equal(found.consents.length, 1);
    assert.doesNotMatch(explanationText(page, found), /resolve automatically|get nodes/);
    harness.close();
  });

  it('does not blame nodes if a volume is lost while another member is being replaced', async () => {
    const harness = await bootstrapped();
    const loseVolume = (ordinal: number): void => {
      const { name } = harness.podOf(ordinal).metadata;
      harness.remove(resources.persistentvolumeclaims, name);
      harness.remove(resources.pods, name);
    };
    harness.kubelet.makeUnschedulable(/demo-0/);
    loseVolume(0);
    await harness.advance(20_000);
    harness.kubelet.makeUnschedulable(undefined);
    loseVolume(2);
    await harness.advance(90_000);
    const found = await explain(harness);
    assert.equal(found.waitsFor?.reason, 'QuorumLost');
    assert.deepEqual(
      found.actions.map(({ id }) => id),
      ['saveSurvivor', 'recover'],
    );
    harness.close();
  });

  it('says under which condition to recover a single member whose volume is an older copy', async () => {
    const harness = createHarness();
    harness.apply({ replicas: 1 });
    await harness.settled();
    await whileStopped(harness, 0, (name) => annotateVolume(harness, name, 'revisionFloor', '1000'));
    await harness.advance(180_000);
    const snapshots = [{ name: 'nightly', revision: '1000', takenAt: '2030-01-01T00:00:00Z' }];
    harness.change(resources.etcdquorums, 'demo', ({ status }) => Object.assign(status ?? {}, { snapshots }));
    const { waitsFor, actions } = await explain(harness);
    assert.equal(waitsFor?.reason, 'QuorumLost');
    assert.match(actions.at(-1)?.purpose ?? '', /^if the correct volume is lost, recover/);
    harness.close();
  });

  it('does not suggest waiting for a new cluster whose memory is 512m, half a byte', async () => {
    const harness = createHarness();
    harness.kubelet.failStarts(/^demo-/, OUT_OF_MEMORY);
    harness.apply({ resources: { limits: { memory: '512m' } } });
    await harness.until(async () => (await explain(harness)).troubles.length > 0, 'a member has a problem');
    const { actions } = await explain(harness);
    assert.deepEqual(
      actions.map(({ purpose }) => purpose),
      ['raise resources.limits.memory (now 512m) in the EtcdCluster'],
    );
    harness.close();
  });

  it('does not count on a majority whose members already report that their data is gone', async () => {
    const harness = await bootstrapped();
    for (const ordinal of [0, 1]) harness.kubelet.loseNode(harness.kubelet.nodeOf(podName(harness, ordinal)));
    await harness.advance(30_000);
    assert.equal((await explain(harness)).waitsFor?.details?.quorumMayReturn, true);
    for (const name of ['demo-0', 'demo-1'])
      harness.change(resources.etcdmembers, name, ({ status }) =>
        Object.assign(status?.conditions?.find(({ type }) => type === 'Ready') ?? {}, { reason: 'VolumeLost' }),
      );
    const text = explanationText(page, await explain(harness));
    assert.match(text, /the data of demo-0, demo-1 is lost/);
    assert.doesNotMatch(text.split(/^Rule/m)[0] ?? '', /majority still has|wait a minute/);
    harness.close();
  });

  it('looks beyond the nodes if quorum is lost although no member reports a problem', async () => {
    const harness = createHarness();
    harness.apply({ resources: { limits: { memory: '96Mi' } } });
    await harness.settled();
    const names = harness.pods.map(({ metadata }) => metadata.name);
    harness.etcd.partition(...names.map((name) => [harness.kubelet.clientURL(name)]));
    for (const name of names) harness.kubelet.kill(name);
    await harness.advance(180_000);
    const found = await explain(harness);
    assert.deepEqual([found.waitsFor?.reason, found.troubles], ['QuorumLost', []]);
    assert.deepEqual(commands(found).slice(0, 3), [
      'kubectl get nodes',
      'kubectl etcd logs demo --since 10m -n team-a',
      'kubectl edit etcdcluster demo -n team-a',
    ]);
    harness.close();
  });

  it('puts client TLS off only while members of the previous etcd are left', async () => {
    const harness = createHarness();
    harness.apply({ auth: { enabled: true, allowPlaintext: true } });
    await harness.settled();
    const adviceWith = async (oldMembers: readonly object[]): Promise<string> => {
      harness.change(resources.etcdquorums, 'demo', ({ status }) =>
        Object.assign(status ?? {}, { takingOver: { ...TAKEOVER, oldMembers } }),
      );
      return (await explain(harness)).actions.find(({ id }) => id === 'encryptClients')?.purpose ?? '';
    };
    assert.match(await adviceWith([{ id: '1', name: 'old-0' }]), /^only once the old members have been replaced/);
    assert.match(await adviceWith([]), /^to encrypt the passwords/);
    harness.close();
  });

  it('says what each member is during a quorum loss', async () => {
    const harness = await bootstrapped();
    const lost = [0, 1].map((ordinal) => podName(harness, ordinal));
    harness.kubelet.makeUnschedulable(/^demo-3-/);
    for (const name of lost) harness.remove(resources.persistentvolumeclaims, name);
    await harness.until(({ members }) => members.length === 4, 'there is a slot for a stand-in');
    for (const name of lost) harness.remove(resources.pods, name);
    await harness.advance(90_000);
    const { output } = await runAs(harness, status, { name: 'demo' }, { now: harness.clock.now });
    assert.match(output, /^demo-2 +\w+ +node-\d +running, no quorum/m);
    assert.match(output, /^demo-3 \(stand-in\)/m);
    harness.close();
  });

  it('leaves the takeover to migrate while that prepares the old members', async () => {
    const harness = createHarness();
    harness.apply({ takeover: { service: 'old' } });
    await harness.until(
      ({ quorum }) => findCondition(quorum, 'Stalled')?.reason === 'TakeoverBlocked',
      'it is blocked',
    );
    const summary = ({ state, needsUser, actions }: ClusterExplanation) => [
      state,
      needsUser,
      actions.map(({ id }) => id),
    ];
    assert.deepEqual(summary(await explain(harness)).slice(1), [true, ['correctField']]);
    harness.change(resources.etcdclusters, 'demo', ({ metadata }) =>
      Object.assign(metadata, { annotations: { [MIGRATION]: 'old' } }),
    );
    assert.deepEqual(summary(await explain(harness)), ['Changing', undefined, ['inspect']]);
    harness.close();
  });

  it('suggests undoing a change that no Pod was stopped for', async () => {
    const harness = await bootstrapped();
    harness.edit({ nodeSelector: { disk: 'ssd' } });
    await harness.advance(20_000);
    const found = await explain(harness);
    assert.equal(found.waitsFor?.reason, 'Unschedulable');
    assert.deepEqual(commands(found), ['kubectl edit etcdcluster demo -n team-a']);
    assert.match(found.actions[0]?.purpose ?? '', /^undo/);
    harness.close();
  });

  it('names the refusal, and suggests no recovery, while the API server refuses the Pods of all members', async () => {
    const harness = await bootstrapped();
    const lost = harness.pods.map(({ metadata }) => metadata);
    for (const { name } of lost) harness.remove(resources.pods, name);
    harness.store.setAdmission(({ kind, metadata }) => {
      if (kind === 'Pod' && !lost.some(({ uid }) => uid === metadata.uid))
        throw new StatusError(403, 'Forbidden', 'exceeded quota: none');
    });
    await harness.advance(300_000);
    const found = await explain(harness);
    assert.deepEqual([found.state, found.waitsFor?.reason], ['NotServing', 'PodRefused']);
    assert.match(explanationText(page, found), /exceeded quota: none/);
    assert.doesNotMatch(commands(found).join('\n'), /recover/);
    harness.close();
  });

  it('points to the volumes and the way back if they do not grow, and says what the duration refers to', async () => {
    const harness = await bootstrapped();
    harness.change(resources.persistentvolumeclaims, harness.podOf(0).metadata.name, ({ status }) =>
      Object.assign(status ?? {}, { capacity: { storage: '1Gi' } }),
    );
    harness.edit({ storage: { size: '2Gi' } });
    await harness.advance(440_000);
    const text = explanationText(page, await explain(harness));
    assert.match(text, /VolumeNotGrown \(Stalled=True for 2 min\)/);
    assert.match(text, /kubectl describe pvc .*set storage\.size back to 1Gi/s);
    assert.doesNotMatch(text, /describe pod/);
    harness.close();
  });

  it('points to the spec if a function rejects it, and to the function if that is unreachable', async () => {
    const harness = createHarness();
    harness.crossplane.stop();
    harness.apply({});
    const advice = async (message: string): Promise<string> => {
      const conditions = [{ type: 'Synced', status: 'False', reason: 'ReconcileError', message }];
      harness.change(resources.etcdclusters, 'demo', (cluster) => Object.assign(cluster, { status: { conditions } }));
      return commands(await explain(harness)).join();
    };
    assert.equal(
      await advice(
        'cannot compose resources: pipeline step "policy" returned a fatal result: spec.affinity is too large',
      ),
      'kubectl edit etcdcluster demo -n team-a',
    );
    assert.match(await advice('cannot compose resources: cannot run pipeline step "policy"'), /get functions/);
    harness.close();
  });

  it('shows what to correct in a rejected spec, and which GitOps tool manages it', async () => {
    const harness = await bootstrapped();
    harness.edit({ version: '3.4.1' });
    await harness.advance(20_000);
    const { etcdCluster } = harness;
    assert.ok(etcdCluster !== undefined);
    const tracked = {
      'argocd.argoproj.io/tracking-id': 'etcd-prod:etcd-operator.cozystack.io/EtcdCluster:team-a/demo',
    };
    const reader = { kube: harness.server.kube, signal: new AbortController().signal, deadlineMs: undefined };
    const observed = await readCluster(reader, 'team-a', 'demo', harness.clock.now);
    const managed = known({ ...etcdCluster, metadata: { ...etcdCluster.metadata, annotations: tracked } });
    const causes = { events: known([]), runtimeSeenAt: known(undefined) };
    const found = buildExplanation({ ...observed, etcdCluster: managed }, causes, kubectl);
    assert.equal(found.state, 'NeedsAction');
    assert.equal(found.serving, true);
    assert.equal(found.waitsFor?.reason, 'UpgradeRefused');
    assert.deepEqual(commands(found), ['kubectl edit etcdcluster demo -n team-a']);
    assert.match(explanationText(page, found), /Argo CD \(etcd-prod\) manages this EtcdCluster: change the manifest/);
    harness.close();
  });

  it('reports first that the operator is not running', async () => {
    const harness = await bootstrapped();
    const seenAt = (ms: number) => ({ runtimeSeenAt: known(new Date(harness.clock.now() - ms).toISOString()) });
    assert.equal((await explain(harness, seenAt(10_000))).runtimeProblem, undefined);
    const found = await explain(harness, seenAt(900_000));
    assert.match(explanationText(page, found), /^The operator is not running: its Lease was last renewed 15 min ago/);
    assert.match(commands(found).join(), /get deployment\/etcd-operator-runtime -n etcd-operator-system/);
    harness.close();
  });

  it('shows the latest events without duplicates', async () => {
    const harness = await bootstrapped();
    const event = (minutes: number, kind: string, name: string, message: string, reason = 'NodeLost'): Event => ({
      metadata: {},
      involvedObject: { kind, name },
      type: reason === 'NodeLost' ? 'Warning' : 'Normal',
      reason,
      message,
      lastTimestamp: new Date(harness.clock.now() - minutes * 60_000).toISOString(),
    });
    const events = [
      event(9, 'EtcdCluster', 'demo', 'long ago'),
      event(1, 'EtcdCluster', 'demo', 'daily work of Crossplane', 'ComposeResources'),
      event(3, 'EtcdMember', 'demo-1', 'node n2 is gone'),
      event(2, 'EtcdCluster', 'demo', 'demo-1: node n2 is gone'),
      event(4, 'Pod', 'demo-1-a', 'daily work of the scheduler', 'Scheduled'),
      { ...event(5, 'Pod', 'demo-1-a', 'Readiness probe failed: EOF', 'Unhealthy'), type: 'Warning' },
      { ...event(6, 'Pod', 'demo-1-a', 'Liveness probe failed: timeout', 'Unhealthy'), type: 'Warning' },
    ];
    const found = await explain(harness, { events: known(events) });
    assert.deepEqual(
      found.events.map(({ message }) => message),
      ['demo-1: node n2 is gone', 'Readiness probe failed: EOF', 'long ago'],
    );
    assert.match(explanationText(page, found), /^2 min ago +NodeLost: demo-1: node n2 is gone \[EtcdCluster\/demo\]$/m);

    const routine = [...'abcdefghij'].map((pod) => event(1, 'EtcdCluster', 'demo', `opening ${pod}`, 'Serving'));
    const crowded = await explain(harness, { events: known([...routine, ...events]) });
    assert.equal(crowded.events.at(-1)?.message, 'long ago');
    harness.close();
  });
});
