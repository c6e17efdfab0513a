import { Document, isMap, isSeq, type Range, visit } from 'yaml';
import type { Schema } from '../kubectl/validate/kinds.ts';

/** Serializes a schema in the style of the definitions, with each leaf field on one line. */
export const schemaToYaml = (schema: Schema): string => {
  const document = new Document(schema);
  visit(document, {
    Collection: (_, node) => {
      const isPlain = node.items.every((item) => !isMap(item) && !isSeq(item));
      node.flow = isSeq(node) ? isPlain : isMap(node) && node.has('type') && !node.has('properties');
    },
  });
  return document.toString({ lineWidth: 0, flowCollectionPadding: false, singleQuote: true });
};

const LINE_WIDTH = 120;

const toIndentedYaml = (column: number, value: unknown): string => {
  const schemas = new Document(value);
  visit(schemas, {
    Scalar: (_, node) => {
      if (typeof node.value === 'string' && node.value.length > LINE_WIDTH - column) node.type = 'BLOCK_FOLDED';
    },
  });
  const text = schemas.toString({ lineWidth: LINE_WIDTH - column }).trimEnd();
  return text.replaceAll('\n', `\n${' '.repeat(column)}`);
};

/** Replaces the YAML node in this range, which must start on its own line, with the value. */
export const replaceRange = (definition: string, [start, end]: Range, value: unknown): string => {
  const column = start - definition.lastIndexOf('\n', start) - 1;
  return `${definition.slice(0, start)}${toIndentedYaml(column, value)}\n${definition.slice(end)}`;
};
