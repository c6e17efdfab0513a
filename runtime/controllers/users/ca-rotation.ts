/** Tells a CA rotation whether it must still wait for the Secrets of the cluster's EtcdUsers. */
import type { Secret } from 'kubernetes-types/core/v1.js';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { CLIENT_PROPAGATION_MS, pendingCaSwitches } from '../../core/certificates/ca-change.ts';
import type { Observed, ObservedUserSecrets } from '../../core/cluster/observed.ts';
import { type ObservedCA, trustBundle } from '../../core/cluster/trust.ts';
import { summarizeNames } from '../../core/cluster/trust-limits.ts';
import { type Delivery, type DeliveryTimes, deliveryWait, nextDeliveryTimes } from '../../core/users/ca-rotation.ts';
import { readyCertificate } from '../../core/users/certificates.ts';
import { secretBytes } from '../../ports/secrets.ts';
import type { RecordEvent } from '../context.ts';
import { keyPairReader } from './key-pairs.ts';

export type SecretHolder = {
  readonly username: string;
  readonly commonName: string | undefined;
  /** Undefined if it is missing or still unread. The wait for clients then gives the controller time to read it. */
  readonly delivered: Secret | undefined;
  /** The Secret of the user's Certificate. Undefined if the cluster has no issuer. */
  readonly issued: (() => Secret | undefined) | undefined;
};

type Switch = {
  /** The CAs that the rotation leads to. */
  readonly target: string;
  /**
   * The users that have needed the issuer ever since it began. Only they can extend the wait, or a tenant could keep
   * creating users, or recreating one.
   */
  readonly users: ReadonlySet<string> | undefined;
  readonly times: DeliveryTimes;
  readonly isReported: boolean;
};

/** The state of one cluster's rotation between reconciles. */
export type RotationMemory = Map<'server' | 'client', Switch>;

type Check = Delivery & { readonly unissued?: Switch['users'] };

const UNKNOWN: Check = { outdated: undefined, isIssuing: false };

const serverDelivery = (holders: readonly SecretHolder[], { pem }: ObservedCA): Delivery => ({
  outdated: holders
    .filter(({ delivered }) => delivered !== undefined && secretBytes(delivered, 'ca.crt')?.includes(pem) !== true)
    .map(({ username }) => username),
  isIssuing: false,
});

/** Only a certificate that works now and will not work afterwards counts. */
const clientDelivery = (
  holders: readonly SecretHolder[],
  cas: { readonly before: readonly ObservedCA[]; readonly after: readonly ObservedCA[] },
  users: Switch['users'],
  now: number,
): Check => {
  const [before, after] = [keyPairReader(cas.before), keyPairReader(cas.after)];
  const works = (read: typeof before, { commonName, issued }: SecretHolder, secret: Secret | undefined): boolean =>
    readyCertificate(read(secret, issued?.()), commonName, now) !== undefined;
  const outdated = holders.filter(
    (holder) => !works(after, holder, holder.delivered) && works(before, holder, holder.delivered),
  );
  const unissued = new Set(
    holders
      .filter(
        (holder) =>
          holder.issued !== undefined &&
          users?.has(holder.username) !== false &&
          !works(after, holder, holder.issued()),
      )
      .map(({ username }) => username),
  );
  return {
    outdated: outdated.map(({ username }) => username),
    isIssuing: outdated.some(({ username }) => unissued.has(username)),
    unissued,
  };
};

/** `listHolders` returns undefined while the users' Secrets have not been read. */
export const observeUserSecrets = (
  observed: Observed,
  listHolders: () => readonly SecretHolder[] | undefined,
  memory: RotationMemory,
  recordEvent: RecordEvent,
): Observed['userSecrets'] => {
  const { now, quorum, namespace, cluster } = observed;
  const { server, client } = pendingCaSwitches({ observed });
  const holders = server === undefined && client === undefined ? [] : listHolders();

  const track = (
    role: 'server' | 'client',
    cas: readonly ObservedCA[],
    check: (holders: readonly SecretHolder[], users: Switch['users']) => Check,
  ): ObservedUserSecrets | undefined => {
    const target = trustBundle(cas);
    const before = memory.get(role)?.target === target ? memory.get(role) : undefined;
    const delivery = holders === undefined ? UNKNOWN : check(holders, before?.users);
    const users = delivery.unissued ?? before?.users;
    const times = nextDeliveryTimes(before?.times, delivery, now);
    const wait = deliveryWait(times, delivery, now, CLIENT_PROPAGATION_MS);
    const left = wait === undefined ? (delivery.outdated ?? []) : [];
    if (left.length > 0 && before?.isReported !== true && quorum?.controllerUID !== undefined) {
      recordEvent(
        { kind: 'EtcdCluster', namespace, name: cluster, uid: quorum.controllerUID },
        {
          type: 'Warning',
          reason: 'UserSecretsOutdated',
          action: 'RotateCA',
          essential: true,
          message: `the rotation of the ${role} CA continues without the EtcdUsers whose Secrets could not be updated: ${summarizeNames(left)}`,
        },
      );
    }
    memory.set(role, { target, users, times, isReported: before?.isReported === true || left.length > 0 });
    return wait;
  };

  if (holders?.length === 0) {
    memory.clear();
    return undefined;
  }
  if (server === undefined) memory.delete('server');
  if (client === undefined) memory.delete('client');
  return omitUndefined({
    server: server && track('server', [server], (all) => serverDelivery(all, server)),
    client: client && track('client', client.after, (all, users) => clientDelivery(all, client, users, now)),
  });
};
