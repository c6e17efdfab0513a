/** Ways to harm a cluster of fakes. They hit demo-1, unless they name another member. */

import { LABELS } from '../../../api/names.ts';
import type { EtcdAlarmKind, EtcdMemberStatus } from '../../../runtime/ports/etcd.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { CLUSTER, NAMESPACE, type Stage } from '../../controllers/stage.ts';
import { foreignData } from '../../controllers/stories.ts';
import type { StartFailure } from '../../fakes/fake-kubelet.ts';

export type Act = (stage: Stage) => unknown;

export const pod = (stage: Stage, ordinal = 1): string => stage.podOf(ordinal).metadata.name;
export const disk = (stage: Stage, ordinal = 1): string => stage.kubelet.diskOf(pod(stage, ordinal));

export const seconds =
  (count: number): Act =>
  (stage) =>
    stage.pass(count * 1_000);
export const lose =
  (ordinal: number): Act =>
  ({ kubelet }) =>
    kubelet.loseNode(`node-${ordinal}`);
export const edit =
  (spec: Record<string, unknown>): Act =>
  (stage) =>
    stage.edit(spec);
export const kill =
  (ordinal = 1): Act =>
  (stage) =>
    stage.kubelet.kill(pod(stage, ordinal));
export const corrupt =
  (ordinal = 1): Act =>
  (stage) =>
    stage.etcd.corrupt(disk(stage, ordinal));
export const alarm =
  (kind: EtcdAlarmKind): Act =>
  (stage) =>
    stage.etcd.arm(stage.member(1).status?.memberID ?? '', kind);
export const deletePod: Act = (stage) => stage.remove(resources.pods, pod(stage));
export const evict: Act = (stage) => stage.kubelet.evict(pod(stage));
export const hang: Act = (stage) => stage.etcd.hang(stage.kubelet.clientURL(pod(stage)));

export const starts =
  (failure: StartFailure, pods = /^demo-/): Act =>
  ({ kubelet }) =>
    kubelet.failStarts(pods, failure);
export const waits = (reason: string, message: string): Act => starts({ waiting: { reason, message } });
export const ends = (error: string): Act =>
  starts({ exit: { exitCode: 1, terminationMessage: JSON.stringify({ level: 'fatal', error }) } });
/** Fakes start in no time, so a person could never look while a repair is under way. */
export const slowStarts = waits('ContainerCreating', '');

/** Changes what members answer to this call of the runtime. */
const answers =
  <T>(call: string, change: (answer: T, stage: Stage) => Partial<T>): Act =>
  (stage) =>
    stage.between(async ({ what }, happen) => {
      const answer = await happen();
      return what === call ? { ...answer, ...change(answer as unknown as T, stage) } : answer;
    });
export const filled = (mebibytes: bigint): Act =>
  answers<EtcdMemberStatus>('status', () => ({ dbSize: mebibytes << 20n, dbSizeInUse: mebibytes << 20n }));
export const olderCopy = answers<EtcdMemberStatus>('status', ({ memberId }, stage) =>
  memberId === stage.member(1).status?.memberID ? { revision: 0n } : {},
);

export const exchangeVolume: Act = async (stage) => {
  const name = pod(stage);
  deletePod(stage);
  stage.away(2_000);
  await stage.pass(1_000);
  await foreignData(stage, name);
};

export const wipeAgainAndAgain: Act = async (stage) => {
  for (let times = 0; times < 4; times += 1) {
    await stage.settled();
    stage.etcd.wipe(disk(stage));
    kill()(stage);
    await stage.pass(60_000);
  }
};

export const foreignVolume: Act = ({ store }) =>
  store.put(resources.persistentvolumeclaims, {
    metadata: { name: 'data-demo-x7k2p', namespace: NAMESPACE, labels: { [LABELS.cluster]: CLUSTER } },
  });
