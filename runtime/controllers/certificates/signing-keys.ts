/** Reads, validates and copies the keys that sign JWTs. They are never part of the observed state or of a step. */

import { createPrivateKey } from 'node:crypto';
import { IN_USE_TYPE, inUseSecretName } from '../../../api/names.ts';
import { withServedSettings } from '../../../api/served-settings.ts';
import { decodePastedPem } from '../../adapters/pasted-credential.ts';
import type { SecretReason } from '../../core/cluster/hold-reasons.ts';
import type { ObservedQuorum, ObservedSigningKey, ObservedSigningKeys } from '../../core/cluster/observed.ts';
import type { SigningKey } from '../../core/pods/signing-key.ts';
import { signingKeyOf } from '../../core/pods/signing-key.ts';
import type { SecretView } from '../../ports/secrets.ts';
import { secretBytes } from '../../ports/secrets.ts';
import type { ClusterName, ControllerContext } from '../context.ts';
import { clusterKey } from '../context.ts';
import type { Outcome, StepContext } from '../writes.ts';
import { DONE } from '../writes.ts';
import { writeInUseSecret } from './in-use-secrets.ts';

/** An RSA key of 16,384 bits is smaller. Parsing a larger file would only cost time. */
const MAX_KEY_BYTES = 16_384;

const PEM_BLOCK = /-----BEGIN ([^-]+)-----[\s\S]*?-----END \1-----/;

const CURVES: Readonly<Record<string, string>> = { ES256: 'prime256v1', ES384: 'secp384r1', ES512: 'secp521r1' };

type WantedKey = SigningKey & { readonly isInSpec: boolean };

/** The key in the spec, and that of the current revision if it is another. */
export const wantedSigningKeys = (
  { caches }: Pick<ControllerContext, 'caches'>,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
): readonly WantedKey[] => {
  const served = quorum?.status.servedSettings;
  const members = caches.members.byIndex(clusterKey(cluster));
  const spec = members.find(({ metadata }) => metadata.deletionTimestamp === undefined)?.spec;
  if (spec === undefined || (spec.jwt ?? served?.jwt) === undefined) return [];
  const update = signingKeyOf(spec);
  const current = served && signingKeyOf(withServedSettings(spec, served));
  return [
    ...(update === undefined ? [] : [{ ...update, isInSpec: true }]),
    ...(current === undefined || current.id === update?.id ? [] : [{ ...current, isInSpec: false }]),
  ];
};

/** Why etcd could not sign with this file, of which it reads only the first PEM block. */
export const describeUnusableKey = (file: Buffer, signMethod: string): string | undefined => {
  // Any bytes are a valid key for an HMAC.
  if (signMethod.startsWith('HS')) return undefined;
  const [block = '', label] = PEM_BLOCK.exec(file.toString('latin1')) ?? [];
  if (label === undefined) return 'is not in PEM format';
  if (!label.endsWith('PRIVATE KEY')) return `begins with a PEM block of type ${label}, but etcd needs the private key`;
  try {
    const { asymmetricKeyType, asymmetricKeyDetails } = createPrivateKey(block);
    const curve = CURVES[signMethod];
    if (curve === undefined) return asymmetricKeyType === 'rsa' ? undefined : `is no RSA key, as ${signMethod} needs`;
    return asymmetricKeyDetails?.namedCurve === curve ? undefined : `is no ${curve} key, as ${signMethod} needs`;
  } catch {
    return 'is encrypted or damaged';
  }
};

/** The file for etcd, which skips a PEM block that shares a line with anything else, such as a byte order mark. */
export const toSigningKey = (entry: Buffer, signMethod: string): Buffer => {
  const block = signMethod.startsWith('HS') ? undefined : PEM_BLOCK.exec(decodePastedPem(entry))?.[0];
  return block === undefined ? entry : Buffer.from(`${block}\n`);
};

/** The key in the user's Secret, or why it is unusable. */
const readSource = (
  view: SecretView,
  { secretName, key, signMethod }: SigningKey,
): Buffer | NonNullable<ObservedSigningKey['problem']> => {
  const problem = (reason: SecretReason, what: string, field = 'secretRef') => ({
    reason,
    message: `Secret ${secretName}, which holds the key that signs JWTs: ${what}. Check spec.auth.jwt.${field}`,
  });
  if (view.is === 'unread') return problem('SecretUnread', view.why);
  if (view.is === 'absent') return problem('SecretMissing', 'it does not exist in this namespace');
  const entry = secretBytes(view.secret, key);
  if (entry === undefined) return problem('SecretIncomplete', `it has no ${key}`, 'secretRef.key');
  if (entry.length > MAX_KEY_BYTES) return problem('SecretTooLarge', `${key} exceeds ${MAX_KEY_BYTES} bytes`);
  const file = toSigningKey(entry, signMethod);
  const why = describeUnusableKey(file, signMethod);
  return why === undefined ? file : problem('KeyMismatch', `${key} ${why}`, 'signMethod and the key');
};

/** By cached Secret, which a watch event replaces, so that a key is not parsed in every reconcile. */
const parsed = new WeakMap<object, Map<string, ReturnType<typeof readSource>>>();

const readKey = ({ secrets }: Pick<ControllerContext, 'secrets'>, cluster: ClusterName, key: SigningKey) => {
  const view = secrets.get(cluster.namespace, key.secretName);
  const results = (view.is === 'there' ? parsed.get(view.secret) : undefined) ?? new Map();
  const source: ReturnType<typeof readSource> = results.get(key.id) ?? readSource(view, key);
  if (view.is === 'there') parsed.set(view.secret, results.set(key.id, source));
  const copy = secrets.get(cluster.namespace, inUseSecretName(cluster.name, 'jwt'));
  const copied = copy.is === 'there' && copy.secret.type === IN_USE_TYPE ? secretBytes(copy.secret, key.id) : undefined;
  return Buffer.isBuffer(source) ? { usable: source, copied } : { problem: source, copied };
};

/** The Secrets of these keys must be watched. */
export const observeSigningKeys = (
  ctx: Pick<ControllerContext, 'secrets'>,
  cluster: ClusterName,
  wanted: readonly WantedKey[],
): ObservedSigningKeys | undefined => {
  if (wanted.length === 0) return undefined;
  const keys = wanted.map((key): ObservedSigningKey => {
    const { usable, problem, copied } = readKey(ctx, cluster, key);
    const copy = copied === undefined ? 'missing' : usable?.equals(copied) === false ? 'outdated' : 'usable';
    return { id: key.id, isInSpec: key.isInSpec, problem, copy };
  });
  const view = ctx.secrets.get(cluster.namespace, inUseSecretName(cluster.name, 'jwt'));
  if (view.is === 'unread' || (view.is === 'there' && view.secret.type !== IN_USE_TYPE))
    return { keys, copy: 'unavailable' };
  const copied = Object.keys((view.is === 'there' && view.secret.data) || {});
  return { keys, copy: copied.every((id) => wanted.some((key) => key.id === id)) ? 'tidy' : 'hasObsoleteKeys' };
};

export const writeSigningKeys = async (stepCtx: StepContext): Promise<Outcome> => {
  const { ctx, observed } = stepCtx;
  const cluster = { namespace: observed.namespace, name: observed.cluster };
  const entries = wantedSigningKeys(ctx, cluster, observed.quorum).flatMap((key) => {
    const { usable, copied } = readKey(ctx, cluster, key);
    const file = usable ?? copied;
    return file === undefined ? [] : [[key.id, file.toString('base64')]];
  });
  await writeInUseSecret(stepCtx, { purpose: 'jwt', data: Object.fromEntries(entries) });
  return DONE;
};
