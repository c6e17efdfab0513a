/**
 * An in-memory simulation of etcd: disks, processes, clusters and the network between them. It passes the same contract
 * tests as real etcd (`test/contract/etcd/etcd.test.ts`). It is deterministic: elections and replication, which take
 * milliseconds in real etcd, have completed by the time a control function returns.
 *
 * A member starts from a configuration file and a disk, as it does under a kubelet, so a wiped, locked or foreign
 * member behaves as in real etcd. One hazard is not simulated: a wiped voter that starts with the full member list has
 * lost its Raft votes, whereas here it simply replicates the data again.
 */

import { createHash, X509Certificate } from 'node:crypto';
import { parse } from 'yaml';
import { maxOf } from '../../../runtime/core/cluster/bigints.ts';
import {
  type EtcdAlarm,
  type EtcdAlarmKind,
  type EtcdAuth,
  type EtcdCall,
  type EtcdClients,
  type EtcdEndpoint,
  EtcdError,
  type EtcdErrorReason,
  type EtcdHashKv,
  type EtcdHealthProbe,
  type EtcdMember,
  type EtcdMemberClient,
  type EtcdMemberStatus,
  type EtcdMembership,
  type EtcdSnapshotChunk,
  type MemberId,
  readStatusErrors,
} from '../../../runtime/ports/etcd.ts';
import {
  type AuthChange,
  type AuthStore,
  authChanges,
  checkPassword,
  EMPTY_AUTH,
  type ErrorFactory,
  isAdmin,
  mayAccess,
  permissionsOf,
  userOf,
  withAuthEnabled,
} from './fake-etcd-auth.ts';

export type FakeEtcdOptions = {
  /**
   * Treats new peer connections as unhealthy until `matureConnections` is called, as real etcd does for a few seconds.
   */
  readonly youngConnections?: boolean | undefined;
  /**
   * Schedules the deadline of a call to a hung member, for example `Clock.after`. By default it expires immediately.
   */
  readonly after?: ((ms: number, then: () => void) => () => void) | undefined;
};

export type FakeStart = {
  /** etcd's configuration file. */
  readonly configFile: string;
  /** The name of the volume, whose contents outlive the process. */
  readonly disk: string;
  readonly version: string;
  /** The URLs for clients and probes. They default to the listen URLs. */
  readonly clientURL?: string | undefined;
  readonly metricsURL?: string | undefined;
};

export type FakeRestore = {
  /** The source. Without `directory`, as for a stored snapshot, the only data directory on the disk is used. */
  readonly from: { readonly disk: string; readonly directory?: string };
  readonly to: { readonly disk: string; readonly directory: string };
  readonly name: string;
  readonly peerURL: string;
  readonly token: string;
  /** The amount added to the restored revision. All earlier revisions are marked as compacted. */
  readonly bump: bigint;
  /** Replaces root's password in the restored data. */
  readonly rootPassword?: string | undefined;
};

export type FakeExit = { readonly exitCode: number; readonly terminationMessage: string };

export type FakeProcess = {
  readonly name: string;
  readonly clientURL: string;
  readonly metricsURL: string;
  readonly running: boolean;
  /** Resolves when the process exits. */
  readonly ended: Promise<FakeExit>;
};

export type ScriptedFailure = {
  /** The client method that fails, such as `memberAddLearner`. */
  readonly operation: keyof EtcdMemberClient;
  readonly reason: EtcdErrorReason;
  /** Whether the request takes effect despite the error. */
  readonly takesEffect?: boolean | undefined;
  /** The client URL of the member that fails. Defaults to any member. */
  readonly url?: string | undefined;
};

export type FakeCallRecord = {
  readonly url: string;
  readonly operation: string;
  readonly arguments: readonly unknown[];
};

export type FakeEtcd = {
  readonly clients: EtcdClients;
  readonly probe: EtcdHealthProbe;
  /** Every call that reached the network, oldest first. */
  readonly calls: readonly FakeCallRecord[];
  start(start: FakeStart): FakeProcess;
  /** The process at this client URL. */
  process(clientURL: string): FakeProcess | undefined;
  /** Sends SIGTERM, so the member transfers leadership before it exits. `kill` sends SIGKILL. */
  stop(clientURL: string): void;
  kill(clientURL: string): void;
  hang(clientURL: string): void;
  resume(clientURL: string): void;
  wipe(disk: string): void;
  /** Overwrites disk `to` with a copy of `from`, as if a user had swapped or restored a volume. */
  copyDisk(from: string, to: string): void;
  /** Makes a stopped cluster forget the entries that none of these disks has, as if they were all that is left of it. */
  rollBackTo(disks: readonly string[]): void;
  /**
   * Simulates `etcdutl snapshot restore` by creating a single-member cluster on `to`. Returns the revision of the
   * source, or undefined if it has no data.
   */
  restore(restored: FakeRestore): bigint | undefined;
  /** The number of keys in this data directory. */
  keysOn(from: FakeRestore['from']): bigint;
  /** Partitions the network so that members only reach their own group. Unlisted members form one more group. */
  partition(...groups: readonly (readonly string[])[]): void;
  heal(): void;
  matureConnections(): void;
  /** Stops replication to learners while `held` is true. */
  holdLearners(held: boolean): void;
  /**
   * Makes new members receive their data as a Raft snapshot, as in a cluster with a long log. Such a member only
   * responds to clients once another entry has been appended to the log.
   */
  sendSnapshots(): void;
  /** Fails the next matching call. Multiple failures are consumed in order. */
  failNext(failure: ScriptedFailure): void;
  /**
   * Fails new TLS handshakes with this error, or accepts them again if it is undefined. Open connections keep working.
   */
  refuseHandshakes(url: string, error: string | undefined): void;
  /** Adds a voter that has not started, as `etcdctl member add` does, and returns its ID. */
  addVoter(clientURL: string, peerURL: string): MemberId;
  raiseAlarm(memberId: MemberId, alarm: EtcdAlarmKind): void;
  /** Corrupts the data on the disk, so that it differs from the other members' at the same revision. */
  corrupt(disk: string): void;
  /**
   * Adds free pages to the database file, as a compaction does. With `counted: false` the member still reports them as
   * in use, as real etcd does while it rejects writes, until a snapshot forces a commit or it is defragmented.
   */
  fragment(disk: string, bytes: bigint, options?: { readonly counted: boolean }): void;
  /** Makes the database larger by this much, as current values do. */
  fill(disk: string, bytes: bigint): void;
  enableAuth(clientURL: string, users: Readonly<Record<string, string>>): void;
  disableAuth(clientURL: string): void;
  /** The root password, if authentication is enabled. */
  rootPassword(clientURL: string): string | undefined;
  /** The committed users and roles, read without a call or a Raft entry. */
  authStore(clientURL: string): AuthStore;
  /** The index of the last committed entry. A client's own logins and reads of alarms are not counted. */
  raftIndex(clientURL: string): bigint;
  /** Starts a cluster with `size` voters at `http://m0:2379` and so on. `prefix` replaces the `m`. */
  bootstrap(size: number, version?: string, prefix?: string): readonly FakeProcess[];
};

type Entry = { readonly revision: bigint; readonly key: string; readonly value: Uint8Array | undefined };

/** The replicated state. It is immutable, so that a lagging member keeps its old copy. */
type State = {
  readonly index: bigint;
  readonly members: ReadonlyMap<MemberId, EtcdMember>;
  readonly removed: ReadonlySet<MemberId>;
  readonly revision: bigint;
  readonly compacted: bigint;
  readonly history: readonly Entry[];
  readonly alarms: readonly EtcdAlarm[];
  readonly auth: AuthStore;
  readonly downgradeTo: string | undefined;
};

