/** Converts etcd's flags, environment variables and configuration keys to `spec.options` and `spec.extraArgs`. */

import { databaseLimitOfVolume, MAX_GROWN_QUOTA } from '../../api/default-quota.ts';
import { classifyFlag } from '../../api/etcd-flags.ts';
import type { OptionValue } from '../../api/etcd-options.ts';
import { compareMinors, compareVersions } from '../../api/upgrade-path.ts';
import { formatBytes } from '../../api/util/bytes.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { quantityToNumber } from '../../api/util/quantity.ts';
import { isList, isRecord, isString } from '../util/fields.ts';
import type { Warn } from './manifest.ts';
import { extraFlagOf, isEquivalent, nearestAllowed, whyNotAllowed } from './nearest.ts';
import { whyDropped } from './pod-settings.ts';
import { nonEmpty, type Reader } from './reader.ts';

/** `path` is the place in the input that sets the flag. */
export type Flag = { readonly name: string; readonly text: string; readonly path: string };

/** The rest of the new spec, which decides whether a flag has an effect. */
export type FlagContext = { readonly version: string; readonly size: string; readonly hasClientTls: boolean };

export type FlagFields = {
  readonly options?: Readonly<Record<string, OptionValue>>;
  readonly extraArgs?: Readonly<Record<string, string>>;
};

/** Flags that encrypt connections or restrict access, and the root password of Bitnami's image. */
const PROTECTS = /cert-|key-file|ca-file|crl-file|auto-tls|transport-security|password/;

const QUOTA = 'quota-backend-bytes';

/** Why the API server would reject a flag together with the rest of the spec. */
const whyUnusable = (
  { name, text }: Flag,
  flags: ReadonlyMap<string, Flag>,
  { version, hasClientTls }: FlagContext,
): string | undefined => {
  if (PROTECTS.test(name))
    return 'was dropped, so the new cluster lacks this protection unless spec.tls and spec.auth provide it';
  if (['tls-min-version', 'cipher-suites'].includes(name) && compareVersions(version, '3.5.8') < 0)
    return "was dropped, so members accept etcd's default TLS settings. Raise spec.version to 3.5.8 or later and set it in spec.options";
  if (
    name === 'auto-compaction-retention' &&
    flags.get('auto-compaction-mode')?.text === 'revision' &&
    !/^\d+$/.test(text)
  )
    return 'was dropped, because in revision mode it must be a number';
  if (name === 'cipher-suites' && flags.get('tls-min-version')?.text === 'TLS1.3')
    return 'has no effect and was dropped, because it only applies to TLS 1.2';
  if (/^grpc-keepalive-(interval|timeout)$/.test(name) && hasClientTls)
    return 'has no effect and was dropped, because etcd does not ping TLS connections';
  return extraFlagOf(name)?.in35 === 'missing' && compareMinors(version, '3.6.0') < 0
    ? 'was dropped, because it needs etcd 3.6 or later'
    : undefined;
};

/** The flag's value, or the nearest one that the spec allows. Undefined if the flag is dropped. */
const allowedValue = ({ name, text, path }: Flag, { size }: FlagContext, warn: Warn): string | undefined => {
  const problem = whyNotAllowed(name, text);
  if (problem === undefined) return text;
  // The nearest number would be 0, which selects a quota of only 2 GiB.
  if (name === QUOTA && Number(text) < 0) {
    const volumeBytes = quantityToNumber(size);
    const quota = volumeBytes === undefined ? MAX_GROWN_QUOTA : databaseLimitOfVolume(volumeBytes);
    warn(path, `disabled the quota, which members must have. It became ${formatBytes(quota)}`);
    return String(quota);
  }
  const nearest = nearestAllowed(name, text);
  if (nearest === undefined) warn(path, `was dropped; it ${problem}`);
  else if (!isEquivalent(text, nearest)) warn(path, `is ${text} and became ${nearest}; it ${problem}`);
  return nearest;
};

const checkQuota = (quota: number, size: string, path: string, warn: Warn): void => {
  const volumeBytes = quantityToNumber(size);
  if (volumeBytes !== undefined && quota > databaseLimitOfVolume(volumeBytes)) {
    const holds = `a volume of ${size} holds a database of ${formatBytes(databaseLimitOfVolume(volumeBytes))}`;
    warn(
      path,
      `is ${formatBytes(quota)} as before, but ${holds}. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first`,
    );
  }
};

/** Converts flags that were passed to etcd as written. The last of two with the same name wins. */
export const convertFlags = (all: readonly Flag[], context: FlagContext, warn: Warn): FlagFields => {
  const flags = new Map(all.map((flag) => [flag.name, flag]));
  const options: Record<string, OptionValue> = {};
  const extraArgs: Record<string, string> = {};
  for (const flag of flags.values()) {
    const unusable = whyUnusable(flag, flags, context);
    const text = unusable === undefined ? allowedValue(flag, context, warn) : void warn(flag.path, unusable);
    if (text === undefined) continue;
    const found = classifyFlag(flag.name, text);
    if (found.is === 'option') options[found.name] = found.value;
    if (found.is === 'extra') extraArgs[found.name] = text;
  }
  checkQuota(Number(options.quotaBackendBytes), context.size, flags.get(QUOTA)?.path ?? '', warn);
  return omitUndefined({ options: nonEmpty(options), extraArgs: nonEmpty(extraArgs) });
};

/** The flags among the words of a command line, with one or two hyphens. `index` is the position of the word. */
export const parseArguments = (words: readonly string[]): { name: string; text: string; index: number }[] =>
  words.flatMap((word, index) => {
    const [, name, value] = /^--?([a-z][-a-z0-9]+)(?:[= ](.*))?$/s.exec(word) ?? [];
    if (name === undefined) return [];
    const next = words[index + 1];
    return [{ name, text: value ?? (next === undefined || /^--?[a-z]/.test(next) ? 'true' : next), index }];
  });

/** The flag that an environment variable sets. */
export const flagOfVariable = (variable: string): string | undefined =>
  /^ETCD_(.+)/.exec(variable)?.[1]?.toLowerCase().replaceAll('_', '-');

export const VALUE_ELSEWHERE =
  'was dropped, because its value is in another object; set it in spec.options or spec.extraArgs';

/** Reads a container's `env`. Values may be passwords, so only those of supported flags are ever printed. */
export const readEnvironment = ({ takeUnchecked, warn, reject }: Reader, at: string): Flag[] =>
  (takeUnchecked(at, isList) ?? []).flatMap((variable, index) => {
    if (!isRecord(variable) || !isString(variable.name) || !/^[\w.-]+$/.test(variable.name)) {
      reject([...at.split('.'), index], 'must be a map with a name and a value');
      return [];
    }
    const path = `${at}[${variable.name}]`;
    const name = flagOfVariable(variable.name);
    if (name === undefined) warn(path, whyDropped(path));
    else if (variable.valueFrom !== undefined && !PROTECTS.test(name)) warn(path, VALUE_ELSEWHERE);
    else return [{ name, text: String(variable.value ?? ''), path }];
    return [];
  });
