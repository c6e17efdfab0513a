/**
 * Random walks: injects faults in random order while the controller may crash at any write, and then clears them all.
 * The simulated cluster must never reach a forbidden state, and must converge on its spec afterwards.
 */
import type { Observed } from '../../../runtime/core/cluster/observed.ts';
import { classify, isHealthyVoter } from '../../../runtime/core/cluster/state.ts';
import { plan } from '../../../runtime/core/plan.ts';
import { randomFrom } from '../../tools/random.ts';
import { assertSafeState } from './forbidden-states.ts';
import {
  applyCluster,
  deleteEtcdCluster,
  injectForeignDisk,
  observe,
  reconcile,
  restartContainer,
  run,
  turn,
  turnCollector,
  turnCrossplane,
  turnEtcd,
  turnKubelet,
} from './simulate.ts';
import { emptySimulation, type Simulation, Violation } from './simulation.ts';

type WalkContext = { readonly w: Simulation; readonly roll: () => number; readonly log: string[]; lossy: boolean };

const pick = <T>(random: () => number, values: readonly T[]): T | undefined =>
  values[Math.floor(random() * values.length)];

const canLoseMember = (sim: Simulation): boolean => {
  const s = classify(observe(sim));
  return (
    (s.clusterID === undefined && sim.etcd.every(({ leader, foreign }) => foreign || leader === undefined)) ||
    (s.observed.membership.known &&
      s.quorum?.status.operation === undefined &&
      s.occupied.length > 2 &&
      s.occupied.every((slot) => isHealthyVoter(slot)) &&
      s.observed.membership.value.members.length === s.occupied.length)
  );
};