type Cluster = {
  readonly id: string;
  readonly token: string;
  /** Members that have started before and must not be bootstrapped again. */
  readonly started: Set<MemberId>;
  committed: State;
  /** The cluster's minor version, which determines the storage format. */
  minor: number;
  term: bigint;
  leader: Process | undefined;
};

type Data = {
  readonly cluster: Cluster;
  readonly memberId: MemberId;
  applied: State;
  version: string;
  corrupt: boolean;
  /** Unused bytes in the database file, which defragmentation reclaims. */
  freePages: bigint;
  /** The size that the data had before a compaction, which the file keeps until it is defragmented. */
  largestSize?: bigint;
  /** The unused bytes that the member still reports as in use. */
  uncounted?: bigint;
  /** The size of keys that the fake does not store. */
  filled?: bigint;
  /** The last index of the Raft snapshot that the member was initialized from. */
  snapshotIndex?: bigint;
};

type Process = {
  readonly name: string;
  readonly clientURL: string;
  readonly metricsURL: string;
  readonly peerURL: string;
  readonly advertised: readonly string[];
  readonly version: string;
  /** Whether a client certificate is required. Any certificate is accepted. */
  readonly mutual: boolean;
  /** It listens for clients only inside its Pod. */
  readonly isOnLoopback: boolean;
  readonly data: Data | undefined;
  running: boolean;
  hung: boolean;
  /** Whether an alarm was raised while it ran, and has not been cleared since. etcd 3.5 then checks no permissions. */
  sawAlarmBegin?: boolean;
  /** Whether the client port responds, which it does once the process has seen a leader. */
  serves: boolean;
  readonly ended: Promise<FakeExit>;
  readonly end: (exit: FakeExit) => void;
};

const keysAt = ({ history }: State, revision: bigint): bigint => {
  const keys = new Map<string, boolean>();
  for (const write of history) {
    if (write.revision <= revision) keys.set(write.key, write.value !== undefined);
  }
  return BigInt([...keys.values()].filter(Boolean).length);
};

const EMPTY: State = {
  index: 0n,
  members: new Map(),
  removed: new Set(),
  revision: 1n,
  compacted: 0n,
  history: [],
  alarms: [],
  auth: EMPTY_AUTH,
  downgradeTo: undefined,
};

const PAGE = 4096;
const CHUNK = 32 * 1024;

const sizes = new WeakMap<State, bigint>();

/** The whole pages that the revisions take which a compaction has not discarded. */
const sizeInUse = (state: State): bigint => {
  const known = sizes.get(state);
  if (known !== undefined) return known;
  const { history, compacted } = state;
  const older = new Map(history.filter(({ revision }) => revision <= compacted).map((entry) => [entry.key, entry]));
  const bytes = [...older.values(), ...history.filter(({ revision }) => revision > compacted)].reduce(
    (sum, { key, value }) => sum + (value === undefined ? 0 : Buffer.byteLength(key) + value.length),
    0,
  );
  const size = BigInt(Math.max(1, Math.ceil(bytes / PAGE)) * PAGE);
  sizes.set(state, size);
  return size;
};

/** Derives an ID as etcd does, from 64 bits of a digest. */
const deriveId = (...parts: readonly string[]): string =>
  createHash('sha1').update(parts.join('\n')).digest().readBigUInt64BE().toString(16);

const quorum = (voters: number): number => Math.floor(voters / 2) + 1;
const votersOf = (state: State): readonly EtcdMember[] => [...state.members.values()].filter((m) => !m.isLearner);
const minor = (version: string): number => Number(version.split('.')[1]);
const byId = (a: EtcdMember, b: EtcdMember): number => (a.id.padStart(16, '0') < b.id.padStart(16, '0') ? -1 : 1);

const fatal = (error: string): FakeExit => ({
  exitCode: 1,
  terminationMessage: `{"level":"fatal","caller":"etcdmain/etcd.go","msg":"discovery failed","error":${JSON.stringify(error)}}\n`,
});

/** Cache of parsed configuration files, since the scenarios start members from only a few distinct ones. */
const parsed = new Map<string, Readonly<Record<string, string>>>();
const parseOnce = (configFile: string): Readonly<Record<string, string>> => {
  const file = parsed.get(configFile) ?? (parse(configFile) as Readonly<Record<string, string>>);
  parsed.set(configFile, file);
  return file;
};

/** Cache of the database file for each (immutable) history. */
const databases = new WeakMap<State['history'], Buffer>();

