import assert from 'node:assert/strict';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { bootstrappedWithTls } from '../../../test/simulated/certificates/tls-secrets.ts';
import { CLUSTER, createHarness, type Harness } from '../../../test/simulated/support/harness.ts';
import { applyMergePatch } from '../../util/merge-patch.ts';
import { forbidding, runAs, type User } from '../user.fixture.ts';
import { plan } from './command.ts';
import type { Patch } from './edit.ts';

let harness: Harness;

before(async () => {
  harness = createHarness();
  harness.apply({ storage: { size: '1Gi' } });
  await harness.settled();
});
after(() => harness.close());

/** Responds as kubectl does to a server-side dry run. */
const dryRun: NonNullable<User['withInput']> = (args, input) => {
  const patch = / -p (\{.*\}) --dry-run=server /.exec(args)?.[1];
  const etcdCluster =
    patch === undefined ? JSON.parse(input) : applyMergePatch(harness.etcdCluster, JSON.parse(patch) as Patch);
  return { stdout: JSON.stringify(etcdCluster), stderr: '' };
};

const runPlan = (words: string, user: User = {}) => {
  const [name, ...rest] = words.split(' ');
  return runAs(harness, plan, { name, rest }, { withInput: dryRun, ...user });
};

const fileWith = (name: string, spec: Partial<EtcdCluster['spec']>): string =>
  JSON.stringify({ apiVersion: 'etcd-operator.cozystack.io/v1alpha2', kind: 'EtcdCluster', metadata: { name }, spec });

