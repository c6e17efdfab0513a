/** What a drill does to its cluster, and what the client saw during each step. */

import { DRILL_WRITE_INTERVAL_MS, type DrillSample } from '../../../api/drill.ts';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type DiskLatency, EMPTY_HISTORY, latestMemberMetrics, parseMetrics, recordSample } from '../ui/metrics.ts';
import { DrillFailure, type ScratchCluster } from './scratch-cluster.ts';

export type Measurement = { readonly longestPauseMs?: number; readonly lostWrites?: number };

export type DrillStep = {
  readonly name: string;
  /** Shown while a slow step runs. */
  readonly note?: string;
  /** The writes that the step may lose without failing. */
  readonly mayLose?: number;
  run(): Promise<Measurement>;
};

/** Continuous backup loses about a second. This leaves room for a slow store. */
const MAX_LOSS_MS = 10_000;

/** @param disk is given the 99th percentile of the slowest member */
export const drillSteps = (
  cluster: ScratchCluster,
  spec: EtcdClusterSpec,
  disk: { fsync?: DiskLatency },
): readonly DrillStep[] => {
  const { kube, metrics } = cluster.connection;
  let client = '';
  let seen = 0;

  const startClient = async (written: number): Promise<void> => {
    [client, seen] = [await cluster.startPod(['drill-client', `--written=${written}`]), 0];
  };

  /** Waits until the client has verified the data once more, and sums up what it has logged since the last call. */
  const measure = async (): Promise<Measurement> => {
    const before = Math.max(seen, (await cluster.readSamples(client)).length);
    const all = await cluster.waitFor(`Pod ${client} to write through the client Service`, async () => {
      const samples = await cluster.readSamples(client);
      return samples.length > before && samples.at(-1)?.lost !== undefined && samples;
    });
    const largest = (field: keyof DrillSample): number =>
      Math.max(...all.slice(seen).map((sample) => sample[field] ?? 0));
    const measurement = { longestPauseMs: largest('pauseMs'), lostWrites: largest('lost') };
    seen = all.length;
    return measurement;
  };

  const readFsync = async (): Promise<void> => {
    const pods = (await cluster.waitForMembers()).map(({ metadata }) => metadata.name);
    const gauges = pods.map(async (pod) => [pod, parseMetrics(await metrics(cluster.namespace, pod, {}))] as const);
    const members = latestMemberMetrics(recordSample(EMPTY_HISTORY, 0, new Map(await Promise.all(gauges))));
    const [slowest] = members.flatMap(({ logSync }) => logSync ?? []).toSorted((a, b) => b.ms - a.ms);
    if (slowest !== undefined) disk.fsync = slowest;
  };

  const findMember = async (role: 'leader' | 'follower') =>
    await cluster.waitFor(`a ${role}`, async () => {
      const pods = await cluster.waitForMembers();
      const leader = (await kube.get(cluster.ref(resources.etcdquorums)))?.status?.leader;
      return (
        leader !== undefined && pods.find(({ metadata }) => metadata.name.startsWith(leader) === (role === 'leader'))
      );
    });

  return [
    {
      name: 'create a cluster',
      run: async () => {
        await cluster.create(spec);
        await cluster.waitForMembers();
        return {};
      },
    },
    {
      name: 'back up and test the backup',
      run: async () => {
        await startClient(0);
        // Retention depends on this, and would fail only days later.
        await cluster.deleteFromStore('one object');
        await cluster.waitFor('a snapshot, its restore test and the archive', async () => {
          const health = await cluster.condition('BackupHealthy');
          if (health?.status === 'False' && !hasTrait(health.reason, 'backupPending')) throw new DrillFailure(health);
          const { backups } = (await kube.get(cluster.ref(resources.etcdclusters)))?.status ?? {};
          return health?.status === 'True' && backups?.lastProofResult === 'Passed';
        });
        const measurement = await measure();
        // Some API servers cannot reach Pods, which does not affect the operator.
        await readFsync().catch(() => undefined);
        return measurement;
      },
    },
    {
      name: 'kill the leader',
      run: async () => {
        await cluster.crash(await findMember('leader'));
        await cluster.waitForMembers();
        return measure();
      },
    },
    {
      name: 'destroy a volume',
      run: async () => {
        const pod = await findMember('follower');
        await kube.delete(cluster.ref(resources.persistentvolumeclaims, pod.metadata.name));
        await cluster.deletePod(pod.metadata.name);
        await cluster.waitForMembers([pod]);
        return measure();
      },
    },
    {
      name: 'restart every member',
      run: async () => {
        const pods = await cluster.waitForMembers();
        const annotations = { [ANNOTATIONS.restartedAt]: 'drill' };
        await kube.mergePatch(cluster.ref(resources.etcdclusters), { metadata: { annotations } });
        await cluster.waitForMembers(pods);
        return measure();
      },
    },
    {
      name: 'lose everything and restore',
      note: 'the restore first waits about 75 s, to be sure that the original has stopped',
      mayLose: MAX_LOSS_MS / DRILL_WRITE_INTERVAL_MS,
      run: async () => {
        await cluster.destroy();
        const { written } = await cluster.waitFor("the client's log", async () =>
          (await cluster.readSamples(client)).at(-1),
        );
        await cluster.deletePod(client);
        await cluster.create({ ...spec, ...(spec.backup && { backup: { ...spec.backup, ifExists: 'Restore' } }) });
        await startClient(written);
        const { longestPauseMs: _, ...loss } = await measure();
        return loss;
      },
    },
  ];
};
