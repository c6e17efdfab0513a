/**
 * Parses a short description of a cluster into the planner's input. Each line states one fact. By default, the
 * namespace and the EtcdCluster exist and no operation is in progress.
 *
 *     formed c1
 *     want 3
 *     list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c2/learner
 *     slot 0 inc=aaaaa id=a1 phase=Voter | pod aaaaa running ready voter proven locked | volume aaaaa id=a1 floor=7 | answers c1/a1@9 leader=a1
 *
 * - A `slot` line starts with the EtcdMember, followed by its Pods and volumes. `answers` is the etcd status of the
 *   preceding Pod.
 * - After `answers`, `space 15/3/16` is a 15 MiB database with 3 MiB in use and a 16 MiB quota, and `hash 7/9/1` is
 *   hash 7 at revision 9, compacted at revision 1.
 * - `defrag nightly all left=demo-1 work=demo-2/16` is a running EtcdDefrag with demo-1 pending and demo-2, whose
 *   database was 16 MiB, in progress.
 * - On a Pod, `other=ErrImagePull` or `other=30` is an unready sidecar that is waiting for that reason or has run for
 *   that many seconds.
 */

import type { EtcdDefragMember } from '../../api/generated/etcddefrag.gen.ts';
import type { EtcdMemberSpec, EtcdMemberStatus } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { clientURL, incarnationName, memberName, peerURL } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import { known, unknown } from '../../runtime/core/cluster/fact.ts';
import type {
  Observed,
  ObservedDefrag,
  ObservedMember,
  ObservedNode,
  ObservedPod,
  ObservedVolume,
} from '../../runtime/core/cluster/observed.ts';
import { classify } from '../../runtime/core/cluster/state.ts';
import { bootstrapConfig, joiningConfig, settledConfig } from '../../runtime/core/pods/member-config.ts';
import { metadataRecord } from '../../runtime/core/pods/template-metadata.ts';
import type { EtcdMemberStatus as EtcdAnswer, EtcdMember } from '../../runtime/ports/etcd.ts';

export const CLUSTER = 'demo';
export const NAMESPACE = 'team-a';
const CLUSTER_UID = 'claim-1';
/** The start time of every scenario. */
export const START = Date.UTC(2026, 0, 1);

export type Shape = {
  readonly version: string;
  readonly medium: '' | 'Memory';
  readonly retention: 'Delete' | 'Retain';
  readonly retainFor: string | undefined;
  readonly options: EtcdMemberSpec['options'];
  /** Stands in for the entire Pod template. */
  readonly template: string;
  /** The value of a label that the spec sets on all Pods and volumes. */
  readonly label: string | undefined;
};

export const SHAPE: Shape = {
  version: '3.6.16',
  medium: '',
  retention: 'Delete',
  retainFor: undefined,
  options: undefined,
  template: '1',
  label: undefined,
};

const metadataOf = ({ label }: Shape): { labels?: Record<string, string> } =>
  label === undefined ? {} : { labels: { label } };

export const memberSpec = (shape: Shape): EtcdMemberSpec => ({
  clusterName: CLUSTER,
  version: shape.version,
  storage: { medium: shape.medium, retention: shape.retention, ...present({ retainFor: shape.retainFor }) },
  ...present({ options: shape.options }),
  template: {
    metadata: metadataOf(shape),
    spec: { containers: [{ name: 'etcd', image: shape.template }] },
  },
  ...(shape.medium === 'Memory'
    ? {}
    : { volumeClaimTemplate: { metadata: metadataOf(shape), spec: { accessModes: ['ReadWriteOnce'] } } }),
});

/** A readable substitute for the real SHA-256 hash. */
export const restartHash = ({ version, template, options, medium }: Shape): string =>
  `${version}/${template}${medium}/${JSON.stringify(options ?? {})}`;
export const templateHash = (shape: Shape): string => `${restartHash(shape)}/${shape.label ?? ''}`;
export const appliedMetadata = (shape: Shape): string => metadataRecord(metadataOf(shape));

