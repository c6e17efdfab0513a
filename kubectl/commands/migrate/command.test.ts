import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { adoptedVoterSelector, clusterLabels } from '../../../api/names.ts';
import { OPEN_NETWORK_POLICY } from '../../../api/network-access.ts';
import { KEY_ANNOTATION } from '../../../api/ownership.ts';
import { peerServiceSpec } from '../../../api/peer-service.ts';
import { KubeError } from '../../../runtime/ports/kube.ts';
import { bitnami, createAll, ownedBy, PODS, plain } from '../../../test/acceptance/migration/sources.ts';
import { MIGRATION } from '../../migration/core/migration.ts';
import { type Json, KINDS } from '../../migration/core/objects.ts';
import { decodeRelease } from '../../migration/helm.ts';
import { POLICY_BINDINGS } from '../../migration/preflight.ts';
import { decodeRecord, encodeRecord } from '../../migration/record.ts';
import { CLUSTER_ID, installRelease, SETUPS, tlsData, type World, worldWith } from './world.fixture.ts';

type Setup = (world: World) => unknown;

const specOf = (world: World) => world.get('cluster', 'mydb-new')?.spec ?? assert.fail('there is no EtcdCluster');
const plainWith =
  (container: object): Setup =>
  (world) =>
    createAll(world, plain(world, container));
const withoutCertManager: Setup = (world) => Object.assign(world, { hasCertManager: false });
const withoutVolumes: Setup = (world) =>
  PODS.map((pod) => world.set('pod', pod, { spec: { volumes: [{ name: 'data', emptyDir: {} }] } }));
const withSidecar: Setup = (world) => {
  const containers = [...(world.get('statefulSet', 'mydb')?.spec?.template.spec?.containers ?? []), { name: 'app' }];
  world.set('statefulSet', 'mydb', { spec: { template: { spec: { containers } } } });
};
const migrated = async (setups: readonly Setup[], options: Json = {}): Promise<World> => {
  const world = await worldWith(...setups);
  const { stage, says } = await world.apply(options, 'mydb');
  assert.equal(stage, 'Done', says.join());
  return world;
};
const begun = async (): Promise<World> => {
  const world = await worldWith(SETUPS.plain);
  world.beforeWrite = () => assert.deepEqual(world.writes, []);
  await world.apply();
  world.beforeWrite = () => {};
  world.writes.length = 0;
  return world;
};
const editPlan = (world: World, change: Json): void => {
  const migration = decodeRecord(world.get('secret', 'mydb-new-migration') ?? assert.fail());
  const { data } = encodeRecord({ ...migration, plan: { ...migration.plan, ...change } }, world.namespace);
  world.set('secret', 'mydb-new-migration', { data });
};

