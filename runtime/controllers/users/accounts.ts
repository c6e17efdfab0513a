/**
 * Reads and changes the accounts in one cluster's etcd. Every request about users and roles, and every login, appends
 * to the Raft log, so the answers are remembered for as long as the cluster ID and the auth revision stay the same.
 */
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { addressURL, LABELS, PORTS } from '../../../api/names.ts';
import { etcdRoleName, etcdUserName, type NamespacedName } from '../../../api/users.ts';
import {
  type Account,
  type AccountRead,
  type AccountWrite,
  afterWrite,
  isRead,
  listAccounts,
  NO_ACCOUNT,
  nextAccountStep,
  revokesReads,
  type WantedAccount,
} from '../../core/users/account.ts';
import { type EtcdCall, EtcdError, type EtcdMemberClient } from '../../ports/etcd.ts';
import { revokeAndEndWatches } from '../certificates/end-watches.ts';
import { servingVoters } from '../certificates/observed-auth.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';

export type KnownAccounts = {
  readonly clusterID: string;
  /** Includes the controller's own writes, each of which adds one. Any other value means that something else changed. */
  authRevision: bigint;
  /** By user name. */
  readonly accounts: Map<string, Account>;
};

export type AccountSession = {
  readonly cluster: ClusterName;
  readonly client: EtcdMemberClient;
  readonly known: KnownAccounts;
};

const STATUS_DEADLINE_MS = 1_000;
/** Any password shows whether a user has one at all. */
const ANY_PASSWORD = 'none';

const unusable = ({ url }: EtcdMemberClient, operation: string, detail: string): EtcdError =>
  new EtcdError({ reason: 'BrokenAnswer', operation, url, detail, mayHaveHappened: false });

/** Asks the metrics port first, because that costs no Raft entry. */
const readAuthRevision = async (
  { probe }: ControllerContext,
  client: EtcdMemberClient,
  ip: string,
  signal: AbortSignal,
): Promise<bigint> => {
  const metrics = await probe.metrics(addressURL('http', ip, PORTS.metrics), { signal }).catch(() => undefined);
  return metrics?.authRevision ?? client.authRevision({ signal });
};

/**
 * Finds a serving member that has a leader, and lists the accounts unless `before` is still current. Throws the last
 * member's error if there is none.
 */
export const openAccounts = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  { status }: EtcdQuorum,
  before: KnownAccounts | undefined,
  signal: AbortSignal,
): Promise<AccountSession> => {
  const leads = ({ metadata }: { metadata: { labels?: Record<string, string> } }): number =>
    Number(metadata.labels?.[LABELS.member] === status?.leader);
  const pods = ctx.caches.pods.byIndex(clusterKey(cluster)).toSorted((a, b) => leads(b) - leads(a));
  let failure: unknown = new Error('no member serves clients');
  for (const pod of servingVoters(pods)) {
    try {
      const client = ctx.clientFactory.client(cluster, pod);
      if (!client.url.startsWith('https:')) throw unusable(client, 'dial', 'passwords are sent only over TLS');
      const { clusterId: clusterID, leaderId } = await client.status({ signal, deadlineMs: STATUS_DEADLINE_MS });
      if (clusterID !== status?.clusterID) throw unusable(client, 'status', 'the member belongs to another cluster');
      if (leaderId === undefined) throw unusable(client, 'status', 'the member has no leader');
      // Read before the lists, so that a change in between shows as another revision next time.
      const authRevision = await readAuthRevision(ctx, client, pod.ip, signal);
      if (before?.clusterID === clusterID && before.authRevision === authRevision)
        return { cluster, client, known: before };
      // Disabling authentication raises the revision too, so this check holds for as long as the lists do.
      if ((await client.authStatus({ signal })) !== 'onForRoot')
        throw unusable(client, 'authStatus', 'authentication is disabled, or the operator is not logged in as root');
      const accounts = listAccounts(await client.userList({ signal }), await client.roleList({ signal }));
      return { cluster, client, known: { clusterID, authRevision, accounts } };
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      failure = error;
    }
  }
  throw failure;
};

type Request = { readonly owner: NamespacedName; readonly password: string | undefined; readonly call: EtcdCall };

const read = async (
  client: EtcdMemberClient,
  step: AccountRead,
  { owner, password, call }: Request,
): Promise<Partial<Account>> => {
  if (step.do === 'ReadUser') return { roles: await client.userRoles(etcdUserName(owner), call) };
  if (step.do === 'ReadRole') return { permissions: await client.rolePermissions(etcdRoleName(owner), call) };
  const result = await client.checkPassword(etcdUserName(owner), password ?? ANY_PASSWORD, call);
  if (result === 'authDisabled') throw unusable(client, 'checkPassword', 'authentication is disabled');
  return { login: { password, result } };
};

const write = (client: EtcdMemberClient, step: AccountWrite, { owner, password, call }: Request): Promise<void> => {
  const [user, role] = [etcdUserName(owner), etcdRoleName(owner)];
  switch (step.do) {
    case 'AddRole':
      return client.roleAdd(role, call);
    case 'AddUser':
      return client.userAdd(user, password, call);
    case 'SetPassword':
      if (password === undefined) throw new Error(`there is no password to set for ${user}`);
      return client.userChangePassword(user, password, call);
    case 'GrantRole':
      return client.userGrantRole(user, role, call);
    case 'RevokeRole':
      return client.userRevokeRole(user, step.role, call);
    case 'GrantPermission':
      return client.roleGrantPermission(role, step.permission, call);
    case 'RevokePermission':
      return client.roleRevokePermission(role, step.permission, call);
    case 'DeleteUser':
      return client.userDelete(user, call);
    case 'DeleteRole':
      return client.roleDelete(role, call);
    default:
      return step satisfies never;
  }
};

/**
 * Makes an account as wanted, or removes it, and returns the names of the writes that this took. A write that fails but
 * takes effect is not counted, so the next reconcile sees an unexpected revision and reads everything again.
 */
export const syncAccount = async (
  ctx: ControllerContext,
  { cluster, client, known }: AccountSession,
  owner: NamespacedName,
  wanted: WantedAccount | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const username = etcdUserName(owner);
  const request = { owner, password: wanted?.credentials?.password, call: { signal } };
  const written = new Map<string, string>();
  for (;;) {
    const account = known.accounts.get(username) ?? NO_ACCOUNT;
    const step = nextAccountStep(owner, account, wanted);
    if (step === undefined) return [...written.values()];
    if (isRead(step)) {
      known.accounts.set(username, { ...account, ...(await read(client, step, request)) });
      continue;
    }
    // A member that confirms a write without applying it would otherwise keep this loop running.
    if (written.has(JSON.stringify(step))) throw unusable(client, step.do, 'the change had no effect');
    const send = (): Promise<void> => write(client, step, request);
    await (revokesReads(step, wanted) ? revokeAndEndWatches(ctx, cluster, send, signal) : send());
    written.set(JSON.stringify(step), step.do);
    known.authRevision += 1n;
    if (step.do === 'DeleteRole') known.accounts.delete(username);
    else known.accounts.set(username, afterWrite(owner, account, step));
  }
};
