/** Each fault of docs/faults under its heading, caused in a cluster of fakes that the real runtime manages. */

import { resources } from '../../../runtime/ports/kube.ts';
import { loseEverything, storeSnapshot } from '../../controllers/recovery-stories.ts';
import {
  begun,
  claimWithSnapshot,
  inPlace,
  KEY,
  loseSeed,
  MEMBERS,
  seed,
  URI,
} from '../../controllers/seeding-stories.ts';
import { CLUSTER, NAMESPACE } from '../../controllers/stage.ts';
import { addByHand } from '../../controllers/stories.ts';
import {
  type Act,
  alarm,
  corrupt,
  deletePod,
  disk,
  edit,
  ends,
  evict,
  exchangeVolume,
  filled,
  foreignVolume,
  hang,
  kill,
  lose,
  olderCopy,
  pod,
  seconds,
  slowStarts,
  starts,
  waits,
  wipeAgainAndAgain,
} from './harms.ts';

export type Fault = {
  /** Absent: three members serve. */
  readonly before?: Act;
  readonly acts: readonly Act[];
  /** What `explain` has to say after the acts. */
  readonly says: RegExp;
};

const fault = (says: RegExp, ...acts: readonly Act[]): Fault => ({ says, acts });

const fill: Act = ({ kubelet }) => kubelet.hold(undefined);
const intoNewCluster = (says: RegExp, ...acts: readonly Act[]): Fault => ({
  before: claimWithSnapshot(3),
  says,
  acts: [begun, ...acts],
});
const whileInPlace = (says: RegExp, ...acts: readonly Act[]): Fault => ({
  before: inPlace(3),
  says,
  acts: [(stage) => stage.restore('back', KEY), begun, ...acts],
});

const loseFilledVolume: Act = async (stage) => {
  const node = seed(stage)?.spec?.nodeName ?? '';
  stage.kubelet.refuse(MEMBERS);
  fill(stage);
  await stage.until(({ quorum }) => quorum?.status?.operation?.step === 'starting', 'the restored member starts');
  stage.kubelet.loseNode(node);
  stage.kubelet.refuse(undefined);
};

const NOTHING = /There is nothing that you have to do/;
const PASSES = /this should pass by itself/;
const RECOVER = /kubectl etcd recover demo/;
const WRONG_DATA = /kubectl etcd replace demo-1.*kubectl etcd retry demo-1/s;

