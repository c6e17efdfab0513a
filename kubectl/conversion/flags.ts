/** Converts etcd's flags, environment variables and configuration keys to `spec.options`. */

import { databaseLimitOfVolume } from '../../api/default-quota.ts';
import { FIXED_FLAGS } from '../../api/etcd-flags.ts';
import { isValidOptionValue, type OptionValue, parseFlag } from '../../api/etcd-options.ts';
import { compareVersions } from '../../api/upgrade-path.ts';
import { formatBytes } from '../../api/util/bytes.ts';
import { quantityToNumber } from '../../api/util/quantity.ts';
import { isList, isRecord, isString } from '../util/fields.ts';
import { DROPPED, type Warn } from './manifest.ts';
import { nonEmpty, type Reader } from './reader.ts';

/** `path` is the place in the input that sets the flag. */
export type Flag = { readonly name: string; readonly text: string; readonly path: string };

type Options = Record<string, OptionValue>;

const findFlag = (flags: readonly Flag[], name: string): Flag | undefined =>
  flags.findLast((flag) => flag.name === name);

/** Why a valid option does nothing in this cluster, in which case the API server would reject it. */
const whyIneffective = (name: string, flags: readonly Flag[], hasClientTls: boolean): string | undefined => {
  if (name === 'cipherSuites' && findFlag(flags, 'tls-min-version')?.text === 'TLS1.3')
    return 'it only applies to TLS 1.2';
  const isPing = name === 'grpcKeepaliveInterval' || name === 'grpcKeepaliveTimeout';
  return isPing && hasClientTls ? 'etcd does not ping TLS connections' : undefined;
};

/** `enforced` holds the values that the old operator used regardless of the user's flags. */
export const convertFlags = (
  flags: readonly Flag[],
  hasClientTls: boolean,
  warn: Warn,
  enforced: Readonly<Record<string, string>> = {},
): Options => {
  const options: Options = {};
  for (const { name: flag, text, path } of flags) {
    const parsed = parseFlag(flag, text);
    const before = enforced[flag];
    if (FIXED_FLAGS[flag] === text) continue;
    if (parsed === undefined) {
      warn(path, `${DROPPED}; to list the supported etcd flags: kubectl explain etcdcluster.spec.options`);
      continue;
    }
    const { name, option, value } = parsed;
    const ineffective = whyIneffective(name, flags, hasClientTls);
    if (!isValidOptionValue(option, value))
      warn(path, `has the invalid value ${text} and was dropped; expected ${option.expected}`);
    else if (ineffective !== undefined) warn(path, `has no effect and was dropped, because ${ineffective}`);
    else {
      options[name] = value;
      if (before !== undefined && before !== text)
        warn(path, `now takes effect; the old operator ignored it and used ${before}`);
    }
  }
  return options;
};

export const checkQuota = (options: Options, size: string | number | undefined, path: string, warn: Warn): void => {
  const volumeBytes = quantityToNumber(size ?? '');
  const quota = Number(options.quotaBackendBytes);
  if (volumeBytes !== undefined && quota > databaseLimitOfVolume(volumeBytes)) {
    const holds = `a volume of ${size} holds a database of ${formatBytes(databaseLimitOfVolume(volumeBytes))}`;
    warn(
      path,
      `is ${formatBytes(quota)} as before, but ${holds}. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first`,
    );
  }
};

/** Flags that encrypt connections or restrict access, and the root password of Bitnami's image. */
const PROTECTS = /cert-|key-file|ca-file|crl-file|auto-tls|transport-security|whitelist|password/;

/** Reads a container's `env`. Values may be passwords, so only those of supported options are ever printed. */
export const readEnvironment = ({ takeUnchecked, warn, reject }: Reader, at: string): Flag[] =>
  (takeUnchecked(at, isList) ?? []).flatMap((variable, index) => {
    if (!isRecord(variable) || !isString(variable.name) || !/^[\w.-]+$/.test(variable.name)) {
      reject([...at.split('.'), index], 'must be a map with a name and a value');
      return [];
    }
    const path = `${at}[${variable.name}]`;
    const name = /^ETCD_(.+)/.exec(variable.name)?.[1]?.toLowerCase().replaceAll('_', '-');
    if (name === undefined) warn(path, DROPPED);
    else if (variable.valueFrom !== undefined && !PROTECTS.test(name))
      warn(path, 'was dropped, because its value is in another object; set it in spec.options if it is supported');
    else return [{ name, text: String(variable.value ?? ''), path }];
    return [];
  });

export type OptionContext = { readonly version: string; readonly size: string; readonly hasClientTls: boolean };

/** Converts flags that were passed to etcd as written. The last of two with the same name wins. */
export const buildOptions = (
  all: readonly Flag[],
  { version, size, hasClientTls }: OptionContext,
  warn: Warn,
): Options | undefined => {
  const whyDropped = ({ name, text }: Flag): string | undefined => {
    if (PROTECTS.test(name)) return 'so the new cluster lacks this protection unless spec.tls and spec.auth provide it';
    if (['tls-min-version', 'cipher-suites'].includes(name) && compareVersions(version, '3.5.8') < 0)
      return "so members accept etcd's default TLS settings. Raise spec.version to 3.5.8 or later and set it in spec.options";
    const countsRevisions = findFlag(all, 'auto-compaction-mode')?.text === 'revision';
    return name === 'auto-compaction-retention' && countsRevisions && !/^\d+$/.test(text)
      ? 'so the cluster never compacts. In revision mode it must be a number'
      : undefined;
  };
  const flags: Flag[] = [];
  for (const flag of new Map(all.map((flag) => [flag.name, flag])).values()) {
    const why = whyDropped(flag);
    if (why === undefined) flags.push(flag);
    else warn(flag.path, `was dropped, ${why}`);
  }
  const options = convertFlags(flags, hasClientTls, warn);
  checkQuota(options, size, findFlag(flags, 'quota-backend-bytes')?.path ?? '', warn);
  return nonEmpty(options);
};