export const listed = (member: string, token: string, id: string, isLearner = false, started = true): EtcdMember => {
  const name = incarnationName(member, token);
  return {
    id,
    name: started ? name : '',
    peerURLs: [peerURL(CLUSTER, NAMESPACE, name)],
    clientURLs: started ? [clientURL(CLUSTER, NAMESPACE, name)] : [],
    isLearner,
  };
};

export const answer = (of: {
  clusterId: string;
  memberId: string;
  leaderId?: string | undefined;
  revision: bigint;
  isLearner?: boolean;
  version?: string;
  storageVersion?: string;
  downgradeTarget?: string;
}): EtcdAnswer => ({
  clusterId: of.clusterId,
  memberId: of.memberId,
  leaderId: of.leaderId,
  version: of.version ?? SHAPE.version,
  storageVersion: of.storageVersion,
  downgradeTarget: of.downgradeTarget,
  dbSize: 0n,
  dbSizeInUse: 0n,
  dbSizeQuota: undefined,
  raftIndex: of.revision,
  raftAppliedIndex: of.revision,
  raftTerm: 1n,
  isLearner: of.isLearner ?? false,
  revision: of.revision,
  errors: [],
});

/**
 * Placeholders for a Pod's configuration, which depends on the entire description and is filled in last by
 * {@link withConfigs}.
 */
const PENDING = { locked: '<locked>', new: '<new>', joining: '<joining>', edited: '<edited>' } as const;

/** Gives each Pod the configuration that the production code generates. That code's own tests check the contents. */
const withConfigs = (observed: Observed): Observed => {
  const clusterState = classify(observed);
  const written = (member: ObservedMember, pod: ObservedPod): string | undefined => {
    const slot = clusterState.slots.find((one) => one.member.name === member.name);
    if (slot === undefined || pod.config === undefined) return undefined;
    switch (pod.config) {
      case PENDING.locked:
        return settledConfig(clusterState, slot, pod.incarnation)?.text;
      case PENDING.new:
        return bootstrapConfig(clusterState, slot, pod.incarnation)?.text;
      case PENDING.joining:
        return joiningConfig(clusterState, slot, pod.incarnation)?.text;
      default:
        return `name: "${pod.name}"\ninitial-cluster: "${pod.name}=http://elsewhere,other=http://other"\ninitial-cluster-state: "existing"\n`;
    }
  };
  return {
    ...observed,
    members: observed.members.map((member) => ({
      ...member,
      pods: member.pods.map((pod) => ({ ...pod, config: written(member, pod) })),
    })),
  };
};

type Words = Map<string, string>;

