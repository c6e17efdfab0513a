/** What a restore or recovery means for clients that log in with a password. */
import type { EtcdQuorumSpec, EtcdQuorumStatus } from './generated/etcdquorum.gen.ts';

export type QuorumAuth = {
  readonly spec: Pick<EtcdQuorumSpec, 'auth'>;
  readonly status?: Pick<EtcdQuorumStatus, 'authEnabled'> | undefined;
};

/**
 * The advice for a cluster with simple tokens, and otherwise undefined. Such a token contains the Raft index of its
 * login, and etcd waits for that index before it validates the token. Restored data starts again at index 1, so
 * requests with an old token time out instead of being rejected, and etcd's Go client then does not log in again.
 */
export const passwordClientsAdvice = (quorum: QuorumAuth | undefined): string | undefined =>
  quorum?.spec.auth?.jwt !== true && (quorum?.spec.auth?.enabled === true || quorum?.status?.authEnabled === true)
    ? 'clients that use a password must log in again or be restarted, because requests with an earlier token hang'
    : undefined;

/** The advice as the last clause of a message. */
export const adviceClause = (advice: string | undefined): string => (advice === undefined ? '' : `; ${advice}`);