describe('kubectl etcd plan', () => {
  it('shows the restart order and changes nothing', async () => {
    const version = harness.store.version;
    const { code, output: printed } = await runPlan(`${CLUSTER} version=3.6.17`);
    assert.equal(code, 0);
    const order = [...printed.matchAll(/^ +\d\. (demo-\d) restarts with its existing data/gm)].map(([, name]) => name);
    assert.equal(order.length, 3);
    assert.equal(order.at(-1), `demo-${harness.leader()}`);
    assert.match(printed, /It is the leader, so it goes last/);
    assert.equal(harness.store.version, version);
  });

  it('shows that data is copied to a new member and deleted with a removed one', async () => {
    assert.match(
      (await runPlan(`${CLUSTER} replicas=4`)).output,
      /1\. demo-3 joins and replicates all data from the others/,
    );
    assert.match((await runPlan(`${CLUSTER} replicas=2`)).output, /1\. demo-\d is removed and its data is deleted/);
  });

  it('stops at a schedule or time zone with which nothing would run', async () => {
    const store = 'backup.destination.pvc.claimName=backups';
    for (const [field, edit] of [
      ['backup', 'backup.schedule=0 25 * * *'],
      ['backup', 'backup.schedule=0 0 31 2 *'],
      ['backup', 'backup.timeZone=Europe/Berln'],
      ['defragmentation', 'defragmentation.schedule=CRON_TZ=Europe/Berln 0 3 * * *'],
    ] as const) {
      const { code, output } = await runAs(
        harness,
        plan,
        { name: CLUSTER, rest: [store, edit] },
        { withInput: dryRun },
      );
      assert.equal(code, 4, output);
      assert.match(output, new RegExp(`ScheduleInvalid: spec.${field} never runs`));
    }
  });

  it('notes a label that no node has', async () => {
    const notes = async (spec: object, api: Pick<Harness, 'server'> = harness): Promise<string> => {
      const file = fileWith('other', { version: '3.6.16', ...spec });
      return (await runAs(api, plan, { options: { filename: 'f' } }, { withInput: dryRun, file })).output;
    };
    const spread = (topologyKey: string): object => ({
      topologySpreadConstraints: [{ maxSkew: 1, topologyKey, whenUnsatisfiable: 'ScheduleAnyway' }],
    });
    const requiring = (operator: string): object => {
      const nodeSelectorTerms = [{ matchExpressions: [{ key: 'zones', operator }] }];
      return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } };
    };
    const apart = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'zones' }] } };
    for (const spec of [spread('zones'), { affinity: apart }, { nodeSelector: { zones: 'a' } }, requiring('Exists')])
      assert.match(await notes(spec), new RegExp(`no node has the label zones that spec.${Object.keys(spec)[0]}`));
    for (const spec of [spread('kubernetes.io/hostname'), requiring('DoesNotExist')])
      assert.doesNotMatch(await notes(spec), /no node has/);
    const unread = await notes(spread('zones'), forbidding(harness, 'list nodes'));
    assert.match(unread, /whether any node has the labels/);
    assert.doesNotMatch(unread, /no node has/);
  });

  it('shows the warning of an admission policy as a note, not as a failure', async () => {
    const stderr =
      "Warning: Validation failed for ValidatingAdmissionPolicy 'a' with binding 'a': accepted, but spec.resources has less\n" +
      "Warning: Validation failed for ValidatingAdmissionPolicy 'etcd-operator-shorter-retention' with binding 'a': simulated\n";
    const { output } = await runPlan(`${CLUSTER} replicas=5`, {
      withInput: (args, input) => ({ ...dryRun(args, input), stderr }),
    });
    assert.match(output, /^Note +spec.resources has less$/m);
    assert.doesNotMatch(output, /simulated/);
  });

  it('shows that continuous backup starts without restarting a member', async () => {
    const edit = 'backup.schedule=@daily backup.destination.pvc.claimName=backups backup.continuous.keepFor=2d';
    assert.match((await runPlan(`${CLUSTER} ${edit}`)).output, /without restarting.*an archiver Pod starts/s);
  });

  it('rejects a new cluster or an edit that needs the name of an unrelated object', async (t) => {
    const namespace = harness.etcdCluster?.metadata.namespace ?? '';
    for (const [resource, name, spec] of [
      [resources.services, 'second-client', {}],
      [resources.etcddefragpolicies, 'demo-of-claim', { clusterRef: { name: 'old' }, schedule: '0 * * * *' }],
    ] as const) {
      harness.store.put(resource, { metadata: { name, namespace }, spec });
      t.after(() => void harness.store.delete({ resource, namespace, name }));
    }
    const file = fileWith('second', { version: '3.6.16' });
    const created = await runAs(harness, plan, { options: { filename: 'claim.yaml' } }, { withInput: dryRun, file });
    const edited = await runPlan(`${CLUSTER} defragmentation.freeSpaceAbove=1Gi`);
    assert.deepEqual([created.code, edited.code], [2, 2]);
    assert.match(created.output, /NameTaken: Service\/second-client.*another\s+name/s);
    assert.match(edited.output, /NameTaken: EtcdDefragPolicy\/demo-of-claim.*remove\s+the\s+setting/s);
    assert.doesNotMatch(created.output + edited.output, /Created/);
  });

  it('refuses to simulate a takeover', async () => {
    const message = /is taking over an existing cluster/;
    const file = fileWith('other', { version: '3.6.16', takeover: { service: 'mydb' } });
    await assert.rejects(
      runAs(harness, plan, { options: { filename: 'claim.yaml' } }, { withInput: dryRun, file }),
      message,
    );
    const oldMembers = [{ id: 'a1', name: 'mydb-0' }];
    const setStatus = (takingOver: object | undefined): void =>
      harness.change(resources.etcdquorums, CLUSTER, (quorum) => Object.assign(quorum.status ?? {}, { takingOver }));
    setStatus({ clusterID: 'c1', since: '2030-01-01T00:00:00Z', size: 1, oldMembers });
    await assert.rejects(runPlan(`${CLUSTER} replicas=0`), message);
    setStatus(undefined);
  });

  it('reports when nothing would change', async () => {
    const { code, output: printed } = await runPlan(`${CLUSTER} replicas=3`);
    assert.deepEqual([code, printed], [0, 'No changes to demo: its members and other objects stay as they are.\n']);
  });

  it('reports a change that the operator would reject', async () => {
    const { code, output: printed } = await runPlan(`${CLUSTER} version=4.0.0`);
    assert.equal(code, 2);
    assert.match(printed, /^This edit of demo is rejected\. No members change\.\n\nRejected {4}UpgradeRefused: /);
  });

  it('reports a change that the API server rejects', async () => {
    const stderr =
      'The EtcdCluster "demo" is invalid: spec.storage.size: Invalid value: "1Mi": a volume cannot shrink\n';
    const { code, output: printed } = await runPlan(`${CLUSTER} storage.size=1Mi`, {
      withInput: () => ({ stdout: '', stderr }),
    });
    assert.equal(code, 2);
    assert.match(printed, /Rejected {4}The EtcdCluster "demo" is invalid: .*cannot shrink/);
  });

  it('names the permission missing for the dry run, and still shows the plan', async () => {
    const stderr =
      'Error from server (Forbidden): etcdclusters.etcd-operator.cozystack.io "demo" is forbidden: User "eve" cannot patch resource "etcdclusters" in API group "etcd-operator.cozystack.io" in the namespace "team-a"';
    const { output: printed } = await runPlan(`${CLUSTER} version=3.6.17`, {
      withInput: () => ({ stdout: '', stderr }),
    });
    assert.match(printed, /3\. demo-\d restarts/);
    assert.match(
      printed,
      /Not shown {3}whether the API server accepts this edit: you lack permission to patch etcdclusters/,
    );
  });

  it('shows which member must be serving first', async () => {
    const late = harness.member(0);
    const conditions = [{ type: 'Ready', status: 'False', reason: 'NodeLost', message: 'its node is away' }];
    const setStatus = (status: object | undefined): void =>
      harness.change(resources.etcdmembers, late.metadata.name, (member) => Object.assign(member.status ?? {}, status));
    setStatus({ conditions });
    const { output: printed } = await runPlan(`${CLUSTER} version=3.6.17`);
    setStatus(late.status);
    assert.match(printed, /Waits for {3}Starting: demo-0 \(its node is away\)/);
    assert.match(printed, /3\. demo-\d restarts/);
  });

  it('shows what a new EtcdCluster creates', async () => {
    const file = fileWith('other', { version: '3.6.16', replicas: 5, storage: { size: '2Gi' } });
    const { code, output: printed } = await runAs(
      harness,
      plan,
      { options: { filename: 'claim.yaml' } },
      { withInput: dryRun, file },
    );
    assert.equal(code, 0);
    assert.match(
      printed,
      /^This creates a new cluster other with etcd 3\.6\.16 and 5 members, each with a volume of 2Gi\./,
    );
    assert.match(printed, /Created .*Service other-client/);
    assert.match(printed, /members request 500m of CPU and 640 MiB of memory, and volumes of\s+10 GiB/);
  });

  it('shows that a new EtcdCluster with 0 replicas has no members', async () => {
    const file = fileWith('other', { version: '3.6.16', replicas: 0 });
    const { output: printed } = await runAs(
      harness,
      plan,
      { options: { filename: 'claim.yaml' } },
      { withInput: dryRun, file },
    );
    assert.match(printed, /^This creates a new cluster other without members, because replicas is 0\./);
  });

  it('needs permission to read policies for a new cluster, but not for an existing one', async () => {
    const tenant = forbidding(harness, 'list etcdpolicies');
    const file = fileWith('other', { version: '3.6.16' });
    await assert.rejects(
      runAs(tenant, plan, { options: { filename: 'claim.yaml' } }, { withInput: dryRun, file }),
      /Cannot determine whether the EtcdPolicies accept this new cluster.*list etcdpolicies/,
    );
    const { code, output: printed } = await runAs(
      tenant,
      plan,
      { name: CLUSTER, rest: ['replicas=4'] },
      { withInput: dryRun },
    );
    assert.equal(code, 0);
    assert.match(printed, /Not shown .*list etcdpolicies/);
  });

  it('cannot tell a tenant the outcome of an edit that would also apply pending policy changes', async () => {
    const setPolicy = (policy: object | undefined): void =>
      harness.change(resources.etcdclusters, CLUSTER, ({ status }) => Object.assign(status ?? {}, { policy }));
    const asTenant = (edit: string) =>
      runAs(forbidding(harness, 'list etcdpolicies'), plan, { name: CLUSTER, rest: [edit] }, { withInput: dryRun });
    const { policy } = harness.etcdCluster?.status ?? {};
    setPolicy({ matched: ['gold'], waiting: { gold: 'resources' } });
    await assert.rejects(asTenant('progressDeadlineSeconds=300'), /also applies pending changes of EtcdPolicy gold/);
    assert.equal((await asTenant('replicas=4')).code, 0, 'scaling is not an edit');
    setPolicy(policy);
  });

  it('rejects a mistyped field, which the API server only warns about', async () => {
    const answer = { stdout: JSON.stringify(harness.etcdCluster), stderr: 'Warning: unknown field "spec.replica"\n' };
    const { code, output: printed } = await runPlan(`${CLUSTER} replica=5`, { withInput: () => answer });
    assert.equal(code, 2);
    assert.match(printed, /Rejected {4}unknown field "spec\.replica"/);
  });

  it('predicts the rollout for a new value of the restarted-at annotation', async () => {
    const annotations = { [ANNOTATIONS.restartedAt]: 'now' };
    const file = JSON.stringify({ ...harness.etcdCluster, metadata: { name: CLUSTER, annotations } });
    const { output: printed } = await runAs(harness, plan, { options: { filename: 'x' } }, { withInput: dryRun, file });
    assert.match(printed, /3 members restart, one at a time/);
  });

  it('explains how to specify a change', async () => {
    await assert.rejects(runPlan(CLUSTER), /Specify a file with -f, or a cluster and its new values/);
    await assert.rejects(runPlan(`${CLUSTER} replicas`), /replicas is not of the form field=value/);
    await assert.rejects(
      runAs(harness, plan, { options: { filename: 'x' } }, { file: 'kind: Pod' }),
      /x contains no EtcdCluster with a name/,
    );
  });
});

