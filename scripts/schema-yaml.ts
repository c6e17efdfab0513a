import { Document, isMap, isSeq, visit } from 'yaml';
import type { Schema } from './schema.ts';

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
