/** Parses the API kinds and their schemas from the XRDs and CRDs. */
import { parse } from 'yaml';

/** The parts of a structural schema that we use. */
export interface Schema {
  type?: string;
  format?: string;
  description?: string;
  default?: unknown;
  enum?: unknown[];
  pattern?: string;
  minimum?: number;
  maximum?: number;
  minLength?: number;
  maxLength?: number;
  minItems?: number;
  maxItems?: number;
  minProperties?: number;
  maxProperties?: number;
  required?: string[];
  properties?: Record<string, Schema>;
  additionalProperties?: Schema | boolean;
  items?: Schema;
  'x-kubernetes-int-or-string'?: boolean;
  'x-kubernetes-preserve-unknown-fields'?: boolean;
  'x-kubernetes-list-type'?: string;
  'x-kubernetes-list-map-keys'?: string[];
  'x-kubernetes-map-type'?: string;
  'x-kubernetes-validations'?: { rule: string; fieldPath?: string; message?: string; messageExpression?: string }[];
}

export interface Column {
  name: string;
  type: string;
  jsonPath: string;
  priority?: number;
  description?: string;
}

export interface Kind {
  kind: string;
  group: string;
  version: string;
  plural: string;
  shortNames: string[];
  /** Whether the file is an XRD, to whose schema Crossplane adds its own fields. */
  composite: boolean;
  /** Path of the file in the repository. */
  source: string;
  schema: Schema;
  columns: Column[];
}

interface Definition {
  kind: string;
  spec: {
    group: string;
    names: { kind: string; plural: string; shortNames?: string[] };
    versions: { name: string; schema: { openAPIV3Schema: Schema }; additionalPrinterColumns?: Column[] }[];
  };
}

/** The kind of each definition, sorted by name. Throws if a file is not a definition with exactly one version. */
export const parseKinds = (texts: ReadonlyMap<string, string>): Kind[] =>
  [...texts]
    .map(([source, text]) => {
      const definition = parse(text) as Definition;
      const [version, second] = definition.spec.versions;
      if (!version || second) throw new Error(`${source}: expected exactly one version in spec.versions`);
      return {
        kind: definition.spec.names.kind,
        group: definition.spec.group,
        version: version.name,
        plural: definition.spec.names.plural,
        shortNames: definition.spec.names.shortNames ?? [],
        composite: definition.kind === 'CompositeResourceDefinition',
        source,
        schema: version.schema.openAPIV3Schema,
        columns: version.additionalPrinterColumns ?? [],
      };
    })
    .sort((a, b) => (a.kind < b.kind ? -1 : 1));
