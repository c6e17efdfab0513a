/** Brings a hold about, deletes all member Pods while its cause persists, and checks what becomes of the members. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS, ROLE_VOTER } from '../../../../api/names.ts';
import { type ActiveHold, isStartBlocker, type StartBlocker } from '../../../../runtime/core/cluster/hold.ts';
import { findStartBlocker } from '../../../../runtime/core/members/restart.ts';
import { resources, type Stored } from '../../../../runtime/ports/kube.ts';
import { bootstrapped } from '../../support/canary.ts';
import { createHarness, type Harness } from '../../support/harness.ts';
import type { Outcome, Situation } from './case.ts';

/** The members must be back within this time, and blocked ones must stay stopped for as long. */
const RETURN_MS = 60_000;
/** The status may lag behind a decision, because its writes are throttled. */
const STATUS_MS = 15_000;

type Conditioned = { readonly status?: { readonly conditions?: readonly { type: string; status: string }[] } };

const isTrue = (object: Conditioned | undefined, type: string): boolean =>
  object?.status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;

const holdsOf = ({ last }: Harness): readonly ActiveHold[] => last?.decision.holds ?? [];

/** Includes the Pods of an adopted StatefulSet, but no helper Pods. */
const isMemberPod = ({ metadata: { labels = {}, annotations = {} } }: Stored<Pod>): boolean =>
  annotations[ANNOTATIONS.config] !== undefined || labels[LABELS.role] === ROLE_VOTER;

const isOpen = ({ metadata }: Stored<Pod>): boolean => metadata.labels?.[LABELS.role] === ROLE_VOTER;

const isReady = ({ status }: Stored<Pod>): boolean =>
  status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;

const volumesWithData = ({ volumes }: Harness): string[] =>
  volumes.flatMap(({ metadata: { name, annotations, deletionTimestamp } }) =>
    annotations?.[ANNOTATIONS.memberID] !== undefined && deletionTimestamp === undefined ? name : [],
  );

const watchConditions = (harness: Harness): void =>
  void harness.store.onChange(({ object }) => {
    if (!['EtcdCluster', 'EtcdQuorum'].includes(object.kind)) return;
    if (isTrue(object as Conditioned, 'Stalled') && isTrue(object as Conditioned, 'Ready'))
      harness.violations.push(`the ${object.kind} is Stalled and Ready`);
  });

const untilStalledIfUserIsNeeded = (harness: Harness, { stopsCrossplane }: Situation): Promise<void> =>
  harness.until(
    (now) =>
      !holdsOf(now).some(({ needsUser }) => needsUser) ||
      (isTrue(now.quorum, 'Stalled') && (stopsCrossplane === true || isTrue(now.etcdCluster, 'Stalled'))),
    'the EtcdQuorum and the EtcdCluster are Stalled, because a hold needs the user',
    STATUS_MS,
  );

const untilHeld = async (harness: Harness, reason: string, limitMs?: number): Promise<ActiveHold> => {
  const find = () => holdsOf(harness).find((hold) => hold.reason === reason);
  await harness.until(() => find() !== undefined, `a hold has the reason ${reason}`, limitMs);
  return find() ?? assert.fail();
};

/** The entry of START_BLOCKERS that the hold must name, if any. */
const expectedBlocker = (outcome: Outcome): StartBlocker | undefined =>
  'by' in outcome && !('perMember' in outcome) ? outcome.by : undefined;

type Loss = {
  readonly deleted: readonly Stored<Pod>[];
  /** Every member Pod that was created since, in its latest state. */
  readonly created: ReadonlyMap<string, Stored<Pod>>;
  /** The volumes that had a member's data at that time. */
  readonly volumes: readonly string[];
};

const deleteMemberPods = (harness: Harness): Loss => {
  const deleted = harness.pods.filter(isMemberPod);
  const created = new Map<string, Stored<Pod>>();
  harness.store.onChange(({ object }) => {
    const pod = object as unknown as Stored<Pod>;
    const isNew = !deleted.some(({ metadata }) => metadata.uid === pod.metadata.uid);
    if (object.kind === 'Pod' && isNew && isMemberPod(pod)) created.set(pod.metadata.uid, pod);
  });
  for (const { metadata } of deleted) harness.remove(resources.pods, metadata.name);
  return { deleted, created, volumes: volumesWithData(harness) };
};

const newPods = ({ pods }: Harness, { created }: Loss): Stored<Pod>[] =>
  pods.filter(({ metadata }) => created.has(metadata.uid) && metadata.deletionTimestamp === undefined);

