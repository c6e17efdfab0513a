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
 * - On a slot, `differs=9` records that its data differed from the majority's at revision 9, and `disputed=9` that
 *   there was no majority.
 * - On a slot, `slow=Fsync/200/2` records that an fsync takes 200 ms against 2 ms on the others.
 * - `defrag nightly all left=demo-1 work=demo-2/16` is a running EtcdDefrag with demo-1 pending and demo-2, whose
 *   database was 16 MiB, in progress.
 * - On a Pod, `filling` means that Velero is restoring the files of its volume.
 * - On a Pod, `other=ErrImagePull` or `other=30` is an unready sidecar that is waiting for that reason or has run for
 *   that many seconds.
 */

import type { EtcdDefragMember } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdMemberSpec, EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { clientURL, incarnationName, MEMBER_REQUESTS, memberName, peerURL } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { known, unknown } from '../../../runtime/core/cluster/fact.ts';
import type {
  Observed,
  ObservedDefrag,
  ObservedMember,
  ObservedNode,
  ObservedPod,
  ObservedVolume,
} from '../../../runtime/core/cluster/observed.ts';
import { classify } from '../../../runtime/core/cluster/state.ts';
import { bootstrapConfig, joiningConfig, restartConfig } from '../../../runtime/core/pods/member-config.ts';
import { metadataRecord } from '../../../runtime/core/rollout/state/template-metadata.ts';
import type { EtcdMemberStatus as EtcdAnswer, EtcdMember } from '../../../runtime/ports/etcd.ts';

export const CLUSTER = 'demo';
export const NAMESPACE = 'team-a';
export const AGENT_IMAGE = 'runtime:test';
const CLUSTER_UID = 'claim-1';
/** The start time of every scenario. */
export const START = Date.UTC(2026, 0, 1);

export type Shape = {
  readonly version: string;
  readonly medium: '' | 'Memory';
  readonly retention: 'Delete' | 'Retain';
  /** As with an explicit `retention: Delete`, because the simulation takes no snapshots. */
  readonly retainFor: string | undefined;
  readonly options: EtcdMemberSpec['options'];
  /** Stands in for the entire Pod template. */
  readonly template: string;
  /** The value of a label that the spec sets on all Pods and volumes. The API server rejects Pods with `rejected`. */
  readonly label: string | undefined;
  /** The spec asks for peer TLS from a Secret that does not exist. */
  readonly missingSecret?: boolean;
  readonly storageClassName?: string;
  readonly replaceVolumes?: boolean;
  readonly rebalance?: boolean;
};

export const DEFAULT_SHAPE: Shape = {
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
  storage: {
    medium: shape.medium,
    retention: shape.retention,
    ...(shape.retainFor === undefined ? {} : { retainFor: shape.retainFor, alwaysExpires: true }),
  },
  ...omitUndefined({ options: shape.options }),
  ...(shape.missingSecret === true ? { tls: { peer: { secretName: 'missing' } } } : {}),
  template: {
    metadata: metadataOf(shape),
    spec: { containers: [{ name: 'etcd', image: shape.template }] },
  },
  ...(shape.medium === 'Memory'
    ? {}
    : {
        volumeClaimTemplate: {
          metadata: metadataOf(shape),
          spec: { accessModes: ['ReadWriteOnce'], ...omitUndefined({ storageClassName: shape.storageClassName }) },
        },
      }),
});

/** A readable substitute for the real SHA-256 hash. */
export const restartHash = ({ version, template, options, medium, missingSecret }: Shape): string =>
  `${version}/${template}${medium}${missingSecret === true ? '+tls' : ''}/${JSON.stringify(options ?? {})}`;
export const templateHash = (shape: Shape): string => `${restartHash(shape)}/${shape.label ?? ''}`;
export const appliedMetadata = (shape: Shape): string => metadataRecord(metadataOf(shape));

export const buildListedMember = (
  member: string,
  token: string,
  id: string,
  isLearner = false,
  started = true,
): EtcdMember => {
  const name = incarnationName(member, token);
  return {
    id,
    name: started ? name : '',
    peerURLs: [peerURL(CLUSTER, NAMESPACE, name)],
    clientURLs: started ? [clientURL(CLUSTER, NAMESPACE, name)] : [],
    isLearner,
  };
};