/** Parses `a b=c` as the flag `a` and the key `b` with the value `c`. */
const wordsOf = (text: string): Words =>
  new Map(
    (text.match(/(?:[^\s"]|"[^"]*")+/g) ?? []).map((word): [string, string] => {
      const at = word.indexOf('=');
      return at < 0 ? [word, ''] : [word.slice(0, at), word.slice(at + 1).replaceAll('"', '')];
    }),
  );

const refuse = (line: string, why: string): never => {
  throw new Error(`scenario: ${why} in line "${line}"`);
};

/** Parses `ready`, `cordoned`, `gone`, `off`, or the number of seconds for which the node has not been ready. */
const nodeState = (word: string): ObservedNode =>
  word === 'ready' || word === 'gone'
    ? { is: word }
    : word === 'cordoned'
      ? { is: 'ready', cordoned: true }
      : word === 'off'
        ? { is: 'outOfService' }
        : { is: 'notReady', since: START - Number(word) * 1_000 };

/** `state` is either the container's waiting reason or the number of seconds for which it has run. */
const otherContainer = (state: string): ObservedPod['unreadyOther'] => {
  const runs = /^\d+$/.test(state);
  const crashes = state === 'CrashLoopBackOff';
  return {
    name: 'agent',
    id: undefined,
    state: runs ? 'running' : 'waiting',
    ready: false,
    restarts: crashes ? 5 : 2,
    waitingReason: runs ? undefined : state,
    waitingMessage: undefined,
    startedAt: runs ? START - Number(state) * 1_000 : undefined,
    lastExit: crashes ? { code: 1, reason: 'Error', message: '', signal: undefined } : undefined,
  };
};

const observedPod = (member: string, text: string, shape: Shape): ObservedPod => {
  const words = wordsOf(text);
  const [, token = ''] = [...words.keys()];
  const name = incarnationName(member, token);
  const has = (flag: string): boolean => words.has(flag);
  const started = has('running') || has('crashed');
  const container = `containerd://${words.get('container') ?? `${name}-1`}`;
  return {
    name,
    uid: `pod-${name}`,
    incarnation: token,
    deleting: has('deleting'),
    phase: has('failed') ? 'Failed' : has('succeeded') ? 'Succeeded' : has('running') ? 'Running' : 'Pending',
    node: started || has('host') ? 'node-1' : undefined,
    host: has('host') ? nodeState(words.get('host') ?? '') : undefined,
    ip: started ? '10.0.0.1' : undefined,
    ready: has('ready'),
    unschedulable: words.get('unschedulable'),
    scheduledAt: has('scheduled') ? START - Number(words.get('scheduled')) * 1_000 : undefined,
    createdAt: START - Number(words.get('age') ?? 60) * 1_000,
    controllerUID: words.get('owner') ?? CLUSTER_UID,
    voterRole: has('voter'),
    config: has('unconfigured')
      ? undefined
      : has('new')
        ? PENDING.new
        : has('joining')
          ? PENDING.joining
          : has('edited')
            ? PENDING.edited
            : PENDING.locked,
    templateHash: has('outdated') ? 'older' : templateHash(shape),
    restartHash: has('outdated') ? 'older' : restartHash(shape),
    metadata: appliedMetadata(shape),
    verifiedContainer: has('proven') ? container : has('proven-before') ? 'containerd://before' : undefined,
    container: {
      id: started ? container : undefined,
      state: has('running') ? 'running' : has('crashed') || words.has('waiting') ? 'waiting' : 'unknown',
      ready: has('ready') || (has('other') && has('running')),
      restarts: Number(words.get('restarts') ?? 0),
      waitingReason: words.get('waiting') ?? (has('crashed') ? 'CrashLoopBackOff' : undefined),
      waitingMessage: words.get('message'),
      startedAt: has('running') ? START - Number(words.get('runs') ?? 30) * 1_000 : undefined,
      lastExit:
        has('crashed') || words.has('exit')
          ? {
              code: Number(words.get('exit') ?? 1),
              reason: words.get('ended') ?? 'Error',
              message: words.get('said') ?? '',
              signal: undefined,
            }
          : undefined,
    },
    unreadyOther: has('other') ? otherContainer(words.get('other') ?? '') : undefined,
    etcd: unknown('etcd is not running'),
  };
};

const observedVolume = (member: string, text: string, shape: Shape): ObservedVolume => {
  const words = wordsOf(text);
  const [, token = ''] = [...words.keys()];
  const name = incarnationName(member, token);
  const floor = words.get('floor');
  return {
    name,
    uid: `volume-${name}`,
    incarnation: token,
    deleting: words.has('deleting'),
    phase: words.has('pending') ? 'Pending' : 'Bound',
    createdAt: START - 60_000,
    clusterUID: CLUSTER_UID,
    clusterID: words.get('cluster'),
    memberID: words.get('id'),
    revisionFloor: floor === undefined ? undefined : BigInt(floor),
    namespace: words.get('namespace') ?? NAMESPACE,
    metadata: appliedMetadata(shape),
    trouble: words.get('trouble'),
    home: words.has('home')
      ? known({ name: 'node n1', nodeName: 'n1', node: nodeState(words.get('home') ?? '') })
      : undefined,
  };
};

const MIB = 1n << 20n;

/** Every member that responds reports all of the cluster's alarms. */
const withAlarms = (members: readonly ObservedMember[], errors: readonly string[]): ObservedMember[] =>
  members.map((member) => ({
    ...member,
    pods: member.pods.map((pod) => ({
      ...pod,
      etcd: pod.etcd.known ? known({ ...pod.etcd.value, errors }) : pod.etcd,
    })),
  }));

const ANSWER = /^answers (\w+)\/(\w+)@(\d+)(?: leader=(\w+))?( learner)?$/;

const observedSlot = (line: string, shape: Shape): ObservedMember => {
  const [head = '', ...parts] = line.split('|').map((part) => part.trim());
  const words = wordsOf(head);
  const ordinal = Number([...words.keys()][1]);
  const name = memberName(CLUSTER, ordinal);
  const pods: ObservedPod[] = [];
  const volumes: ObservedVolume[] = [];
  for (const part of parts) {
    if (part.startsWith('pod ')) pods.push(observedPod(name, part, shape));
    else if (part.startsWith('volume ')) volumes.push(observedVolume(name, part, shape));
    else if (part.startsWith('space ') || part.startsWith('hash ')) {
      const pod = pods.pop() ?? refuse(line, '"space" or "hash" without a Pod');
      const [a = '', b = '', c = ''] = (part.split(' ')[1] ?? '').split('/');
      pods.push(
        part.startsWith('hash ')
          ? {
              ...pod,
              hash:
                a === 'unknown'
                  ? unknown('it does not respond')
                  : known({ hash: Number(a), hashRevision: BigInt(b), compactRevision: BigInt(c) }),
            }
          : pod.etcd.known
            ? {
                ...pod,
                etcd: known({
                  ...pod.etcd.value,
                  dbSize: BigInt(a) * MIB,
                  dbSizeInUse: BigInt(b) * MIB,
                  dbSizeQuota: BigInt(c) * MIB,
                }),
              }
            : refuse(line, '"space" for a member that does not respond'),
      );
    } else {
      const said = ANSWER.exec(part) ?? refuse(line, `"${part}" is not a Pod, volume or response`);
      const pod = pods.pop() ?? refuse(line, 'a response without a Pod');
      pods.push({
        ...pod,
        etcd: known(
          answer({
            clusterId: said[1] ?? '',
            memberId: said[2] ?? '',
            revision: BigInt(said[3] ?? '0'),
            leaderId: said[4],
            isLearner: said[5] !== undefined,
          }),
        ),
      });
    }
  }
  const incarnation = words.get('inc');
  const reason = words.get('reason');
  const status: EtcdMemberStatus = {
    ...(words.has('phase') ? { phase: words.get('phase') as NonNullable<EtcdMemberStatus['phase']> } : {}),
    ...present({ incarnation }),
    ...(words.has('id') ? { memberID: words.get('id') ?? '' } : {}),
    ...(words.has('cluster') ? { clusterID: words.get('cluster') ?? '' } : {}),
    ...(reason === undefined
      ? {}
      : {
          conditions: [
            {
              type: 'Ready',
              status: 'False' as const,
              reason,
              message: reason,
              lastTransitionTime: new Date(START - Number(words.get('since') ?? 0) * 1_000).toISOString(),
            },
          ],
        }),
  };
  return {
    name,
    ordinal,
    uid: `member-${ordinal}`,
    generation: 1,
    deleting: words.has('deleting'),
    composed: !words.has('dropped'),
    controllerUID: CLUSTER_UID,
    finalized: !words.has('unfinalized'),
    firstClusterUID: words.get('claim') ?? (words.has('unfinalized') ? undefined : CLUSTER_UID),
    retry: words.has('retry'),
    askedToLead: words.has('lead'),
    claimedPod: words.has('begun') ? incarnationName(name, words.get('begun') ?? '') : undefined,
    spec: memberSpec(shape),
    status,
    templateHash: templateHash(shape),
    restartHash: restartHash(shape),
    pods,
    volumes,
  };
};

/** Parses an entry of etcd's member list, such as `0-aaaaa=a1/learner/unstarted`. */
const observedEntry = (word: string): EtcdMember => {
  const [left = '', right = ''] = word.split('=');
  const [id = '', ...flags] = right.split('/');
  const [ordinal = '', token = ''] = left.split('-');
  return listed(
    memberName(CLUSTER, Number(ordinal)),
    token,
    id,
    flags.includes('learner'),
    !flags.includes('unstarted'),
  );
};

const observedDefrag = (name: string, words: ReadonlyMap<string, string>): ObservedDefrag => {
  const membersOf = (word: string, outcome: EtcdDefragMember): EtcdDefragMember[] =>
    (words.get(word)?.split(',') ?? []).map((of) => ({ ...outcome, name: of }));
  const [target = '', size = ''] = words.get('work')?.split('/') ?? [];
  const members: EtcdDefragMember[] = [
    ...membersOf('done', { name: '', outcome: 'Defragmented' }),
    ...(target === ''
      ? []
      : [{ name: target, outcome: 'Pending' as const, reason: 'InProgress', dbSizeBefore: Number(size) * 2 ** 20 }]),
    ...membersOf('left', { name: '', outcome: 'Pending' }),
  ];
  const rule = present({
    all: words.has('all') ? true : undefined,
    freeSpaceAbove: words.get('free'),
    quotaUsageAbove: words.get('quota'),
    minReclaim: words.get('reclaim'),
  });
  return {
    name,
    uid: `defrag-${name}`,
    resourceVersion: '1',
    generation: 1,
    createdAt: START - Number(words.get('ago') ?? 0) * 1_000,
    rule,
    status: members.length === 0 ? {} : { phase: 'Running', startedAt: new Date(START).toISOString(), members },
  };
};

/** Parses the notation described at the top of this file into the planner's input. */
export const parseObserved = (notation: string): Observed => {
  let shape = SHAPE;
  let replicas = 3;
  let status: EtcdQuorumStatus = {};
  let quorumExists = true;
  let quorumOwner: string | undefined = CLUSTER_UID;
  let simulation: Observed = {
    namespace: NAMESPACE,
    cluster: CLUSTER,
    now: START,
    namespaceTerminating: known(false),
    etcdCluster: known({ exists: true, uid: CLUSTER_UID, deleting: false, clusterID: undefined }),
    quorum: undefined,
    members: [],
    foreign: [],
    budget: undefined,
    membership: unknown('no reachable member has a leader'),
  };
  const slots: string[] = [];
  const alarms: string[] = [];
  for (const raw of notation.split('\n')) {
    const line = raw.trim();
    const words = wordsOf(line);
    const rest = line.split(/\s+/).slice(1);
    switch (rest.length === 0 && line === '' ? '' : line.split(/\s+/)[0]) {
      case '':
        break;
      case 'formed':
        status = { ...status, clusterID: rest[0] ?? '', clusterUID: CLUSTER_UID };
        break;
      case 'phase':
        status = { ...status, phase: rest[0] as NonNullable<EtcdQuorumStatus['phase']> };
        break;
      case 'want':
        replicas = Number(rest[0]);
        break;
      case 'shape':
        shape = {
          ...shape,
          ...(words.has('memory') ? { medium: 'Memory' as const } : {}),
          ...(words.has('retain') ? { retention: 'Retain' as const } : {}),
          ...(words.has('version') ? { version: words.get('version') ?? '' } : {}),
          ...(words.has('template') ? { template: words.get('template') ?? '' } : {}),
          ...(words.has('retention') ? { options: { autoCompactionRetention: words.get('retention') ?? '' } } : {}),
        };
        break;
      case 'attempt':
        status = {
          ...status,
          bootstrap: {
            attempt: Number(rest[0]),
            token: `${CLUSTER_UID}-${rest[0]}`,
            startedAt: new Date(START).toISOString(),
            members: rest
              .slice(1)
              .filter((word) => /^\d+-[a-z0-9]{5}$/.test(word))
              .map((word) => {
                const [ordinal = '', incarnation = ''] = word.split('-');
                return { name: memberName(CLUSTER, Number(ordinal)), incarnation };
              }),
            ...(words.has('abandoned') ? { abandoned: words.get('abandoned') ?? '' } : {}),
          },
        };
        break;
      case 'voters':
        status = { ...status, voters: rest };
        break;
      case 'operation':
        status = {
          ...status,
          operation: {
            id: 'op-1',
            kind: rest[0] ?? '',
            target: rest[1] ?? '',
            step: 'begun',
            since: new Date(START).toISOString(),
            ...(words.has('id') ? { memberID: words.get('id') ?? '' } : {}),
            ...(words.has('inc') ? { incarnation: words.get('inc') ?? '' } : {}),
            ...(words.has('cause') ? { cause: words.get('cause') ?? '' } : {}),
          },
        };
        break;
      case 'alarm':
        alarms.push(`memberID:${BigInt(`0x${rest[1]}`)} alarm:${rest[0]} `);
        break;
      case 'repaired':
        status = {
          ...status,
          repairs: [
            ...(status.repairs ?? []),
            {
              member: rest[0] ?? '',
              cause: rest[1] ?? '',
              count: Number(words.get('count') ?? 1),
              lastTime: new Date(START - Number(words.get('ago') ?? 0) * 1_000).toISOString(),
            },
          ],
        };
        break;
      case 'record':
        if (words.has('missing')) quorumExists = false;
        if (words.has('of')) status = { ...status, clusterUID: words.get('of') ?? '' };
        if (words.has('orphaned')) quorumOwner = undefined;
        if (words.has('owner')) quorumOwner = words.get('owner');
        break;
      case 'namespace':
        simulation = {
          ...simulation,
          namespaceTerminating: words.has('unknown')
            ? unknown('the API server timed out')
            : known(words.has('terminating')),
        };
        break;
      case 'claim':
        simulation = {
          ...simulation,
          etcdCluster: words.has('unknown')
            ? unknown('the API server timed out')
            : words.has('gone')
              ? known({ exists: false })
              : known({
                  exists: true,
                  uid: words.get('uid') ?? CLUSTER_UID,
                  deleting: words.has('deleting'),
                  clusterID: words.get('cluster'),
                }),
        };
        break;
      case 'list':
        simulation = {
          ...simulation,
          membership: words.has('unknown')
            ? unknown('no quorum')
            : known({
                clusterId: words.get('of') ?? status.clusterID ?? '',
                members: rest.filter((word) => /^\d+-/.test(word)).map(observedEntry),
              }),
        };
        break;
      case 'budget':
        simulation = {
          ...simulation,
          budget: {
            uid: 'budget-1',
            deleting: words.has('deleting'),
            controllerUID: words.get('owner') ?? CLUSTER_UID,
            minAvailable: Number(rest[0]),
            alwaysEvictUnhealthy: shape.medium === '',
            metadata: undefined,
          },
        };
        break;
      case 'defrag':
        simulation = { ...simulation, defrags: [...(simulation.defrags ?? []), observedDefrag(rest[0] ?? '', words)] };
        break;
      case 'snapshotting':
        simulation = { ...simulation, snapshotting: rest[0] };
        break;
      case 'slot':
        slots.push(line);
        break;
      default:
        refuse(line, 'unknown keyword');
    }
  }
  return withConfigs({
    ...simulation,
    quorum: quorumExists
      ? {
          uid: 'quorum-1',
          generation: 1,
          deleting: false,
          controllerUID: quorumOwner,
          spec: {
            replicas,
            version: shape.version,
            medium: shape.medium,
            ...(simulation.budget === undefined
              ? {}
              : { resourceRefs: [{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', name: CLUSTER }] }),
          },
          status,
        }
      : undefined,
    members: withAlarms(
      slots.map((line) => observedSlot(line, shape)),
      alarms,
    ),
  });
};
