/**
 * Asks etcd in the Pods of a cluster: each member for its status, and one that knows a leader for the member list. If a member
 * does not answer at its client port, its metrics port may tell how far it has come.
 */
import { addressURL, PORTS } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { type Fact, known, unknown, unknownBy } from '../../core/cluster/fact.ts';
import type { SeenMember, SeenPod } from '../../core/cluster/observed.ts';
import { isBehind, NO_ENTRIES } from '../../core/members/commit-entry.ts';
import { EtcdFault, type EtcdMemberClient, type EtcdMembership } from '../../ports/etcd.ts';
import { type ClusterName, clusterKey, type Dialled, type World } from '../context.ts';

const STATUS_DEADLINE_MS = 1_000;
/** For a Pod that is being deleted. Most probably it does not answer, and each pass would wait for it. */
const ENDING_DEADLINE_MS = 150;
/** For a question that a member can only answer together with a majority. */
export const MAJORITY_DEADLINE_MS = 2_000;
const MOST_SILENT = 1_000;

const requestStatus = async (
  world: World,
  cluster: ClusterName,
  pod: Dialled,
  signal: AbortSignal,
  deleting: boolean,
): Promise<{ readonly etcd: SeenPod['etcd']; readonly error?: unknown }> => {
  const deadlineMs = deleting ? ENDING_DEADLINE_MS : STATUS_DEADLINE_MS;
  for (let triedAuthorities = 0; ; ) {
    const loginNumber = world.dialler.loginNumber(cluster);
    try {
      return { etcd: known(await world.dialler.client(cluster, pod).status({ signal, deadlineMs })) };
    } catch (error) {
      // A learner may not know a new token yet. So a refused token does not mean that the password is wrong.
      const refused =
        error instanceof EtcdFault &&
        (error.reason === 'AuthRequired' ||
          (error.reason === 'InvalidAuth' && error.message.includes('authentication failed')));
      if (refused && world.dialler.tryNextLogin(cluster, loginNumber)) continue;
      const refusedTls = error instanceof EtcdFault && error.reason === 'TlsRefused';
      if (refusedTls && world.dialler.tryNextAuthorities(cluster, pod, triedAuthorities++)) continue;
      return { etcd: unknownBy(error), error };
    }
  }
};

export const askStatus = async (...request: Parameters<typeof requestStatus>): Promise<SeenPod['etcd']> =>
  (await requestStatus(...request)).etcd;

/** Members serve this port without TLS in every cluster, because it has no secrets. */
const metricsURL = (ip: string): string => addressURL('http', ip, PORTS.metrics);

/**
 * Asks the metrics port how far a member has come. A member opens its client port only after it has published itself in its
 * cluster, and without a quorum it never can.
 */
const askMetrics = async (world: World, ip: string, signal: AbortSignal): Promise<SeenPod['metrics']> => {
  try {
    const options = { signal, deadlineMs: STATUS_DEADLINE_MS };
    const { currentRevision: revision, isLearner, hasLeader } = await world.probe.metrics(metricsURL(ip), options);
    return revision === undefined ? unknown('its metrics have no revision') : known({ revision, isLearner, hasLeader });
  } catch (error) {
    return unknownBy(error);
  }
};

/** Adds the metrics of all members that run and have not answered at their client port. */
export const withMetrics = (
  world: World,
  members: readonly SeenMember[],
  signal: AbortSignal,
): Promise<readonly SeenMember[]> => {
  const ofPod = async (pod: SeenPod): Promise<SeenPod> =>
    pod.etcd.known || pod.ip === undefined || pod.container.state !== 'running' || pod.metrics !== undefined
      ? pod
      : { ...pod, metrics: await askMetrics(world, pod.ip, signal) };
  return Promise.all(members.map(async (member) => ({ ...member, pods: await Promise.all(member.pods.map(ofPod)) })));
};

/**
 * Asks the member in a Pod for its status. If it did not answer in the last pass, the runtime asks both its ports at once.
 * Otherwise each pass would wait twice for a member on a dead node.
 */
export const askMember = async (
  world: World,
  cluster: ClusterName,
  { pod, container, deleting }: { readonly pod: Dialled; readonly container: string; readonly deleting: boolean },
  signal: AbortSignal,
): Promise<Pick<SeenPod, 'etcd' | 'metrics' | 'entries' | 'tlsFailure'>> => {
  const entries = world.silent.get(container);
  const [{ etcd, error }, metrics] = await Promise.all([
    requestStatus(world, cluster, pod, signal, deleting),
    entries === undefined || deleting ? undefined : askMetrics(world, pod.ip, signal),
  ]);
  // Containers that ended without an answer are never removed from the map, so it is emptied when it has grown large.
  if (world.silent.size > MOST_SILENT) world.silent.clear();
  if (etcd.known && !isBehind(etcd.value)) world.silent.delete(container);
  else if (entries === undefined) world.silent.set(container, NO_ENTRIES);
  const check = { container, now: world.clock.elapsed(), error };
  const call = { signal, deadlineMs: STATUS_DEADLINE_MS };
  const tlsFailure = deleting ? undefined : await world.dialler.probeTls(cluster, pod, check, call);
  return { etcd, ...present({ metrics, entries, tlsFailure }) };
};

/** A member that was asked for its status. */
export type Answering = Pick<SeenPod, 'name' | 'ip' | 'etcd'> & {
  readonly config?: string | undefined;
  readonly tlsName?: string | undefined;
};

export const leads = ({ etcd }: Pick<SeenPod, 'etcd'>): boolean =>
  etcd.known && etcd.value.leaderId === etcd.value.memberId;

/** Asks the leader first, because a follower only passes the question on to it. */
export const memberList = async (
  world: World,
  cluster: ClusterName,
  pods: readonly Answering[],
  signal: AbortSignal,
): Promise<Fact<EtcdMembership>> => {
  const led = pods.filter(({ etcd }) => etcd.known && etcd.value.leaderId !== undefined && !etcd.value.isLearner);
  const first = led.toSorted((a, b) => Number(leads(b)) - Number(leads(a)));
  if (first.length === 0) return unknown('no member answers that knows of a leader');
  let why = '';
  for (const { ip, name, config, tlsName } of first.slice(0, 2)) {
    if (ip === undefined) continue;
    try {
      const client = world.dialler.client(cluster, { name, ip, config, tlsName });
      return known(await client.memberList({ linearizable: true }, { signal, deadlineMs: MAJORITY_DEADLINE_MS }));
    } catch (error) {
      why = `${name}: ${error instanceof Error ? error.message : String(error)}`;
    }
  }
  return unknown(why);
};

/** Adds what members tell only after an alarm, because the answer costs them much work. */
export const lookDeeper = async (
  world: World,
  cluster: ClusterName,
  pods: readonly SeenPod[],
  signal: AbortSignal,
): Promise<readonly SeenPod[]> => {
  const clientOf = ({ name, ip, config, etcd }: SeenPod): EtcdMemberClient | undefined =>
    ip === undefined || !etcd.known ? undefined : world.dialler.client(cluster, { name, ip, config });
  let seen = pods;
  for (const look of world.deeperLooks) seen = await look(clusterKey(cluster), seen, clientOf, signal);
  return seen;
};
