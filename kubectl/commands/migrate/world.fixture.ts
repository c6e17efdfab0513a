/** A fake API server with an old cluster, and stand-ins for the operator and cert-manager that act while the command sleeps. */
import assert from 'node:assert/strict';
import type { SelfSubjectAccessReview } from 'kubernetes-types/authorization/v1.js';
import { stringify } from 'yaml';
import { adoptedVoterSelector, LABELS } from '../../../api/names.ts';
import { apiVersionOf, type Kube, KubeError, type KubeObject, type Stored } from '../../../runtime/ports/kube.ts';
import {
  aenix,
  bitnami,
  certificates,
  cozystack,
  createAll,
  kamaji,
  type Manifest,
  object,
  ownedBy,
  PODS,
  plain,
  type Site,
} from '../../../test/acceptance/migration/sources.ts';
import { createCa, serverIdentity } from '../../../test/e2e/support/own-secrets.ts';
import { ALL_KINDS, type Json, KINDS, type Kind, type Live } from '../../migration/core/objects.ts';
import { encodeRelease } from '../../migration/helm.ts';
import { ACCESS_REVIEWS } from '../../migration/preflight.ts';
import type { ClusterReport } from '../../migration/report.ts';
import { applyMergePatch } from '../../util/merge-patch.ts';
import { createFakeApi, NAMESPACE, NOW, runAs, type User } from '../user.fixture.ts';
import { migrate } from './command.ts';

export const CLUSTER_ID = 'eb1a0f710a991864';
const ca = createCa('old');
const [SERVER_CA, CLIENT_CA] = [ca.certificate, createCa('clients').certificate];

export const tlsData = (...dnsNames: string[]): Json => ({
  'tls.crt': btoa(serverIdentity(ca, { cluster: 'mydb', namespace: NAMESPACE }, { dnsNames }).certificate),
  'ca.crt': btoa(SERVER_CA),
});
const ISSUED = tlsData('mydb.team-a.svc');

export class World implements Site {
  readonly namespace = NAMESPACE;
  readonly version = '3.5.21';
  readonly api = createFakeApi();
  /** The verb, kind and name of each write of the command. */
  readonly writes: string[] = [];
  /** Throws to make a write fail. */
  beforeWrite: (write: string) => void = () => {};
  /** The check that fails for EtcdCluster `mydb` or `mydb-new`. */
  blocked: string | undefined;
  denied: string | undefined;
  hasCertManager = true;
  rollsOut = true;
  /** Whether every run passes `mydb --name mydb`. */
  keepsName = false;
  #now = NOW;

  list<K extends Kind>(kind: K): Live<K>[] {
    return this.api.store.list(KINDS[kind], NAMESPACE) as unknown as Live<K>[];
  }

  get<K extends Kind>(kind: K, name: string): Live<K> | undefined {
    return this.list(kind).find(({ metadata }) => metadata.name === name);
  }

  /** Creates or patches an object without validation. */
  set(kind: Kind, name: string, patch: Json): Stored<KubeObject> {
    const body = applyMergePatch(this.get(kind, name) ?? { metadata: { name, namespace: NAMESPACE } }, patch);
    return this.api.store.put(KINDS[kind], JSON.parse(JSON.stringify(body))) as Stored<KubeObject>;
  }

  remove(kind: Kind, name: string): void {
    this.api.store.forceRemove({ resource: KINDS[kind], namespace: NAMESPACE, name });
  }