/** The faults to inject. Those that can destroy data are injected only if the cluster can tolerate losing a member. */
const FAULTS: readonly {
  readonly name: string;
  readonly preservesData: boolean;
  readonly inject: (walk: WalkContext) => unknown;
}[] = [
  {
    name: 'resize',
    preservesData: true,
    inject: ({ w: sim, roll: random }) => {
      if (sim.etcdCluster === undefined) return;
      // A cluster that bootstrapped just before its medium was edited keeps the previous medium.
      const media = [sim.etcdCluster.shape.medium, sim.quorum?.spec.medium];
      const sizes = media.includes('Memory') ? [1, 3, 5] : [0, 1, 2, 3, 4, 5];
      sim.etcdCluster.replicas = pick(random, sizes) ?? 3;
    },
  },
  {
    name: 'change medium',
    preservesData: true,
    inject: ({ w: sim }) => {
      // The API server rejects this edit once the EtcdCluster has a cluster ID.
      if (sim.etcdCluster === undefined || sim.etcdCluster.clusterID !== undefined || sim.etcdCluster.replicas === 0)
        return;
      const medium = sim.etcdCluster.shape.medium === 'Memory' ? '' : 'Memory';
      sim.etcdCluster.shape = { ...sim.etcdCluster.shape, medium };
    },
  },
  {
    name: 'options',
    preservesData: true,
    inject: ({ w: sim, roll: random }) =>
      sim.etcdCluster !== undefined &&
      applyCluster(sim, sim.etcdCluster.replicas, { options: { snapshotCount: 10_000 + Math.floor(random() * 5) } }),
  },
  {
    name: 'template',
    preservesData: true,
    inject: ({ w: sim, roll: random }) =>
      sim.etcdCluster !== undefined &&
      applyCluster(sim, sim.etcdCluster.replicas, { template: String(Math.floor(random() * 4)) }),
  },
  {
    name: 'delete member',
    preservesData: true,
    inject: ({ w: sim, roll: random }) => {
      const member = pick(random, sim.members);
      if (member?.hasFinalizer === true) member.deleting = true;
      else if (member !== undefined) sim.members = sim.members.filter((other) => other !== member);
    },
  },
  {
    name: 'restart container',
    preservesData: true,
    inject: ({ w: sim, roll: random }) => restartContainer(sim, pick(random, sim.members)?.name ?? ''),
  },
  {
    name: 'delete quorum',
    preservesData: true,
    inject: ({ w: sim }) => {
      sim.quorum = undefined;
    },
  },
  {
    name: 'member removed with etcdctl',
    preservesData: false,
    inject: ({ w: sim, roll: random }) => {
      const [etcd] = sim.etcd.filter(({ foreign, leader }) => !foreign && leader !== undefined);
      const victim = pick(random, etcd?.members.filter(({ id }) => id !== etcd.leader) ?? []);
      if (etcd !== undefined && classify(observe(sim)).clusterID !== undefined) {
        etcd.members = etcd.members.filter((member) => member !== victim);
      }
    },
  },
  {
    name: 'EtcdCluster unreadable',
    preservesData: true,
    inject: ({ w: sim }) => {
      sim.unreadable.etcdCluster = !sim.unreadable.etcdCluster;
    },
  },
  {
    name: 'namespace unreadable',
    preservesData: true,
    inject: ({ w: sim }) => {
      sim.unreadable.namespace = !sim.unreadable.namespace;
    },
  },
  {
    name: 'etcd unreachable',
    preservesData: true,
    inject: ({ w: sim }) => {
      sim.unreadable.etcd = !sim.unreadable.etcd;
    },
  },
  {
    name: 'unreachable',
    preservesData: true,
    inject: ({ w: sim, roll: random }) => {
      const pod = pick(random, sim.pods);
      if (pod !== undefined) pod.unreachable = !pod.unreachable;
    },
  },
  {
    name: 'Crossplane stops or starts',
    preservesData: true,
    inject: ({ w: sim }) => {
      sim.composing = !sim.composing;
    },
  },
  {
    name: 'Pods rejected',
    preservesData: true,
    inject: ({ w: sim }) => {
      sim.podRejection = sim.podRejection === undefined ? 'exceeded quota' : undefined;
    },
  },
  {
    name: 'unschedulable',
    preservesData: true,
    inject: ({ w: sim }) => {
      sim.unschedulable = sim.unschedulable === undefined ? '0/3 nodes' : undefined;
    },
  },
  {
    name: 'no volumes',
    preservesData: true,
    inject: ({ w: sim }) => {
      sim.unprovisioned = sim.unprovisioned === undefined ? 'no class' : undefined;
    },
  },
  {
    name: 'delete pod',
    preservesData: false,
    inject: ({ w: sim, roll: random }) => {
      const pod = pick(random, sim.pods);
      if (pod !== undefined) pod.deleting = true;
    },
  },
  {
    name: 'pod fails',
    preservesData: false,
    inject: ({ w: sim, roll: random }) => {
      const pod = pick(random, sim.pods);
      if (pod === undefined) return;
      restartContainer(sim, pod.member);
      pod.phase = 'Failed';
      pod.container.running = false;
      pod.ready = false;
    },
  },
  {
    name: 'node lost',
    preservesData: false,
    inject: ({ w: sim, roll: random }) => {
      const pod = pick(random, sim.pods);
      if (pod === undefined) return;
      pod.lost = true;
      pod.ready = false;
      pod.deleting = random() < 0.5;
    },
  },
  {
    name: 'delete volume',
    preservesData: false,
    inject: ({ w: sim, roll: random }) => {
      const volume = pick(random, sim.volumes);
      if (volume !== undefined) volume.deleting = true;
    },
  },
  {
    name: 'wipe',
    preservesData: false,
    inject: ({ w: sim, roll: random }) => {
      const volume = pick(random, sim.volumes);
      if (volume === undefined) return;
      volume.disk = undefined;
      restartContainer(sim, volume.member);
    },
  },
  {
    name: 'foreign disk',
    preservesData: false,
    inject: ({ w: sim, roll: random }) => {
      const volume = pick(random, sim.volumes);
      // Before bootstrap, the controller has no cluster ID to compare against.
      if (volume?.memberID === undefined) return;
      restartContainer(sim, volume.member);
      injectForeignDisk(sim, volume.member);
    },
  },
];

