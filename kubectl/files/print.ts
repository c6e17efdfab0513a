/** Prints YAML that kubectl reads back unchanged. */
import { Document, type Scalar, visit } from 'yaml';
import { escapeControls, hasControls } from '../../api/util/plain-text.ts';

/** kubectl also reads spellings such as `0X1F` and `1_0e3` as numbers, which no version of YAML does. */
const isNumberLike = (text: string): boolean => !Number.isNaN(Number(text.replaceAll(/^[-+]|_|(?<=^0b)[-+]/g, '')));

/** Parsers disagree about tabs, and about whitespace at the start of a block scalar or at the end of its lines. */
const FRAGILE_WHITESPACE = /\t|^\s|[^\S\n]\n|[^\S\n]$|\n\n$/;

const needsQuotes = (text: string): boolean =>
  isNumberLike(text) ||
  // PyYAML reads this as a special key.
  text === '=' ||
  FRAGILE_WHITESPACE.test(text) ||
  // kubectl splits documents at a key with this prefix.
  text.startsWith('---') ||
  hasControls(text);

/** One YAML document, ending with a line break. Control characters are escaped, so it is safe to print. */
export const toYaml = (value: unknown): string => {
  const document = new Document(value, { aliasDuplicateObjects: false, compat: 'yaml-1.1' });
  visit(document, {
    Scalar: (_, node: Scalar) => {
      if (typeof node.value !== 'string') return;
      if (needsQuotes(node.value)) node.type = 'QUOTE_DOUBLE';
      // kubectl rejects an escaped lone surrogate in YAML, and replaces it in JSON.
      node.value = node.value.toWellFormed();
    },
  });
  return escapeControls(document.toString({ lineWidth: 0, doubleQuotedAsJSON: true }), 'yaml');
};
