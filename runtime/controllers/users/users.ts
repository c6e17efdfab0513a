/**
 * Reconciles all EtcdUsers of one cluster. Each reconcile plans for every user from the caches, but works only for a
 * fraction of a second and then starts again, so that a new EtcdUser never waits for a backlog.
 */
import { clientAddress } from '../../../api/names.ts';
import { etcdUserName, type NamespacedName, userSecretName } from '../../../api/users.ts';
import { sortedJson } from '../../../api/util/sorted-json.ts';
import { known, knownOr } from '../../core/cluster/fact.ts';
import { isRead, NO_ACCOUNT, nextAccountStep } from '../../core/users/account.ts';
import { type Admission, admitUsers, nameOfUser, type User } from '../../core/users/admission.ts';
import { findUnavailability, type Unavailable, unreachable } from '../../core/users/availability.ts';
import { type Connection, ownSecret } from '../../core/users/secret.ts';
import { changesStatus, refusedReport, type UserReport, waitingReport } from '../../core/users/status.ts';
import { type ObservedUser, planUser, receivesSecret, userSecretNames } from '../../core/users/user-plan.ts';
import { withTimeout } from '../../ports/clock.ts';
import { type ClusterName, clusterKey, parseClusterKey } from '../context.ts';
import { type AccountSession, type KnownAccounts, openAccounts } from './accounts.ts';
import { applyPlan, removeAccount, type UserContext, writeReport } from './apply.ts';
import { type Backlog, createBacklog, type Task } from './backlog.ts';
import { withRestoredSecrets } from './restored-secrets.ts';

/** What the controller remembers about a cluster. Losing it costs only a new comparison with etcd. */
type ClusterMemory = {
  readonly backlog: Backlog;
  /** The names of the watched Secrets, by user name. */
  readonly watched: Map<string, string>;
  /** The UIDs of the users whose Secret is not watched, and was found to be in order. */
  checked: Set<string>;
  known?: KnownAccounts | undefined;
  failingSince?: number | undefined;
  /** The cluster ID under which etcd was found to have no accounts, while there were no EtcdUsers either. */
  emptyClusterID?: string | undefined;
};

type Reachable = { readonly session: AccountSession; readonly connection: Connection };
type Pass = {
  readonly ctx: UserContext;
  readonly cluster: ClusterName;
  readonly memory: ClusterMemory;
  readonly signal: AbortSignal;
};

/** How soon a change made directly in etcd is noticed. */
const RESYNC_MS = 30_000;
const MIN_RETRY_MS = 500;
const OPEN_TIMEOUT_MS = 15_000;
/** For a user whose Secrets changed while the certificates were being read. That change starts another reconcile. */
const NOT_REQUESTED = { is: 'pending', reason: 'UserPending', message: 'waiting for a client certificate' } as const;

/** The key of the cluster in a key that was passed to `userSecrets.follow`. */
export const clusterOfSubscriber = (subscriber: string): string => clusterKey(parseClusterKey(subscriber));

const openEtcd = async ({ ctx, cluster, memory, signal }: Pass): Promise<Reachable | Unavailable> => {
  const quorum = ctx.caches.quorums.get(cluster.namespace, cluster.name);
  const unavailable = findUnavailability(cluster, quorum);
  if (unavailable !== undefined || quorum === undefined) {
    memory.failingSince = undefined;
    return unavailable ?? unreachable(cluster, undefined);
  }
  try {
    const session = await withTimeout(ctx.clock, OPEN_TIMEOUT_MS, signal, (limited) =>
      openAccounts(ctx, cluster, quorum, memory.known, limited),
    );
    memory.known = session.known;
    memory.failingSince = undefined;
    const host = clientAddress(cluster.name, cluster.namespace, quorum.status);
    return { session, connection: { host, ca: quorum.status?.clientCA ?? '' } };
  } catch (error) {
    if (memory.failingSince === undefined)
      ctx.log.info({ cluster: clusterKey(cluster), why: String(error) }, "cannot read etcd's users");
    memory.failingSince ??= ctx.clock.elapsed();
    return unreachable(cluster, quorum);
  }
};

