/** What must be true after every action, as far as a user can see it. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { ConditionType } from '../../../api/conditions.ts';
import { generatedRootSecretName, LABELS } from '../../../api/names.ts';
import type { ClusterRestore } from '../../../kubectl/commands/restore/model.ts';
import { conditionOf, formatCondition, getCluster } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { allKinds } from '../../e2e/support/namespace.ts';
import { followAdvice } from './advice.ts';
import { connectAs, type Data, type Reading, secretEntries } from './application.ts';
import { currentData, type Life, PREFIXES, pick, remove, WAIT } from './life.ts';
import type { Result, Work } from './operations.ts';
import type { Event } from './table.ts';

/** The alerts are derived from these. Only the placement is left to chance, on three nodes that many clusters share. */
const HEALTHY = {
  Ready: 'True',
  Synced: 'True',
  Available: 'True',
  Accepted: 'True',
  Progressing: 'False',
  Degraded: 'False',
  Stalled: 'False',
  Exposed: 'False',
  CertificatesValid: 'True',
  BackupHealthy: 'True',
} satisfies Partial<Record<ConditionType<'EtcdCluster'>, string>>;

const readData = async ({ ns }: Life, user?: string): Promise<Reading> => {
  using client = await connectAs(ns, user);
  return await client.read(PREFIXES.data);
};

/** Throws as long as anything is reported as wrong or unfinished, or somebody cannot log in. */
const assertHealthy = async (life: Life): Promise<void> => {
  const { ns } = life;
  const cluster = await getCluster(ns, 'demo');
  const { observedGeneration, caChange, clusterID, backups } = cluster.status ?? {};
  if (observedGeneration !== cluster.metadata.generation) notYet('the status is of an earlier spec');
  const bad = Object.entries(HEALTHY).filter(([type, status]) => conditionOf(cluster, type)?.status !== status);
  if (bad.length > 0) notYet(bad.map(([type]) => formatCondition(cluster, type)).join('; '));
  if (caChange !== undefined) notYet(`the CA rotation is at ${caChange}`);
  if (backups?.archive?.clusterID !== clusterID) notYet('the archive is that of an earlier cluster ID');
  for (const user of await ns.list(allKinds.etcdusers)) {
    if (conditionOf(user, 'Ready')?.status !== 'True') notYet(`EtcdUser: ${formatCondition(user, 'Ready')}`);
    await readData(life, user.metadata.name);
  }
  const { password = '' } = await secretEntries(ns, generatedRootSecretName('demo'));
  using root = await connectAs(ns, 'app', { username: 'root', password });
  await root.read('/only-for-root/');
};

const assertOneOf = ({ data }: Pick<Reading, 'data'>, possible: readonly Data[], who: string): void =>
  assert.ok(
    possible.some((expected) => isDeepStrictEqual(expected, data)),
    `${who} ${JSON.stringify(data)} instead of one of ${JSON.stringify(possible)}`,
  );

/** A condition that clears by itself this quickly asks nobody for a decision. */
const DECISION_AFTER_MS = 15_000;
const REPORT_EVERY_MS = 150_000;
const STALLED_FOR_GOOD_MS = 180_000;

type Expectation = {
  readonly event?: Event;
  readonly work?: Work | undefined;
  /** Replaces the data that the work would leave. */
  readonly allowed?: readonly Data[];
};

/**
 * Waits until the cluster is healthy and the work has ended, following the plugin's advice if the cluster stops. Whenever
 * the application can read meanwhile, it must see its own data, from before or after the work.
 */
export const settle = async (life: Life, { event, work, allowed }: Expectation = {}): Promise<Result> => {
  const before = currentData(life);
  const after = work?.data ?? before;
  const deadline = performance.now() + WAIT.deadlineMs;
  let stalledSince: number | undefined;
  let reportAt = performance.now() + REPORT_EVERY_MS;
  for (;;) {
    const outcome = await assertHealthy(life)
      .then(() => work?.result() ?? 'completed')
      .catch((error: Error) => error);
    const reading = await readData(life).catch(() => undefined);
    const possible = { completed: [after], failed: [before], lost: [before, after] };
    const expected = allowed ?? possible[outcome instanceof Error ? 'lost' : outcome];
    if (reading !== undefined) assertOneOf(reading, expected, 'the application read');
    if (reading !== undefined && !(outcome instanceof Error)) {
      const { clusterID, modifiedAt: revision, data } = reading;
      const isNew = clusterID !== life.states.at(-1)?.clusterID || !isDeepStrictEqual(data, before);
      if (isNew) life.states.push({ clusterID, revision, data });
      return outcome;
    }
    if (performance.now() > deadline) assert.fail(`the cluster did not settle: ${outcome}`);
    if (performance.now() > reportAt) {
      life.log(`still waiting: ${String(outcome).slice(0, 300)}`);
      reportAt += REPORT_EVERY_MS;
    }
    const stalled = conditionOf((await life.ns.get(allKinds.etcdclusters, 'demo')) ?? {}, 'Stalled');
    stalledSince = stalled?.status === 'True' ? (stalledSince ?? performance.now()) : undefined;
    const stalledMs = performance.now() - (stalledSince ?? Number.POSITIVE_INFINITY);
    if (stalledMs > DECISION_AFTER_MS && (await followAdvice(life, event, stalled?.reason ?? '')))
      stalledSince = undefined;
    else if (stalledMs > STALLED_FOR_GOOD_MS) assert.fail(`stalled with ${stalled?.reason}: ${stalled?.message}`);
    await pause(WAIT.everyMs);
  }
};

