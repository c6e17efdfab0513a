/** Crash tests in which a cluster returns to service with data that may be older than its own backups. */

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { explain } from '../../../kubectl/commands/explain/command.ts';
import { runAs } from '../../../kubectl/commands/user.fixture.ts';
import { VELERO_LABEL } from '../../../runtime/core/cluster/recreated.ts';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { restoreNamespace } from '../deletion/copies.ts';
import { KEY, URI } from '../restore/seeding.crashes.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { condition } from '../support/observe.ts';
import { createStatefulSet, routedPods, TAKEOVER, urlOf } from '../takeover/old-stateful-set.ts';

const backup = { schedule: '0 2 * * *', destination: { pvc: { claimName: 'backups' } } };
const DOWN = 'Unreachable: list: connection refused';

const reportEnd = (harness: Harness, revision: string, clusterID = harness.quorum?.status?.clusterID ?? '') => ({
  message: `the backups end at revision ${revision}`,
  source: { clusterID, revision },
});

/** Leaves a cluster and its backups at revision 3, and the backup tool's copies of its volumes at revision 2. */
const backedUp =
  (spec: Record<string, unknown> = {}) =>
  async (harness: Harness): Promise<void> => {
    harness.apply({ replicas: 1, backup, ...spec });
    await harness.settled();
    await harness.put('key', 'older');
    await harness.advance(1_000);
    for (const { metadata } of harness.volumes) harness.etcd.copyDisk(metadata.uid, `saved-${metadata.name}`);
    await harness.put('key', 'newer');
    await harness.advance(1_000);
    harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), URI);
    harness.kubelet.setSearchResult(reportEnd(harness, '3'));
  };

type Age = 'older' | 'current';

/** Recreates the first volumes, one for each age. */
const recreateVolumes = (harness: Harness, ages: readonly Age[]): void => {
  const resource = resources.persistentvolumeclaims;
  for (const [i, { metadata, spec }] of harness.volumes.slice(0, ages.length).entries()) {
    const { name, namespace, labels, annotations, uid } = metadata;
    const isOlder = ages[i] === 'older';
    if (!isOlder) harness.etcd.copyDisk(uid, `saved-${name}`);
    harness.store.forceRemove({ resource, namespace, name });
    const saved = { ...annotations, ...(isOlder ? { [ANNOTATIONS.revisionFloor]: '1' } : {}) };
    const copy = {
      metadata: { name, namespace, labels, annotations: saved },
      spec: { ...spec, volumeName: undefined },
    };
    const created = harness.store.create(resource, JSON.parse(JSON.stringify(copy)) as Obj, 'backup');
    harness.etcd.copyDisk(`saved-${name}`, created.metadata.uid);
  }
  harness.etcd.rollBackTo(harness.volumes.map(({ metadata }) => metadata.uid));
};

const restore = async (harness: Harness, ages: readonly Age[], options = {}): Promise<void> => {
  await restoreNamespace(harness, { from: NAMESPACE, ...options });
  recreateVolumes(harness, ages);
};

const pause = async (harness: Harness): Promise<void> => {
  harness.edit({ replicas: 0 });
  await harness.until(({ pods }) => pods.length === 0, 'the members have stopped');
};

const losePods = async (harness: Harness): Promise<void> => {
  for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
  await harness.advance(10_000);
  await harness.settled();
};

/** Each way to take a cluster out of service. It returns the action that brings the cluster back. */
const STOPS: Readonly<Record<string, (harness: Harness) => Promise<() => void>>> = {
  paused: async (harness) => {
    const { replicas } = harness.etcdCluster?.spec ?? {};
    await pause(harness);
    await harness.advance(1_000);
    return () => harness.edit({ replicas });
  },
  retained: async (harness) => {
    const { replicas } = harness.etcdCluster?.spec ?? {};
    harness.remove(resources.etcdclusters, CLUSTER);
    await harness.until(({ members, pods }) => members.length + pods.length === 0, 'only the volumes remain');
    return () => harness.apply({ replicas, backup });
  },
};

/** Leaves the volumes as an earlier release did. */
const forgetStop = (harness: Harness): void => {
  for (const { metadata } of harness.volumes) {
    harness.change(resources.persistentvolumeclaims, metadata.name, ({ metadata: { annotations } }) => {
      delete annotations?.[ANNOTATIONS.stoppedAt];
    });
  }
};