describe('kubectl etcd plan, on a cluster of its own', () => {
  let shared: Harness;
  beforeEach(() => {
    shared = harness;
    harness = createHarness();
  });
  afterEach(() => {
    harness.close();
    harness = shared;
  });

  const bootstrap = async (spec: Record<string, unknown>): Promise<string> => {
    harness.apply(spec);
    await harness.settled();
    return harness.quorum?.status?.clusterID ?? '';
  };

  const planFile = (spec: Partial<EtcdCluster['spec']>, ...forbidden: string[]) =>
    runAs(
      forbidding(harness, ...forbidden),
      plan,
      { options: { filename: 'demo.yaml' } },
      { withInput: dryRun, file: fileWith(CLUSTER, { version: '3.6.16', replicas: 3, ...spec }) },
    );

  it('promises an expansion only if the StorageClass allows it', async () => {
    await bootstrap({ storage: { size: '1Gi', storageClassName: 'local' } });
    const larger = { storage: { size: '2Gi', storageClassName: 'local' } };
    assert.match((await planFile(larger)).output, /StorageClass local does not exist/);
    harness.store.put(resources.storageclasses, { metadata: { name: 'local' }, provisioner: 'x' });
    const refused = await planFile(larger);
    assert.equal(refused.code, 4);
    assert.match(refused.output, /VolumeNotGrown: the volume of demo-0 .* local does not set allowVolumeExpansion/);
    assert.doesNotMatch(refused.output, /is expanded while/);
    for (const permission of ['list storageclasses', 'list persistentvolumeclaims']) {
      const { output } = await planFile(larger, permission);
      assert.match(output, /is expanded while the member runs, if its StorageClass allows that/);
      assert.match(output, new RegExp(`Not shown +whether the StorageClass allows .*permission to ${permission}`));
    }
    const expandable = { metadata: { name: 'local' }, provisioner: 'x', allowVolumeExpansion: true };
    harness.store.put(resources.storageclasses, expandable);
    const allowed = await planFile(larger);
    assert.equal(allowed.code, 0);
    assert.match(allowed.output, /3\. the volume of demo-2 is expanded/);
  });

  it('predicts that an incomplete expansion can be reverted', async () => {
    await bootstrap({ storage: { size: '1Gi' } });
    harness.change(resources.persistentvolumeclaims, harness.podOf(0).metadata.name, ({ status }) =>
      Object.assign(status ?? {}, { capacity: { storage: '1Gi' } }),
    );
    harness.edit({ storage: { size: '2Gi' } });
    await harness.advance(320_000);
    for (const forbidden of [[], ['list persistentvolumeclaims']]) {
      const { code, output } = await planFile({ storage: { size: '1Gi' } }, ...forbidden);
      assert.equal(code, 0, output);
      assert.match(output, /Note +this reverts the incomplete expansion/);
    }
  });

  it('predicts the rollout that switching mutual TLS causes', async () => {
    await bootstrappedWithTls(harness);
    const off = await runPlan(`${CLUSTER} tls.client.operatorClientSecretRef=null`);
    assert.match(off.output, /3 members restart, one at a time/);
    harness.edit({ tls: { client: { operatorClientSecretRef: null } } });
    await harness.advance(60_000);
    await harness.settled();
    const on = await runPlan(`${CLUSTER} tls.client.operatorClientSecretRef.name=operator`);
    assert.match(on.output, /3 members restart, one at a time/);
  });

  it('says what clients have to change, and what a revert will not undo', async () => {
    const oldVersion = { version: '3.5.35', storage: { size: '1Gi' } };
    await bootstrap(oldVersion);
    for (const [edit, expected] of [
      ['tls.managed=true', [/must switch to https.*plaintextClients/, /present a certificate/]],
      ['tls.managed=true tls.plaintextClients=true', []],
      ['auth.enabled=true auth.allowPlaintext=true', [/must log in.*set it to false/]],
      ['storage.size=2Gi', [/does not shrink/]],
      ['storage.growUpTo=26Gi', [/does not shrink/]],
      ['storage.storageClassName=fast storage.replaceVolumes=true', [/going back needs/]],
      ['version=3.6.16', [/is then a downgrade/]],
      ['version=3.5.36', []],
    ] as const) {
      const notes = (await runPlan(`${CLUSTER} ${edit}`)).output
        .split('\n')
        .filter((line) => /^Note.*(clients|revert|going back)/.test(line));
      assert.equal(notes.length, expected.length, `${edit}: ${notes.join('\n')}`);
      for (const [index, pattern] of expected.entries()) assert.match(notes[index] ?? '', pattern);
    }
  });

  it("predicts the return of clients to plaintext, without repeating the API server's warning", async () => {
    await bootstrappedWithTls(harness);
    const stderr =
      "Warning: Validation failed for ValidatingAdmissionPolicy 'etcd-operator-lasting-change' with binding 'etcd-operator-lasting-change': clients must switch to http\n";
    const { code, output } = await runPlan(`${CLUSTER} tls.client=null tls.plaintextClients=true`, {
      withInput: (args, input) => ({ ...dryRun(args, input), stderr }),
    });
    assert.equal(code, 0, output);
    assert.match(output, /3 members restart, one at a time/);
    assert.equal(output.match(/clients must switch to http/g)?.length, 1);
  });

  it('warns about a quota that the largest database does not fit, or says that it could not check', async () => {
    await bootstrap({});
    const first = harness.podOf(0).metadata.name;
    const planQuota = async (bytes: number, metrics: NonNullable<User['metrics']>): Promise<string> =>
      (await runPlan(`${CLUSTER} options.quotaBackendBytes=${bytes}`, { metrics })).output;
    const sizes: User['metrics'] = async (_, pod) => `etcd_mvcc_db_total_size_in_bytes ${pod === first ? 12 << 20 : 1}`;
    assert.match(await planQuota(10 << 20, sizes), /database takes 12.*more than the new quota of 10/);
    assert.match(await planQuota(13 << 20, sizes), /close to the new quota/);
    assert.doesNotMatch(await planQuota(100 << 20, sizes), /quota/);
    const failing = (reason: 'Forbidden' | 'Unavailable') => () => Promise.reject(new KubeError(reason, reason));
    assert.match(await planQuota(10 << 20, failing('Forbidden')), /Not shown.*fits the new quota.*pods\/proxy/);
    assert.match(await planQuota(10 << 20, failing('Unavailable')), /Not shown.*no member reports its size/);
    assert.doesNotMatch(await planQuota(4_000_000_000, failing('Forbidden')), /fits the new quota/);
  });

  it('shows that a deleted cluster comes back, or why it cannot', async () => {
    const clusterID = await bootstrap({});
    harness.remove(resources.etcdclusters, CLUSTER);
    await assert.rejects(planFile({}), /If demo is still being deleted, try again/);
    await harness.until(({ quorum, members }) => quorum === undefined && members.length === 0, 'it is deleted');
    const back = await planFile({});
    assert.equal(back.code, 0);
    assert.ok(
      back.output.startsWith(`This brings back the deleted cluster demo (cluster ID ${clusterID})`),
      back.output,
    );
    const older = await planFile({ version: '3.5.23' });
    assert.equal(older.code, 4);
    assert.match(older.output, /ReturnRefused: .*set spec\.version to 3\.6\.16/);
    assert.match(
      (await planFile({ storage: { medium: 'Memory', size: '1Gi' } })).output,
      /^This creates a new cluster/,
    );
    for (const permission of ['list persistentvolumeclaims', 'get etcdquorums']) {
      const { code, output } = await planFile({ storage: { medium: 'Memory', size: '1Gi' } }, permission);
      assert.equal(code, 0);
      assert.match(output.replaceAll(/\s+/g, ' '), new RegExp(`comes back with its data instead.*${permission}`));
    }
  });

  it('says what a new cluster does about earlier backups', async () => {
    const backup = { schedule: '@daily', destination: { pvc: { claimName: 'backups' } } };
    for (const [ifExists, expected] of [
      [undefined, /it waits for your decision/],
      ['Restore', /it restores the newest data/],
      ['Wait', /it waits for your decision/],
      ['Ignore', /starts empty and gives up any backups/],
    ] as const)
      assert.match(
        (await planFile({ backup: { ...backup, ...(ifExists && { ifExists }) } })).output.replaceAll(/\s+/g, ' '),
        expected,
      );
  });

  it('says that a paused cluster reads its backups before it resumes', async () => {
    await bootstrap({ backup: { schedule: '@daily', destination: { pvc: { claimName: 'backups' } } } });
    assert.doesNotMatch((await runPlan(`${CLUSTER} replicas=0`)).output, /BackupExists/);
    harness.edit({ replicas: 0 });
    await harness.advance(60_000);
    assert.match((await runPlan(`${CLUSTER} replicas=3`)).output, /BackupExists/);
  });

  it('resumes a cluster whose writes were blocked to close its archive', async () => {
    await bootstrap({});
    const [quorum] = harness.store.list(resources.etcdquorums) as { status?: object }[];
    const status = { ...quorum?.status, writesBlockedAt: '2026-01-01T00:00:00Z' };
    harness.store.put(resources.etcdquorums, JSON.parse(JSON.stringify({ ...quorum, status })));
    assert.doesNotMatch((await runPlan(`${CLUSTER} replicas=5`)).output, /cannot simulate/);
  });

  it('shows that orphaned members are adopted', async () => {
    const clusterID = await bootstrap({});
    harness.remove(resources.etcdclusters, CLUSTER, 'Orphan');
    await harness.until(({ etcdCluster }) => etcdCluster === undefined, 'it is deleted');
    const { output } = await planFile({});
    assert.ok(output.startsWith(`This adopts the orphaned members of demo (cluster ID ${clusterID})`), output);
  });
});
