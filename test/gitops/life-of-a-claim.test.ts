/** The life of a claim in a git repository. Each step is a commit, and Argo CD shows what became of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { clusterIn, etcdCluster, OLDER_VERSION, podsOf, VERSION } from '../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/eventually.ts';
import { type Identity, oneCluster } from '../e2e/identity.ts';
import { connected, explained, namespaceGone, type Place, placeIn } from '../e2e/place.ts';
import { signalEtcd } from '../e2e/volume.ts';
import { openRepository, type Repository } from './repository.ts';

/** A fixed name, so that you can watch the claim: `kubectl get etcdclusters -n try-gitops --watch`. */
const NAMESPACE = 'try-gitops';

test('a claim lives by commits alone, and Argo CD shows the health of each step', async (t) => {
  const place = placeIn(await connected(), NAMESPACE);
  await cleared(place);
  await place.kube.create(resources.namespaces, { metadata: { name: NAMESPACE } });
  const repository = await openRepository(place, 'life-of-a-claim');
  try {
    await explained(
      place,
      life(place, repository, (line) => t.diagnostic(line)),
    );
  } finally {
    await repository.remove();
    await cleared(place);
  }
});

const cleared = async (place: Place): Promise<void> => {
  await place.kube.delete({ resource: resources.namespaces, name: place.namespace });
  await namespaceGone(place, 120_000);
};

/** The health in Argo CD, and what the claim's status says about its members and their version. */
type Wanted = { readonly health: string; readonly is: string };

const healthy = (members: number, version = VERSION): Wanted => ({
  health: 'Healthy',
  is: `${members}/${members} ${version}`,
});

const life = async (place: Place, repository: Repository, tell: (line: string) => void): Promise<void> => {
  const commit = (message: string, spec: Partial<EtcdClusterSpec>): Promise<string> =>
    repository.commit({ 'demo.yaml': stringify(etcdCluster('demo', spec)) }, message);
  let was: Wanted = { health: 'Healthy', is: 'absent' };

  /** Commits a claim, waits for what is wanted, and checks the healths on the way. Returns the message of the last one. */
  const step = async (message: string, spec: Partial<EtcdClusterSpec>, wanted: Wanted): Promise<string> => {
    const began = performance.now();
    await repository.synced(await commit(message, spec));
    const { healths, last } = await reached(place, repository, wanted);
    const shown = `${message}: ${healths.join(', ')}`;
    tell(`${shown}, after ${((performance.now() - began) / 1000).toFixed(1)} s`);
    // Argo CD may show the health from before the commit until it has read the claim again.
    const [first = '', ...others] = healths;
    assert.ok([was.health, 'Progressing', wanted.health].includes(first), shown);
    assert.ok(
      others.every((health) => ['Progressing', wanted.health].includes(health)),
      shown,
    );
    if (was.is !== wanted.is) assert.ok(healths.includes('Progressing'), shown);
    was = wanted;
    return last;
  };

  await step('Create a cluster of one member', { replicas: 1, version: OLDER_VERSION }, healthy(1, OLDER_VERSION));
  await step('Grow it to three', { version: OLDER_VERSION }, healthy(3, OLDER_VERSION));
  await step(`Upgrade it to ${VERSION}`, {}, healthy(3));
  const before = await oneCluster(place, 'demo', 3);

  const refusal = await repository.refused(await commit('Ask for thirty members', { replicas: 30 }));
  assert.match(refusal, /spec\.replicas must be 0 to 9/);
  assert.equal((await repository.observed()).health, 'Healthy', 'the claim that runs has not changed');

  const unreachable = { ...healthy(3), health: 'Degraded' };
  const why = await step('Ask for a version that cannot be reached', { version: '3.4.0' }, unreachable);
  assert.match(why, /minor versions go down one at a time; set version to 3\.5\.x or stay at 3\.6\.x/);
  await step('Correct the version', {}, healthy(3));
  assert.deepEqual(await oneCluster(place, 'demo', 3), before, 'no refused commit has changed the cluster');

  await step('Pause it', { replicas: 0 }, { health: 'Suspended', is: `0/0 ${VERSION}` });
  await step('Resume it', {}, healthy(3));
  const after = await oneCluster(place, 'demo', 3);
  assert.deepEqual(idsOf(after), idsOf(before), 'the same members are back');

  const hanging = (await podsOf(place, 'demo')).slice(1);
  for (const { metadata } of hanging) await signalEtcd(metadata, 'SIGSTOP');
  const outage = await eventually('Argo CD shows the outage', async () => {
    const { health, message } = await repository.observed();
    return health === 'Degraded' ? message : notYet(`${health}`);
  });
  tell(`two of three members hang: ${outage}`);
  assert.match(outage, /1 of 3 voters answer, 2 are needed/);
  // The kubelet may have restarted one by now.
  for (const { metadata } of hanging) await signalEtcd(metadata, 'SIGCONT').catch(() => undefined);
  await reached(place, repository, healthy(3));

  await repository.synced(await repository.commit({ 'demo.yaml': undefined }, 'Remove its file by mistake'));
  await claimGone(place);
  await repository.synced(await repository.revert());
  await reached(place, repository, healthy(3));
  assert.deepEqual(
    idsOf(await oneCluster(place, 'demo', 3)),
    idsOf(before),
    'the reverted commit brings the cluster back',
  );

  await step('Let its data end with it', { storage: { size: '1Gi', retainFor: '0h' } }, healthy(3));
  await repository.synced(await repository.commit({ 'demo.yaml': undefined }, 'Remove it for good'));
  await claimGone(place);
  await eventually('its volumes are gone', async () => {
    const left = await place.list(resources.persistentvolumeclaims, '');
    if (left.length > 0) notYet(left.map(({ metadata }) => metadata.name).join(', '));
  });
};

const claimGone = (place: Place): Promise<void> =>
  eventually(
    'the claim is gone',
    async () => {
      if ((await place.get(resources.etcdclusters, 'demo')) !== undefined) notYet('it is still there');
    },
    { deadlineMs: 180_000 },
  );

const idsOf = ({ clusterID, members }: Identity): string[] => [clusterID, ...[...members.values()].toSorted()];

/** Waits until the claim is as wanted. Returns the healths that Argo CD has shown one after another, and the message of the last. */
const reached = async (
  place: Place,
  repository: Repository,
  wanted: Wanted,
): Promise<{ healths: string[]; last: string }> => {
  const healths: string[] = [];
  const last = await eventually(
    `Argo CD shows ${wanted.health} for ${wanted.is}`,
    async () => {
      const { status } = await clusterIn(place, 'demo');
      const { health = 'none', message } = await repository.observed();
      if (health !== healths.at(-1)) healths.push(health);
      const is = `${status?.members} ${status?.version}`;
      return health === wanted.health && is === wanted.is ? message : notYet(`${is}, ${healths.join(', ')}`);
    },
    { deadlineMs: 180_000 },
  );
  return { healths, last };
};