type Offer = { readonly source: string; readonly clusterID: string | undefined; readonly revision: bigint };

/** Everything that `kubectl etcd restore` lists. Of each window, it takes both ends and the application's writes. */
const listOffers = async ({ ns, shell, states }: Life): Promise<Offer[]> => {
  const { choices, windows = [] }: ClusterRestore = JSON.parse(
    await shell.run('kubectl etcd restore demo --no-store -o json || true'),
  );
  const snapshots = await Promise.all(
    choices.map(async ({ snapshot, revision = '' }) => ({
      source: snapshot,
      clusterID: (await ns.get(allKinds.etcdsnapshots, snapshot))?.status?.clusterID,
      revision: BigInt(revision),
    })),
  );
  const { clusterID } = (await getCluster(ns, 'demo')).status ?? {};
  const revisions = windows.flatMap(({ fromRevision, toRevision }) => {
    const [from, to] = [BigInt(fromRevision), BigInt(toRevision)];
    return [from, to, ...states.map(({ revision }) => revision).filter((revision) => from < revision && revision < to)];
  });
  return [...snapshots, ...revisions.map((revision) => ({ source: `--at ${revision}`, clusterID, revision }))];
};

/** The data that a history had at a revision. One that came and went unobserved started with some earlier data. */
const dataAt = ({ states }: Life, { clusterID, revision }: Offer): readonly Data[] => {
  const history = states.filter((state) => state.clusterID === clusterID);
  const state = history.findLast((state) => state.revision <= revision) ?? history[0];
  return state === undefined ? states.map(({ data }) => data) : [state.data];
};

/** Restores one of the listed backups next to the application's data, and compares it with the data of that time. */
export const assertRestorable = async (life: Life): Promise<void> => {
  const offers = await listOffers(life);
  assert.notDeepEqual(offers, [], 'the backups are healthy, but nothing is listed as restorable');
  const withData = offers.filter((offer) => dataAt(life, offer).every((data) => Object.keys(data).length > 0));
  if (withData.length === 0) return;
  const offer = pick(life, withData);
  const target = `${PREFIXES.restored}${life.states.length}`;
  await life.shell.run(
    `kubectl etcd restore demo ${offer.source} --prefix ${PREFIXES.data} --target-prefix ${target} --yes`,
  );
  const restored = await eventually('the restored keys are read', async () => {
    using client = await connectAs(life.ns);
    return await client.read(target + PREFIXES.data);
  });
  assertOneOf(restored, dataAt(life, offer), `the restore of ${offer.source} returned`);
};

const KINDS = [
  'pods,jobs,replicasets,pvc,secrets,configmaps,services,poddisruptionbudgets,networkpolicies,certificates,issuers',
  'etcdquorums,etcdmembers,etcdcertificatesets,etcdsnapshotschedules,etcddefragpolicies',
].join();

/** A finished Job stays with its EtcdSnapshot or EtcdRestore until it expires. */
const JOB_OF_REQUEST = /^(job\.batch|pod)\/(request-|demo-((second-)?\d+|last-\w+)-(snap|test)\b)/;

/** Deletes the cluster for good, as docs/guides/deletion.md says. Requests such as EtcdSnapshots stay, and so do the stores. */
export const assertLeavesNothing = async (life: Life): Promise<void> => {
  await remove(life, 'etcdusers,etcdclusters', '--all');
  await eventually(
    "only the user's own objects are left",
    async () => {
      await remove(life, 'pvc', '-l', `${LABELS.retained}=demo`, '--wait=false');
      const left = (await life.ns.kubectl(['get', KINDS, '-o', 'name'])).trim().split('\n');
      const own = ['secret/keys', 'secret/s3', 'configmap/kube-root-ca.crt'];
      const unexpected = left.filter((name) => !own.includes(name) && !JOB_OF_REQUEST.test(name));
      if (unexpected.length > 0) notYet(unexpected.join(' '));
    },
    { deadlineMs: 180_000, everyMs: 5_000 },
  );
};
