/** Generates the TypeScript types of one kind, with a named type for each nested object and enum. */

import { compile, type JSONSchema } from 'json-schema-to-typescript';
import { omitUndefined } from '../api/util/omit-undefined.ts';
import type { Kind, Schema } from '../kubectl/validate/kinds.ts';
import { CROSSPLANE_CONDITIONS, CROSSPLANE_SPEC, kubernetesType } from './schema.ts';

const capitalize = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);
const singular = (word: string): string => word.replace(/ies$/, 'y').replace(/ches$/, 'ch').replace(/s$/, '');

/** Fields that are required only on creation, recognized by the form of their validation rule. */
const requiredOnCreate = ({ 'x-kubernetes-validations': rules = [] }: Schema): string[] =>
  rules.flatMap(({ rule }) => /^oldSelf\.hasValue\(\) \|\| has\(self\.(\w+)\)$/.exec(rule)?.[1] ?? []);

const descriptionOf = ({ description }: Schema): JSONSchema => omitUndefined({ description });

/** Returns the module source for one kind. Throws if two nested types would get the same name. */
export const generateTypes = async (kind: Kind): Promise<string> => {
  const definitions: Record<string, JSONSchema> = {};
  const imports = new Map<string, Set<string>>([['meta/v1', new Set(['ObjectMeta'])]]);

  const define = (name: string, schema: JSONSchema): JSONSchema => {
    if (definitions[name]) throw new Error(`${kind.source}: two types would both be named ${name}`);
    definitions[name] = schema;
    // With a $ref, json-schema-to-typescript drops the property's description, and with a description next to the $ref
    // it emits the type twice.
    return { tsType: name };
  };

  const importedType = (path: string[]): JSONSchema | undefined => {
    const known = kubernetesType(kind, path.join('.'));
    if (!known) return undefined;
    const names = imports.get(known.module) ?? new Set();
    imports.set(known.module, names.add(known.type));
    const type = known.partial ? `Partial<${known.type}>` : known.type;
    return { tsType: known.array ? `${type}[]` : type };
  };

  /**
   * Nested type names omit `spec` and `status`, as in EtcdQuorumOperation. define() throws if that ever causes a
   * collision.
   */
  const typeName = (path: string[]): string =>
    kind.kind + (path.length > 1 ? path.slice(1) : path).map(capitalize).join('');

  const objectType = (schema: Schema, path: string[]): JSONSchema => {
    if (schema.properties) {
      const properties: Record<string, JSONSchema> = {};
      for (const [key, value] of Object.entries(schema.properties)) properties[key] = convert(value, [...path, key]);
      return define(typeName(path), {
        ...descriptionOf(schema),
        type: 'object',
        properties,
        required: [...(schema.required ?? []), ...requiredOnCreate(schema)],
        additionalProperties: false,
      });
    }
    if (schema['x-kubernetes-preserve-unknown-fields']) return { tsType: 'object' };
    const values = typeof schema.additionalProperties === 'object' ? schema.additionalProperties : {};
    return { type: 'object', additionalProperties: convert(values, path) };
  };

  const ownType = (schema: Schema, path: string[]): JSONSchema => {
    if (schema['x-kubernetes-int-or-string']) return { tsType: 'number | string' };
    if (schema.enum) return define(typeName(path), { ...descriptionOf(schema), enum: schema.enum as string[] });
    if (schema.type === 'array') {
      const parts = [...path.slice(0, -1), singular(path.at(-1) ?? '')];
      return { type: 'array', items: convert(schema.items ?? {}, parts) };
    }
    if (schema.type === 'object') return objectType(schema, path);
    return schema.type === undefined ? { tsType: 'unknown' } : { type: schema.type as 'string' };
  };

  const convert = (schema: Schema, path: string[]): JSONSchema => ({
    ...descriptionOf(schema),
    ...(importedType(path) ?? ownType(schema, path)),
  });

  const spec = kind.schema.properties?.spec ?? {};
  const status = kind.schema.properties?.status ?? {};
  const withCrossplaneFields = (part: Schema, added: Record<string, Schema>): Schema =>
    kind.composite ? { ...part, properties: { ...part.properties, ...added } } : part;

  const schema: JSONSchema = {
    ...omitUndefined({ description: kind.schema.description }),
    type: 'object',
    additionalProperties: false,
    required: ['apiVersion', 'kind', 'metadata', 'spec'],
    properties: {
      apiVersion: { type: 'string', enum: [`${kind.group}/${kind.version}`] },
      kind: { type: 'string', enum: [kind.kind] },
      metadata: { tsType: 'ObjectMeta' },
      spec: convert(withCrossplaneFields(spec, { crossplane: CROSSPLANE_SPEC }), ['spec']),
      status: convert(withCrossplaneFields(status, { conditions: CROSSPLANE_CONDITIONS }), ['status']),
    },
    definitions,
  };

  const compiled = await compile(schema, kind.kind, {
    bannerComment: '',
    ignoreMinAndMaxItems: true,
    unreachableDefinitions: true,
    unknownAny: true,
    style: { singleQuote: true, printWidth: 120, trailingComma: 'all' },
  });
  // Strip the comment that json-schema-to-typescript adds to unreferenced definitions.
  const body = compiled
    .replace(
      /( \*\n)? \* This interface was referenced by `\w+`'s JSON-Schema\n \* via the `definition` "\w+"\.\n/g,
      '',
    )
    .replace(/\/\*\*\n \*\/\n/g, '');
  const byText = (a: string, b: string): number => (a < b ? -1 : 1);
  const lines = [...imports]
    .map(
      ([module, names]) =>
        `import type { ${[...names].sort(byText).join(', ')} } from '${module.startsWith('.') ? module : `kubernetes-types/${module}.js`}';`,
    )
    .sort(byText);
  return `// Generated from ${kind.source} by npm run generate. Change that file, not this one.\n\n${lines.join('\n')}\n\n${body}`;
};
