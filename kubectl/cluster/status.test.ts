import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { parseAllDocuments } from 'yaml';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../api/generated/etcdsnapshot.gen.ts';
import { PHASES } from '../../runtime/core/plan.ts';
import type { EXIT_CODES } from './health.ts';
import { known, type ObservedCluster, type Read } from './observed.ts';
import { buildOverview } from './overview.ts';
import { buildStatus } from './status.ts';
import { overviewText, statusText } from './status-text.ts';

const golden = join(import.meta.dirname, '../../test/contract/functions');
const NOW = Date.parse('2026-01-01T00:04:00Z');
const page = { width: 100, colours: false };

type Found = { kind: string; metadata: { name: string } };
const documents = async (path: string): Promise<Found[]> =>
  parseAllDocuments(await readFile(join(golden, path), 'utf8')).map((document) => document.toJS() as Found);

/** Loads the objects of a golden case, with the EtcdCluster status that Crossplane rendered for it. */
const loadGoldenCase = async (directory: string): Promise<ObservedCluster> => {
  const observed = await documents(`${directory}/observed.yaml`);
  const [etcdCluster] = await documents(`${directory}/claim.yaml`);
  const rendered = (await documents(`${directory}/expected.yaml`)).find(({ kind }) => kind === 'EtcdCluster');
  const status = (rendered as EtcdCluster | undefined)?.status;
  return {
    name: 'demo',
    namespace: 'team-a',
    now: NOW,
    etcdCluster: known({ ...(etcdCluster as unknown as EtcdCluster), ...(status === undefined ? {} : { status }) }),
    quorum: known(observed.find(({ kind }) => kind === 'EtcdQuorum') as unknown as EtcdQuorum),
    members: known(observed.filter(({ kind }) => kind === 'EtcdMember') as unknown as EtcdMember[]),
    pods: forbidden('the nodes of the members'),
    snapshots: known([]),
    restores: known([]),
  };
};

const forbidden = (what: string): Read<never> => ({
  known: false,
  missing: { what, why: 'you lack permission to list pods in namespace team-a' },
});

it('shows the external endpoint and its problem, which leaves the cluster healthy', async () => {
  const status = buildStatus(await loadGoldenCase('external-service'));
  assert.deepEqual(
    [status.state, status.external?.endpoint, status.external?.problem?.reason],
    ['Healthy', 'https://etcd.example.org:2379', 'ExternalNameMissing'],
  );
  assert.match(statusText(page, status, ''), /^External +https:\/\/etcd\.example\.org:2379\n +ExternalNameMissing/m);
  assert.equal(buildStatus(await loadGoldenCase('settled')).external, undefined);
});