export const createFakeEtcd = (options: FakeEtcdOptions = {}): FakeEtcd => {
  const disks = new Map<string, Map<string, Data>>();
  const processes = new Map<string, Process>();
  const clusters = new Set<Cluster>();
  const groups = new Map<string, number>();
  const failures: ScriptedFailure[] = [];
  const calls: FakeCallRecord[] = [];
  let young = false;
  let learnersHeld = false;
  let snapshotsSent = false;
  let added = 0;

  const all = (): readonly Process[] => [...processes.values()];
  const alive = (process: Process): boolean => process.running && !process.hung;
  const canReach = (a: Process, b: Process): boolean =>
    a === b || (alive(a) && alive(b) && groups.get(a.clientURL) === groups.get(b.clientURL));
  const processesOf = (cluster: Cluster): readonly (Process & { data: Data })[] =>
    all().filter((process): process is Process & { data: Data } => process.data?.cluster === cluster);

  /** The cluster's processes that can reach this one, including itself. */
  const reachablePeers = (process: Process & { data: Data }): readonly (Process & { data: Data })[] =>
    processesOf(process.data.cluster).filter((other) => canReach(process, other));
  const hasQuorum = (process: Process & { data: Data }): boolean => {
    const { committed } = process.data.cluster;
    const voting = reachablePeers(process).filter(
      (other) => alive(other) && committed.members.get(other.data.memberId)?.isLearner === false,
    );
    return voting.length >= quorum(votersOf(committed).length);
  };
  /** The leader, if this process can reach it. */
  const leaderSeenBy = (process: Process & { data: Data }): Process | undefined => {
    const { leader } = process.data.cluster;
    return leader !== undefined && canReach(process, leader) ? leader : undefined;
  };

  const commit = (cluster: Cluster, change: Partial<State>): void => {
    cluster.committed = { ...cluster.committed, ...change, index: cluster.committed.index + 1n };
  };

  /**
   * etcd only updates the cluster version while all members are running. A downgrade completes once all of them run the
   * lower version.
   */
  const decideVersion = (cluster: Cluster): void => {
    const { downgradeTo, members } = cluster.committed;
    const running = processesOf(cluster)
      .filter(alive)
      .map(({ version }) => minor(version));
    const complete = running.length === members.size;
    if (downgradeTo !== undefined) {
      cluster.minor = Math.min(cluster.minor, minor(downgradeTo));
      if (complete && running.every((runningMinor) => runningMinor <= minor(downgradeTo)))
        commit(cluster, { downgradeTo: undefined });
    } else if (complete) cluster.minor = Math.min(...running);
  };

  /** Elects a leader, replicates the data, publishes member names and terminates removed members. */
  const settle = (cluster: Cluster): void => {
    const running = processesOf(cluster).filter(alive);
    const electors = running.filter(
      (process) => hasQuorum(process) && cluster.committed.members.get(process.data.memberId)?.isLearner === false,
    );
    if (cluster.leader === undefined || !electors.includes(cluster.leader as Process & { data: Data })) {
      // The member with the longest log wins. Ties are broken by ID to keep runs deterministic.
      const [best] = electors.toSorted((a, b) => {
        const ahead = b.data.applied.index - a.data.applied.index;
        return ahead !== 0n ? (ahead > 0n ? 1 : -1) : a.data.memberId < b.data.memberId ? -1 : 1;
      });
      cluster.leader = best;
      if (best !== undefined) cluster.term += 1n;
    }
    const { leader } = cluster;
    if (leader === undefined) return;
    decideVersion(cluster);

    const followers = running.filter((process) => canReach(process, leader));
    for (const process of followers) {
      const member = cluster.committed.members.get(process.data.memberId);
      if (member === undefined || (member.isLearner && learnersHeld)) continue;
      if (cluster.committed.index === process.data.snapshotIndex) continue;
      process.serves = true;
      if (member.name !== process.name || member.clientURLs.join() !== process.advertised.join()) {
        const published = { ...member, name: process.name, clientURLs: process.advertised };
        commit(cluster, { members: new Map(cluster.committed.members).set(member.id, published) });
      }
    }
    for (const process of followers) {
      const { memberId } = process.data;
      const member = cluster.committed.members.get(memberId);
      if (member === undefined) {
        if (cluster.committed.removed.has(memberId)) end(process, { exitCode: 0, terminationMessage: '' });
      } else if (!(member.isLearner && learnersHeld)) {
        const [before, after] = [process.data.applied, cluster.committed].map(({ alarms }) => alarms.length > 0);
        if (before !== after) process.sawAlarmBegin = after === true;
        process.data.applied = cluster.committed;
      }
    }
  };
  const settleAll = (): void => {
    for (const cluster of clusters) settle(cluster);
  };

  const end = (process: Process, exit: FakeExit): void => {
    if (!process.running) return;
    process.running = false;
    process.hung = false;
    process.end(exit);
    settleAll();
  };

  const start = (given: FakeStart): FakeProcess => {
    const file = parseOnce(given.configFile);
    const setting = (key: string): string => {
      const value = file[key];
      if (value === undefined) throw new TypeError(`the configuration file has no ${key}`);
      return value;
    };
    const security = (file as Readonly<Record<string, unknown>>)['client-transport-security'] as
      | { readonly 'client-cert-auth'?: boolean }
      | undefined;
    const name = setting('name');
    const peerURL = setting('initial-advertise-peer-urls');
    const clientURL = given.clientURL ?? setting('listen-client-urls');
    const list = setting('initial-cluster')
      .split(',')
      .map((pair) => {
        const at = pair.indexOf('=');
        return { name: pair.slice(0, at), peerURL: pair.slice(at + 1) };
      });
    const disk = disks.get(given.disk) ?? new Map<string, Data>();
    disks.set(given.disk, disk);

    const ending = Promise.withResolvers<FakeExit>();
    const create = (data: Data | undefined): Process => ({
      name,
      clientURL,
      isOnLoopback: /^listen-client-urls: "https?:..127.0.0.1:2379"/m.test(given.configFile),
      metricsURL: given.metricsURL ?? setting('listen-metrics-urls'),
      peerURL,
      advertised: setting('advertise-client-urls').split(','),
      version: given.version,
      mutual: security?.['client-cert-auth'] === true,
      data,
      running: data !== undefined,
      hung: false,
      serves: false,
      ended: ending.promise,
      end: ending.resolve,
    });
    const refuse = (exit: FakeExit): FakeProcess => {
      const process = create(undefined);
      processes.set(clientURL, process);
      process.end(exit);
      return process;
    };
    const run = (data: Data): FakeProcess => {
      disk.set(setting('data-dir'), data);
      data.version = given.version;
      data.cluster.started.add(data.memberId);
      const process = create(data);
      processes.set(clientURL, process);
      young = options.youngConnections === true;
      settle(data.cluster);
      return process;
    };

    if (processes.get(clientURL)?.running === true)
      return refuse(fatal(`listen tcp ${clientURL}: bind: address already in use`));

    const own = disk.get(setting('data-dir'));
    if (own !== undefined) return restart(own, given.version, run, refuse);
    if (!list.some((peer) => peer.name === name)) {
      return refuse(fatal(`couldn't find local name "${name}" in the initial cluster configuration`));
    }
    const reach = (url: string) =>
      all().find((other) => alive(other) && other.peerURL === url && sameGroup(other.clientURL, clientURL));

    return setting('initial-cluster-state') === 'new'
      ? bootstrapMember(list, setting('initial-cluster-token'), peerURL, reach, run, refuse)
      : join(list, peerURL, reach, run, refuse);
  };

  const sameGroup = (a: string, b: string): boolean => groups.get(a) === groups.get(b);

  type Run = (data: Data) => FakeProcess;
  type Refuse = (exit: FakeExit) => FakeProcess;
  type Reach = (peerURL: string) => Process | undefined;
  type Peers = readonly { readonly name: string; readonly peerURL: string }[];

  const restart = (data: Data, version: string, run: Run, refuse: Refuse): FakeProcess => {
    const { cluster, memberId } = data;
    if (minor(version) < cluster.minor) {
      return refuse(fatal('invalid downgrade; server version is lower than determined cluster version'));
    }
    if (cluster.committed.removed.has(memberId) && processesOf(cluster).some(alive)) {
      return refuse(minor(version) < 6 ? { exitCode: 0, terminationMessage: '' } : fatal('server is stopping'));
    }
    if (data.corrupt && cluster.leader !== undefined) {
      return refuse(fatal(`${memberId} found data inconsistency with peers`));
    }
    return run(data);
  };

  const bootstrapMember = (
    list: Peers,
    token: string,
    peerURL: string,
    reach: Reach,
    run: Run,
    refuse: Refuse,
  ): FakeProcess => {
    const members = list.map(
      (peer): EtcdMember => ({
        id: deriveId(peer.peerURL, token),
        name: '',
        peerURLs: [peer.peerURL],
        clientURLs: [],
        isLearner: false,
      }),
    );
    const id = deriveId(...members.map((member) => member.id).toSorted());
    const memberId = deriveId(peerURL, token);
    const peerProcess = list.map((peer) => reach(peer.peerURL)).find((process) => process?.data?.cluster.id === id);
    if (peerProcess?.data?.cluster.started.has(memberId) === true) {
      return refuse(fatal(`member ${memberId} has already been bootstrapped`));
    }
    const known = [...clusters].findLast((cluster) => cluster.id === id && !cluster.started.has(memberId));
    const cluster: Cluster = known ?? {
      id,
      token,
      started: new Set(),
      minor: 0,
      committed: { ...EMPTY, index: 1n, members: new Map(members.map((member) => [member.id, member])) },
      term: 1n,
      leader: undefined,
    };
    clusters.add(cluster);
    if (!cluster.committed.members.has(memberId)) return refuse({ exitCode: 0, terminationMessage: '' });
    // Each bootstrapping member writes the initial member list to its own log before it receives anything from its
    // peers.
    const applied: State = { ...EMPTY, index: 1n, members: new Map(members.map((member) => [member.id, member])) };
    return run({ cluster, memberId, applied, version: '', corrupt: false, freePages: 0n });
  };

  const join = (list: Peers, peerURL: string, reach: Reach, run: Run, refuse: Refuse): FakeProcess => {
    const others = list.filter((peer) => peer.peerURL !== peerURL);
    const peerProcess = others.map((peer) => reach(peer.peerURL)).find((process) => process?.data !== undefined);
    if (peerProcess?.data === undefined) {
      return refuse(
        fatal('cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs'),
      );
    }
    const { cluster } = peerProcess.data;
    const members = [...peerProcess.data.applied.members.values()];
    const problem = (why: string) =>
      refuse(fatal(`error validating peerURLs {ClusterID:${cluster.id} Members:[] RemovedMemberIDs:[]}: ${why}`));
    if (members.length !== list.length) return problem('member count is unequal');
    const unknownMember = members.find((member) => !list.some((peer) => member.peerURLs.includes(peer.peerURL)));
    if (unknownMember !== undefined) {
      return problem(
        `PeerURLs: no match found for existing member (${unknownMember.id}, [${unknownMember.peerURLs.join(' ')}])`,
      );
    }
    const self = members.find((member) => member.peerURLs.includes(peerURL));
    if (self === undefined) return problem('unmatched member while checking PeerURLs');
    return run({
      cluster,
      memberId: self.id,
      applied: EMPTY,
      version: '',
      corrupt: false,
      freePages: 0n,
      ...(snapshotsSent ? { snapshotIndex: cluster.committed.index } : {}),
    });
  };

  // Client calls

  type CallRequest = {
    readonly operation: keyof EtcdMemberClient;
    readonly endpoint: EtcdEndpoint;
    readonly writes: boolean;
    readonly deadlineMs: number;
    readonly call: EtcdCall | undefined;
    readonly closed: AbortSignal;
  };

  const errorFactory =
    (url: string, operation: string) => (reason: EtcdErrorReason, detail: string, mayHaveHappened: boolean) =>
      new EtcdError({ reason, operation, url, detail, mayHaveHappened });

  /** Waits until a call to an unresponsive member times out or is aborted. */
  const waitForDeadline = (
    deadlineMs: number,
    signals: readonly (AbortSignal | undefined)[],
  ): Promise<'deadline' | 'aborted'> =>
    new Promise((resolve) => {
      const given = signals.filter((signal) => signal !== undefined);
      const finish = (how: 'deadline' | 'aborted') => {
        cancel();
        for (const signal of given) signal.removeEventListener('abort', onAbort);
        resolve(how);
      };
      const onAbort = () => finish('aborted');
      for (const signal of given) signal.addEventListener('abort', onAbort, { once: true });
      const after =
        options.after ??
        ((_: number, then: () => void) => {
          const immediate = setImmediate(then);
          return () => clearImmediate(immediate);
        });
      const cancel = after(deadlineMs, () => finish('deadline'));
      if (given.some((signal) => signal.aborted)) finish('aborted');
    });

  const handshakeErrors = new Map<string, string | undefined>();
  /** The process that each client has a TLS connection to, keyed by the client's close signal. */
  const connections = new WeakMap<AbortSignal, Process>();

  const perform = async <T>(
    request: CallRequest,
    given: readonly unknown[],
    work: (process: Process & { data: Data }, refuse: (reason: EtcdErrorReason, detail?: string) => EtcdError) => T,
  ): Promise<T> => {
    const { operation, endpoint, writes, call, closed } = request;
    const { url } = endpoint;
    const create = errorFactory(url, operation);
    if (closed.aborted) throw create('Closed', 'the client was already closed', false);
    if (call?.signal?.aborted === true) throw create('Cancelled', 'already cancelled by the caller', false);
    await Promise.resolve();
    calls.push({ url, operation, arguments: given });

    const scripted = failures.findIndex(
      (failure) => failure.operation === operation && (failure.url === undefined || failure.url === url),
    );
    const failure = failures[scripted];
    if (failure !== undefined) {
      failures.splice(scripted, 1);
      if (failure.takesEffect !== true) throw create(failure.reason, 'injected failure', false);
    }

    const process = processes.get(url);
    if (process?.running !== true || process.data === undefined || process.isOnLoopback)
      throw create('Unreachable', `connect ECONNREFUSED ${url}`, false);
    if (process.clientURL.startsWith('https:')) {
      if (endpoint.tls === undefined) throw create('TlsRefused', 'unable to get local issuer certificate', false);
      if (process.mutual && endpoint.tls.certificate === undefined) {
        throw create('TlsRefused', 'alert certificate required', false);
      }
      const error = handshakeErrors.get(url);
      if (error !== undefined && connections.get(closed) !== process) throw create('TlsRefused', error, false);
      connections.set(closed, process);
    }
    // A member that has not yet seen a leader accepts client connections but does not respond.
    if (process.hung || !process.serves) {
      const how = await waitForDeadline(call?.deadlineMs ?? request.deadlineMs, [call?.signal, closed]);
      if (how === 'deadline') throw create('Timeout', 'Deadline exceeded', writes);
      throw closed.aborted
        ? create('Closed', 'the client was closed', writes)
        : create('Cancelled', 'cancelled by the caller', writes);
    }
    const response = work(process as Process & { data: Data }, (reason, detail = reason) =>
      create(reason, detail, writes && (reason === 'Timeout' || reason === 'ServerTimeout')),
    );
    settleAll();
    if (failure !== undefined) throw create(failure.reason, 'injected failure after the call took effect', writes);
    return response;
  };

  /**
   * Without `admin` or `key`, any authenticated user may make the call. With mutual TLS a client certificate counts as
   * authentication.
   */
  type Needs = {
    readonly learner?: boolean;
    readonly admin?: boolean;
    readonly quorum?: boolean;
    readonly key?: readonly [key: string, access: 'Read' | 'Write'];
  };

  /** The common name of the client certificate, or an empty string if there is none. */
  const commonName = (certificate: Uint8Array | undefined): string =>
    certificate === undefined || certificate.length === 0
      ? ''
      : (/^CN=(.*)$/m.exec(new X509Certificate(certificate).subject)?.[1] ?? '');

  /** A learner does not issue auth tokens, so its clients must authenticate against a voter. */
  const authenticateAtVoter = ({ loginAt }: EtcdAuth, refuse: ErrorFactory): void => {
    if (loginAt === undefined) throw refuse('NotServedByLearner', 'etcdserver: rpc not supported for learner');
    const voters = all().filter(({ data }) => data?.applied.members.get(data.memberId)?.isLearner === false);
    const served = loginAt().some(({ url }) => voters.some((voter) => voter.clientURL === url && alive(voter)));
    if (!served) throw refuse('Unreachable', 'no voter is available to issue a token');
  };

  const admit = (
    process: Process & { data: Data },
    { auth, tls }: EtcdEndpoint,
    needs: Needs,
    refuse: ErrorFactory,
  ): void => {
    const store = process.data.applied.auth;
    if (store.enabled) {
      const user = auth?.username ?? (process.mutual ? commonName(tls?.certificate) : undefined);
      if (user === undefined) throw refuse('AuthRequired', 'etcdserver: user name is empty');
      if (auth !== undefined) {
        if (process.data.applied.members.get(process.data.memberId)?.isLearner === true)
          authenticateAtVoter(auth, refuse);
        if (checkPassword(store, user, auth.password) !== 'accepted')
          throw refuse('InvalidAuth', 'etcdserver: authentication failed');
      }
      const isPermitted =
        needs.key === undefined ? needs.admin !== true || isAdmin(store, user) : mayAccess(store, user, ...needs.key);
      if (!isPermitted) {
        if (user === '') throw refuse('AuthRequired', 'etcdserver: user name is empty');
        throw refuse('PermissionDenied', 'etcdserver: permission denied');
      }
    }
    requireServing(process, needs, refuse);
  };

  const requireServing = (process: Process & { data: Data }, needs: Needs, refuse: ErrorFactory): void => {
    const { memberId, applied } = process.data;
    if (needs.learner !== true && applied.members.get(memberId)?.isLearner === true) {
      throw refuse('NotServedByLearner', 'etcdserver: rpc not supported for learner');
    }
    if (needs.quorum === true && leaderSeenBy(process) === undefined) throw refuse('Timeout', 'Deadline exceeded');
  };

  const membershipOf = (cluster: Cluster, state: State): EtcdMembership => ({
    clusterId: cluster.id,
    members: [...state.members.values()].toSorted(byId),
  });

  const activeVoters = (process: Process & { data: Data }): number =>
    votersOf(process.data.cluster.committed).filter((member) =>
      reachablePeers(process).some(
        (other) => other.data.memberId === member.id && alive(other) && (other === process || !young),
      ),
    ).length;

  const write = (
    process: Process & { data: Data },
    key: string,
    value: Uint8Array | undefined,
    refuse: ErrorFactory,
  ): bigint => {
    const { cluster } = process.data;
    const armed = cluster.committed.alarms.map(({ alarm }) => alarm);
    if (armed.includes('CORRUPT')) throw refuse('Corrupt', 'etcdserver: corrupt cluster');
    if (armed.includes('NOSPACE') && value !== undefined)
      throw refuse('NoSpace', 'etcdserver: mvcc: database space exceeded');
    const revision = cluster.committed.revision + 1n;
    commit(cluster, { revision, history: [...cluster.committed.history, { revision, key, value }] });
    return revision;
  };

  const latest = (state: State, key: string): Entry | undefined => {
    const entry = state.history.findLast((candidate) => candidate.key === key);
    return entry?.value === undefined ? undefined : entry;
  };

  const countKeys = (state: State | undefined): bigint =>
    state === undefined
      ? 0n
      : BigInt(
          [...new Set(state.history.map(({ key }) => key))].filter((key) => latest(state, key) !== undefined).length,
        );

  const buildStatus = (process: Process & { data: Data }): EtcdMemberStatus => {
    const { cluster, memberId, applied } = process.data;
    const leader = leaderSeenBy(process);
    const size = sizeInUse(applied) + (process.data.filled ?? 0n);
    const { largestSize = 0n } = process.data;
    return {
      clusterId: cluster.id,
      memberId,
      leaderId: leader?.data?.memberId,
      version: process.version,
      storageVersion: minor(process.version) < 6 ? undefined : `3.${cluster.minor}.0`,
      downgradeTarget:
        minor(process.version) < 6 || cluster.committed.downgradeTo === undefined
          ? undefined
          : `${cluster.committed.downgradeTo}.0`,
      dbSize: maxOf([largestSize, size]) + process.data.freePages,
      dbSizeInUse: size + (process.data.uncounted ?? 0n),
      dbSizeQuota: minor(process.version) < 6 ? undefined : 2_147_483_648n,
      raftIndex: leader === undefined ? applied.index : cluster.committed.index,
      raftAppliedIndex: applied.index,
      raftTerm: cluster.term,
      isLearner: applied.members.get(memberId)?.isLearner ?? false,
      revision: applied.revision,
      ...readStatusErrors([
        ...applied.alarms.map((alarm) => `memberID:${BigInt(`0x${alarm.memberId}`)} alarm:${alarm.alarm} `),
        ...(leader === undefined ? ['etcdserver: no leader'] : []),
      ]),
    };
  };

  /** The contents of the database file, padded to whole pages. */
  const database = ({ applied: { history } }: Data): Buffer => {
    const known = databases.get(history);
    if (known !== undefined) return known;
    const content = Buffer.concat(
      history.flatMap(({ key, value }) => (value === undefined ? [] : [Buffer.from(key), value])),
    );
    const pages = Math.max(1, Math.ceil(content.length / PAGE));
    const file = Buffer.concat([content], pages * PAGE);
    databases.set(history, file);
    return file;
  };

  /** The hashes that each process computed during its compactions. */
  const compactionHashes = new WeakMap<Process, readonly EtcdHashKv[]>();

  const hash = (data: Data, upTo: bigint): number => {
    const digest = createHash('sha1').update(data.corrupt ? `corrupt ${data.memberId}` : '');
    for (const { revision, key, value } of data.applied.history) {
      if (revision > upTo) break;
      digest.update(`${revision};${key};`).update(value ?? 'deleted');
    }
    return digest.digest().readUInt32BE();
  };

  const client = (endpoint: EtcdEndpoint): EtcdMemberClient => {
    const closing = new AbortController();
    const { url } = endpoint;
    const buildRequest = (
      operation: keyof EtcdMemberClient,
      writes: boolean,
      deadlineMs: number,
      call: EtcdCall | undefined,
    ): CallRequest => ({
      operation,
      endpoint,
      writes,
      deadlineMs,
      call,
      closed: closing.signal,
    });
    const read = (operation: keyof EtcdMemberClient, call: EtcdCall | undefined, ms = 2_000) =>
      buildRequest(operation, false, ms, call);
    const change = (operation: keyof EtcdMemberClient, call: EtcdCall | undefined, ms = 5_000) =>
      buildRequest(operation, true, ms, call);

    /** Rejects an invalid member ID before the call reaches the network. */
    const validateMemberId = async (request: CallRequest, id: MemberId): Promise<void> => {
      if (closing.signal.aborted || /^[0-9a-f]{1,16}$/.test(id)) return;
      throw errorFactory(url, request.operation)('InvalidRequest', `"${id}" is not a member ID`, false);
    };

    /** Every request about users and roles is a Raft entry, even if it only reads or fails. */
    const proposeAuth = <T>(
      request: CallRequest,
      given: readonly unknown[],
      apply: (cluster: Cluster, refuse: ErrorFactory) => T,
    ): Promise<T> =>
      perform(request, given, (process, refuse) => {
        admit(process, endpoint, { admin: true, quorum: true }, refuse);
        const { cluster } = process.data;
        commit(cluster, {});
        try {
          return apply(cluster, refuse);
        } finally {
          settle(cluster);
        }
      });
    const readAuth = <T>(
      request: CallRequest,
      given: readonly unknown[],
      get: (store: AuthStore, refuse: ErrorFactory) => T,
    ) => proposeAuth(request, given, (cluster, refuse) => get(cluster.committed.auth, refuse));
    const changeAuth = (
      operation: keyof EtcdMemberClient,
      call: EtcdCall | undefined,
      given: readonly unknown[],
      apply: AuthChange,
    ) =>
      proposeAuth(change(operation, call), given, (cluster, refuse) => {
        cluster.committed = { ...cluster.committed, auth: apply(cluster.committed.auth, refuse) };
      });

    const setAlarm =
      (action: 'arm' | 'disarm'): EtcdMemberClient['arm'] =>
      async (alarm, call) => {
        const request = change(action, call);
        await validateMemberId(request, alarm.memberId);
        return perform(request, [alarm], (process, refuse) => {
          admit(process, endpoint, { admin: true, quorum: true }, refuse);
          const { cluster } = process.data;
          const others = cluster.committed.alarms.filter(
            (armed) => armed.memberId !== alarm.memberId || armed.alarm !== alarm.alarm,
          );
          commit(cluster, { alarms: action === 'arm' ? [...others, alarm] : others });
        });
      };

    return {
      url,

      status: (call) =>
        perform(read('status', call), [], (process, refuse) => {
          admit(process, endpoint, { learner: true }, refuse);
          return buildStatus(process);
        }),

      memberList: ({ linearizable }, call) =>
        perform(read('memberList', call), [{ linearizable }], (process, refuse) => {
          admit(process, endpoint, { quorum: linearizable }, refuse);
          const { cluster, applied } = process.data;
          return membershipOf(cluster, linearizable ? cluster.committed : applied);
        }),

      memberAddLearner: (peerURLs, call) =>
        perform(change('memberAddLearner', call), [peerURLs], (process, refuse) => {
          admit(process, endpoint, { admin: true, quorum: true }, refuse);
          const { cluster } = process.data;
          const { committed } = cluster;
          // etcd does not check the health of a cluster with only one voter.
          const voters = votersOf(committed).length;
          if (voters > 1 && activeVoters(process) < quorum(voters + 1)) {
            throw refuse('UnhealthyCluster', 'etcdserver: unhealthy cluster');
          }
          const members = [...committed.members.values()];
          if (members.some((member) => member.peerURLs.some((peer) => peerURLs.includes(peer)))) {
            throw refuse('PeerURLExists', 'etcdserver: Peer URLs already exists');
          }
          if (members.some(({ isLearner }) => isLearner)) {
            throw refuse('TooManyLearners', 'etcdserver: too many learner members in cluster');
          }
          added += 1;
          const id = deriveId(...peerURLs, cluster.token, `${added}`);
          const member: EtcdMember = { id, name: '', peerURLs, clientURLs: [], isLearner: true };
          commit(cluster, { members: new Map(committed.members).set(id, member) });
          return { memberId: id, membership: membershipOf(cluster, cluster.committed) };
        }),

      memberPromote: async (id, call) => {
        const request = change('memberPromote', call);
        await validateMemberId(request, id);
        return perform(request, [id], (process, refuse) => {
          admit(process, endpoint, { admin: true, quorum: true }, refuse);
          const { cluster } = process.data;
          const member = cluster.committed.members.get(id);
          if (member === undefined) throw refuse('MemberNotFound', 'etcdserver: member not found');
          const isInSync = processesOf(cluster).some(
            (other) => other.data.memberId === id && other.data.applied === cluster.committed && alive(other),
          );
          if (member.isLearner && !isInSync) {
            throw refuse(
              'LearnerNotReady',
              'etcdserver: can only promote a learner member which is in sync with leader',
            );
          }
          if (!member.isLearner) throw refuse('NotALearner', 'etcdserver: can only promote a learner member');
          commit(cluster, { members: new Map(cluster.committed.members).set(id, { ...member, isLearner: false }) });
          return membershipOf(cluster, cluster.committed);
        });
      },

      memberRemove: async (id, call) => {
        const request = change('memberRemove', call);
        await validateMemberId(request, id);
        return perform(request, [id], (process, refuse) => {
          admit(process, endpoint, { admin: true, quorum: true }, refuse);
          const { cluster } = process.data;
          const { committed } = cluster;
          const member = committed.members.get(id);
          if (member === undefined) throw refuse('MemberNotFound', 'etcdserver: member not found');
          if (!member.isLearner) {
            const voters = votersOf(committed);
            const staying = voters.filter((voter) => voter.id !== id);
            if (staying.filter(({ name }) => name !== '').length < quorum(staying.length)) {
              throw refuse('NotEnoughStarted', 'etcdserver: re-configuration failed due to not enough started members');
            }
            const down = !reachablePeers(process).some((other) => other.data.memberId === id && alive(other));
            if (!down && activeVoters(process) - 1 < 1 + Math.floor((voters.length - 1) / 2)) {
              throw refuse('UnhealthyCluster', 'etcdserver: unhealthy cluster');
            }
          }
          const members = new Map(committed.members);
          members.delete(id);
          commit(cluster, {
            members,
            removed: new Set(committed.removed).add(id),
          });
          const response = membershipOf(cluster, cluster.committed);
          settle(cluster);
          return response;
        });
      },

      moveLeader: async (target, call) => {
        const request = change('moveLeader', call);
        await validateMemberId(request, target);
        return perform(request, [target], (process, refuse) => {
          admit(process, endpoint, { admin: true }, refuse);
          const { cluster } = process.data;
          if (leaderSeenBy(process) !== process) throw refuse('NotLeader', 'etcdserver: not leader');
          if (cluster.committed.members.get(target)?.isLearner !== false) {
            throw refuse('BadLeaderTarget', 'etcdserver: bad leader transferee');
          }
          const next = reachablePeers(process).find((other) => other.data.memberId === target && alive(other));
          if (next === undefined) throw refuse('Timeout', 'Deadline exceeded');
          if (next !== process) cluster.term += 1n;
          cluster.leader = next;
        });
      },

      memberUpdate: async (id, peerURLs, call) => {
        const request = change('memberUpdate', call);
        await validateMemberId(request, id);
        return perform(request, [id, peerURLs], (process, refuse) => {
          admit(process, endpoint, { admin: true, quorum: true }, refuse);
          const { cluster } = process.data;
          const member = cluster.committed.members.get(id);
          if (member === undefined) throw refuse('MemberNotFound', 'etcdserver: member not found');
          commit(cluster, { members: new Map(cluster.committed.members).set(id, { ...member, peerURLs }) });
          return membershipOf(cluster, cluster.committed);
        });
      },

      authStatus: (call) =>
        perform(read('authStatus', call), [], (process, refuse) => {
          try {
            admit(process, endpoint, { admin: true, quorum: true }, refuse);
          } catch (failure) {
            const others =
              failure instanceof EtcdError && ['AuthRequired', 'PermissionDenied'].includes(failure.reason);
            if (others) return 'onForOthers';
            throw failure;
          }
          const { cluster } = process.data;
          const { enabled } = cluster.committed.auth;
          commit(cluster, {});
          // With authentication enabled, the adapter also reads the root user.
          if (enabled) commit(cluster, {});
          return enabled ? 'onForRoot' : 'off';
        }),
      commitFiller: (_count, call) =>
        perform(read('commitFiller', call), [], (process, refuse) => {
          admit(process, endpoint, { admin: true, quorum: true }, refuse);
          commit(process.data.cluster, {});
          settle(process.data.cluster);
        }),
      checksPermissions: (call) =>
        perform(read('checksPermissions', call), [], (process, refuse) => {
          requireServing(process, { quorum: true }, refuse);
          return process.data.applied.auth.enabled && (minor(process.version) > 5 || process.sawAlarmBegin !== true);
        }),
      authRevision: (call) => readAuth(read('authRevision', call), [], ({ revision }) => revision),
      authEnable: (call) => changeAuth('authEnable', call, [], authChanges.enable),
      authDisable: (call) => changeAuth('authDisable', call, [], authChanges.disable),

      userList: (call) => readAuth(read('userList', call, 5_000), [], ({ users }) => [...users.keys()].toSorted()),
      userRoles: (name, call) =>
        readAuth(read('userRoles', call, 5_000), [name], (store, refuse) => userOf(store, name, refuse).roles),
      userAdd: (name, password, call) => changeAuth('userAdd', call, [name], authChanges.addUser(name, password)),
      userDelete: (name, call) => changeAuth('userDelete', call, [name], authChanges.deleteUser(name)),
      userChangePassword: (name, password, call) =>
        changeAuth('userChangePassword', call, [name], authChanges.changePassword(name, password)),
      checkPassword: (name, password, call) =>
        perform(read('checkPassword', call, 5_000), [name], (process, refuse) => {
          requireServing(process, { quorum: true }, refuse);
          const { cluster } = process.data;
          const result = checkPassword(cluster.committed.auth, name, password);
          // Only the new token is replicated.
          if (result === 'accepted') commit(cluster, {});
          return result;
        }),
      userGrantRole: (name, role, call) =>
        changeAuth('userGrantRole', call, [name, role], authChanges.grantRole(name, role)),
      userRevokeRole: (name, role, call) =>
        changeAuth('userRevokeRole', call, [name, role], authChanges.revokeRole(name, role)),

      roleList: (call) => readAuth(read('roleList', call, 5_000), [], ({ roles }) => [...roles.keys()].toSorted()),
      rolePermissions: (role, call) =>
        readAuth(read('rolePermissions', call, 5_000), [role], (store, refuse) => permissionsOf(store, role, refuse)),
      roleAdd: (role, call) => changeAuth('roleAdd', call, [role], authChanges.addRole(role)),
      roleDelete: (role, call) => changeAuth('roleDelete', call, [role], authChanges.deleteRole(role)),
      roleGrantPermission: (role, permission, call) =>
        changeAuth('roleGrantPermission', call, [role, permission], authChanges.grantPermission(role, permission)),
      roleRevokePermission: (role, range, call) =>
        changeAuth('roleRevokePermission', call, [role, range], authChanges.revokePermission(role, range)),

      alarms: (call) =>
        perform(read('alarms', call), [], (process, refuse) => {
          admit(process, endpoint, { quorum: true }, refuse);
          return process.data.cluster.committed.alarms;
        }),

      arm: setAlarm('arm'),
      disarm: setAlarm('disarm'),

      hashKv: (revision, call) =>
        perform(read('hashKv', call, 30_000), [revision], (process, refuse) => {
          admit(process, endpoint, { admin: true }, refuse);
          const { applied } = process.data;
          const stored = compactionHashes.get(process)?.find(({ hashRevision }) => hashRevision === revision);
          if (stored !== undefined) return stored;
          if (revision !== 0n && revision < applied.compacted) {
            throw refuse('Compacted', 'etcdserver: mvcc: required revision has been compacted');
          }
          if (revision > applied.revision) {
            throw refuse('FutureRevision', 'etcdserver: mvcc: required revision is a future revision');
          }
          const hashRevision = revision === 0n ? applied.revision : revision;
          return { hash: hash(process.data, hashRevision), compactRevision: applied.compacted, hashRevision };
        }),

      keySizes: (after, limit, call) =>
        perform(read('keySizes', call, 30_000), [limit], (process, refuse) => {
          admit(process, endpoint, { admin: true }, refuse);
          const { applied } = process.data;
          const last = Buffer.from(after);
          const keys = [...new Set(applied.history.map(({ key }) => key))].flatMap((key) => {
            const value = latest(applied, key)?.value;
            const writes = applied.history.filter((write) => write.key === key);
            const version = writes.length - 1 - writes.findLastIndex((write) => write.value === undefined);
            const bytes = Buffer.from(key);
            return value === undefined || Buffer.compare(bytes, last) <= 0
              ? []
              : [{ key: bytes, sizeBytes: bytes.length + value.length, version }];
          });
          return keys.toSorted((a, b) => Buffer.compare(a.key, b.key)).slice(0, limit);
        }),

      countKeys: (revision, call) =>
        perform(read('countKeys', call, 30_000), [revision], (process, refuse) => {
          admit(process, endpoint, { admin: true }, refuse);
          const { applied } = process.data;
          if (revision < applied.compacted) {
            throw refuse('Compacted', 'etcdserver: mvcc: required revision has been compacted');
          }
          if (revision > applied.revision) {
            throw refuse('FutureRevision', 'etcdserver: mvcc: required revision is a future revision');
          }
          return keysAt(applied, revision);
        }),

      defragment: (call) =>
        perform(change('defragment', call, 60_000), [], (process, refuse) => {
          admit(process, endpoint, { admin: true }, refuse);
          process.data.freePages = 0n;
          process.data.largestSize = 0n;
          process.data.uncounted = 0n;
        }),

      compact: (revision, call) =>
        perform(change('compact', call, 30_000), [revision], (process, refuse) => {
          admit(process, endpoint, { quorum: true }, refuse);
          const { cluster } = process.data;
          if (revision <= cluster.committed.compacted) {
            throw refuse('Compacted', 'etcdserver: mvcc: required revision has been compacted');
          }
          if (revision > cluster.committed.revision) {
            throw refuse('FutureRevision', 'etcdserver: mvcc: required revision is a future revision');
          }
          const compactRevision = cluster.committed.compacted;
          for (const { data } of processesOf(cluster)) {
            const size = sizeInUse(data.applied);
            if (size > (data.largestSize ?? 0n)) data.largestSize = size;
          }
          commit(cluster, { compacted: revision });
          for (const etcdProcess of processesOf(cluster)) {
            if (etcdProcess.data === undefined || etcdProcess.data.applied.revision < revision) continue;
            const stored = { hash: hash(etcdProcess.data, revision), compactRevision, hashRevision: revision };
            compactionHashes.set(etcdProcess, [...(compactionHashes.get(etcdProcess) ?? []), stored].slice(-10));
          }
        }),

      downgrade: (action, target, call) =>
        perform(buildRequest('downgrade', action !== 'validate', 5_000, call), [action, target], (process, refuse) => {
          admit(process, endpoint, { admin: true, quorum: true }, refuse);
          const { cluster } = process.data;
          const running = cluster.minor;
          const { downgradeTo } = cluster.committed;
          if (action === 'cancel') {
            if (downgradeTo === undefined) throw refuse('DowngradeRefused', 'etcdserver: no inflight downgrade job');
            commit(cluster, { downgradeTo: undefined });
          } else {
            if (downgradeTo !== undefined) {
              throw refuse('DowngradeRefused', 'etcdserver: cluster has a downgrade job in progress');
            }
            if (target.split('.').slice(0, 2).join('.') !== `3.${running - 1}`) {
              throw refuse('DowngradeRefused', 'etcdserver: invalid downgrade target version');
            }
            if (action === 'enable') commit(cluster, { downgradeTo: target });
          }
          return `3.${running}.0`;
        }),

      snapshot: async function* (call): AsyncGenerator<EtcdSnapshotChunk, void, undefined> {
        const bytes = await perform(read('snapshot', call, 30_000), [], (process, refuse) => {
          admit(process, endpoint, { admin: true, learner: true }, refuse);
          process.data.uncounted = 0n;
          return database(process.data);
        });
        for (let at = 0; at < bytes.length; at += CHUNK) {
          const blob = bytes.subarray(at, at + CHUNK);
          if (call?.signal?.aborted === true)
            throw errorFactory(url, 'snapshot')('Cancelled', 'cancelled by the caller', false);
          if (closing.signal.aborted) throw errorFactory(url, 'snapshot')('Closed', 'the client was closed', false);
          yield { blob, remainingBytes: BigInt(bytes.length - at - blob.length) };
        }
        yield { blob: createHash('sha256').update(bytes).digest(), remainingBytes: 0n };
      },

      get: (key, call) =>
        perform(read('get', call), [key], (process, refuse) => {
          const serializable = call?.serializable === true;
          admit(process, endpoint, { key: [key, 'Read'], learner: serializable, quorum: !serializable }, refuse);
          const found = latest(serializable ? process.data.applied : process.data.cluster.committed, key);
          return found?.value === undefined ? undefined : { value: found.value, modRevision: found.revision };
        }),

      put: (key, value, call) =>
        perform(change('put', call), [key], (process, refuse) => {
          admit(process, endpoint, { key: [key, 'Write'], quorum: true }, refuse);
          return write(process, key, Buffer.from(value), refuse);
        }),

      delete: (key, call) =>
        perform(change('delete', call), [key], (process, refuse) => {
          admit(process, endpoint, { key: [key, 'Write'], quorum: true }, refuse);
          if (latest(process.data.cluster.committed, key) === undefined) return 0;
          write(process, key, undefined, refuse);
          return 1;
        }),

      close: () => closing.abort(),
    };
  };

  const shared = new Map<string, EtcdMemberClient>();
  const clients: EtcdClients = {
    at: (endpoint) => {
      const { url, auth, tls } = endpoint;
      const certificateKey =
        tls?.certificate === undefined ? undefined : Buffer.from(tls.certificate).toString('base64');
      const key = JSON.stringify([url, auth?.username, auth?.password, tls?.serverName, certificateKey]);
      const found = shared.get(key) ?? client(endpoint);
      shared.set(key, found);
      return found;
    },
    dial: client,
    forget: (url) => {
      for (const [key, known] of shared) {
        if (known.url !== url) continue;
        known.close();
        shared.delete(key);
      }
    },
    close: () => {
      for (const known of shared.values()) known.close();
      shared.clear();
    },
  };

  const probed = async <T>(
    operation: string,
    url: string,
    call: EtcdCall | undefined,
    observe: (process: Process & { data: Data }) => T,
  ): Promise<T> => {
    const create = errorFactory(url, operation);
    if (call?.signal?.aborted === true) throw create('Cancelled', 'already cancelled by the caller', false);
    await Promise.resolve();
    const process = all().find((candidate) => candidate.metricsURL === url && candidate.running);
    if (process?.data === undefined) throw create('Unreachable', `connect ECONNREFUSED ${url}`, false);
    if (process.hung) {
      const how = await waitForDeadline(call?.deadlineMs ?? 2_000, [call?.signal]);
      throw how === 'deadline'
        ? create('Timeout', 'no response', false)
        : create('Cancelled', 'cancelled by the caller', false);
    }
    return observe(process as Process & { data: Data });
  };

  const probe: EtcdHealthProbe = {
    livez: (url, call) => probed('livez', url, call, () => ({ ok: true })),
    readyz: (url, call) =>
      probed('readyz', url, call, (process) => {
        const { applied, memberId } = process.data;
        if (applied.alarms.some(({ alarm }) => alarm === 'CORRUPT'))
          return { ok: false, why: '503 [-]data_corruption failed' };
        if (leaderSeenBy(process) === undefined || applied.members.get(memberId)?.isLearner === true) {
          return { ok: false, why: '503 [-]linearizable_read failed' };
        }
        return { ok: true };
      }),
    metrics: (url, call) =>
      probed('metrics', url, call, (process) => {
        const { applied, memberId, cluster } = process.data;
        const leader = leaderSeenBy(process);
        return {
          hasLeader: leader !== undefined,
          isLeader: leader === process,
          isLearner: applied.members.get(memberId)?.isLearner ?? false,
          version: process.version,
          clusterVersion: leader === undefined ? undefined : `3.${cluster.minor}`,
          currentRevision: applied.revision,
          hasAppliedLog: true,
          compactRevision: applied.compacted,
          compaction: compactionHashes.has(process) ? 'finished' : 'none',
          quotaBackendBytes: 2_147_483_648n,
          authRevision: applied.auth.revision,
        };
      }),
  };

  const running = (clientURL: string): Process => {
    const process = processes.get(clientURL);
    if (process?.running !== true) throw new TypeError(`no process is running at ${clientURL}`);
    return process;
  };
  const clusterAt = (clientURL: string): Cluster => {
    const cluster = running(clientURL).data?.cluster;
    if (cluster === undefined) throw new TypeError(`no member is running at ${clientURL}`);
    return cluster;
  };

  return {
    clients,
    probe,
    calls,
    start,
    process: (clientURL) => processes.get(clientURL),
    stop: (clientURL) => end(running(clientURL), { exitCode: 0, terminationMessage: '' }),
    kill: (clientURL) => end(running(clientURL), { exitCode: 137, terminationMessage: '' }),
    hang: (clientURL) => {
      running(clientURL).hung = true;
      settleAll();
    },
    resume: (clientURL) => {
      running(clientURL).hung = false;
      settleAll();
    },
    wipe: (disk) => {
      disks.delete(disk);
    },
    copyDisk: (from, to) => {
      disks.set(to, new Map([...(disks.get(from) ?? [])].map(([directory, data]) => [directory, { ...data }])));
    },
    rollBackTo: (names) => {
      const [newest] = names
        .flatMap((name) => [...(disks.get(name)?.values() ?? [])])
        .toSorted((a, b) => Number(b.applied.index - a.applied.index));
      if (newest !== undefined) newest.cluster.committed = newest.applied;
    },
    restore: ({ from, to, name, peerURL, token, bump, rootPassword }) => {
      const directories = disks.get(from.disk);
      const source =
        from.directory === undefined ? directories?.values().next().value : directories?.get(from.directory);
      if (source === undefined) return undefined;
      const { applied } = source;
      const id = deriveId(peerURL, token);
      const self: EtcdMember = { id, name, peerURLs: [peerURL], clientURLs: [], isLearner: false };
      const revision = applied.revision + bump;
      const committed: State = {
        ...EMPTY,
        index: 1n,
        members: new Map([[id, self]]),
        revision,
        compacted: revision,
        history: applied.history,
        auth:
          rootPassword === undefined || !applied.auth.enabled
            ? applied.auth
            : withAuthEnabled(applied.auth, { root: rootPassword }),
      };
      const cluster: Cluster = {
        id: deriveId(id),
        token,
        started: new Set([id]),
        minor: source.cluster.minor,
        committed,
        term: 1n,
        leader: undefined,
      };
      clusters.add(cluster);
      const disk = disks.get(to.disk) ?? new Map<string, Data>();
      disks.set(to.disk, disk);
      const data = {
        cluster,
        memberId: id,
        applied: committed,
        version: source.version,
        corrupt: false,
        freePages: 0n,
      };
      disk.set(to.directory, data);
      return applied.revision;
    },
    keysOn: ({ disk, directory }) => {
      const directories = disks.get(disk);
      return countKeys(
        (directory === undefined ? directories?.values().next().value : directories?.get(directory))?.applied,
      );
    },
    partition: (...parts) => {
      groups.clear();
      for (const [number, urls] of parts.entries()) for (const url of urls) groups.set(url, number);
      settleAll();
    },
    heal: () => {
      groups.clear();
      settleAll();
    },
    matureConnections: () => {
      young = false;
    },
    sendSnapshots: () => {
      snapshotsSent = true;
    },
    holdLearners: (held) => {
      learnersHeld = held;
      settleAll();
    },
    failNext: (failure) => {
      failures.push(failure);
    },
    refuseHandshakes: (url, error) => {
      handshakeErrors.set(url, error);
    },
    addVoter: (url, peerURL) => {
      const cluster = clusterAt(url);
      const id = deriveId(peerURL, cluster.token);
      const member: EtcdMember = { id, name: '', peerURLs: [peerURL], clientURLs: [], isLearner: false };
      commit(cluster, { members: new Map(cluster.committed.members).set(id, member) });
      // The members apply the entry before they need the new vote.
      for (const { data } of processesOf(cluster).filter(alive)) data.applied = cluster.committed;
      settle(cluster);
      return id;
    },
    raiseAlarm: (memberId, alarm) => {
      const cluster = [...clusters].find(({ committed }) => committed.members.has(memberId));
      if (cluster === undefined) throw new TypeError(`no cluster has a member ${memberId}`);
      commit(cluster, { alarms: [...cluster.committed.alarms, { memberId, alarm }] });
      settle(cluster);
    },
    fragment: (disk, bytes, { counted } = { counted: true }) => {
      for (const data of disks.get(disk)?.values() ?? []) {
        data.freePages += bytes;
        if (!counted) data.uncounted = (data.uncounted ?? 0n) + bytes;
      }
    },
    fill: (disk, bytes) => {
      for (const data of disks.get(disk)?.values() ?? []) data.filled = bytes;
    },
    corrupt: (disk) => {
      for (const data of disks.get(disk)?.values() ?? []) data.corrupt = true;
    },
    enableAuth: (clientURL, users) => {
      const cluster = clusterAt(clientURL);
      commit(cluster, { auth: withAuthEnabled(cluster.committed.auth, users) });
      settle(cluster);
    },
    rootPassword: (clientURL) => {
      const { enabled, users } = clusterAt(clientURL).committed.auth;
      return enabled ? users.get('root')?.password : undefined;
    },
    authStore: (clientURL) => clusterAt(clientURL).committed.auth,
    raftIndex: (clientURL) => clusterAt(clientURL).committed.index,
    disableAuth: (clientURL) => {
      const cluster = clusterAt(clientURL);
      commit(cluster, { auth: authChanges.disable(cluster.committed.auth) });
      settle(cluster);
    },
    bootstrap: (size, version = '3.6.16', prefix = 'm') => {
      const names = Array.from({ length: size }, (_, ordinal) => `${prefix}${ordinal}`);
      const list = names.map((name) => `${name}=http://${name}:2380`).join(',');
      return names.map((name) =>
        start({
          disk: name,
          version,
          configFile: [
            `name: ${name}`,
            `data-dir: /data/${name}`,
            `initial-advertise-peer-urls: http://${name}:2380`,
            `advertise-client-urls: http://${name}:2379`,
            `listen-client-urls: http://${name}:2379`,
            `listen-metrics-urls: http://${name}:2381`,
            `initial-cluster: ${list}`,
            'initial-cluster-state: new',
            'initial-cluster-token: fake',
          ].join('\n'),
        }),
      );
    },
  };
};