describe('kubectl etcd migrate', () => {
  it('writes nothing without --apply and a confirmation', async () => {
    const world = await worldWith(SETUPS.aenix);
    const { code, output } = await world.run({ allNamespaces: true });
    assert.equal(code, 0);
    assert.match(
      output,
      /^team-a\/mydb, from etcd.aenix.io to EtcdCluster mydb-new, in place\n.*Adopt 3 members.*add --apply/s,
    );
    assert.equal((await world.run({ apply: true, skipBackup: true })).code, 4);
    assert.equal((await world.run({ apply: true, skipBackup: true }, { answer: () => '' })).code, 4);
    assert.match((await world.run({ source: 'bitnami' })).output, /^Found no cluster/);
    assert.deepEqual(world.writes, []);
  });

  it('fails if --apply finds clusters only in other namespaces', async () => {
    const world = await worldWith();
    const hook = { apply: true, yes: true, skipControllerCheck: true };
    assert.equal((await world.run(hook)).code, 0);
    world.api.store.put(KINDS.aenixCluster, { metadata: { name: 'etcd', namespace: 'tenant-a' }, spec: {} });
    const { code, output } = await world.run(hook);
    assert.equal(code, 2);
    assert.match(output, /tenant-a\/etcd.*Add -n tenant-a/s);
    assert.equal((await world.run({})).code, 0);
    assert.deepEqual(world.writes, []);
  });

  it("under the command line of Cozystack's hook, keeps the name and the Secrets and spares other sources", async () => {
    const world = await worldWith(SETUPS.aenix, (w) =>
      createAll(w, JSON.parse(JSON.stringify(plain(w)).replaceAll('mydb', 'other'))),
    );
    world.api.store.put(KINDS.aenixCluster, { metadata: { name: 'etcd', namespace: 'tenant-a' }, spec: {} });
    const helm = { metadata: { annotations: { 'meta.helm.sh/release-name': 'mydb' } } };
    world.set('aenixCluster', 'mydb', helm);
    world.set('certificate', 'server', helm);
    world.set('secret', 'server', { data: tlsData('*.mydb.team-a.svc', 'mydb.team-a.svc') });
    const hook = { apply: true, yes: true, skipBackup: true, skipControllerCheck: true, agentImage: 'agent' };
    const { output } = await world.run(hook);
    assert.match(output, /^tenant-a\/etcd/m);
    assert.match(output, /^Done: 1, Refused: 1$/m);
    const { metadata, spec } = world.get('cluster', 'mydb') ?? assert.fail(output);
    assert.equal(spec.tls?.client?.serverSecretRef?.name, 'server');
    assert.equal(metadata.annotations?.['helm.sh/resource-policy'], 'keep');
    assert.deepEqual(world.get('service', 'mydb')?.spec, peerServiceSpec('mydb'));
    assert.equal(world.get('service', 'mydb')?.metadata.annotations?.[KEY_ANNOTATION], 'peer-service');
    assert.equal(world.writes[world.writes.indexOf('delete Service mydb') + 1], 'create Service mydb');
    assert.deepEqual(
      world.writes.filter((write) => write.includes('other')),
      [],
    );
  });

  it('under the old name, keeps a schedule of that name and notices what the charts do afterwards', async () => {
    const spec = { clusterRef: { name: 'mydb' }, schedule: '0 * * * *', destination: { pvc: { claimName: 'b' } } };
    const world = await migrated([SETUPS.aenixUnderItsName, (w) => w.set('aenixSchedule', 'mydb', { spec })]);
    assert.ok(world.get('schedule', 'mydb-old'));
    world.set('service', 'mydb-headless', { spec: { selector: clusterLabels('mydb') } });
    assert.match(String((await world.apply({ undo: true })).says), /would take their DNS names/);
    world.set('aenixCluster', 'mydb', { spec: {} });
    assert.match(String((await world.apply()).says), /has been created again/);
  });

  it('keeps the name only if the client Service can become headless', async () => {
    const exposed = await worldWith(SETUPS.aenix, (w) => w.set('service', 'mydb', { spec: { type: 'NodePort' } }));
    assert.match(String((await exposed.apply({ dropIn: true })).says), /would become headless/);
    const released = await worldWith(SETUPS.bitnami);
    assert.match(String((await released.apply({ name: 'mydb' }, 'mydb')).says), /Service mydb already exists/);
  });

  it("warns of Bitnami's pre-upgrade Job only if the release may have it", async () => {
    const warns = async (setup: Setup): Promise<boolean> =>
      /preUpgradeJob/.test((await (await worldWith(setup)).run({ skipBackup: true })).output);
    assert.equal(await warns((world) => installRelease(world, bitnami(world), ['mydb-pre-upgrade'])), true);
    assert.equal(await warns((world) => installRelease(world, bitnami(world), ['parent-schema'])), false);
    for (const [chart, expected] of [
      ['etcd-8.12.0', false],
      ['etcd-12.0.20', true],
    ] as const) {
      const withoutRelease: Setup = async (world) => {
        await SETUPS.bitnami(world);
        world.remove('secret', 'sh.helm.release.v1.mydb.v1');
        world.set('statefulSet', 'mydb', { metadata: { labels: { 'helm.sh/chart': chart } } });
      };
      assert.equal(await warns(withoutRelease), expected, chart);
    }
  });

  it('prints the time and the changes for Git, but no password', async () => {
    const world = await worldWith(SETUPS.bitnami);
    world.set('volume', 'backups', {});
    const { output } = await world.run({ apply: true, backupPvcClaim: 'backups' }, { answer: () => 'yes' });
    assert.match(
      output,
      /^Time +\d+ s, of which 5 s for the snapshot\nGit +Commit the manifests that this prints: kubectl etcd migrate mydb -n team-a\n +Remove from Git, not from the cluster: PodDisruptionBudget mydb, StatefulSet mydb, etcd in\s+Helm\s+release\s+mydb/m,
    );
    assert.equal(output.match(/^kind: /gm)?.length, 1, 'only the EtcdCluster of the plan');
    const { output: manifests } = await world.run({}, {}, 'mydb');
    assert.match(
      manifests,
      new RegExp(`clusterID: ${CLUSTER_ID}.*name: mydb-headless.*Commit the manifests above`, 's'),
    );
    assert.doesNotMatch(output, /old volumes are no longer used/);
    assert.doesNotMatch(output + manifests, new RegExp(`keepOldMembers|${btoa('secret')}`));
  });

  it('allows the old objects to be pruned after a join', async () => {
    const world = await worldWith(SETUPS.plain);
    const { output } = await world.run({ apply: true, yes: true, skipBackup: true, mode: 'join', statefulset: 'mydb' });
    assert.match(output, /by joining.*Remove from Git, if still there: .*StatefulSet mydb/s);
  });

  it('keeps authentication on, and requests a server certificate with the old and the new names', async () => {
    const world = await migrated([SETUPS.aenix]);
    assert.deepEqual(specOf(world).auth, { enabled: true, rootWithoutPassword: true });
    assert.deepEqual(specOf(world).takeover, {
      mode: 'InPlace',
      statefulSet: 'mydb',
      service: 'mydb-headless',
      peerAutoTLS: true,
      clusterID: CLUSTER_ID,
    });
    assert.deepEqual(world.get('certificate', 'mydb-new-server-certificate')?.spec.dnsNames, [
      ...(world.get('certificate', 'server')?.spec.dnsNames ?? []),
      '*.mydb-new.team-a.svc',
      'mydb-new-client.team-a.svc',
    ]);
    assert.deepEqual(
      (['aenixCluster', 'budget', 'configMap', 'service', 'pod'] as const).map((kind) => world.list(kind).length),
      [0, 0, 1, 2, 3],
    );
  });

  it("issues certificates from kamaji-etcd's own CA, keeps its DataStore and warns of its uninstall hook", async () => {
    const world = await worldWith(SETUPS.kamaji);
    const { warnings, git } = await world.apply({ rootWithoutPassword: true });
    assert.match(String(warnings), /only with --no-hooks, because Job mydb-teardown/);
    assert.doesNotMatch(JSON.stringify(git), new RegExp(btoa('key')));
    const specs = ['server', 'operator', 'peer'].map(
      (role) => world.get('certificate', `mydb-new-${role}-certificate`)?.spec,
    );
    assert.deepEqual(
      specs.map((spec) => spec?.issuerRef.name),
      ['mydb-new-server-ca', 'mydb-new-server-ca', 'mydb-new-peer-ca'],
    );
    assert.ok(specs[0]?.dnsNames?.includes('mydb.team-a.svc'));
    const { manifest } = decodeRelease(world.get('secret', 'sh.helm.release.v1.mydb.v1')?.data?.release ?? '');
    assert.equal(
      parseAllDocuments(manifest).at(-1)?.getIn(['metadata', 'annotations', 'helm.sh/resource-policy']),
      'keep',
    );
  });

  it('keeps a separate client CA', async () => {
    const { certManager } = specOf(await migrated([(world) => SETUPS.aenix(world, 'client-ca')])).tls?.client ?? {};
    assert.deepEqual(
      [certManager?.serverIssuerRef.name, certManager?.operatorClientIssuerRef?.name],
      ['server-ca', 'client-ca'],
    );
  });

  it('uses supplied Secrets without cert-manager', async () => {
    const supply: Setup = (world) => world.set('secret', 'mine', { data: tlsData('*.team-a.svc') });
    const { tls } = specOf(
      await migrated([SETUPS.aenix, withoutCertManager, supply], { serverSecret: 'mine', peerSecret: 'mine' }),
    );
    assert.deepEqual([tls?.client?.serverSecretRef?.name, tls?.peer?.secretRef?.name], ['mine', 'mine']);
  });

  it('converts backup schedules, and stores the snapshot with the first', async () => {
    const spec = {
      clusterRef: { name: 'mydb' },
      schedule: '0 * * * *',
      destination: { pvc: { claimName: 'backups' } },
    };
    const world = await migrated(
      [SETUPS.aenix, (w) => ['a', 'b'].map((name) => w.set('aenixSchedule', name, { spec }))],
      { skipBackup: false },
    );
    assert.equal(specOf(world).backup?.schedule, spec.schedule);
    assert.equal(world.get('schedule', 'b')?.spec.clusterRef.name, 'mydb-new');
    assert.deepEqual(world.list('aenixSchedule'), []);
  });

  it("copies Bitnami's password, and marks what must survive in Helm's stored manifest", async () => {
    const world = await migrated([SETUPS.bitnami]);
    assert.equal(
      world.get('secret', specOf(world).auth?.rootCredentialsSecretRef?.name ?? '')?.data?.password,
      btoa('secret'),
    );
    const { manifest } = decodeRelease(world.get('secret', 'sh.helm.release.v1.mydb.v1')?.data?.release ?? '');
    const deleted = parseAllDocuments(manifest).filter(
      (document) => document.getIn(['metadata', 'annotations', 'helm.sh/resource-policy']) !== 'keep',
    );
    assert.deepEqual(
      deleted.map((document) => document.get('kind')),
      ['PodDisruptionBudget'],
    );
  });

  it('resolves named target ports, retains the volumes and leaves the headless Service alone', async () => {
    const world = await migrated([SETUPS.plain], { mode: 'in-place' });
    assert.deepEqual(world.get('service', 'mydb')?.spec, {
      selector: adoptedVoterSelector('mydb-new'),
      ports: [{ name: 'client', port: 2379, targetPort: 2379 }],
    });
    assert.deepEqual(world.get('service', 'mydb-headless')?.spec?.selector, { app: 'mydb' });
    assert.equal(world.get('statefulSet', 'mydb')?.spec?.persistentVolumeClaimRetentionPolicy?.whenScaled, 'Retain');
    assert.deepEqual(world.list('networkPolicy'), []);
  });

  it('admits everyone to a cluster without authentication, and says so', async () => {
    for (const setup of [SETUPS.plain, SETUPS.cozystack]) {
      const world = await worldWith(setup);
      assert.match(String((await world.apply()).warnings), /spec\.networkPolicy admits everyone/);
      assert.deepEqual(world.list('cluster')[0]?.spec.networkPolicy, OPEN_NETWORK_POLICY);
    }
  });

  it('does not widen NetworkPolicies, nor add one to a cluster that authenticates its clients', async () => {
    const denying = (w: World) => w.set('networkPolicy', 'deny', { spec: { podSelector: {} } });
    for (const setups of [[SETUPS.plain, denying], [SETUPS.defaultBitnami]])
      assert.equal(specOf(await migrated(setups)).networkPolicy, undefined);
    assert.equal(specOf(await migrated([SETUPS.aenix])).networkPolicy, undefined);
  });

  it('extends NetworkPolicies to new members without restricting another direction', async () => {
    const [podSelector, fresh] = [{ matchLabels: { app: 'mydb' } }, { matchLabels: clusterLabels('mydb-new') }];
    const world = await migrated(
      [
        SETUPS.plain,
        (w) => w.set('networkPolicy', 'db', { spec: { podSelector, ingress: [{ ports: [{ port: 'etcd-client' }] }] } }),
        (w) =>
          w.set('networkPolicy', 'app', {
            spec: {
              podSelector: { matchLabels: { app: 'web' } },
              policyTypes: ['Egress'],
              egress: [{ to: [{ podSelector }] }],
            },
          }),
      ],
      { newController: 'operators/runtime' },
    );
    const policy = (name: string) => world.get('networkPolicy', `mydb-new-${name}`)?.spec;
    assert.deepEqual(policy('like-db'), { podSelector: fresh, ingress: [{ ports: [{ port: 2379 }] }] });
    assert.deepEqual(policy('from-app')?.egress, [{ to: [{ podSelector: fresh }] }]);
    assert.deepEqual(policy('old-pods')?.policyTypes, ['Ingress']);
    assert.match(JSON.stringify(policy('old-pods')?.ingress), /metadata.name":"operators"/);
    const added = policy('old-pods')?.ingress?.flatMap(({ ports = [] }) => ports);
    assert.deepEqual(new Set(added?.map(({ protocol }) => protocol)), new Set(['TCP']), 'as the API server stores it');
  });

  it('reads flags from a script, and warns about what it drops', async () => {
    const args = ['exec etcd --quota-backend-bytes "8000000000" \\\n --enable-v2 \\\n --log-level=warn'];
    const world = await worldWith(plainWith({ command: ['sh', '-c'], args }), withSidecar);
    assert.match(String((await world.apply({}, 'mydb')).warnings), /containers \(app\) stop.*--enable-v2 was dropped/);
    assert.deepEqual(specOf(world).options, { quotaBackendBytes: 8e9, logLevel: 'warn' });
  });

  it('drops options that have no effect with TLS, which the API server would reject', async () => {
    const args = ['--grpc-keepalive-interval=30s', '--log-level=warn'];
    const supply: Setup = (world) =>
      world.set('secret', 'mine', { data: tlsData('*.mydb.team-a.svc', '*.mydb-new.team-a.svc', '*.team-a.svc') });
    const world = await worldWith(plainWith({ args }), supply);
    const { warnings } = await world.apply({ serverSecret: 'mine', clientSecret: 'mine' }, 'mydb');
    assert.deepEqual(specOf(world).options, { logLevel: 'warn' });
    assert.match(String(warnings), /--grpc-keepalive-interval has no effect and was dropped/);
    assert.deepEqual(specOf(await migrated([plainWith({ args })])).options, {
      grpcKeepaliveInterval: '30s',
      logLevel: 'warn',
    });
  });

  it('names the old volumes after a join', async () => {
    const world = await worldWith(SETUPS.plain);
    const { output } = await world.run({ apply: true, mode: 'join', skipBackup: true }, { answer: () => 'yes' });
    assert.match(output, /^Clean up +The old volumes are no longer used: data-mydb-0, data-mydb-1, data-mydb-2\.$/m);
  });

  it('joins where adoption is impossible, and later on request', async () => {
    const adopted = await migrated([SETUPS.plain]);
    assert.equal((await adopted.apply({ mode: 'join' })).mode, 'Join');
    for (const world of [
      adopted,
      await migrated([SETUPS.plain, withoutVolumes]),
      await migrated([SETUPS.plain], { version: '3.5.35' }),
    ])
      assert.deepEqual(world.list('statefulSet'), []);
  });

  it("deletes cozystack/etcd-operator's members, but not their volumes or headless Service", async () => {
    const world = await migrated([SETUPS.adoptedByCozystack]);
    assert.deepEqual(
      (['member', 'volume', 'service'] as const).map((kind) => world.list(kind).length),
      [0, 3, 3],
    );
    assert.equal(world.get('cluster', 'mydb')?.spec.takeover?.peerAutoTLS, true);
  });

  it('continues with other clusters after a refusal and an unreadable record', async () => {
    const world = await worldWith(SETUPS.plain, (w) =>
      createAll(w, JSON.parse(JSON.stringify(plain(w)).replaceAll('mydb', 'other'))),
    );
    world.set('secret', 'broken-migration', { metadata: { labels: { [MIGRATION]: 'broken' } } });
    world.blocked = 'no quorum';
    const { code, output } = await world.run({ apply: true, yes: true, skipBackup: true });
    assert.equal(code, 2);
    assert.match(output, /^Refused: 2, Done: 1$/m);
  });

  it('retries when the API server is unavailable, and cleans up when it rejects the EtcdCluster', async () => {
    const world = await worldWith(SETUPS.aenix);
    const before = world.state();
    const errors = [new KubeError('Unavailable', 'restarting'), new KubeError('Forbidden', 'exceeded quota.')];
    world.beforeWrite = (write) => {
      if (write.startsWith('create EtcdCluster')) throw errors.shift();
    };
    assert.deepEqual((await world.apply()).says, ['exceeded quota. The cluster is unchanged.']);
    assert.deepEqual(world.state(), before);
  });

  it("asks for the old operator if an undo needs its webhook, and then restores the objects' owner", async () => {
    const world = await migrated([SETUPS.aenix]);
    world.beforeWrite = (write) => {
      if (write === 'create EtcdCluster mydb') throw new KubeError('Unavailable', 'failed calling webhook');
    };
    assert.match(String((await world.apply({ undo: true })).says), /Start that operator/);
    assert.match(String((await world.apply()).says), /An undo was interrupted/);
    world.beforeWrite = () => {};
    assert.equal((await world.apply({ undo: true })).stage, 'Undone');
    assert.equal(
      world.get('statefulSet', 'mydb')?.metadata.ownerReferences?.[0]?.uid,
      world.get('aenixCluster', 'mydb')?.metadata.uid,
    );
  });

  it('exits with 1 after the timeout', async () => {
    assert.equal((await (await worldWith(SETUPS.plain)).apply({ timeout: '1s' })).code, 1);
  });

  it('takes no verb from a stored plan', async () => {
    const world = await begun();
    editPlan(world, { prerequisites: [{ kind: 'issuer', name: 'mydb-new-x', body: { spec: {} }, do: 'Delete' }] });
    await world.apply();
    assert.equal(world.writes[0], 'create Issuer mydb-new-x');
  });

  it('runs no stored plan with -A, or with other kinds or fields than it plans', async () => {
    for (const plan of [
      undefined,
      { prerequisites: [{ kind: 'pod', name: 'mydb-new-x', body: { spec: {} } }] },
      { kept: [{ kind: 'statefulSet', name: 'mydb', patch: {}, undo: { spec: { replicas: 0 } } }] },
      { retired: [{ kind: 'service', name: 'mydb-new', body: { spec: { externalIPs: ['192.0.2.1'] } } }] },
      { detached: [{ kind: 'service', name: 'mydb', patch: { spec: { type: 'NodePort' } } }] },
    ]) {
      const world = await begun();
      editPlan(world, plan ?? {});
      assert.deepEqual([(await world.apply({ allNamespaces: !plan })).stage, world.writes], ['Refused', []]);
    }
  });

  it('stops if the stored plan changes during a run', async () => {
    const world = await begun();
    world.beforeWrite = () => editPlan(world, { services: [] });
    assert.match(String((await world.apply()).says), /has changed while/);
  });

  it('does not undo without spec.takeover, or to a recreated StatefulSet', async () => {
    const [ended, recreated] = [await migrated([SETUPS.plain]), await migrated([SETUPS.plain])];
    ended.set('cluster', 'mydb-new', { spec: { takeover: null } });
    await recreated.apply({ mode: 'join' });
    recreated.set('statefulSet', 'mydb', { spec: { replicas: 3 } });
    for (const world of [ended, recreated]) {
      world.remove('quorum', 'mydb-new');
      world.writes.length = 0;
      assert.deepEqual([(await world.apply({ undo: true })).stage, world.writes], ['Refused', []]);
    }
  });

  it('keeps the plaintext logins and tokens of a default Bitnami release, but only if it is named', async () => {
    const { output } = await (await worldWith(SETUPS.defaultBitnami)).run({ skipBackup: true });
    assert.match(output, /Refused.*auth.allowPlaintext.*by name/s);
    assert.deepEqual(specOf(await migrated([SETUPS.defaultBitnami])).auth, {
      enabled: true,
      allowPlaintext: true,
      rootCredentialsSecretRef: { name: 'mydb-new-root' },
      jwt: { secretRef: { name: 'mydb-jwt', key: 'jwt-token.pem' }, signMethod: 'ES256', ttl: '30m' },
    });
  });

  it("turns off Bitnami's scripts one rollout at a time, before it confirms the takeover", async () => {
    const world = await worldWith(SETUPS.defaultBitnami);
    const state = () => {
      const { command, lifecycle } = world.get('statefulSet', 'mydb')?.spec?.template.spec?.containers[0] ?? {};
      return [command?.at(-1), lifecycle, specOf(world).takeover?.clusterID];
    };
    // The protection changes only metadata, which needs no rollout.
    world.rollsOut = false;
    assert.equal((await world.apply()).stage, 'Running');
    assert.deepEqual(state(), [undefined, undefined, undefined]);
    world.rollsOut = true;
    assert.equal((await world.apply()).stage, 'Done');
    assert.deepEqual(state(), ['etcd', undefined, CLUSTER_ID]);
  });

  it('restarts no single Bitnami member without a preStop hook', async () => {
    const env = [{ name: 'BITNAMI_DEBUG', value: 'false' }];
    const world = await worldWith((w) => SETUPS.defaultBitnami(w, { env, lifecycle: undefined }));
    world.set('statefulSet', 'mydb', { spec: { replicas: 1 } });
    for (const pod of PODS.slice(1)) world.remove('pod', pod);
    const { stage, steps } = await world.apply({ apply: false });
    assert.deepEqual(
      [stage, steps?.filter((step) => /restart/.test(step))],
      ['Planned', ['Adopt 1 member without a restart.']],
    );
  });

  it("requires that Bitnami's password variable is hidden from etcd", async () => {
    const env = [
      { name: 'BITNAMI_DEBUG', value: 'false' },
      { name: 'ETCD_CERT_FILE', value: '/opt/bitnami/etcd/certs/client/tls.crt' },
      { name: 'ETCD_ROOT_PASSWORD', valueFrom: { secretKeyRef: { name: 'mydb', key: 'etcd-root-password' } } },
    ];
    const release =
      (...command: string[]): Setup =>
      (w) =>
        installRelease(w, bitnami(w, { container: { env, command } }));
    assert.match(String((await (await worldWith(release('etcd'))).apply()).says), /to its log/);
    assert.ok(specOf(await migrated([release('env', '-u', 'ETCD_ROOT_PASSWORD', 'etcd')])).auth?.enabled);
  });

  it('leaves a Service behind only by name, keeps it, and ignores finished Pods', async () => {
    const world = await worldWith(SETUPS.plain);
    world.set('pod', 'over', { metadata: { labels: { app: 'mydb' } }, status: { phase: 'Failed' } });
    world.set('pod', 'mydb-0', { metadata: { labels: { first: 'yes' } } });
    world.set('service', 'first', { spec: { selector: { first: 'yes' } } });
    assert.match(String((await world.apply()).says), /^Service first .* by name.$/);
    assert.equal((await world.apply({}, 'mydb')).stage, 'Done');
    assert.equal(world.get('service', 'first')?.metadata.annotations?.['helm.sh/resource-policy'], 'keep');
  });

  it("warns about Bitnami's Job, blocked snapshots and lost DNS names", async () => {
    const world = await worldWith(SETUPS.bitnami);
    world.set('networkPolicy', 'deny', { spec: { podSelector: {}, policyTypes: ['Egress'] } });
    assert.match(String((await world.apply()).warnings), /egress of snapshot Pods/);
    assert.match(
      String((await (await worldWith(SETUPS.adoptedByCozystack)).apply()).warnings),
      /mydb-headless stop resolving/,
    );
  });

  it('refuses a snapshot volume that does not exist', async () => {
    const world = await worldWith(SETUPS.plain);
    const { says } = await world.apply({ skipBackup: false, backupPvcClaim: 'typo' });
    assert.match(String(says), /typo, which the snapshot needs, does not exist/);
    assert.deepEqual(world.writes, []);
  });

  it('undoes a migration by the name of the new cluster', async () => {
    const world = await migrated([SETUPS.plain]);
    assert.equal((await world.apply({ undo: true }, 'mydb-new')).stage, 'Undone');
  });

  it('protects the data and backup volumes', async () => {
    const world = await migrated([SETUPS.plain, (w) => w.set('volume', 'b', {})], {
      skipBackup: false,
      backupPvcClaim: 'b',
    });
    for (const name of ['b', 'data-mydb-0'])
      assert.equal(world.get('volume', name)?.metadata.annotations?.['helm.sh/resource-policy'], 'keep');
  });

  it("spares the user's own Secret and selector in an undo", async () => {
    const world = await migrated([SETUPS.aenix]);
    world.set('secret', 'mydb-new-server-certificate', { metadata: { annotations: null } });
    world.remove('service', 'mydb');
    world.set('service', 'mydb', { spec: { selector: { x: 'y' } } });
    assert.equal((await world.apply({ undo: true })).stage, 'Undone');
    assert.ok(world.get('secret', 'mydb-new-server-certificate'));
    assert.deepEqual(world.get('service', 'mydb')?.spec?.selector, { x: 'y' });
  });

  it('refuses backup flags if the stored plan has no snapshot', async () => {
    assert.match(
      String((await (await begun()).apply({ skipBackup: false, backupPvcClaim: 'b' })).says),
      /takes no snapshot/,
    );
  });

  const REFUSALS: readonly [RegExp, readonly Setup[], Json?][] = [
    [
      /\*.mydb-new.team-a.svc, mydb-new-client.team-a.svc, mydb.team-a.svc, and pass --server-secret.*--peer-secret/,
      [SETUPS.aenix, withoutCertManager],
    ],
    [
      /Reissue it with mydb.team-a.svc/,
      [SETUPS.aenix, (w) => w.set('secret', 'mine', { data: tlsData('other') })],
      { serverSecret: 'mine' },
    ],
    [/client CAs in ca.crt of Secret client-ca/, [(w) => SETUPS.aenix(w, 'client-ca')], { serverSecret: 'server' }],
    [
      /Ingress of Pod mydb-1/,
      [
        SETUPS.plain,
        (w) => w.set('pod', 'mydb-0', { metadata: { labels: { a: 'b' } } }),
        (w) => w.set('networkPolicy', 'one', { spec: { podSelector: { matchLabels: { a: 'b' } } } }),
      ],
    ],
    [
      /--client-crl-file rejects.*--peer-cert-allowed-cn rejects/,
      [
        plainWith({
          envFrom: [{ secretRef: { name: 'env' } }],
          env: [{ name: 'ETCD_PEER_CERT_ALLOWED_CN', valueFrom: { secretKeyRef: { name: 'env', key: 'cn' } } }],
        }),
        (w) => w.set('secret', 'env', { data: { ETCD_CLIENT_CRL_FILE: btoa('/crl'), cn: btoa('peer') } }),
      ],
    ],
    [/Flux installed this cluster/, [SETUPS.bitnami], { allNamespaces: true }],
    [
      /belongs to ConfigMap app/,
      [
        SETUPS.aenix,
        (w) => w.set('aenixCluster', 'mydb', { metadata: { ownerReferences: ownedBy(w.set('configMap', 'app', {})) } }),
      ],
    ],
    [/Secret typo does not exist/, [SETUPS.aenix], { peerSecret: 'typo' }],
    [/--client-secret/, [SETUPS.bitnami, withoutCertManager]],
    [/sets its own command.*preparing-bitnami/, [(w) => SETUPS.defaultBitnami(w, { command: ['/start.sh'] })]],
    [/no start script adds it again/, [(w) => SETUPS.defaultBitnami(w, { command: ['etcd'] })]],
    [/without a volume needs the start script/, [SETUPS.defaultBitnami, withoutVolumes]],
    [
      /does not update all its Pods/,
      [SETUPS.defaultBitnami, (w) => w.set('statefulSet', 'mydb', { spec: { updateStrategy: { type: 'OnDelete' } } })],
    ],
    [
      /private key that does not come from a Secret/,
      [(w) => SETUPS.defaultBitnami(w, { volumeMounts: [{ name: 'mydb', mountPath: '/opt/bitnami/etcd/secrets' }] })],
    ],
    [/Authentication is on without client TLS/, [SETUPS.plain], { rootWithoutPassword: true }],
    [
      /adds or removes members/,
      [plainWith({ lifecycle: { preStop: { exec: { command: ['etcdctl', 'member', 'remove'] } } } })],
    ],
    [/Pass it with --version/, [plainWith({ image: 'etcd:latest' })]],
    [/migrate mydb by name/, [SETUPS.plain, withSidecar]],
    [/not on PersistentVolumeClaims/, [SETUPS.plain, withoutVolumes], { mode: 'in-place' }],
    [/Use --mode join/, [SETUPS.cozystack], { mode: 'in-place' }],
    [
      /delete validatingadmissionpolicybinding/,
      [
        SETUPS.cozystack,
        (w) => w.api.store.put(POLICY_BINDINGS, { metadata: { name: 'etcd-operator-protect-members' } }),
      ],
    ],
    [/no destination for the snapshot/, [SETUPS.plain], { skipBackup: false }],
    [/Service mydb-new-client already exists/, [SETUPS.plain, (w) => w.set('service', 'mydb-new-client', {})]],
    [/has 2 of 3 Pods/, [SETUPS.plain, (w) => w.remove('pod', 'mydb-1')]],
    [/also covers other Pods/, [SETUPS.plain, (w) => w.set('pod', 'web', { metadata: { labels: { app: 'mydb' } } })]],
    [
      /lack permission to delete poddisruptionbudgets/,
      [SETUPS.plain, (w) => Object.assign(w, { denied: 'delete poddisruptionbudgets' })],
    ],
  ];
  for (const [reason, setups, options] of REFUSALS) {
    it(`refuses without a write: ${reason.source}`, async () => {
      const world = await worldWith(...setups);
      const { code, says } = await world.apply(options);
      assert.match(says.join(' '), reason);
      assert.deepEqual([code, world.writes], [2, []]);
    });
  }

  it('rejects invalid flags', async () => {
    const world = await worldWith();
    for (const options of [
      { mode: 'copy' },
      { source: 'druid' },
      { name: 'x' },
      { spec: '[' },
      { timeout: 'soon' },
      { backupS3Bucket: 'b' },
      { backupPvcClaim: 'c', skipBackup: true },
      { legacyController: 'x' },
    ])
      await assert.rejects(world.run(options), { name: 'CommandError', message: /--/ });
    await assert.rejects(world.run({}, {}, 'typo'), /Found no cluster named typo/);
  });
});