export const FAULTS: Readonly<Record<string, Fault>> = {
  'A node is silent': fault(/describe node node-1.*delete node node-1/s, lose(1), seconds(120)),
  'A node returns in time': fault(
    NOTHING,
    lose(1),
    seconds(360),
    ({ kubelet }) => kubelet.restoreNode('node-1'),
    seconds(30),
  ),
  'The kubelet is dead, and etcd runs': fault(
    /still votes.*describe node node-1/s,
    ({ kubelet }) => kubelet.loseKubelet('node-1'),
    seconds(120),
  ),
  'A Node is deleted or declared off': fault(
    PASSES,
    slowStarts,
    lose(1),
    ({ kubelet }) => kubelet.dropNode('node-1'),
    seconds(20),
  ),
  'The only node with the volume is away': fault(
    /describe node node-1/,
    deletePod,
    (stage) => stage.away(2_000),
    seconds(1),
    lose(1),
    seconds(120),
  ),
  'A learner loses its node': fault(
    /describe node node-0/,
    ({ etcd }) => etcd.holdLearners(true),
    edit({ replicas: 4 }),
    seconds(20),
    lose(0),
    seconds(50),
  ),
  'Two of three nodes are lost': fault(RECOVER, lose(1), lose(2), seconds(240)),
  'A claim is deleted while a node is away': fault(
    /is being deleted.*node-1/s,
    lose(1),
    seconds(60),
    (stage) => stage.remove(resources.etcdclusters, CLUSTER, 'Foreground'),
    seconds(60),
  ),

  'No node has room': fault(
    /Insufficient memory.*edit etcdcluster/s,
    ({ kubelet }) => kubelet.refuse(/-1-/),
    deletePod,
    seconds(120),
  ),
  'A Pod is evicted': fault(PASSES, slowStarts, evict, seconds(15)),
  'A Pod is deleted': fault(PASSES, slowStarts, deletePod, seconds(15)),
  'etcd hangs': fault(/NotAnswering.*kubectl logs demo-1/s, hang, seconds(60)),
  'The disk is slow': fault(/look at the disk/, hang, seconds(40)),
  'The image cannot be pulled': fault(
    /return to version 3.6.16/,
    waits('ImagePullBackOff', 'Back-off pulling image "quay.io/coreos/etcd:v3.6.99"'),
    edit({ version: '3.6.99' }),
    seconds(120),
  ),
  'The container cannot be created': fault(
    /ContainerNotCreated.*edit etcdcluster/s,
    waits('CreateContainerConfigError', 'secret "tuning" not found'),
    deletePod,
    seconds(120),
  ),
  'etcd refuses its configuration': fault(
    /OptionsRefused.*edit etcdcluster/s,
    ends('error parsing CompactionRetention: time: invalid duration "9999999h"'),
    edit({ options: { autoCompactionRetention: '9999999h' } }),
    seconds(120),
  ),
  'etcd runs out of memory': fault(
    /raise resources.limits.memory in the EtcdCluster:/,
    starts({ exit: { exitCode: 137, reason: 'OOMKilled', terminationMessage: '' } }),
    edit({ resources: { limits: { memory: '64Mi' } } }),
    seconds(120),
  ),
  'The version is older than the data': fault(
    /VersionUnsupported.*edit etcdcluster/s,
    ends('invalid downgrade; server version is lower than determined cluster version'),
    kill(),
    seconds(120),
  ),

  'A volume is deleted': fault(
    PASSES,
    slowStarts,
    (stage) => stage.remove(resources.persistentvolumeclaims, pod(stage)),
    evict,
    seconds(20),
  ),
  'A volume is wiped': fault(PASSES, (stage) => stage.etcd.wipe(disk(stage)), kill(), seconds(20)),
  'Files of etcd are damaged': fault(PASSES, ends('walpb: crc mismatch'), kill(), seconds(20)),
  'The files of most members are damaged': fault(RECOVER, ends('walpb: crc mismatch'), kill(1), kill(2), seconds(240)),
  'All data is lost': fault(RECOVER, storeSnapshot, seconds(600), loseEverything, seconds(120)),
  'A repair does not help': fault(/kubectl etcd retry demo-1/, wipeAgainAndAgain),
  'The data of one member differs': fault(PASSES, slowStarts, corrupt(), alarm('CORRUPT'), seconds(70)),
  'No majority has the same data': fault(
    /kubectl etcd restore demo/,
    corrupt(1),
    corrupt(2),
    alarm('CORRUPT'),
    seconds(120),
  ),
  'A member starts with a damaged value': fault(PASSES, corrupt(), kill(), seconds(20)),
  'A value is damaged while the member runs': fault(NOTHING, corrupt(), seconds(120)),
  'A volume has the data of another cluster or member': fault(WRONG_DATA, exchangeVolume, seconds(120)),
  'A volume is an older copy': fault(WRONG_DATA, olderCopy, kill(), seconds(120)),

  'The volume is full': fault(
    /raise storage.size.* in the EtcdCluster:/,
    ends('write /var/lib/etcd/member/wal/0.tmp: no space left on device'),
    kill(),
    seconds(120),
  ),
  'The database is near its quota': fault(/kubectl etcd space demo/, filled(1_800n), seconds(120)),
  'The database is at its quota': fault(
    /kubectl etcd space demo.*compact --physical/s,
    filled(2_048n),
    alarm('NOSPACE'),
    seconds(120),
  ),

  'etcd lists a member of which nothing is left': fault(
    NOTHING,
    (stage) => addByHand(stage, `http://demo-7-abcde.demo.${NAMESPACE}.svc:2380`),
    seconds(120),
  ),
  'etcd lists an unknown member': fault(
    /ctl demo --write -- member remove [0-9a-f]+/,
    (stage) => addByHand(stage, 'http://elsewhere:2380'),
    seconds(120),
  ),
  'A new member is silent while no client writes': fault(
    NOTHING,
    ({ etcd }) => etcd.sendSnapshots(),
    edit({ replicas: 5 }),
    seconds(120),
  ),
  'Pods or volumes of another operator have the label of the cluster': {
    ...fault(/docs\/takeover.md/, (stage) => stage.apply({}), seconds(120)),
    before: foreignVolume,
  },

  'The node is lost while the volume is filled': intoNewCluster(/begins again on another node/, loseSeed, seconds(30)),
  'The node is lost after the volume was filled': whileInPlace(
    /EtcdRestore "back" has failed/,
    loseFilledVolume,
    seconds(180),
  ),
  'The node of a member is lost during a restore': whileInPlace(
    /"back" will replace all data.*describe node node-1/s,
    lose(1),
    fill,
    seconds(120),
  ),
  'The Pod that fills the volume ends': intoNewCluster(
    PASSES,
    (stage) => stage.kubelet.evict(seed(stage)?.metadata.name ?? ''),
    seconds(15),
  ),
  'The store cannot be reached': intoNewCluster(
    /StoreUnreachable.*edit etcdcluster/s,
    ({ kubelet }) => kubelet.spoil(URI, 'Unreachable: read the snapshot: connect ECONNREFUSED 10.0.0.9:443'),
    fill,
    seconds(75),
  ),
  'The runtime is killed during a restore': whileInPlace(
    /"back" will replace all data/,
    (stage) => stage.away(20_000),
    seconds(40),
  ),
};