describe('the state of a cluster', () => {
  const cases: readonly [folder: string, state: keyof typeof EXIT_CODES, sentence: RegExp][] = [
    ['settled', 'Healthy', /^demo is serving clients: 3 of 3 members, one can fail without losing quorum\.$/],
    ['bootstrapping', 'NotServing', /^demo is not serving clients yet: it is bootstrapping\.$/],
    ['changed', 'Changing', /^demo is serving clients: 3 of 3 members/],
    ['paused', 'Paused', /replicas is 0.*data is retained/],
    ['quorum-lost', 'NotServing', /^demo needs your action\. It is not serving clients: it has lost quorum\.$/],
    ['record-lost', 'Unknown', /may or may not be serving/],
  ];
  for (const [directory, state, sentence] of cases) {
    it(`is ${state} for the objects of test/contract/functions/${directory}`, async () => {
      const status = buildStatus(await loadGoldenCase(directory));
      assert.equal(status.state, state);
      assert.match(status.sentence, sentence);
    });
  }

  it('is Deleting once the EtcdCluster is deleted, regardless of its conditions', async () => {
    const observed = await loadGoldenCase('settled');
    assert.ok(observed.etcdCluster.known && observed.etcdCluster.value !== undefined);
    const { metadata } = observed.etcdCluster.value;
    const etcdCluster = {
      ...observed.etcdCluster.value,
      metadata: { ...metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    };
    assert.equal(buildStatus({ ...observed, etcdCluster: known(etcdCluster) }).state, 'Deleting');
  });

  it('is Deleting while its namespace is being deleted, although the EtcdCluster has no deletion timestamp', async () => {
    const rules = PHASES.flatMap((phase) => phase.rules.map(({ name }) => name));
    const rule = 'deleteCluster';
    assert.ok(rules.includes(rule), 'the planner still has a rule with this name');
    const observed = await loadGoldenCase('quorum-lost');
    assert.ok(observed.quorum.known && observed.quorum.value?.status !== undefined);
    const { status } = observed.quorum.value;
    const quorum = known({ ...observed.quorum.value, status: { ...status, decision: { rule } } });
    assert.equal(buildStatus({ ...observed, quorum }).state, 'Deleting');
  });

  it('is Unknown, with a reason, for an EtcdCluster without conditions', async () => {
    const observed = await loadGoldenCase('settled');
    assert.ok(observed.etcdCluster.known && observed.etcdCluster.value !== undefined);
    const { status: _, ...etcdCluster } = observed.etcdCluster.value;
    const found = buildStatus({
      ...observed,
      etcdCluster: known(etcdCluster),
      quorum: known(undefined),
      members: known([]),
    });
    assert.deepEqual([found.state, found.waitsFor?.reason], ['Unknown', 'NotReported']);
  });

  it('follows the EtcdQuorum until Crossplane has copied its status to the EtcdCluster', async () => {
    const { etcdCluster } = await loadGoldenCase('settled');
    const lost = await loadGoldenCase('quorum-lost');
    assert.equal(buildStatus({ ...lost, etcdCluster }).state, 'NotServing');
  });

  it('is Degraded if only the backup fails', async () => {
    const observed = await loadGoldenCase('settled');
    assert.ok(observed.etcdCluster.known && observed.etcdCluster.value?.status !== undefined);
    const failed = { type: 'BackupHealthy', status: 'False', reason: 'StoreFull', message: 'the bucket is full' };
    const { status } = observed.etcdCluster.value;
    const conditions = [...(status.conditions ?? []), { ...failed, lastTransitionTime: '2026-01-01T00:00:00Z' }];
    const found = buildStatus({
      ...observed,
      etcdCluster: known({ ...observed.etcdCluster.value, status: { ...status, conditions } }),
    });
    assert.equal(found.state, 'Degraded');
    assert.equal(found.waitsFor?.reason, 'StoreFull');
    assert.match(statusText(page, found, 'x'), /no usable snapshot/);
  });
});

describe('the last usable snapshot', () => {
  const snapshot = (name: string, minute: number, proof?: 'Passed' | 'Failed'): EtcdSnapshot =>
    ({
      metadata: { name },
      spec: { clusterRef: { name: 'demo' }, destination: {} },
      status: {
        phase: 'Complete',
        completionTime: `2026-01-01T00:0${minute}:00Z`,
        ...(proof === undefined
          ? {}
          : { proof: { request: 'x', result: proof, reason: 'x', time: '2026-01-01T00:03:30Z' } }),
      },
    }) as EtcdSnapshot;
  it('excludes snapshots that failed a restore test, and shows only its own test', async () => {
    const observed = await loadGoldenCase('settled');
    const both = [snapshot('older', 1, 'Passed'), snapshot('damaged', 3, 'Failed')];
    const status = buildStatus({ ...observed, snapshots: known(both) });
    assert.match(statusText(page, status, 'x'), /usable snapshot 3 min ago \(older\), restore test passed 30 s ago/);
    const newer = buildStatus({ ...observed, snapshots: known([...both, snapshot('newest', 2)]) });
    assert.match(statusText(page, newer, 'x'), /usable snapshot 2 min ago \(newest\), no restore test/);
    const none = buildStatus({ ...observed, snapshots: known([snapshot('damaged', 3, 'Failed')]) });
    assert.match(statusText(page, none, 'x'), /no usable snapshot/);
  });

  it('says whether it is encrypted', async () => {
    const sealed = snapshot('sealed', 1);
    sealed.spec.destination.encryption = { keySecretRef: { name: 'keys' } };
    const status = buildStatus({ ...(await loadGoldenCase('settled')), snapshots: known([sealed]) });
    assert.match(statusText(page, status, 'x'), /\(sealed, encrypted\)/);
  });
});

describe('a resource that the user cannot read', () => {
  it('is reported as missing, and everything else is shown', async () => {
    const text = statusText(page, buildStatus(await loadGoldenCase('settled')), 'kubectl etcd explain demo');
    assert.match(text, /Not shown +the nodes of the members: you lack permission to list pods/);
    assert.match(text, /^demo-0 +voter|^demo-0 +-/m);
  });

  it('is never shown as empty', async () => {
    const observed = {
      ...(await loadGoldenCase('settled')),
      members: forbidden('the members'),
      snapshots: forbidden('snapshots'),
    };
    const status = buildStatus(observed);
    assert.equal(status.members, undefined);
    assert.equal(status.backup, undefined);
    assert.doesNotMatch(statusText(page, status, 'x'), /no usable snapshot/);
  });
});

describe('a member', () => {
  /** The status reports all members as serving, but only the Pods of those in `ready` are ready. */
  const withPods = async (ready: readonly string[], node = (name: string): string => `node-of-${name}`) => {
    const observed = await loadGoldenCase('settled');
    assert.ok(observed.members.known);
    const members = observed.members.value.map((member) => ({
      ...member,
      status: { ...member.status, podName: `${member.metadata.name}-aaaaa` },
    }));
    const pods = members.map(({ metadata, status }) => ({
      metadata: { name: status.podName },
      spec: { nodeName: node(metadata.name ?? ''), containers: [] },
      status: { conditions: [{ type: 'Ready', status: ready.includes(metadata.name ?? '') ? 'True' : 'False' }] },
    }));
    return buildStatus({ ...observed, members: known(members), pods: known(pods) });
  };
  const all = ['demo-0', 'demo-1', 'demo-2'];
  it('shows the node of its Pod', async () => {
    const { members, remarks } = await withPods(all);
    const [first] = members ?? [];
    assert.deepEqual([first?.node, first?.serving, first?.problem], ['node-of-demo-0', true, undefined]);
    assert.deepEqual(remarks, []);
  });
  it('is not serving if its Pod is not ready, even before the operator reports it', async () => {
    const { members, state, sentence } = await withPods(['demo-0', 'demo-2']);
    assert.deepEqual(
      members?.map(({ serving, problem }) => [serving, problem?.reason]),
      [
        [true, undefined],
        [false, 'NotReported'],
        [true, undefined],
      ],
    );
    assert.equal(state, 'Degraded');
    assert.equal(sentence, 'demo is serving clients: 2 of 3 members, none can fail without losing quorum.');
  });
  it('that is the only ready one does not count as a quorum, even if the stale status reports one', async () => {
    const { serving, state, sentence } = await withPods(['demo-2']);
    assert.deepEqual([state, serving], ['Unknown', undefined]);
    assert.match(sentence, /^demo may have lost quorum: 1 of 3 members are ready/);
  });
  it('gets a note if quorum depends on its node', async () => {
    const { remarks } = await withPods(all, (name) => (name === 'demo-1' ? 'n1' : 'n2'));
    assert.deepEqual(
      remarks.map(({ message }) => message),
      ['demo-0, demo-2 run on the same node, n2: if it fails, the cluster loses quorum'],
    );
  });
});

describe('the cluster list', () => {
  it('shows the worst cluster first', async () => {
    const etcdClusters: EtcdCluster[] = [];
    for (const directory of ['settled', 'paused', 'quorum-lost', 'changed', 'bootstrapping']) {
      const { etcdCluster } = await loadGoldenCase(directory);
      if (etcdCluster.known && etcdCluster.value !== undefined) {
        etcdClusters.push({ ...etcdCluster.value, metadata: { ...etcdCluster.value.metadata, name: directory } });
      }
    }
    const list = buildOverview(etcdClusters, NOW, undefined);
    assert.deepEqual(
      list.items.map(({ name }) => name),
      ['quorum-lost', 'bootstrapping', 'changed', 'paused', 'settled'],
    );
    const [head = '', first = ''] = overviewText(page, list).split('\n');
    assert.match(head, /^NAMESPACE +CLUSTER +STATE +MEMBERS +VERSION +USED +BACKUP +EXPOSED +REASON$/);
    assert.match(first, /^team-a +quorum-lost +not serving +1\/3 +3\.6\.16 .* QuorumLost: /);
  });
  it('omits the recovery options', () => {
    const message = 'too few answer; if all is lost, add: recovery: {survivor: demo-0, acceptDataLoss: true}';
    const lost = { type: 'Available', status: 'False', reason: 'QuorumLost', message, lastTransitionTime: '' };
    const etcdCluster = {
      metadata: { name: 'demo' },
      spec: {},
      status: { conditions: [lost] },
    } as unknown as EtcdCluster;
    assert.match(overviewText(page, buildOverview([etcdCluster], NOW, undefined)), /QuorumLost: too few answer$/m);
  });
  it('names the namespace if it contains no cluster', () => {
    assert.match(overviewText(page, buildOverview([], NOW, 'team-a')), /^No EtcdClusters found in namespace team-a\./);
    assert.equal(overviewText(page, buildOverview([], NOW, undefined)), 'No EtcdClusters found in any namespace.');
  });
});

describe('a restore that has not started', () => {
  it('is reported even for a healthy cluster, because it will replace the data', async () => {
    const restore = {
      metadata: { name: 'back' },
      spec: { clusterRef: { name: 'demo' }, source: { snapshotRef: { name: 'nightly' } } },
    } as EtcdRestore;
    const status = buildStatus({ ...(await loadGoldenCase('settled')), restores: known([restore]) });
    assert.match(
      statusText(page, status, 'kubectl etcd explain demo'),
      /EtcdRestore "back" will replace all data.*What you can do: kubectl etcd explain demo/s,
    );
  });
});