/** Watches exactly these Secrets, given by user name, and waits briefly for the new ones. */
const watchSecrets = async (
  { ctx, cluster, memory: { watched } }: Pass,
  wanted: ReadonlyMap<string, readonly string[]>,
): Promise<void> => {
  const subscriber = (username: string): string => `${clusterKey(cluster)}/${username}`;
  for (const username of watched.keys()) {
    if (wanted.has(username)) continue;
    ctx.userSecrets.forget(subscriber(username));
    watched.delete(username);
  }
  const changed = [...wanted].filter(([username, names]) => watched.get(username) !== names.join());
  await Promise.all(
    changed.map(([username, names]) => {
      watched.set(username, names.join());
      return ctx.userSecrets.follow(subscriber(username), parseClusterKey(username).namespace, names);
    }),
  );
};

/** A task that only updates the status, if that is due. */
const reportTask = ({ ctx, memory: { backlog }, signal }: Pass, user: User, report: UserReport): Task | undefined =>
  backlog.isReportDue(user, report)
    ? {
        owner: nameOfUser(user),
        kind: 'change',
        inputs: user.metadata.resourceVersion,
        run: () => writeReport(ctx, user, report, signal).then(() => true),
      }
    : undefined;

const userTask = (
  pass: Pass,
  session: AccountSession,
  observed: ObservedUser,
  delivery: Parameters<typeof planUser>[1],
): Task | undefined => {
  const { ctx, memory, signal } = pass;
  const { user, admission, account, secrets } = observed;
  const owner = nameOfUser(user);
  const plan = planUser(observed, delivery);
  const step = nextAccountStep(owner, account, plan.account);
  if (step === undefined && plan.write === undefined) return reportTask(pass, user, plan.report);
  // Nothing is known to be wrong with an account that has merely not been read since etcd last changed.
  const isRecheck =
    plan.write === undefined &&
    step !== undefined &&
    isRead(step) &&
    account.login === undefined &&
    !changesStatus(user, plan.report, ctx.clock.now());
  const versions = [...secrets.values()].map((view) =>
    view.is === 'there' ? view.secret.metadata.resourceVersion : '',
  );
  return {
    owner,
    kind: plan.account === undefined ? 'removal' : isRecheck ? 'recheck' : 'change',
    inputs: sortedJson([
      user.metadata.uid,
      user.metadata.generation ?? 0,
      admission,
      versions,
      session.known.clusterID,
    ]),
    run: async () => {
      const { report, failed } = await applyPlan(ctx, session, observed, plan, signal);
      if (report !== undefined && memory.backlog.isReportDue(user, report))
        await writeReport(ctx, user, report, signal);
      return !failed;
    },
  };
};

/** The owners of the operator's accounts that have no EtcdUser, as far as this controller can tell. */
const findOrphans = (
  { watchedNamespace }: UserContext,
  { accounts }: KnownAccounts,
  usernames: ReadonlySet<string>,
): readonly NamespacedName[] =>
  [...accounts]
    .filter(([username, { hasRole }]) => hasRole && !usernames.has(username))
    .map(([username]) => parseClusterKey(username))
    .filter(({ namespace }) => watchedNamespace === undefined || namespace === watchedNamespace);

const usernameOf = (user: User): string => etcdUserName(nameOfUser(user));

/** An unknown admission neither refuses nor revokes anything. */
const undecided = ({ status }: User): Admission => ({ refusal: undefined, kept: status?.grants });

