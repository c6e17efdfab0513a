/** Builds the Secret that is delivered for an EtcdUser, and reads the Secrets that hold its password. */
import type { Secret } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { etcdUserName, USER_SECRET_TYPE } from '../../../api/users.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Stored } from '../../ports/kube.ts';
import { type SecretView, secretBytes } from '../../ports/secrets.ts';
import { MAX_NEW_PASSWORD_BYTES } from '../certificates/in-use-secret.ts';
import { isOwnedBy, userOwner } from '../certificates/secret-owners.ts';
import { metadataPatch } from '../rollout/state/template-metadata.ts';
import { type Cause, nameOfUser, type User } from './admission.ts';

type StringMap = Readonly<Record<string, string>>;
type Patch = Readonly<Record<string, string | null>>;

/** How applications reach the cluster. `host` includes the port. */
export type Connection = { readonly host: string; readonly ca: string };

export type SecretContents = Connection & {
  readonly password: string | undefined;
  /** `tls.crt` and `tls.key`, base64-encoded. Empty without a client certificate. */
  readonly certificate: StringMap;
};

export type SecretWrite =
  | { readonly do: 'Create'; readonly secret: Secret }
  | { readonly do: 'Patch'; readonly name: string; readonly patch: Record<string, unknown> };

const STANDARD_KEYS: readonly string[] = ['endpoints', 'hosts', 'username', 'password', 'ca.crt', 'tls.crt', 'tls.key'];

/** Returns the Secret if it was delivered for an EtcdUser of this name. The UID is ignored, because Velero changes it. */
export const ownSecret = ({ metadata }: User, view: SecretView | undefined): Stored<Secret> | undefined => {
  if (view?.is !== 'there' || view.secret.type !== USER_SECRET_TYPE) return undefined;
  const { labels, ownerReferences } = view.secret.metadata;
  const owner = labels?.[LABELS.user] ?? ownerReferences?.find(({ kind }) => kind === 'EtcdUser')?.name;
  return owner === metadata.name ? view.secret : undefined;
};

/** Whether the Secret was delivered for the EtcdUser of this name in another namespace, as its user name shows. */
export const isCopiedSecret = (user: User, secret: Stored<Secret>): boolean => {
  const [namespace, name] = secretBytes(secret, 'username')?.toString().split('/') ?? [];
  const isOwn = ownSecret(user, { is: 'there', secret }) !== undefined;
  return isOwn && name === user.metadata.name && namespace !== user.metadata.namespace;
};

/** Whether the Secret was delivered for the user, but would outlive it. */
export const isUnownedSecret = (user: User, secret: Stored<Secret>): boolean =>
  secret.type === USER_SECRET_TYPE &&
  secret.metadata.labels?.[LABELS.user] === user.metadata.name &&
  !isOwnedBy(secret, user.metadata);

export type PasswordOrProblem = { readonly password?: string; readonly problem?: Cause };

export const readUserPassword = (secret: Secret): PasswordOrProblem => {
  const bytes = secretBytes(secret, 'password');
  const password = bytes?.toString('utf8') ?? '';
  if (bytes === undefined || !bytes.equals(Buffer.from(password))) {
    return { problem: { reason: 'SecretIncomplete', message: 'whose key "password" is missing, empty or not UTF-8' } };
  }
  const message = `whose password is longer than the ${MAX_NEW_PASSWORD_BYTES} bytes that etcd accepts`;
  return bytes.length > MAX_NEW_PASSWORD_BYTES ? { problem: { reason: 'SecretTooLarge', message } } : { password };
};

/**
 * Reads the Secret in `spec.passwordSecretRef`. The label shows that whoever may write that Secret agrees to its use, so
 * nothing about its contents is revealed without it.
 */
