/** Collects the etcd flags that chart values set. */

import { isBoolean, isList, isNumber, isQuantity, isRecord, isString } from '../../util/fields.ts';
import { type Flag, parseArguments, readEnvironment } from '../flags.ts';
import { takesDuration } from '../nearest.ts';
import { isBlank, type Reader } from '../reader.ts';
import { startsEtcd } from './preparation.ts';

/** Returns undefined for invalid YAML. */
export type ParseYaml = (text: string) => unknown;

const UNREAD =
  'was dropped, because convert cannot read its contents. Move any TLS, authentication and other etcd settings in it to spec.tls, spec.auth and spec.options';

/** Values that name a ConfigMap or Secret with etcd settings, in any chart version. */
const REFERENCES = [
  'existingConfigmap',
  'extraEnvVarsCM',
  'extraEnvVarsSecret',
  'configFileConfigMap',
  'envVarsConfigMap',
  'useConfigmap',
];

const NAMED = {
  autoCompactionMode: 'auto-compaction-mode',
  autoCompactionRetention: 'auto-compaction-retention',
  logLevel: 'log-level',
};

const readArguments = ({ takeUnchecked, warn }: Reader): Flag[] => {
  const [command = [], args = []] = ['command', 'args'].map((path) => takeUnchecked(path, isList));
  const words = [...command, ...args].map(String);
  if (words.length > 0 && !startsEtcd(words) && !words[0]?.startsWith('--')) {
    warn(command.length > 0 ? 'command' : 'args', UNREAD);
    return [];
  }
  return parseArguments(words).map(({ name, text, index }) => ({
    name,
    text,
    path: `${index < command.length ? 'command' : 'args'}[--${name}]`,
  }));
};

const readFile = ({ peek, ignore, warn }: Reader, parseYaml: ParseYaml): Flag[] => {
  const at = 'configuration';
  const content = peek(at);
  ignore(at);
  if (isBlank(content) || peek('existingConfigmap')) return [];
  const settings = isString(content) ? parseYaml(content) : content;
  if (!isRecord(settings)) {
    warn(at, UNREAD);
    return [];
  }
  warn(
    at,
    'made etcd ignore its flags and environment variables. Both are now merged, so check spec.options and spec.tls',
  );
  return Object.entries(settings)
    .filter(([, value]) => !isBlank(value))
    .map(([name, value]) => {
      // The file holds durations in nanoseconds.
      return {
        name,
        text: isNumber(value) && takesDuration(name) ? `${value}ns` : String(value),
        path: `${at}[${name}]`,
      };
    });
};

/** In ascending order of precedence. */
export const readFlags = (old: Reader, parseYaml: ParseYaml): Flag[] => {
  for (const path of REFERENCES) if (old.peek(path)) old.warn(path, UNREAD);
  old.ignore(...REFERENCES);
  const named = Object.entries(NAMED).flatMap(([path, name]) => {
    const value = old.take(path, isNumber(old.peek(path)) ? isQuantity : isString);
    return value === undefined ? [] : [{ name, text: String(value), path }];
  });
  const debug = old.take('image.debug', isBoolean) ? [{ name: 'log-level', text: 'debug', path: 'image.debug' }] : [];
  return [
    ...named,
    ...debug,
    ...readEnvironment(old, 'extraEnvVars'),
    ...readArguments(old),
    ...readFile(old, parseYaml),
  ];
};
