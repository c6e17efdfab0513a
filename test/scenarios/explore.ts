/**
 * Random walks: injects faults in random order while the controller may crash at any write, and then clears them all.
 * The simulated cluster must never reach a forbidden state, and must converge on its spec afterwards.
 */
import type { Observed } from '../../runtime/core/cluster/observed.ts';
import { classify, isHealthyVoter } from '../../runtime/core/cluster/state.ts';
import { plan } from '../../runtime/core/plan.ts';
import { randomFrom } from '../random.ts';
import {
  applyCluster,
  check,
  deleteEtcdCluster,
  emptySimulation,
  foreignDisk,
  observe,
  pass,
  restartContainer,
  run,
  type Simulation,
  turn,
  turnCollector,
  turnCrossplane,
  turnEtcd,
  turnKubelet,
  Violation,
} from './simulate.ts';

type Weather = { readonly w: Simulation; readonly roll: () => number; readonly log: string[]; lossy: boolean };

const pick = <T>(roll: () => number, values: readonly T[]): T | undefined => values[Math.floor(roll() * values.length)];

const isWell = (w: Simulation): boolean => {
  const s = classify(observe(w));
  return (
    (s.clusterID === undefined && w.etcd.every(({ leader, foreign }) => foreign || leader === undefined)) ||
    (s.observed.membership.known &&
      s.quorum?.status.operation === undefined &&
      s.occupied.length > 2 &&
      s.occupied.every((slot) => isHealthyVoter(slot)) &&
      s.observed.membership.value.members.length === s.occupied.length)
  );
};

/** The faults to inject. Those that can destroy data are injected only if the cluster can tolerate losing a member. */
const EVENTS: readonly {
  readonly name: string;
  readonly gentle: boolean;
  readonly happen: (weather: Weather) => unknown;
}[] = [
  {
    name: 'resize',
    gentle: true,
    happen: ({ w, roll }) => {
      if (w.etcdCluster === undefined) return;
      // A cluster that bootstrapped just before its medium was edited keeps the previous medium.
      const media = [w.etcdCluster.shape.medium, w.quorum?.spec.medium];
      const sizes = media.includes('Memory') ? [1, 3, 5] : [0, 1, 2, 3, 4, 5];
      w.etcdCluster.replicas = pick(roll, sizes) ?? 3;
    },
  },
  {
    name: 'change medium',
    gentle: true,
    happen: ({ w }) => {
      // The API server rejects this edit once the EtcdCluster has a cluster ID.
      if (w.etcdCluster === undefined || w.etcdCluster.clusterID !== undefined || w.etcdCluster.replicas === 0) return;
      const medium = w.etcdCluster.shape.medium === 'Memory' ? '' : 'Memory';
      w.etcdCluster.shape = { ...w.etcdCluster.shape, medium };
    },
  },
  {
    name: 'options',
    gentle: true,
    happen: ({ w, roll }) =>
      w.etcdCluster !== undefined &&
      applyCluster(w, w.etcdCluster.replicas, { options: { snapshotCount: 10_000 + Math.floor(roll() * 5) } }),
  },
  {
    name: 'template',
    gentle: true,
    happen: ({ w, roll }) =>
      w.etcdCluster !== undefined &&
      applyCluster(w, w.etcdCluster.replicas, { template: String(Math.floor(roll() * 4)) }),
  },
  {
    name: 'delete member',
    gentle: true,
    happen: ({ w, roll }) => {
      const member = pick(roll, w.members);
      if (member?.finalized === true) member.deleting = true;
      else if (member !== undefined) w.members = w.members.filter((one) => one !== member);
    },
  },
  {
    name: 'restart container',
    gentle: true,
    happen: ({ w, roll }) => restartContainer(w, pick(roll, w.members)?.name ?? ''),
  },
  {
    name: 'delete quorum',
    gentle: true,
    happen: ({ w }) => {
      w.quorum = undefined;
    },
  },
  {
    name: 'member removed with etcdctl',
    gentle: false,
    happen: ({ w, roll }) => {
      const [etcd] = w.etcd.filter(({ foreign, leader }) => !foreign && leader !== undefined);
      const victim = pick(roll, etcd?.members.filter(({ id }) => id !== etcd.leader) ?? []);
      if (etcd !== undefined && classify(observe(w)).clusterID !== undefined) {
        etcd.members = etcd.members.filter((member) => member !== victim);
      }
    },
  },
  {
    name: 'EtcdCluster unreadable',
    gentle: true,
    happen: ({ w }) => {
      w.blind.etcdCluster = !w.blind.etcdCluster;
    },
  },
  {
    name: 'namespace unreadable',
    gentle: true,
    happen: ({ w }) => {
      w.blind.namespace = !w.blind.namespace;
    },
  },
  {
    name: 'etcd unreachable',
    gentle: true,
    happen: ({ w }) => {
      w.blind.etcd = !w.blind.etcd;
    },
  },
  {
    name: 'unreachable',
    gentle: true,
    happen: ({ w, roll }) => {
      const pod = pick(roll, w.pods);
      if (pod !== undefined) pod.unreachable = !pod.unreachable;
    },
  },
  {
    name: 'Crossplane stops or starts',
    gentle: true,
    happen: ({ w }) => {
      w.composing = !w.composing;
    },
  },
  {
    name: 'Pods rejected',
    gentle: true,
    happen: ({ w }) => {
      w.refusing = w.refusing === undefined ? 'exceeded quota' : undefined;
    },
  },
  {
    name: 'unschedulable',
    gentle: true,
    happen: ({ w }) => {
      w.unschedulable = w.unschedulable === undefined ? '0/3 nodes' : undefined;
    },
  },
  {
    name: 'no volumes',
    gentle: true,
    happen: ({ w }) => {
      w.unprovisioned = w.unprovisioned === undefined ? 'no class' : undefined;
    },
  },
  {
    name: 'delete pod',
    gentle: false,
    happen: ({ w, roll }) => {
      const pod = pick(roll, w.pods);
      if (pod !== undefined) pod.deleting = true;
    },
  },
  {
    name: 'pod fails',
    gentle: false,
    happen: ({ w, roll }) => {
      const pod = pick(roll, w.pods);
      if (pod === undefined) return;
      restartContainer(w, pod.member);
      pod.phase = 'Failed';
      pod.container.running = false;
      pod.ready = false;
    },
  },
  {
    name: 'node lost',
    gentle: false,
    happen: ({ w, roll }) => {
      const pod = pick(roll, w.pods);
      if (pod === undefined) return;
      pod.lost = true;
      pod.ready = false;
      pod.deleting = roll() < 0.5;
    },
  },
  {
    name: 'delete volume',
    gentle: false,
    happen: ({ w, roll }) => {
      const volume = pick(roll, w.volumes);
      if (volume !== undefined) volume.deleting = true;
    },
  },
  {
    name: 'wipe',
    gentle: false,
    happen: ({ w, roll }) => {
      const volume = pick(roll, w.volumes);
      if (volume === undefined) return;
      volume.disk = undefined;
      restartContainer(w, volume.member);
    },
  },
  {
    name: 'foreign disk',
    gentle: false,
    happen: ({ w, roll }) => {
      const volume = pick(roll, w.volumes);
      // Before bootstrap, the controller has no cluster ID to compare against.
      if (volume?.memberID === undefined) return;
      restartContainer(w, volume.member);
      foreignDisk(w, volume.member);
    },
  },
];