export const readReferencedPassword = (user: User, secret: Secret | undefined): PasswordOrProblem => {
  const { name } = user.metadata;
  const unlabelled = `which does not have the label ${LABELS.passwordFor}=${name}`;
  const read: PasswordOrProblem =
    secret === undefined
      ? { problem: { reason: 'SecretMissing', message: 'which does not exist' } }
      : secret.metadata?.labels?.[LABELS.passwordFor] === name
        ? readUserPassword(secret)
        : { problem: { reason: 'SecretNotLabelled', message: unlabelled } };
  if (read.problem === undefined) return read;
  const message = `spec.passwordSecretRef names Secret ${user.spec.passwordSecretRef?.name}, ${read.problem.message}`;
  return { problem: { ...read.problem, message } };
};

const encode = (text: string): string => Buffer.from(text).toString('base64');

const standardData = (user: User, { host, ca, password, certificate }: SecretContents): StringMap => ({
  endpoints: encode(`https://${host}`),
  hosts: encode(host),
  username: encode(etcdUserName(nameOfUser(user))),
  ...(password === undefined ? {} : { password: encode(password) }),
  'ca.crt': encode(ca),
  ...certificate,
});

/** The `additionalKeys` that a Secret was written with, recognized by the values that they repeat. */
const additionalKeysIn = ({ data = {} }: Secret): StringMap =>
  Object.fromEntries(
    Object.entries(data).flatMap(([key, value]) => {
      const source = STANDARD_KEYS.includes(key)
        ? undefined
        : STANDARD_KEYS.find((standard) => data[standard] === value);
      return source === undefined ? [] : [[key, source]];
    }),
  );

const withAdditionalKeys = (data: StringMap, additionalKeys: StringMap = {}): StringMap => ({
  ...Object.fromEntries(
    Object.entries(additionalKeys).flatMap(([key, source]) =>
      data[source] === undefined ? [] : [[key, data[source]]],
    ),
  ),
  ...data,
});

/** The entries of a merge patch that have an effect, or undefined if none has. */
const effectiveEntries = (patch: Patch, present: StringMap = {}): Patch | undefined => {
  const entries = Object.entries(patch).filter(([key, value]) =>
    value === null ? Object.hasOwn(present, key) : present[key] !== value,
  );
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
};

/**
 * The write that gives the Secret these contents, or undefined if it has them. While the spec is refused, an existing
 * Secret keeps its additional keys, labels and annotations.
 */
export const planSecretWrite = (
  user: User,
  target: { readonly name: string; readonly present: Stored<Secret> | undefined; readonly isRefused: boolean },
  contents: SecretContents,
): SecretWrite | undefined => {
  const { name, present, isRefused } = target;
  const { metadata: owner, spec } = user;
  const keepsTemplate = isRefused && present !== undefined;
  const additionalKeys = keepsTemplate ? additionalKeysIn(present) : spec.secret?.additionalKeys;
  const data = withAdditionalKeys(standardData(user, contents), additionalKeys);
  const template = keepsTemplate
    ? { labels: {}, annotations: {} }
    : metadataPatch(present?.metadata.annotations?.[ANNOTATIONS.metadata], spec.secret ?? {});
  const labels = { ...template.labels, [LABELS.user]: owner.name };
  const ownerReferences = [userOwner(owner)];
  if (present === undefined) {
    // Without an earlier record, the patch removes nothing and so contains no null.
    const annotations = template.annotations as StringMap;
    const metadata = { name, namespace: owner.namespace ?? '', labels, annotations, ownerReferences };
    return { do: 'Create', secret: { apiVersion: 'v1', kind: 'Secret', type: USER_SECRET_TYPE, metadata, data } };
  }
  const { uid, resourceVersion } = present.metadata;
  const removed = Object.fromEntries(Object.keys(present.data ?? {}).map((key) => [key, null]));
  const changedData = effectiveEntries({ ...removed, ...data }, present.data);
  const changedMetadata = omitUndefined({
    labels: effectiveEntries(labels, present.metadata.labels),
    annotations: effectiveEntries(template.annotations, present.metadata.annotations),
    ownerReferences: isOwnedBy(present, owner) ? undefined : ownerReferences,
  });
  if (changedData === undefined && Object.keys(changedMetadata).length === 0) return undefined;
  const patch = { metadata: { uid, resourceVersion, ...changedMetadata }, ...omitUndefined({ data: changedData }) };
  return { do: 'Patch', name, patch };
};
