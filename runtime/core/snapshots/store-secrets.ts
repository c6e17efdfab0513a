/**
 * The copy of a store's Secrets that the last snapshot uses, because a GitOps prune deletes the originals together with
 * the EtcdCluster. One Secret holds all entries, each under the name of its original.
 */
import type { EnvVar, Volume } from 'kubernetes-types/core/v1.js';
import type { StoreAccess } from '../store/location.ts';
import { CURRENT_KEY } from '../store/stores.ts';

/** The data of a Secret. */
export type SecretData = Readonly<Record<string, string>>;

export type SecretEntry = { readonly secret: string; readonly key: string };

export type StoreSecretsCopy = { readonly name: string; readonly data: SecretData };

/** No Secret has an underscore in its name. */
const copiedKey = ({ secret, key }: SecretEntry): string => `${secret}_${key}`;

const entriesOfVariable = ({ valueFrom }: EnvVar): readonly SecretEntry[] => {
  const { name, key } = valueFrom?.secretKeyRef ?? {};
  return name === undefined || key === undefined ? [] : [{ secret: name, key }];
};

/** Only the encryption keys are mounted without a list of entries, and a new snapshot needs just the current one. */
const entriesOfVolume = ({ secret: { secretName, items = [{ key: CURRENT_KEY, path: CURRENT_KEY }] } = {} }: Volume) =>
  secretName === undefined ? [] : items.map(({ key, path }) => ({ secret: secretName, key, path }));

/** The entries of Secrets that a Pod reads to store a snapshot. */
export const neededEntries = ({ env, volumes }: StoreAccess): readonly SecretEntry[] => [
  ...env.flatMap(entriesOfVariable),
  ...volumes.flatMap(entriesOfVolume),
];

/** The data that the copy should have. It keeps the entries of an original that is deleted or cannot be read. */
export const copiedData = (
  needed: readonly SecretEntry[],
  originals: ReadonlyMap<string, SecretData>,
  present: SecretData,
): SecretData =>
  Object.fromEntries(
    needed.flatMap((entry) => {
      const original = originals.get(entry.secret);
      const value = original === undefined ? present[copiedKey(entry)] : original[entry.key];
      return value === undefined ? [] : [[copiedKey(entry), value]];
    }),
  );

/** Reads from the copy. A Secret that was never copied keeps its reference, so that an error names it. */
export const withCopiedSecrets = (access: StoreAccess, { name, data }: StoreSecretsCopy): StoreAccess => {
  const isCopied = (entry: SecretEntry): boolean => data[copiedKey(entry)] !== undefined;
  const env = access.env.map((variable): EnvVar => {
    const [entry] = entriesOfVariable(variable).filter(isCopied);
    if (entry === undefined) return variable;
    return { ...variable, valueFrom: { secretKeyRef: { name, key: copiedKey(entry) } } };
  });
  const volumes = access.volumes.map((volume): Volume => {
    const items = entriesOfVolume(volume)
      .filter(isCopied)
      .map((entry) => ({ key: copiedKey(entry), path: entry.path }));
    return items.length === 0 ? volume : { ...volume, secret: { ...volume.secret, secretName: name, items } };
  });
  return { ...access, env, volumes };
};