const LIFECYCLE_EVENTS: readonly { readonly name: string; readonly inject: (walk: WalkContext) => unknown }[] = [
  { name: 'EtcdCluster deleted in the background', inject: ({ w: sim }) => deleteEtcdCluster(sim, 'background') },
  { name: 'EtcdCluster deleted in the foreground', inject: ({ w: sim }) => deleteEtcdCluster(sim, 'foreground') },
  { name: 'EtcdCluster orphaned', inject: ({ w: sim }) => deleteEtcdCluster(sim, 'orphan') },
  {
    name: 'namespace deleted',
    inject: ({ w: sim }) => {
      sim.namespaceTerminating = true;
    },
  },
  {
    name: 'EtcdCluster applied',
    inject: ({ w: sim, roll: random }) =>
      sim.etcdCluster === undefined && !sim.namespaceTerminating
        ? applyCluster(sim, pick(random, [1, 3, 5]) ?? 3, { retainFor: pick(random, RETENTIONS) })
        : undefined,
  },
];

const clearFaults = (sim: Simulation): void => {
  sim.composing = true;
  sim.podRejection = undefined;
  sim.unschedulable = undefined;
  sim.unprovisioned = undefined;
  sim.unreadable = { etcdCluster: false, namespace: false, etcd: false };
  for (const pod of sim.pods) {
    pod.unreachable = false;
    // The node returns, or the user marks it out of service.
    pod.lost = false;
  }
};

/**
 * Takes the manual action that the conditions request: replaces a member whose data was rejected or lost. Returns false
 * if there is none.
 */
const repairManually = (sim: Simulation): boolean => {
  const s = classify(observe(sim));
  // A single member can be replaced, or updated if it is in-memory, only after another has joined.
  if (sim.etcdCluster?.replicas === 1 && s.occupied.length === 1) {
    sim.etcdCluster.replicas = 3;
    return true;
  }
  const broken = s.occupied.filter(
    (slot) => !slot.serving && !slot.member.deleting && slot.pod?.container.state !== 'running',
  );
  const [one] = broken;
  const member = sim.members.find(({ uid }) => uid === one?.member.uid);
  if (member === undefined) return false;
  member.deleting = true;
  return true;
};

export const WALK_PROFILES = {
  'clusters on volumes': { memory: false, mortal: false },
  'clusters in memory': { memory: true, mortal: false },
  'clusters on volumes that are deleted and reapplied': { memory: false, mortal: true },
  'clusters in memory that are deleted and reapplied': { memory: true, mortal: true },
  'clusters on volumes with stale reads': { memory: false, mortal: true, slow: true },
  'clusters in memory with stale reads': { memory: true, mortal: true, slow: true },
} as const;

/** How long volumes are retained after their EtcdCluster is deleted. */
const RETENTIONS = [undefined, '3d', '3d'] as const;

export type WalkResult = { readonly log: readonly string[]; readonly w: Simulation };

