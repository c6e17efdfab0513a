/** Writes the schemas of etcd's options from api/etcd-options.ts into the definitions of EtcdCluster and EtcdMember. */
import { isCollection, parseDocument, YAMLMap } from 'yaml';
import { EXTRA_FLAGS, FIXED_FLAGS, flagPattern, REFUSED_FLAGS } from '../api/etcd-flags.ts';
import { durationRule, ETCD_OPTIONS, type EtcdOption, flagsOf } from '../api/etcd-options.ts';
import { replaceRange } from './schema-yaml.ts';

const MEMBER = 'runtime/crds/etcdmember.yaml';
const DEFINITIONS = ['xrds/etcdcluster.yaml', MEMBER];
const SPEC = ['spec', 'versions', 0, 'schema', 'openAPIV3Schema', 'properties', 'spec'];

const SCHEMAS = Object.fromEntries(Object.entries(ETCD_OPTIONS).map(([option, { schema }]) => [option, schema]));

const MEMBER_SCHEMAS = {
  ...SCHEMAS,
  extraArgs: {
    type: 'object',
    description: "The flags from the EtcdCluster's spec.extraArgs that have no field here, without experimental-.",
    additionalProperties: { type: 'string', description: 'Flag value.' },
  },
};

/**
 * Returns the definition with the schemas from api/etcd-options.ts. Throws if it has an option that is not in that
 * table, because regenerating would silently delete an option that someone has just added by hand.
 */
export const withOptions = (path: string, definition: string): string => {
  if (!DEFINITIONS.includes(path)) return definition;
  const options = parseDocument(definition).getIn([...SPEC, 'properties', 'options', 'properties'], true);
  if (!(options instanceof YAMLMap) || !options.range) throw new Error(`${path}: spec.options has no properties`);
  const schemas = path === MEMBER ? MEMBER_SCHEMAS : SCHEMAS;
  const unknownOptions = options.items.map(({ key }) => String(key)).filter((option) => !(option in schemas));
  if (unknownOptions.length > 0)
    throw new Error(unknownOptions.map((option) => unknownOptionMessage(path, option)).join('\n'));
  return replaceRange(definition, options.range, schemas);
};

const allowedValue = (flag: string, { schema, range, needsOneOf }: EtcdOption): string => {
  const value = `self['${flag}']`;
  if (schema.type === 'integer') {
    return `${value}.matches('^[0-9]{1,16}$') && int(${value}) >= ${schema.minimum} && int(${value}) <= ${schema.maximum}`;
  }
  if (schema.type === 'array') {
    const item = `(${schema.items.enum.join('|')})`;
    const isList = `${value}.matches('^${item}(,${item}){0,${schema.maxItems - 1}}$')`;
    return needsOneOf === undefined ? isList : `${isList} && ${value}.matches('${needsOneOf.join('|')}')`;
  }
  if (range !== undefined) return durationRule(value, range);
  return 'enum' in schema ? `${value} in ${quotedList(schema.enum)}` : `${value}.matches('${schema.pattern}')`;
};

const quotedList = (texts: readonly string[]): string => `[${texts.map((text) => `'${text}'`).join(', ')}]`;

const anyOf = (texts: readonly string[]): string => texts.join(', ').replace(/, (?!.*,)/, ' or ');

/** The validation rules of `spec.extraArgs`. */
const flagRules = (): readonly { readonly rule: string; readonly message: string }[] => {
  const options = Object.values<EtcdOption>(ETCD_OPTIONS);
  const exact = [...options.flatMap(flagsOf), ...Object.keys(FIXED_FLAGS)];
  const others = [...Object.keys(EXTRA_FLAGS), ...REFUSED_FLAGS.flatMap(({ flags }) => flags)];
  return [
    {
      rule: `self.all(flag, flag in ${quotedList(exact)} || flag.matches('${flagPattern(others)}'))`,
      message:
        'spec.extraArgs has a key that is not a flag of etcd 3.5 to 3.7; check its spelling, and leave out the leading dashes',
    },
    ...REFUSED_FLAGS.map(({ flags, because, remedy = 'remove it' }) => ({
      rule: `self.all(flag, !flag.matches('${flagPattern(flags)}'))`,
      message: `spec.extraArgs cannot set ${anyOf(flags)}, because ${because}; ${remedy}`,
    })),
    ...[...Map.groupBy(Object.entries(EXTRA_FLAGS), ([, { type }]) => type)].map(([type, entries]) => {
      const flags = entries.map(([flag]) => flag);
      return {
        rule: `self.all(flag, !flag.matches('${flagPattern(flags)}') || self[flag].matches('${type.pattern}'))`,
        message: `spec.extraArgs has an invalid ${anyOf(flags)}; use ${type.expected}`,
      };
    }),
    ...options.flatMap((option) =>
      flagsOf(option).map((flag) => ({
        rule: `!('${flag}' in self) || (${allowedValue(flag, option)})`,
        message: `spec.extraArgs has an invalid ${flag}; use ${option.expected}`,
      })),
    ),
    ...Object.entries(FIXED_FLAGS).map(([flag, value]) => ({
      rule: `!('${flag}' in self) || self['${flag}'] == '${value}'`,
      message: `spec.extraArgs has an invalid ${flag}; every member requires ${value}, so use that or remove the flag`,
    })),
  ];
};

/** Returns the definition of EtcdCluster with the rules of `spec.extraArgs`. */
export const withFlagRules = (path: string, definition: string): string => {
  if (path !== 'xrds/etcdcluster.yaml') return definition;
  const rules = parseDocument(definition).getIn([...SPEC, 'properties', 'extraArgs', 'x-kubernetes-validations'], true);
  if (!isCollection(rules) || !rules.range) throw new Error(`${path}: spec.extraArgs has no x-kubernetes-validations`);
  return replaceRange(definition, rules.range, flagRules());
};

const unknownOptionMessage = (path: string, option: string): string => {
  const others = DEFINITIONS.filter((definition) => definition !== path).join(', ');
  return [
    `${path}: spec.options.${option} would never reach etcd, because it is missing from api/etcd-options.ts.`,
    `Add it there and run npm run generate, which also writes ${others}, the types and docs/reference/api.md.`,
    'If the option is no longer needed, delete it here.',
  ].join(' ');
};