const reconcile = async (pass: Pass, users: readonly User[]): Promise<number | undefined> => {
  const { ctx, cluster, memory, signal } = pass;
  const spec = ctx.caches.quorums.get(cluster.namespace, cluster.name)?.spec;
  const labelsOf = (namespace: string): Readonly<Record<string, string>> | undefined => {
    const found = ctx.caches.namespaces.get('', namespace);
    return found && (found.metadata.labels ?? {});
  };
  const admissions = spec && admitUsers({ ...cluster, spec }, users, labelsOf, ctx.clock.now());
  const admissionOf = (user: User): Admission => knownOr(admissions?.get(user), undecided(user));
  // Without authentication, a client certificate gives access to everything, so none is issued or renewed.
  const managed = spec?.auth?.enabled === true ? users : [];
  const secretNames = new Map(managed.map((user) => [usernameOf(user), userSecretNames(user, admissionOf(user))]));
  const [etcd] = await Promise.all([openEtcd(pass), watchSecrets(pass, secretNames)]);
  const reachable = 'session' in etcd ? etcd : undefined;

  const observe = (user: User): ObservedUser => ({
    user,
    admission: admissionOf(user),
    account: reachable?.session.known.accounts.get(usernameOf(user)) ?? NO_ACCOUNT,
    secrets: new Map(
      secretNames.get(usernameOf(user))?.map((name) => [name, ctx.userSecrets.get(nameOfUser(user).namespace, name)]),
    ),
  });
  const isDecided = (user: User): boolean => reachable !== undefined && admissions?.get(user)?.known === true;
  const wanted = managed
    .map(observe)
    .filter((observed) => (isDecided(observed.user) ? receivesSecret(observed) : observed.admission.kept !== undefined))
    .map(({ user, secrets }) => ({
      username: usernameOf(user),
      login: user.spec.login ?? 'Password',
      delivered: ownSecret(user, secrets.get(user.status?.secretName ?? userSecretName(user))),
    }));
  const { certificates, requeueAfterMs } = await ctx.userCertificates.sync(ctx, cluster, wanted, signal);

  const taskOf = (user: User): Task | undefined => {
    const admission = admissions?.get(user) ?? known(undecided(user));
    if (!admission.known) {
      const ready = { status: 'Unknown', reason: 'UserPending', message: admission.why } as const;
      return reportTask(pass, user, waitingReport(user, ready, true));
    }
    if (!('session' in etcd)) {
      const { refusal } = admission.value;
      const report = refusal ? refusedReport(refusal) : waitingReport(user, etcd.ready, etcd.isTransient);
      return reportTask(pass, user, report);
    }
    const certificate = certificates.get(usernameOf(user)) ?? NOT_REQUESTED;
    const delivery = { connection: etcd.connection, certificate, generatePassword: ctx.generatePassword };
    return userTask(pass, etcd.session, observe(user), delivery);
  };
  memory.checked = new Set(users.map(({ metadata }) => metadata.uid).filter((uid) => memory.checked.has(uid)));
  const tasks = users.flatMap(
    (user) => withRestoredSecrets(ctx, observe(user), memory.checked, taskOf(user), signal) ?? [],
  );
  const usernames = new Set(users.map(usernameOf));
  const removals = (reachable === undefined ? [] : [reachable.session]).flatMap((session) =>
    findOrphans(ctx, session.known, usernames).map(
      (owner): Task => ({
        owner,
        // An account that was never read may have been made up by a member, so it gets no priority.
        kind: session.known.accounts.get(etcdUserName(owner))?.roles === undefined ? 'recheck' : 'removal',
        inputs: session.known.clusterID,
        run: () => removeAccount(ctx, session, cluster, owner, signal).then(() => true),
      }),
    ),
  );
  const isEmpty = users.length === 0 && removals.length === 0;
  memory.emptyClusterID = isEmpty ? reachable?.session.known.clusterID : undefined;

  const delays = [
    await memory.backlog.work([...removals, ...tasks], usernames, signal),
    requeueAfterMs,
    isEmpty ? undefined : RESYNC_MS,
    memory.failingSince === undefined
      ? undefined
      : Math.min(RESYNC_MS, Math.max(MIN_RETRY_MS, (ctx.clock.elapsed() - memory.failingSince) / 4)),
  ].filter((ms) => ms !== undefined);
  return delays.length === 0 ? undefined : Math.min(...delays);
};

/** Returns the function that reconciles a cluster's users, and returns the requeue delay if one is needed. */
export const createUserReconciler = (
  ctx: UserContext,
): ((cluster: ClusterName, signal: AbortSignal) => Promise<number | undefined>) => {
  const memories = new Map<string, ClusterMemory>();
  return async (cluster, signal) => {
    const key = clusterKey(cluster);
    const users = ctx.caches.users.byIndex(key).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const quorum = ctx.caches.quorums.get(cluster.namespace, cluster.name);
    const memory: ClusterMemory = memories.get(key) ?? {
      backlog: createBacklog(ctx),
      watched: new Map(),
      checked: new Set(),
    };
    memories.set(key, memory);
    // A cluster without EtcdUsers is searched for leftover accounts once, and again only after a restore or recovery.
    if (
      users.length === 0 &&
      memory.emptyClusterID !== undefined &&
      memory.emptyClusterID === quorum?.status?.clusterID
    )
      return (await ctx.userCertificates.sync(ctx, cluster, [], signal)).requeueAfterMs;
    const requeueAfterMs = await reconcile({ ctx, cluster, memory, signal }, users);
    if (users.length === 0 && quorum === undefined) memories.delete(key);
    return requeueAfterMs;
  };
};