/** Another site has restored the backups and gone on. */
const moveElsewhere = (harness: Harness): void =>
  harness.kubelet.setSearchResult(reportEnd(harness, '20000000003', 'b2'));

const isOpen = ({ pods }: Harness): boolean =>
  pods.some(({ metadata }) => metadata.labels?.[LABELS.role] === ROLE_VOTER);

const awaitDecision = async (harness: Harness): Promise<void> => {
  const opened = harness.steps.get('OpenToClients');
  const listening: string[] = [];
  const stopWatching = harness.store.onChange(({ type, object }) => {
    const { kind, metadata } = object as Stored<Pod>;
    if (
      type === 'ADDED' &&
      kind === 'Pod' &&
      /^listen-client.*0\.0\.0\.0/m.test(metadata.annotations?.[ANNOTATIONS.config] ?? '')
    )
      listening.push(metadata.name);
  });
  await harness.until((now) => condition(now, 'Stalled')?.reason === 'BackupExists', 'a decision is due', 60_000);
  await harness.advance(60_000);
  stopWatching();
  assert.deepEqual(listening, [], 'clients could connect to these members by name');
  assert.deepEqual([harness.steps.get('OpenToClients'), isOpen(harness)], [opened, false]);
  assert.deepEqual(harness.pods, [], 'the headless Service would resolve to them');
  assert.equal(condition(harness, 'Available')?.status, 'False');
};

const serves =
  (value: string) =>
  async (harness: Harness): Promise<void> => {
    assert.equal(await harness.read('key'), value);
    await harness.put('other', 'accepted');
    assert.equal(harness.get(resources.pods, `${CLUSTER}-backup-search`), undefined);
  };

const takeBackups = async (harness: Harness): Promise<void> => {
  harness.restore('newest', KEY);
  await harness.until(({ restores, quorum }) => {
    assert.notEqual(quorum?.status?.phase, 'QuorumLost');
    return restores[0]?.status?.phase === 'Complete';
  }, 'the backup is restored');
  await harness.settled();
};

const keepVolumes = async (harness: Harness): Promise<void> => {
  harness.edit({ backup: { ifExists: 'Ignore' } });
  await harness.until((now) => isOpen(now) && now.quorum?.status?.writesBlockedAt === undefined, 'they serve');
  await harness.settled();
};

const advice = async (harness: Harness): Promise<string> =>
  (await runAs(harness, explain, { name: CLUSTER }, { now: harness.clock.now })).output.replace(/\s+/g, ' ');

/** A test in which the volumes serve although the store is down. */
const needsNoStore = (
  name: string,
  spec: Record<string, unknown>,
  run: CrashTest['run'],
  value: string,
): CrashTest => ({
  name,
  skipCrashes: true,
  setup: backedUp(spec),
  run: async (harness) => {
    harness.kubelet.setSearchResult(DOWN);
    const searches = harness.steps.get('StartSearch');
    await run(harness);
    await harness.settled();
    assert.equal(harness.steps.get('StartSearch'), searches);
  },
  verify: serves(value),
});