export const buildEtcdStatus = (of: {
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
  version: of.version ?? DEFAULT_SHAPE.version,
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
    const slot = clusterState.slots.find((slot) => slot.member.name === member.name);
    if (slot === undefined || pod.config === undefined) return undefined;
    switch (pod.config) {
      case PENDING.locked:
        return restartConfig(clusterState, slot, pod.incarnation)?.text;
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

type Fields = Map<string, string>;

/** Parses `a b=c` as the flag `a` and the key `b` with the value `c`. */
const parseFields = (text: string): Fields =>
  new Map(
    (text.match(/(?:[^\s"]|"[^"]*")+/g) ?? []).map((word): [string, string] => {
      const at = word.indexOf('=');
      return at < 0 ? [word, ''] : [word.slice(0, at), word.slice(at + 1).replaceAll('"', '')];
    }),
  );

const throwParseError = (line: string, why: string): never => {
  throw new Error(`scenario: ${why} in line "${line}"`);
};

/** Parses `ready`, `cordoned`, `gone`, `off`, or the number of seconds for which the node has not been ready. */
const parseNodeState = (word: string): ObservedNode =>
  word === 'ready' || word === 'gone'
    ? { is: word }
    : word === 'cordoned'
      ? { is: 'ready', cordoned: true }
      : word === 'off'
        ? { is: 'outOfService' }
        : { is: 'notReady', since: START - Number(word) * 1_000 };

/** `state` is either the container's waiting reason or the number of seconds for which it has run. */
const parseSidecar = (state: string): ObservedPod['unreadyOther'] => {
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

const parsePod = (member: string, text: string, shape: Shape): ObservedPod => {
  const fields = parseFields(text);
  const [, token = ''] = [...fields.keys()];
  const name = incarnationName(member, token);
  const has = (flag: string): boolean => fields.has(flag);
  const started = has('running') || has('crashed');
  const container = `containerd://${fields.get('container') ?? `${name}-1`}`;
  return {
    name,
    uid: `pod-${name}`,
    incarnation: token,
    deleting: has('deleting'),
    phase: has('failed') ? 'Failed' : has('succeeded') ? 'Succeeded' : has('running') ? 'Running' : 'Pending',
    node: started || has('host') ? 'node-1' : undefined,
    host: has('host') ? parseNodeState(fields.get('host') ?? '') : undefined,
    ip: started ? '10.0.0.1' : undefined,
    ready: has('ready'),
    unschedulable: fields.get('unschedulable'),
    scheduledAt: has('scheduled') ? START - Number(fields.get('scheduled')) * 1_000 : undefined,
    createdAt: START - Number(fields.get('age') ?? 60) * 1_000,
    controllerUID: fields.get('owner') ?? CLUSTER_UID,
    voterRole: has('voter'),
    diverted: has('diverted') || undefined,
    awaitsFiles: has('filling') || undefined,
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
      state: has('running') ? 'running' : has('crashed') || fields.has('waiting') ? 'waiting' : 'unknown',
      ready: has('ready') || (has('other') && has('running')),
      restarts: Number(fields.get('restarts') ?? 0),
      waitingReason: fields.get('waiting') ?? (has('crashed') ? 'CrashLoopBackOff' : undefined),
      waitingMessage: fields.get('message'),
      startedAt: has('running') ? START - Number(fields.get('runs') ?? 30) * 1_000 : undefined,
      lastExit:
        has('crashed') || fields.has('exit')
          ? {
              code: Number(fields.get('exit') ?? 1),
              reason: fields.get('ended') ?? 'Error',
              message: fields.get('said') ?? '',
              signal: undefined,
            }
          : undefined,
    },
    unreadyOther: has('other') ? parseSidecar(fields.get('other') ?? '') : undefined,
    etcd: unknown('etcd is not running'),
  };
};

const parseVolume = (member: string, text: string, shape: Shape): ObservedVolume => {
  const fields = parseFields(text);
  const [, token = ''] = [...fields.keys()];
  const name = incarnationName(member, token);
  const floor = fields.get('floor');
  return {
    name,
    uid: `volume-${name}`,
    incarnation: token,
    deleting: fields.has('deleting'),
    phase: fields.has('pending') ? 'Pending' : 'Bound',
    createdAt: START - 60_000,
    clusterUID: CLUSTER_UID,
    clusterID: fields.get('cluster'),
    memberID: fields.get('id'),
    revisionFloor: floor === undefined ? undefined : BigInt(floor),
    namespace: fields.get('namespace') ?? NAMESPACE,
    metadata: appliedMetadata(shape),
    problem: fields.get('trouble'),
    home: fields.has('home')
      ? known({ name: 'node n1', nodeName: 'n1', node: parseNodeState(fields.get('home') ?? '') })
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

const RESPONSE_PATTERN = /^answers (\w+)\/(\w+)@(\d+)(?: leader=(\w+))?( learner)?$/;

const parseSlot = (line: string, shape: Shape): ObservedMember => {
  const [head = '', ...parts] = line.split('|').map((part) => part.trim());
  const fields = parseFields(head);
  const ordinal = Number([...fields.keys()][1]);
  const name = memberName(CLUSTER, ordinal);
  const pods: ObservedPod[] = [];
  const volumes: ObservedVolume[] = [];
  for (const part of parts) {
    if (part.startsWith('pod ')) pods.push(parsePod(name, part, shape));
    else if (part.startsWith('volume ')) volumes.push(parseVolume(name, part, shape));
    else if (part.startsWith('space ') || part.startsWith('hash ')) {
      const pod = pods.pop() ?? throwParseError(line, '"space" or "hash" without a Pod');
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
            : throwParseError(line, '"space" for a member that does not respond'),
      );
    } else {
      const match = RESPONSE_PATTERN.exec(part) ?? throwParseError(line, `"${part}" is not a Pod, volume or response`);
      const pod = pods.pop() ?? throwParseError(line, 'a response without a Pod');
      pods.push({
        ...pod,
        etcd: known(
          buildEtcdStatus({
            clusterId: match[1] ?? '',
            memberId: match[2] ?? '',
            revision: BigInt(match[3] ?? '0'),
            leaderId: match[4],
            isLearner: match[5] !== undefined,
          }),
        ),
      });
    }
  }
  const incarnation = fields.get('inc');
  const reason = fields.get('reason');
  const revision = fields.get('differs') ?? fields.get('disputed');
  const [cause, own, quorum] = fields.get('slow')?.split('/') ?? [];
  const slowness = { cause: cause as 'Fsync', milliseconds: Number(own), quorumMilliseconds: Number(quorum) };
  const status: EtcdMemberStatus = {
    ...(cause === undefined ? {} : { slowness }),
    ...(revision === undefined ? {} : { dataDifference: { revision, noMajority: fields.has('disputed') } }),
    ...(fields.has('phase') ? { phase: fields.get('phase') as NonNullable<EtcdMemberStatus['phase']> } : {}),
    ...omitUndefined({ incarnation }),
    ...(fields.has('id') ? { memberID: fields.get('id') ?? '' } : {}),
    ...(fields.has('cluster') ? { clusterID: fields.get('cluster') ?? '' } : {}),
    ...(reason === undefined
      ? {}
      : {
          conditions: [
            {
              type: 'Ready',
              status: 'False' as const,
              reason,
              message: reason,
              lastTransitionTime: new Date(START - Number(fields.get('since') ?? 0) * 1_000).toISOString(),
            },
          ],
        }),
  };
  return {
    name,
    ordinal,
    uid: `member-${ordinal}`,
    generation: 1,
    deleting: fields.has('deleting'),
    composed: !fields.has('dropped'),
    controllerUID: CLUSTER_UID,
    hasFinalizer: !fields.has('unfinalized'),
    firstClusterUID: fields.get('claim') ?? (fields.has('unfinalized') ? undefined : CLUSTER_UID),
    requests: MEMBER_REQUESTS.filter((request) => fields.has(request)),
    recordedPod: fields.has('begun') ? incarnationName(name, fields.get('begun') ?? '') : undefined,
    spec: memberSpec(shape),
    status,
    templateHash: templateHash(shape),
    restartHash: restartHash(shape),
    pods,
    volumes,
  };
};

/** Parses an entry of etcd's member list, such as `0-aaaaa=a1/learner/unstarted`. */
const parseListEntry = (word: string): EtcdMember => {
  const [left = '', right = ''] = word.split('=');
  const [id = '', ...flags] = right.split('/');
  const [ordinal = '', token = ''] = left.split('-');
  return buildListedMember(
    memberName(CLUSTER, Number(ordinal)),
    token,
    id,
    flags.includes('learner'),
    !flags.includes('unstarted'),
  );
};

const parseDefrag = (name: string, fields: ReadonlyMap<string, string>): ObservedDefrag => {
  const membersOf = (word: string, outcome: EtcdDefragMember): EtcdDefragMember[] =>
    (fields.get(word)?.split(',') ?? []).map((of) => ({ ...outcome, name: of }));
  const [target = '', size = ''] = fields.get('work')?.split('/') ?? [];
  const members: EtcdDefragMember[] = [
    ...membersOf('done', { name: '', outcome: 'Defragmented' }),
    ...(target === ''
      ? []
      : [{ name: target, outcome: 'Pending' as const, reason: 'InProgress', dbSizeBefore: Number(size) * 2 ** 20 }]),
    ...membersOf('left', { name: '', outcome: 'Pending' }),
  ];
  const rule = omitUndefined({
    all: fields.has('all') ? true : undefined,
    freeSpaceAbove: fields.get('free'),
    quotaUsageAbove: fields.get('quota'),
    minReclaim: fields.get('reclaim'),
  });
  return {
    name,
    uid: `defrag-${name}`,
    resourceVersion: '1',
    generation: 1,
    createdAt: START - Number(fields.get('ago') ?? 0) * 1_000,
    rule,
    status: members.length === 0 ? {} : { phase: 'Running', startedAt: new Date(START).toISOString(), members },
  };
};

/** Parses the notation described at the top of this file into the planner's input. */
export const parseObserved = (notation: string): Observed => {
  let shape = DEFAULT_SHAPE;
  let replicas = 3;
  let status: EtcdQuorumStatus = {};
  let slowMembers: 'Report' | undefined;
  let quorumExists = true;
  let quorumOwner: string | undefined = CLUSTER_UID;
  let parsed: Observed = {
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
    const fields = parseFields(line);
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
          ...(fields.has('memory') ? { medium: 'Memory' as const } : {}),
          ...(fields.has('retain') ? { retention: 'Retain' as const } : {}),
          ...(fields.has('version') ? { version: fields.get('version') ?? '' } : {}),
          ...(fields.has('template') ? { template: fields.get('template') ?? '' } : {}),
          ...(fields.has('retention') ? { options: { autoCompactionRetention: fields.get('retention') ?? '' } } : {}),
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
            ...(fields.has('abandoned') ? { abandoned: fields.get('abandoned') ?? '' } : {}),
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
            ...(fields.has('id') ? { memberID: fields.get('id') ?? '' } : {}),
            ...(fields.has('inc') ? { incarnation: fields.get('inc') ?? '' } : {}),
            ...(fields.has('cause') ? { cause: fields.get('cause') ?? '' } : {}),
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
              count: Number(fields.get('count') ?? 1),
              lastTime: new Date(START - Number(fields.get('ago') ?? 0) * 1_000).toISOString(),
            },
          ],
        };
        break;
      case 'record':
        if (fields.has('missing')) quorumExists = false;
        if (fields.has('of')) status = { ...status, clusterUID: fields.get('of') ?? '' };
        if (fields.has('orphaned')) quorumOwner = undefined;
        if (fields.has('owner')) quorumOwner = fields.get('owner');
        break;
      case 'namespace':
        parsed = {
          ...parsed,
          namespaceTerminating: fields.has('unknown')
            ? unknown('the API server timed out')
            : known(fields.has('terminating')),
        };
        break;
      case 'claim':
        parsed = {
          ...parsed,
          etcdCluster: fields.has('unknown')
            ? unknown('the API server timed out')
            : fields.has('gone')
              ? known({ exists: false })
              : known({
                  exists: true,
                  uid: fields.get('uid') ?? CLUSTER_UID,
                  deleting: fields.has('deleting'),
                  clusterID: fields.get('cluster'),
                }),
        };
        break;
      case 'list':
        parsed = {
          ...parsed,
          membership: fields.has('unknown')
            ? unknown('no quorum')
            : known({
                clusterId: fields.get('of') ?? status.clusterID ?? '',
                members: rest.filter((word) => /^\d+-/.test(word)).map(parseListEntry),
              }),
        };
        break;
      case 'budget':
        parsed = {
          ...parsed,
          budget: {
            uid: 'budget-1',
            deleting: fields.has('deleting'),
            controllerUID: fields.get('owner') ?? CLUSTER_UID,
            minAvailable: Number(rest[0]),
            metadata: undefined,
          },
        };
        break;
      case 'defrag':
        parsed = { ...parsed, defrags: [...(parsed.defrags ?? []), parseDefrag(rest[0] ?? '', fields)] };
        break;
      case 'slowMembers':
        slowMembers = rest[0] as 'Report';
        break;
      case 'snapshotting':
        parsed = { ...parsed, snapshotting: rest[0] };
        break;
      case 'slot':
        slots.push(line);
        break;
      default:
        throwParseError(line, 'unknown keyword');
    }
  }
  return withConfigs({
    ...parsed,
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
            ...omitUndefined({ slowMembers }),
            ...(parsed.budget === undefined
              ? {}
              : { resourceRefs: [{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', name: CLUSTER }] }),
          },
          status,
        }
      : undefined,
    members: withAlarms(
      slots.map((line) => parseSlot(line, shape)),
      alarms,
    ),
  });
};