const LIFE: readonly { readonly name: string; readonly happen: (weather: Weather) => unknown }[] = [
  { name: 'EtcdCluster deleted in the background', happen: ({ w }) => deleteEtcdCluster(w, 'background') },
  { name: 'EtcdCluster deleted in the foreground', happen: ({ w }) => deleteEtcdCluster(w, 'foreground') },
  { name: 'EtcdCluster orphaned', happen: ({ w }) => deleteEtcdCluster(w, 'orphan') },
  {
    name: 'namespace deleted',
    happen: ({ w }) => {
      w.namespaceTerminating = true;
    },
  },
  {
    name: 'EtcdCluster applied',
    happen: ({ w, roll }) =>
      w.etcdCluster === undefined && !w.namespaceTerminating
        ? applyCluster(w, pick(roll, [1, 3, 5]) ?? 3, { retainFor: pick(roll, RETENTIONS) })
        : undefined,
  },
];

const calm = (w: Simulation): void => {
  w.composing = true;
  w.refusing = undefined;
  w.unschedulable = undefined;
  w.unprovisioned = undefined;
  w.blind = { etcdCluster: false, namespace: false, etcd: false };
  for (const pod of w.pods) {
    pod.unreachable = false;
    // The node returns, or the user marks it out of service.
    pod.lost = false;
  }
};

/**
 * Takes the manual action that the conditions request: replaces a member whose data was rejected or lost. Returns false
 * if there is none.
 */
const mend = (w: Simulation): boolean => {
  const s = classify(observe(w));
  // A single member can be replaced, or updated if it is in-memory, only after another has joined.
  if (w.etcdCluster?.replicas === 1 && s.occupied.length === 1) {
    w.etcdCluster.replicas = 3;
    return true;
  }
  const broken = s.occupied.filter(
    (slot) => !slot.serving && !slot.member.deleting && slot.pod?.container.state !== 'running',
  );
  const [one] = broken;
  const member = w.members.find(({ uid }) => uid === one?.member.uid);
  if (member === undefined) return false;
  member.deleting = true;
  return true;
};

export const WEATHERS = {
  'clusters on volumes': { memory: false, mortal: false },
  'clusters in memory': { memory: true, mortal: false },
  'clusters on volumes that are deleted and reapplied': { memory: false, mortal: true },
  'clusters in memory that are deleted and reapplied': { memory: true, mortal: true },
  'clusters on volumes with stale reads': { memory: false, mortal: true, slow: true },
  'clusters in memory with stale reads': { memory: true, mortal: true, slow: true },
} as const;