export const crashTests: readonly CrashTest[] = [
  {
    name: 'serves no client from a recreated volume that is older than the backups, and restores those on request',
    skipCrashes: true,
    setup: backedUp(),
    run: async (harness) => {
      await restore(harness, ['older']);
      await awaitDecision(harness);
      await assert.rejects(harness.put('key', 'forked'));
      assert.match(await advice(harness), /at revision 2, but .* revision 3.* etcd restore demo .* to Ignore/);
      await takeBackups(harness);
    },
    verify: serves('newer'),
  },
  {
    name: 'keeps the members of older volumes stopped although an earlier recovery is still in the spec',
    skipCrashes: true,
    setup: backedUp(),
    run: async (harness) => {
      await restore(harness, ['older']);
      harness.edit({ recovery: { survivor: `${CLUSTER}-0`, clusterID: 'a1', acceptDataLoss: true } });
      await awaitDecision(harness);
      await keepVolumes(harness);
    },
    verify: serves('older'),
  },
  {
    name: 'serves an older volume once the user keeps it',
    setup: backedUp(),
    run: async (harness) => {
      await restore(harness, ['older']);
      await awaitDecision(harness);
      await keepVolumes(harness);
    },
    verify: serves('older'),
  },
  {
    name: 'serves three older volumes once the user keeps them, also if their Pods were restored with them',
    skipCrashes: true,
    setup: backedUp({ replicas: 3, backup: { ...backup, ifExists: 'Restore' } }),
    run: async (harness) => {
      await restore(harness, ['older', 'older', 'older'], { withPods: true });
      await awaitDecision(harness);
      harness.edit({ suspend: true });
      await awaitDecision(harness);
      await assert.rejects(harness.put('key', 'forked'));
      harness.edit({ suspend: false });
      await keepVolumes(harness);
    },
    verify: serves('older'),
  },
  {
    name: 'holds older volumes of etcd 3.5 back without blocking writes',
    skipCrashes: true,
    setup: backedUp({ replicas: 3, version: '3.5.35' }),
    run: async (harness) => {
      await restore(harness, ['older', 'older', 'older']);
      await awaitDecision(harness);
      await takeBackups(harness);
      assert.equal(harness.steps.get('BlockWrites'), undefined);
    },
    verify: serves('newer'),
  },
  {
    name: 'compares volumes that were recreated under a paused cluster once it resumes, and again after a failed restore',
    skipCrashes: true,
    setup: backedUp(),
    run: async (harness) => {
      await pause(harness);
      recreateVolumes(harness, ['older']);
      await harness.advance(10_000);
      assert.deepEqual([harness.quorum?.status?.phase, harness.pods], ['Paused', []]);
      harness.edit({ replicas: 1 });
      await awaitDecision(harness);
      harness.kubelet.failFetch(URI, 'SnapshotDamaged: another hash');
      harness.restore('damaged', KEY);
      await harness.until(({ restores }) => restores[0]?.status?.phase === 'Failed', 'the restore has failed');
      await awaitDecision(harness);
      await keepVolumes(harness);
      // The controller, which saw the original at a higher revision, must not hold that against the next start.
      harness.remove(resources.pods, harness.podOf(0).metadata.name);
      await harness.advance(10_000);
      await harness.settled();
    },
    verify: serves('older'),
  },
  {
    name: 'holds back volumes whose data a restore has since replaced, according to the second store',
    skipCrashes: true,
    setup: backedUp({ backup: { ...backup, second: { destination: { pvc: { claimName: 'copies' } } } } }),
    run: async (harness) => {
      harness.kubelet.setSearchResult(reportEnd(harness, '3'), reportEnd(harness, '1000000003', 'b2'));
      await restore(harness, ['current']);
      await awaitDecision(harness);
      await takeBackups(harness);
    },
    verify: serves('newer'),
  },
  {
    name: 'serves recreated volumes that have reached the backups, and does not compare them again when their Pods are lost',
    skipCrashes: true,
    setup: backedUp({ replicas: 3 }),
    run: async (harness) => {
      await restore(harness, ['current', 'current', 'older']);
      await harness.settled();
      harness.kubelet.setSearchResult(DOWN);
      harness.edit({ backup: { ifExists: 'Wait' } });
      await losePods(harness);
    },
    verify: serves('newer'),
  },
  {
    name: 'starts no member on recreated volumes while the store is down, and continues once it responds',
    skipCrashes: true,
    setup: backedUp(),
    run: async (harness) => {
      const behind = reportEnd(harness, '2');
      harness.kubelet.setSearchResult(DOWN);
      await restore(harness, ['current']);
      await harness.until((now) => condition(now, 'Degraded')?.reason === 'StoreUnreachable', 'the search has failed');
      const reported = new Set<string | undefined>();
      const starts = harness.kubelet.starts.length;
      harness.store.onChange(() => reported.add(condition(harness, 'Degraded')?.message));
      await harness.advance(60_000);
      assert.deepEqual([reported.size, harness.kubelet.starts.length], [1, starts]);
      assert.match(await advice(harness), /fix the store or Secret .* only to keep the existing data/);
      harness.kubelet.setSearchResult(behind);
      await harness.settled();
    },
    verify: serves('newer'),
  },
  {
    name: 'ends the search for newer backups if the user keeps the volumes meanwhile',
    skipCrashes: true,
    setup: backedUp(),
    run: async (harness) => {
      harness.kubelet.holdSeedPods(/-backup-search$/);
      await restore(harness, ['older']);
      await harness.until(({ quorum }) => quorum?.status?.phase === 'Resuming', 'the search runs');
      await harness.advance(10_000);
      assert.deepEqual([condition(harness, 'Degraded')?.status, isOpen(harness)], ['False', false]);
      await keepVolumes(harness);
    },
    verify: serves('older'),
  },
  {
    name: "recognizes the recreated volumes of an earlier release by Velero's label, unless they serve already",
    skipCrashes: true,
    setup: backedUp(),
    run: async (harness) => {
      const fromEarlierRelease = (): void =>
        harness.change(resources.persistentvolumeclaims, harness.podOf(0).metadata.name, ({ metadata }) => {
          delete metadata.annotations?.[ANNOTATIONS.servedUID];
          metadata.labels = { ...metadata.labels, [VELERO_LABEL]: 'r' };
        });
      const searches = harness.steps.get('StartSearch');
      fromEarlierRelease();
      await harness.advance(10_000);
      const { annotations, uid } = harness.volumes[0]?.metadata ?? assert.fail();
      assert.deepEqual([annotations?.[ANNOTATIONS.servedUID], harness.steps.get('StartSearch')], [uid, searches]);
      fromEarlierRelease();
      await restore(harness, ['older']);
      await awaitDecision(harness);
      await keepVolumes(harness);
    },
    verify: serves('older'),
  },
  needsNoStore(
    'serves recreated volumes without reading the store if ifExists is Ignore',
    { backup: { ...backup, ifExists: 'Ignore' } },
    (harness) => restore(harness, ['older']),
    'older',
  ),
  needsNoStore('reads no store to give a running cluster its lost Pods', { replicas: 3 }, losePods, 'newer'),
  needsNoStore(
    'reads no store for one recreated volume of three',
    { replicas: 3 },
    async (harness) => {
      harness.crashFor(10_000);
      for (const { metadata } of harness.pods)
        harness.store.forceRemove({ resource: resources.pods, namespace: NAMESPACE, name: metadata.name });
      await harness.advance(1_000);
      recreateVolumes(harness, ['current']);
      await harness.advance(20_000);
    },
    'newer',
  ),
  ...Object.entries(STOPS).flatMap(([kind, stop]): CrashTest[] => [
    {
      name: `serves no client from ${kind} volumes after the cluster has moved elsewhere, until the user keeps them`,
      setup: backedUp({ backup: { ...backup, ifExists: 'Restore' } }),
      run: async (harness) => {
        const start = await stop(harness);
        moveElsewhere(harness);
        start();
        await awaitDecision(harness);
        await assert.rejects(harness.put('key', 'forked'));
        await keepVolumes(harness);
      },
      verify: serves('newer'),
    },
    {
      name: `serves ${kind} volumes whose backups end at their own revision, and then needs no store for lost Pods`,
      skipCrashes: true,
      setup: backedUp({ replicas: 3 }),
      run: async (harness) => {
        const start = await stop(harness);
        const searches = harness.steps.get('StartSearch') ?? 0;
        start();
        await harness.until(isOpen, 'the members serve');
        await harness.settled();
        harness.kubelet.setSearchResult(DOWN);
        await losePods(harness);
        assert.deepEqual(
          [harness.steps.get('StartSearch'), harness.steps.get('BlockWrites')],
          [searches + 1, undefined],
        );
      },
      verify: serves('newer'),
    },
    {
      name: `starts no member on ${kind} volumes while the store is down, until the user does without it`,
      skipCrashes: true,
      setup: backedUp(),
      run: async (harness) => {
        const start = await stop(harness);
        harness.kubelet.setSearchResult(DOWN);
        const starts = harness.kubelet.starts.length;
        start();
        await harness.advance(60_000);
        const { reason, message = '' } = condition(harness, 'Degraded') ?? {};
        assert.deepEqual([reason, harness.kubelet.starts.length], ['StoreUnreachable', starts]);
        assert.match(message, /set spec\.backup\.ifExists to Ignore/);
        await keepVolumes(harness);
      },
      verify: serves('newer'),
    },
  ]),
  {
    name: 'compares the volumes of a cluster that an earlier release has paused, although its EtcdQuorum is lost',
    skipCrashes: true,
    setup: backedUp(),
    run: async (harness) => {
      await pause(harness);
      await harness.advance(1_000);
      forgetStop(harness);
      await harness.advance(1_000);
      moveElsewhere(harness);
      harness.edit({ replicas: 1 });
      await awaitDecision(harness);
      harness.remove(resources.etcdquorums, CLUSTER);
      await harness.advance(10_000);
      await awaitDecision(harness);
      await takeBackups(harness);
    },
    verify: serves('newer'),
  },
  {
    name: 'searches again after every pause, also if the cluster has not served in between',
    skipCrashes: true,
    setup: backedUp(),
    run: async (harness) => {
      await pause(harness);
      await harness.advance(1_000);
      const searches = harness.steps.get('EndSearch') ?? 0;
      harness.edit({ replicas: 1 });
      await harness.until(({ steps }) => (steps.get('EndSearch') ?? 0) > searches, 'the backups have been read');
      const opened = harness.steps.get('OpenToClients');
      await pause(harness);
      await harness.advance(10_000);
      assert.equal(harness.steps.get('OpenToClients'), opened);
      moveElsewhere(harness);
      harness.edit({ replicas: 1 });
      await awaitDecision(harness);
      await keepVolumes(harness);
    },
    verify: serves('newer'),
  },
  {
    name: 'compares orphaned volumes whose Pods are gone',
    skipCrashes: true,
    setup: backedUp(),
    run: async (harness) => {
      moveElsewhere(harness);
      await restore(harness, []);
      await awaitDecision(harness);
      await keepVolumes(harness);
    },
    verify: serves('newer'),
  },
  {
    name: 'does not adopt a StatefulSet that is behind the backups, even if its revision then rises, until the user keeps it',
    setup: createStatefulSet,
    run: async (harness) => {
      const { clusterId = '' } = await harness.etcd.clients.dial({ url: urlOf('mydb-0') }).status();
      harness.kubelet.setSearchResult(reportEnd(harness, '3', clusterId));
      harness.apply({ takeover: { ...TAKEOVER, clusterID: clusterId }, backup });
      await harness.until((now) => condition(now, 'Stalled')?.reason === 'BackupExists', 'a decision is due');
      await harness.etcd.clients.dial({ url: urlOf('mydb-0') }).put('key', Buffer.from('forked'));
      await harness.advance(600_000);
      assert.deepEqual([routedPods(harness), harness.quorum?.status?.takingOver], [[], undefined]);
      assert.match(condition(harness, 'Stalled')?.message ?? '', /remove spec\.takeover .* to Restore\. .* to Ignore/);
      harness.edit({ backup: { ifExists: 'Ignore' } });
      await harness.until((now) => routedPods(now).length === 3, 'the members are adopted');
      // No snapshot controller runs here.
      harness.edit({ backup: null });
      await harness.settled();
    },
    verify: (harness) => assert.equal(harness.quorum?.status?.takingOver?.inPlace, true),
  },
  {
    name: 'adopts a StatefulSet that has reached the backups, once the store responds',
    skipCrashes: true,
    setup: createStatefulSet,
    run: async (harness) => {
      const { clusterId = '' } = await harness.etcd.clients.dial({ url: urlOf('mydb-0') }).status();
      harness.kubelet.setSearchResult(DOWN);
      harness.apply({ takeover: { ...TAKEOVER, clusterID: clusterId }, backup });
      await harness.advance(60_000);
      const { reason, message = '' } = condition(harness, 'Ready') ?? {};
      assert.deepEqual([reason, routedPods(harness)], ['StoreUnreachable', []]);
      assert.match(message, /set spec\.backup\.ifExists to Ignore/);
      harness.kubelet.setSearchResult(reportEnd(harness, '2', clusterId));
      await harness.until((now) => routedPods(now).length === 3, 'the members are adopted');
      harness.edit({ backup: null });
      await harness.settled();
    },
    verify: (harness) => assert.equal(harness.quorum?.status?.takingOver?.inPlace, true),
  },
];