export const explore = (
  seed: number,
  options: { readonly memory?: boolean; readonly mortal?: boolean; readonly slow?: boolean; readonly length?: number },
): WalkResult => {
  const random = randomFrom(seed);
  const sim = emptySimulation();
  sim.slow = options.slow ?? false;
  const walk: WalkContext = { w: sim, roll: random, log: [], lossy: false };
  const { log } = walk;
  applyCluster(sim, pick(random, [1, 3, 3, 3, 5]) ?? 3, {
    ...(options.memory === true ? { medium: 'Memory' } : {}),
    retainFor: pick(random, RETENTIONS),
  });
  const guarded = <T>(what: string, action: () => T): T => {
    log.push(what);
    try {
      const result = action();
      assertSafeState(sim);
      return result;
    } catch (error) {
      if (error instanceof Error) error.message = `seed ${seed}: ${error.message}\n  ${log.slice(-400).join('\n  ')}`;
      throw error;
    }
  };
  // Earlier states, which a stale cache or a previous controller leader may still act on.
  const past: Observed[] = [];
  const step = (life?: number): void =>
    guarded('pass', () => {
      const stale = options.slow === true && random() < 0.2;
      const observed = observe(sim);
      // Only stale reads need an isolated copy, and cloning every state would take a quarter of the run time.
      const now = options.slow === true ? structuredClone(observed) : observed;
      past.unshift(now);
      past.splice(6);
      const { decision, stepError, crashed: died } = reconcile(sim, life, stale ? (pick(random, past) ?? now) : now);

      log[log.length - 1] =
        `${decision.rule}: ${decision.step.do}${'message' in decision.step ? ` ${decision.step.message}` : ''}${died ? ' (crashed)' : ''}${stepError === undefined ? '' : ` (${stepError.message})`} ${decision.sketch}`;
    });

  for (let i = 0; i < (options.length ?? 120); i += 1) {
    const chance = random();
    if (chance < 0.55) step(random() < 0.15 ? Math.floor(random() * 4) : undefined);
    else if (chance < 0.9) {
      const move = pick(random, [turn, turn, turnCollector, turnCrossplane, turnKubelet, turnEtcd]) ?? turn;
      guarded(move.name, () => move(sim));
    } else if (options.mortal === true && chance < 0.915) {
      const event = pick(random, LIFECYCLE_EVENTS);
      if (event !== undefined) guarded(`*** ${event.name}`, () => event.inject(walk));
    } else {
      const event = pick(random, FAULTS);
      if (event === undefined || (!event.preservesData && !canLoseMember(sim))) continue;
      guarded(`*** ${event.name}`, () => event.inject(walk));
    }
  }

  guarded('*** faults cleared', () => clearFaults(sim));
  const runUntilIdle = (): void => {
    guarded('run', () =>
      run(sim, {
        each: ({ rule, step: taken, stepError }) =>
          log.push(
            `${rule}: ${taken.do}${'message' in taken ? ` ${taken.message}` : ''}${stepError === undefined ? '' : ` (${stepError.message})`}`,
          ),
      }),
    );
  };
  runUntilIdle();
  for (
    let i = 0;
    i < 8 &&
    sim.etcdCluster !== undefined &&
    sim.etcdCluster.replicas > 0 &&
    plan(observe(sim)).step.do !== 'Settled' &&
    repairManually(sim);
    i += 1
  ) {
    log.push('*** manual repair');
    runUntilIdle();
  }
  guarded('final check', () => assertConverged(sim, log));
  return { log, w: sim };
};

const assertConverged = (sim: Simulation, log: readonly string[]): void => {
  if (sim.etcdCluster === undefined) {
    // Orphaned objects remain so that a reapplied EtcdCluster can adopt them.
    if ([...sim.members, ...sim.pods].some(({ deleting, controllerUID }) => !deleting && controllerUID === undefined))
      return;
    if (log.includes('*** EtcdCluster orphaned') && log.some((line) => line.includes('LetGo'))) return;
    if (sim.members.some(({ deleting }) => deleting)) throw new Violation('a member is stuck in deletion');
    if (sim.pods.length + sim.volumes.length + sim.early.length + sim.members.length > 0)
      throw new Violation('objects remain after deletion');
    return;
  }
  const { step, sketch, clusterState } = plan(observe(sim));
  const { replicas } = sim.etcdCluster;
  if (replicas === 0) {
    const wouldLoseData = step.do === 'AskHuman' && step.reason === 'VolumeLost';
    if (!wouldLoseData && (step.do !== 'Wait' || step.reason !== 'Paused'))
      throw new Violation(`not paused: ${JSON.stringify(step)} ${sketch}`);
    return;
  }
  const serving = clusterState.occupied.filter((slot) => slot.serving).length;
  // A member that was already removed when its EtcdCluster was orphaned has no owner and is never composed again.
  const kept = sim.members.filter(
    ({ controllerUID, status }) => controllerUID !== undefined || status.phase !== 'Removed',
  );
  if (step.do !== 'Settled' || serving !== replicas || kept.length !== replicas) {
    throw new Violation(
      `does not converge: ${'message' in step ? step.message : step.do} ${sketch}, ${sim.members.length} members`,
    );
  }
  const phase = sim.quorum?.status.phase;
  if (phase !== 'Running') throw new Violation(`converged, but the phase is ${phase}`);
};