const assertServing = async (harness: Harness, loss: Loss, members = loss.deleted.length): Promise<void> => {
  assert.ok(members > 0, 'there are members to lose');
  const servingPods = () => newPods(harness, loss).filter((pod) => isOpen(pod) && isReady(pod));
  await harness.until(() => servingPods().length >= members, `${members} new Pods serve`, RETURN_MS);
  const { metadata, spec, status } = servingPods()[0] ?? assert.fail();
  const isOwn = metadata.annotations?.[ANNOTATIONS.config] !== undefined;
  const url = isOwn ? harness.kubelet.clientURL(metadata.name) : `http://${status?.podIPs?.at(-1)?.ip}:2379`;
  const password = harness.etcd.rootPassword(url);
  const none = new Uint8Array();
  const client = harness.etcd.clients.dial({
    url,
    ...(url.startsWith('https:') ? { tls: { ca: none, certificate: none, key: none } } : {}),
    ...(password === undefined ? {} : { auth: { username: 'root', password } }),
  });
  const canary = await client.get('canary');
  assert.equal(Buffer.from(canary?.value ?? []).toString(), 'alive', `the canary is intact on ${spec?.nodeName}`);
};

const assertBlocked = async (
  harness: Harness,
  loss: Loss,
  { by, perMember, forMs = RETURN_MS }: Extract<Outcome, { is: 'blocked' }>,
): Promise<void> => {
  await harness.advance(forMs);
  // A restore or recovery may start its own member, on a new volume.
  const { target, incarnation } = harness.quorum?.status?.operation ?? {};
  const isSeeded = (name: string) =>
    ['Recovery', 'RestoreInPlace'].includes(by) && name === `${target}-${incarnation}` && !loss.volumes.includes(name);
  const started = [...loss.created.values()].map(({ metadata }) => metadata.name).filter((name) => !isSeeded(name));
  assert.deepEqual(started, [], 'no member is started');
  if (!perMember) return;
  const s = harness.last?.decision.clusterState ?? assert.fail();
  assert.deepEqual([...new Set(s.occupied.map((slot) => findStartBlocker(s, slot)))], [by]);
};

const assertClosed = async (harness: Harness, loss: Loss): Promise<void> => {
  assert.notDeepEqual(loss.volumes, [], 'a member has data');
  await harness.advance(RETURN_MS);
  const running = newPods(harness, loss).filter(({ status }) => status?.containerStatuses?.[0]?.state?.running);
  assert.deepEqual(running.map(({ metadata }) => metadata.name).toSorted(), loss.volumes.toSorted());
  assert.deepEqual(running.filter(isOpen), [], 'no member is open to clients');
};

const assertUnready = async (harness: Harness, loss: Loss): Promise<void> => {
  assert.deepEqual(loss.deleted.filter(isReady), [], 'the deleted Pods were not ready either');
  assert.notDeepEqual(loss.volumes, [], 'a member has data');
  const isBack = () => newPods(harness, loss).filter(isOpen).length === loss.volumes.length;
  await harness.until(isBack, 'all new Pods are verified', RETURN_MS);
};

const assertWithoutData = async (harness: Harness, loss: Loss): Promise<void> => {
  await harness.advance(STATUS_MS);
  assert.deepEqual([...loss.volumes, ...volumesWithData(harness)], [], 'no volume with data is left without a Pod');
  assert.deepEqual(harness.pods.filter(isOpen), [], 'no empty member serves in place of the data');
};

const assertOutcome = (harness: Harness, loss: Loss, outcome: Outcome): Promise<void> => {
  switch (outcome.is) {
    case 'serving':
      return assertServing(harness, loss, outcome.members);
    case 'blocked':
      return assertBlocked(harness, loss, outcome);
    case 'closed':
      return assertClosed(harness, loss);
    case 'unready':
      return assertUnready(harness, loss);
    case 'withoutData':
      return assertWithoutData(harness, loss);
    default:
      return outcome satisfies never;
  }
};

export const runSituation = async (reason: string, situation: Situation): Promise<void> => {
  const { running, outcome, endsBecause, violations } = situation;
  const harness = createHarness(situation.controller);
  try {
    watchConditions(harness);
    situation.prepare?.(harness);
    if (running !== undefined) await bootstrapped(harness, running);
    await situation.cause(harness);
    const { rule, holdsBack } = await untilHeld(harness, reason);
    await untilStalledIfUserIsNeeded(harness, situation);
    await untilHeld(harness, reason, 0);

    const loss = deleteMemberPods(harness);
    await situation.afterLoss?.(harness);
    await assertOutcome(harness, loss, outcome);
    if (endsBecause === undefined) await untilHeld(harness, reason, RETURN_MS);
    await untilStalledIfUserIsNeeded(harness, situation);

    if (outcome.is !== 'withoutData') {
      const blocker = isStartBlocker(holdsBack) ? holdsBack : undefined;
      assert.equal(blocker, expectedBlocker(outcome), `${rule} holds back ${JSON.stringify(holdsBack)}`);
    }
    assert.deepEqual([...new Set(harness.violations.filter((violation) => violations?.test(violation) !== true))], []);
  } finally {
    mock.reset();
    harness.close();
  }
};
