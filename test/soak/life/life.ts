/** The cluster under test as its owner sees it: the manifests in Git, a shell, and what the application has written. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { parseAllDocuments } from 'yaml';
import type { EtcdCluster, EtcdClusterBackupDestination } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdUser } from '../../../api/generated/etcduser.gen.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { ensureBucket, readExample } from '../../e2e/support/bucket.ts';
import { createDocsRunner, type DocsRunner } from '../../e2e/support/docs-runner.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import type { TestNamespace } from '../../e2e/support/namespace.ts';
import { keySecret } from '../../e2e/support/secured-cluster.ts';
import { hostAddress } from '../../tools/cluster/layout.ts';
import { randomFrom } from '../../tools/random.ts';
import { connectAs, type Data } from './application.ts';
import { type Relay, startRelay } from './relay.ts';
import type { Schedule } from './schedule.ts';

/** Long enough for a CA rotation, while other lives share the machine. */
export const WAIT = { deadlineMs: 900_000, everyMs: 2_000 };

/** The application's data, the target of test restores, and writes that no check looks at. */
export const PREFIXES = { data: '/app/', restored: '/restored/', scratch: '/scratch/' } as const;

export type State = { readonly clusterID: string; readonly revision: bigint; readonly data: Data };

type Store = { readonly destination: EtcdClusterBackupDestination; readonly relay: Relay };

export type Life = {
  readonly ns: TestNamespace;
  readonly shell: DocsRunner;
  readonly git: {
    readonly cluster: EtcdCluster;
    readonly users: EtcdUser[];
    readonly s3: Secret;
    readonly keys: Secret;
  };
  readonly stores: { readonly first: Store; readonly second: Store };
  /** Every state that the application's data has had, oldest first. */
  readonly states: State[];
  readonly random: () => number;
  readonly log: (line: string) => void;
};

export const pick = <T>({ random }: Life, choices: readonly T[]): T =>
  choices[Math.floor(random() * choices.length)] ?? assert.fail('there is nothing to choose from');

export const currentData = ({ states }: Life): Data => states.at(-1)?.data ?? {};

export const manifestsOf = ({ git }: Life): KubeObject[] => [git.s3, git.keys, git.cluster, ...git.users];

/** Applies everything in Git. */
export const sync = async (life: Life): Promise<void> => {
  // The guide on reattaching a cluster applies this file.
  await writeFile(join(life.shell.directory, 'claim.yaml'), JSON.stringify(life.git.cluster));
  await life.ns.apply(...manifestsOf(life));
};

export const remove = (life: Life, ...args: readonly string[]): Promise<string> =>
  life.ns.kubectl(['delete', '--ignore-not-found', ...args], { timeoutMs: WAIT.deadlineMs });

/** Makes three writes to the application's data. */
export const write = async (life: Life): Promise<void> => {
  const { ns, states } = life;
  for (let count = 0; count < 3; count += 1) {
    const [key, value] = [`k${states.length % 7}`, `v${states.length}`];
    // Repeating a write whose response was lost leads to the same data.
    const { clusterID, revision } = await eventually('the application writes', async () => {
      using client = await connectAs(ns);
      const { clusterID } = await client.read(PREFIXES.data);
      return { clusterID, revision: await client.put(PREFIXES.data + key, value) };
    });
    assert.ok(
      states.every((state) => state.revision < revision),
      `revision ${revision} is not above all earlier ones`,
    );
    states.push({ clusterID, revision, data: { ...currentData(life), [key]: value } });
  }
};

/** Takes the README's manifest, adds encryption, and shrinks it so that several clusters fit on one machine. */
export const createLife = async (
  ns: TestNamespace,
  { seed, version, replicas }: Schedule,
  log: Life['log'],
  cleanup: AsyncDisposableStack,
): Promise<Life> => {
  const example = parseAllDocuments(await readExample(ns, 'production.yaml')).map((document) => document.toJS());
  const { spec, ...cluster }: EtcdCluster = example.find(({ kind }) => kind === 'EtcdCluster');
  const user: EtcdUser = example.find(({ kind }) => kind === 'EtcdUser');
  const openStore = async (name: string): Promise<Store & { readonly secret: Secret }> => {
    const { location, secret } = await ensureBucket(ns.cluster, name);
    const relay = cleanup.use(await startRelay(ns.cluster.s3?.hostEndpoint ?? ''));
    const s3 = { ...location, endpoint: relay.endpoint };
    return { relay, secret: secret('s3'), destination: { s3, encryption: { keySecretRef: { name: 'keys' } } } };
  };
  const stores = { first: await openStore('life'), second: await openStore('life-second') };
  const permissions = Object.values(PREFIXES).map((prefix) => ({ prefix }));
  return {
    ns,
    shell: cleanup.use(await createDocsRunner(ns)),
    git: {
      cluster: {
        ...cluster,
        metadata: { name: 'demo' },
        spec: {
          ...spec,
          version,
          replicas,
          storage: { size: '500Mi', storageClassName: 'local-sized' },
          resources: { requests: { cpu: '20m', memory: '128Mi' } },
          networkPolicy: { clients: [{ ipBlock: { cidr: `${hostAddress}/32` } }] },
          backup: { ...spec.backup, destination: stores.first.destination },
        },
      },
      users: [{ ...user, spec: { ...user.spec, clusterRef: { name: 'demo' }, permissions } }],
      s3: stores.first.secret,
      keys: keySecret('keys') as Secret,
    },
    stores,
    states: [],
    random: randomFrom(seed),
    log,
  };
};