/** How long volumes are retained after their EtcdCluster is deleted. */
const RETENTIONS = [undefined, '3d', '3d'] as const;

export type Journey = { readonly log: readonly string[]; readonly w: Simulation };

export const explore = (
  seed: number,
  options: { readonly memory?: boolean; readonly mortal?: boolean; readonly slow?: boolean; readonly length?: number },
): Journey => {
  const roll = randomFrom(seed);
  const w = emptySimulation();
  w.slow = options.slow ?? false;
  const weather: Weather = { w, roll, log: [], lossy: false };
  const { log } = weather;
  applyCluster(w, pick(roll, [1, 3, 3, 3, 5]) ?? 3, {
    ...(options.memory === true ? { medium: 'Memory' } : {}),
    retainFor: pick(roll, RETENTIONS),
  });
  const guarded = <T>(what: string, action: () => T): T => {
    log.push(what);
    try {
      const result = action();
      check(w);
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
      const stale = options.slow === true && roll() < 0.2;
      const observed = observe(w);
      // Only stale reads need an isolated copy, and cloning every state would take a quarter of the run time.
      const now = options.slow === true ? structuredClone(observed) : observed;
      past.unshift(now);
      past.splice(6);
      const { decision, fault, died } = pass(w, life, stale ? (pick(roll, past) ?? now) : now);

      log[log.length - 1] =
        `${decision.rule}: ${decision.step.do}${'message' in decision.step ? ` ${decision.step.message}` : ''}${died ? ' (crashed)' : ''}${fault === undefined ? '' : ` (${fault.message})`} ${decision.sketch}`;
    });

  for (let i = 0; i < (options.length ?? 120); i += 1) {
    const chance = roll();
    if (chance < 0.55) step(roll() < 0.15 ? Math.floor(roll() * 4) : undefined);
    else if (chance < 0.9) {
      const move = pick(roll, [turn, turn, turnCollector, turnCrossplane, turnKubelet, turnEtcd]) ?? turn;
      guarded(move.name, () => move(w));
    } else if (options.mortal === true && chance < 0.915) {
      const event = pick(roll, LIFE);
      if (event !== undefined) guarded(`*** ${event.name}`, () => event.happen(weather));
    } else {
      const event = pick(roll, EVENTS);
      if (event === undefined || (!event.gentle && !isWell(w))) continue;
      guarded(`*** ${event.name}`, () => event.happen(weather));
    }
  }

  guarded('*** faults cleared', () => calm(w));
  const settle = (): void => {
    guarded('run', () =>
      run(w, {
        each: ({ rule, step: taken, fault }) =>
          log.push(
            `${rule}: ${taken.do}${'message' in taken ? ` ${taken.message}` : ''}${fault === undefined ? '' : ` (${fault.message})`}`,
          ),
      }),
    );
  };
  settle();
  for (
    let i = 0;
    i < 8 &&
    w.etcdCluster !== undefined &&
    w.etcdCluster.replicas > 0 &&
    plan(observe(w)).step.do !== 'Settled' &&
    mend(w);
    i += 1
  ) {
    log.push('*** manual repair');
    settle();
  }
  guarded('final check', () => verdict(w, log));
  return { log, w };
};

const verdict = (w: Simulation, log: readonly string[]): void => {
  if (w.etcdCluster === undefined) {
    // Orphaned objects remain so that a reapplied EtcdCluster can adopt them.
    if ([...w.members, ...w.pods].some(({ deleting, controllerUID }) => !deleting && controllerUID === undefined))
      return;
    if (log.includes('*** EtcdCluster orphaned') && log.some((line) => line.includes('LetGo'))) return;
    if (w.members.some(({ deleting }) => deleting)) throw new Violation('a member is stuck in deletion');
    if (w.pods.length + w.volumes.length + w.early.length + w.members.length > 0)
      throw new Violation('objects remain after deletion');
    return;
  }
  const { step, sketch, clusterState } = plan(observe(w));
  const { replicas } = w.etcdCluster;
  if (replicas === 0) {
    const wouldLoseData = step.do === 'AskHuman' && step.reason === 'VolumeLost';
    if (!wouldLoseData && (step.do !== 'Wait' || step.reason !== 'Paused'))
      throw new Violation(`not paused: ${JSON.stringify(step)} ${sketch}`);
    return;
  }
  const serving = clusterState.occupied.filter((slot) => slot.serving).length;
  // A member that was already removed when its EtcdCluster was orphaned has no owner and is never composed again.
  const kept = w.members.filter(
    ({ controllerUID, status }) => controllerUID !== undefined || status.phase !== 'Removed',
  );
  if (step.do !== 'Settled' || serving !== replicas || kept.length !== replicas) {
    throw new Violation(
      `does not converge: ${'message' in step ? step.message : step.do} ${sketch}, ${w.members.length} members`,
    );
  }
  const phase = w.quorum?.status.phase;
  if (phase !== 'Running') throw new Violation(`converged, but the phase is ${phase}`);
};