  async create(manifest: Manifest): Promise<Stored<KubeObject>> {
    const kind =
      ALL_KINDS.find((key) => KINDS[key].kind === manifest.kind && apiVersionOf(KINDS[key]) === manifest.apiVersion) ??
      assert.fail(manifest.kind);
    const name = manifest.metadata?.name ?? '';
    const stored = this.set(kind, name, manifest);
    if (kind === 'certificate') this.#issue();
    const spec = kind === 'statefulSet' ? this.get(kind, name)?.spec : undefined;
    for (const pod of spec === undefined ? [] : PODS.map((_, at) => `${name}-${at}`)) {
      this.set('volume', `data-${pod}`, { spec: spec?.volumeClaimTemplates?.[0]?.spec });
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: `data-${pod}` } }];
      this.set(
        'pod',
        pod,
        applyMergePatch(spec?.template, { metadata: { ownerReferences: ownedBy(stored) }, spec: { volumes } }),
      );
    }
    return stored;
  }

  #issue(): void {
    for (const {
      spec: { secretName: name },
    } of this.list('certificate')) {
      if (!this.get('secret', name))
        this.set('secret', name, {
          metadata: { annotations: { 'cert-manager.io/certificate-name': name } },
          data: { ...ISSUED, ...(name === 'client-ca' && { 'ca.crt': btoa(CLIENT_CA) }) },
        });
    }
  }

  /** Advances a takeover by one stage. */
  #operate(cluster: Live<'cluster'>): void {
    const {
      metadata: { name },
      spec: { takeover, backup },
    } = cluster;
    if (takeover === undefined) return;
    const before = this.get('quorum', name)?.status?.takingOver;
    const report = (status: Json, type: string, reason?: string, message?: string): void => {
      this.remove('quorum', name);
      const { metadata } = this.set('quorum', name, {
        metadata: { ownerReferences: ownedBy(cluster) },
        spec: { takeover },
      });
      this.set('quorum', name, {
        status: {
          ...status,
          observedGeneration: metadata.generation,
          conditions: [{ type, status: 'True', reason, message }],
        },
      });
    };
    const pods = this.list('pod').filter(({ metadata }) => metadata.name.startsWith(`${takeover.statefulSet}-`));
    const inPlace = takeover.mode === 'InPlace';
    if (this.blocked !== undefined && name.startsWith('mydb')) report({}, 'Stalled', 'TakeoverBlocked', this.blocked);
    else if (takeover.clusterID !== CLUSTER_ID)
      report(
        { takingOver: before, conditionDetails: [{ type: 'Stalled', clusterID: CLUSTER_ID }] },
        'Stalled',
        'TakeoverConsent',
      );
    else if (before === undefined)
      report(
        {
          takingOver: {
            size: 3,
            inPlace,
            awaitsSnapshot: backup !== undefined,
            oldMembers: PODS.map((id) => ({ id })),
          },
        },
        'Progressing',
      );
    else {
      for (const { metadata } of pods)
        this.set('pod', metadata.name, { metadata: { labels: adoptedVoterSelector(name) } });
      const keeps = inPlace || takeover.keepOldMembers === true;
      report({ takingOver: { size: 3, inPlace, oldMembers: keeps ? before.oldMembers : [] } }, 'Ready');
      if (keeps || takeover.statefulSet === undefined || pods.length === 0) return;
      assert.equal(
        this.get('service', takeover.statefulSet)?.spec?.selector?.[LABELS.cluster],
        name,
        'clients were left behind',
      );
      this.set('statefulSet', takeover.statefulSet, { spec: { replicas: 0 } });
      for (const { metadata } of pods) this.remove('pod', metadata.name);
    }
  }

  tick(): void {
    this.#now += 5_000;
    this.#issue();
    for (const { metadata, spec } of this.list('statefulSet').filter(() => this.rollsOut))
      if (spec?.template.spec?.volumes?.some(({ name }) => name === 'mydb-jwt'))
        this.set('statefulSet', metadata.name, {
          status: { observedGeneration: metadata.generation, readyReplicas: spec.replicas },
        });
    for (const cluster of this.list('cluster')) this.#operate(cluster);
  }

  #kube(): Kube {
    const { kube } = this.api.server;
    const writing = async <T>(what: string, write: () => Promise<T>): Promise<T> => {
      this.beforeWrite(what);
      this.writes.push(what);
      return await write();
    };
    return {
      ...kube,
      create: (of, manifest) =>
        writing(`create ${of.kind} ${manifest.metadata?.name}`, () => kube.create(of, manifest)),
      mergePatch: (ref, patch, options) =>
        writing(`patch ${ref.resource.kind} ${ref.name}`, () => kube.mergePatch(ref, patch, options)),
      delete: (ref, options) => writing(`delete ${ref.resource.kind} ${ref.name}`, () => kube.delete(ref, options)),
      list: (of, options) =>
        of.group === 'cert-manager.io' && !this.hasCertManager
          ? Promise.reject(new KubeError('NotServed', ''))
          : kube.list(of, options),
      dryRunCreate: async (of, manifest) => {
        if (of.kind !== ACCESS_REVIEWS.kind) return await kube.dryRunCreate(of, manifest);
        const { verb, resource } = (manifest as unknown as SelfSubjectAccessReview).spec.resourceAttributes ?? {};
        return { ...manifest, status: { allowed: this.denied !== `${verb} ${resource}` } };
      },
    };
  }

  run(options: Json, user: User = {}, name?: string): ReturnType<typeof runAs> {
    return runAs(
      { server: { ...this.api.server, kube: this.#kube() } },
      migrate,
      this.keepsName ? { name: 'mydb', options: { name: 'mydb', ...options } } : { name, options },
      { now: () => this.#now, whileWaiting: async () => this.tick(), ...user },
    );
  }

  /** Runs with `--apply --yes --skip-backup -o json`, and returns the report about `mydb`. Names it if it must. */
  async apply(
    options: Json = {},
    name: string | undefined = this.get('secret', 'mydb-jwt') && 'mydb',
  ): Promise<ClusterReport & { readonly code: number }> {
    const { code, output } = await this.run(
      { apply: true, yes: true, skipBackup: true, ...options },
      { output: 'json' },
      name,
    );
    const { clusters } = JSON.parse(output.slice(output.search(/^\{$/m)));
    return { code, ...clusters.find((report: ClusterReport) => report.name === 'mydb') };
  }

  /** Every object except the operator's, without what the API server assigns. */
  state(): Json {
    const isNoise = (key: string, value: unknown): boolean =>
      ['uid', 'resourceVersion', 'generation', 'observedGeneration', 'managedFields'].includes(key) ||
      (key === 'annotations' && JSON.stringify(value) === '{}');
    const entries = ALL_KINDS.filter((kind) => kind !== 'quorum').flatMap((kind) =>
      this.list(kind).map((object) => [`${kind}/${object.metadata.name}`, object]),
    );
    return JSON.parse(
      JSON.stringify(Object.fromEntries(entries), (key, value) => (isNoise(key, value) ? undefined : value)),
    );
  }
}

export const installRelease = (
  world: World,
  manifests: readonly Manifest[],
  jobs: string[] = [],
  event = 'pre-upgrade',
): Promise<void> => {
  const hooks = jobs.map((name) => ({ kind: 'Job', name, events: [event] }));
  const dataStore = event === 'pre-delete' ? [object('kamaji.clastix.io/v1alpha1', 'DataStore', 'default', {})] : [];
  const manifest = [...manifests, ...dataStore]
    .map((manifest) => `---\n# Source: etcd/templates/all.yaml\n${stringify(manifest)}`)
    .join('');
  const release = object(
    'v1',
    'Secret',
    'sh.helm.release.v1.mydb.v1',
    { data: { release: encodeRelease({ manifest, hooks }) } },
    { labels: { owner: 'helm', name: 'mydb', version: '1' } },
  );
  return createAll(world, [...certificates(world), ...manifests, release]);
};

const SCRIPTED = {
  command: undefined,
  args: undefined,
  lifecycle: { preStop: { exec: { command: ['/opt/bitnami/scripts/etcd/prestop.sh'] } } },
};

export const SETUPS = {
  aenix: (world: World, clientCA?: string): Promise<void> =>
    createAll(world, certificates(world, clientCA)).then(() => aenix(world, clientCA)),
  aenixUnderItsName: (world: World): Promise<void> => SETUPS.aenix(Object.assign(world, { keepsName: true })),
  bitnami: (world: World): Promise<void> => installRelease(world, bitnami(world)),
  defaultBitnami: (world: World, container: object = {}): Promise<void> =>
    installRelease(world, bitnami(world, { jwtKey: 'key', container: { ...SCRIPTED, ...container } })).then(() =>
      world.tick(),
    ),
  kamaji: (world: World): Promise<void> => {
    const files = { 'ca.crt': btoa(SERVER_CA), 'ca.key': btoa('key'), 'server.pem': String(ISSUED['tls.crt']) };
    return installRelease(world, kamaji(world, files), ['mydb-teardown'], 'pre-delete');
  },
  plain: (world: World): Promise<void> => createAll(world, plain(world)),
  cozystack: (world: World): Promise<void> => cozystack(world, false),
  adoptedByCozystack: (world: World): Promise<void> => cozystack(world, true),
};

export const worldWith = async (...setups: readonly ((world: World) => unknown)[]): Promise<World> => {
  const world = new World();
  for (const setup of setups) await setup(world);
  // Lets the API server add its defaults.
  for (const {
    metadata: { name },
  } of world.list('cluster'))
    await world.api.server.kube.mergePatch({ resource: KINDS.cluster, namespace: NAMESPACE, name }, {});
  return world;
};
