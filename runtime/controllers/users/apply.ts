/** Carries out the plan for one EtcdUser: the Secret first, then etcd, then the status. */
import type { Namespace } from 'kubernetes-types/core/v1.js';
import type { EtcdUser } from '../../../api/generated/etcduser.gen.ts';
import { etcdUserName, type NamespacedName, userClusterRef } from '../../../api/users.ts';
import type { AccountWrite, WantedAccount } from '../../core/users/account.ts';
import { nameOfUser, type User } from '../../core/users/admission.ts';
import type { SecretWrite } from '../../core/users/secret.ts';
import { buildUserStatus, deservesEvent, type UserReport } from '../../core/users/status.ts';
import { type ObservedUser, planWithoutSecret, type UserPlan } from '../../core/users/user-plan.ts';
import { withTimeout } from '../../ports/clock.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { isKubeError, isRejection, type KubeError, type Resource, resources } from '../../ports/kube.ts';
import type { NamedSecrets } from '../../ports/secrets.ts';
import { describePasswordWarning } from '../certificates/password-warning.ts';
import { type Cache, type ClusterName, type ControllerContext, clusterKey, FIELD_MANAGER } from '../context.ts';
import { patchStatus } from '../status-patch.ts';
import { type AccountSession, syncAccount } from './accounts.ts';
import type { UserCertificates } from './certificates.ts';

export const userKind = resources.etcdusers as Resource<EtcdUser>;

export type UserContext = ControllerContext & {
  readonly caches: { readonly namespaces: Pick<Cache<Namespace>, 'get'> };
  /** Watches the Secrets of EtcdUsers. It is separate from the clusters' Secrets, whose changes start other reconciles. */
  readonly userSecrets: Pick<NamedSecrets, 'follow' | 'get' | 'keep' | 'forget'>;
  readonly userCertificates: Pick<UserCertificates, 'sync'>;
  readonly generatePassword: () => string;
  /** The only namespace whose EtcdUsers the controller sees. Unset if it sees all. */
  readonly watchedNamespace?: string | undefined;
};

/** Limits all requests for one account together, because a member decides how many there are. */
const ACCOUNT_TIMEOUT_MS = 15_000;

const applyAccount = async (
  ctx: UserContext,
  session: AccountSession,
  owner: NamespacedName,
  wanted: WantedAccount | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const steps = await withTimeout(ctx.clock, ACCOUNT_TIMEOUT_MS, signal, (limited) =>
    syncAccount(ctx, session, owner, wanted, limited),
  );
  if (steps.length > 0) ctx.log.info({ user: etcdUserName(owner), steps }, 'changed an etcd user');
  return steps;
};

/** Removes an account that has no EtcdUser. The API server confirms that first, because the cache may be behind. */
export const removeAccount = async (
  ctx: UserContext,
  session: AccountSession,
  cluster: ClusterName,
  owner: NamespacedName,
  signal: AbortSignal,
): Promise<void> => {
  const user = await ctx.kube.get({ resource: userKind, ...owner }, { signal });
  const exists = user !== undefined && user.metadata.deletionTimestamp === undefined;
  if (exists && clusterKey(userClusterRef(user)) === clusterKey(cluster)) ctx.caches.users.observe(user);
  else await applyAccount(ctx, session, owner, undefined, signal);
};

const writeSecret = async (
  { kube, userSecrets }: UserContext,
  namespace: string,
  write: SecretWrite,
  signal: AbortSignal,
): Promise<void> => {
  const options = { signal, fieldManager: FIELD_MANAGER };
  userSecrets.keep(
    write.do === 'Create'
      ? await kube.create(resources.secrets, write.secret, options)
      : await kube.mergePatch({ resource: resources.secrets, namespace, name: write.name }, write.patch, options),
  );
};

/** An admission webhook may quote the Secret that it rejects, so a message that contains its data is dropped. */
const describeSecretError = (error: KubeError, { account }: UserPlan): string => {
  const password = account?.credentials?.password;
  const forms = password === undefined ? [] : [password, Buffer.from(password).toString('base64')];
  // PEM starts with five dashes, which are LS0tLS in base64.
  return [...forms, 'PRIVATE KEY', 'LS0tLS'].some((form) => error.message.includes(form))
    ? error.reason
    : error.message;
};

export type Applied = {
  /** Undefined if the attempt only found the cache to be out of date. */
  readonly report: UserReport | undefined;
  readonly failed: boolean;
};

/** Writes the Secret and the account. It reports a failure instead of throwing, in words that contain no credentials. */
export const applyPlan = async (
  ctx: UserContext,
  session: AccountSession,
  observed: ObservedUser,
  plan: UserPlan,
  signal: AbortSignal,
): Promise<Applied> => {
  const owner = nameOfUser(observed.user);
  const { write, account, report } = plan;
  try {
    if (write !== undefined) await writeSecret(ctx, owner.namespace, write, signal);
  } catch (error) {
    if (!isKubeError(error)) throw error;
    const message = `the operator cannot write the Secret: ${describeSecretError(error, plan)}`;
    const fallback = planWithoutSecret(observed, {
      accepted: report.accepted,
      ready: { status: 'False', reason: 'WriteRefused', message },
      isTransient: !isRejection(error),
    });
    const applied = await applyPlan(ctx, session, observed, fallback, signal);
    return { report: error.retry === 'soon' ? undefined : applied.report, failed: true };
  }
  try {
    const steps = await applyAccount(ctx, session, owner, account, signal);
    // The status does not change, so nothing else tells the owner that running applications have lost their login.
    if (steps.includes('SetPassword' satisfies AccountWrite['do'])) {
      const message = 'etcd now has the password in the Secret; restart applications that use another one';
      ctx.recordEvent(
        { kind: 'EtcdUser', ...owner, uid: observed.user.metadata.uid },
        { type: 'Normal', reason: 'PasswordChanged', message, action: 'Reconcile' },
      );
    }
    const isNewPassword = steps.some((step) => step === 'AddUser' || step === 'SetPassword');
    const warning = isNewPassword
      ? describePasswordWarning(account?.credentials?.password ?? '', 'the password')
      : undefined;
    if (warning !== undefined)
      ctx.recordEvent(
        { kind: 'EtcdUser', ...owner, uid: observed.user.metadata.uid },
        { type: 'Warning', ...warning, action: 'Reconcile' },
      );
    return { report, failed: false };
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    // etcd's own text is left out, because a member could repeat the password in it.
    const message = `etcd did not complete the request ${error.operation} for this user: ${error.reason}`;
    const ready = { status: 'False', reason: 'EtcdRefused', message } as const;
    return { report: { accepted: report.accepted, ready, isTransient: true }, failed: true };
  }
};

export const writeReport = async (
  ctx: UserContext,
  user: User,
  report: UserReport,
  signal: AbortSignal,
): Promise<void> => {
  await patchStatus(ctx.kube, userKind, ctx.caches.users, user, buildUserStatus(user, report, ctx.clock.now()), signal);
  if (!deservesEvent(user, report)) return;
  const { status, reason, message } = report.ready;
  const isProblem = report.accepted.status === 'False' || reason === 'WriteRefused';
  if (status !== 'True' && !isProblem) return;
  ctx.recordEvent(
    { kind: 'EtcdUser', ...nameOfUser(user), uid: user.metadata.uid },
    { type: isProblem ? 'Warning' : 'Normal', reason, message, action: 'Reconcile' },
  );
};
