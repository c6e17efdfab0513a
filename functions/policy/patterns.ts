/**
 * Builds the CEL that matches a value against a limit's patterns. A pattern has at most one `*`. At the end it covers all
 * the rest, and anywhere else it stays within one part of the value.
 */

/** How a kind of value is divided into parts. */
export type Structure = {
  /** A CEL list of the characters that a wildcard must not cross. It may depend on the pattern's `parts`. */
  readonly separators?: string;
  /** A CEL string with separators that every value has, but the pattern has left to its wildcard. */
  readonly implied?: string;
  /**
   * A regular expression, valid in RE2 and JavaScript, for text that can give the start of a value another meaning. No
   * wildcard matches such a value.
   */
  readonly misleading?: string;
};

const characters = (text: string): string => JSON.stringify([...text]);

export const STRUCTURES = {
  /** Image repositories, issuers, and the keys of labels, annotations and taints. */
  path: { separators: characters('/') },
  /** A leading wildcard covers subdomains of any depth. Another could reach into a subdomain of someone else. */
  dnsName: { separators: `(parts[0] == '' ? [] : ${characters('.')})` },
  /**
   * URL parsers read a backslash as a slash, drop tabs, newlines and a third slash, resolve dot segments, and take what
   * precedes an `@` for a username.
   */
  url: {
    separators: characters(':/?#'),
    implied: "(parts.exists(part, part.contains('://')) ? '' : '://')",
    misleading: String.raw`[\x00-\x20\\@]|:///|/(\.|%2[eE]){1,2}([/?#]|$)`,
  },
  /**
   * The schema allows a wildcard only after the last slash. Some stores resolve `..`, and it need not be a whole segment,
   * because the snapshots next to `.._archive` are in `..`.
   */
  location: { misleading: String.raw`[\x00-\x1f]|(\.|%2[eE]){2}` },
} as const satisfies Record<string, Structure>;

/** Builds a CEL expression that tests whether `value` matches `parts`, which is a pattern split at its wildcard. */
export const matchExpression = ({ separators, implied, misleading }: Structure = {}): string => {
  const literal = `(parts[0] + parts[1]${implied === undefined ? '' : ` + ${implied}`})`;
  // The wildcard has crossed no separator if the value has no more of them than the pattern.
  const staysInPart = `${separators}.all(mark, value.split(mark).size() == ${literal}.split(mark).size())`;
  const conditions = [
    'value.startsWith(parts[0])',
    'value.endsWith(parts[1])',
    'value.size() >= parts[0].size() + parts[1].size()',
    ...(separators === undefined ? [] : [`(parts[1] == '' || ${staysInPart})`]),
    ...(misleading === undefined ? [] : [`!value.matches(r'${misleading}')`]),
  ];
  return `parts.size() == 1 ? value == parts[0] : ${conditions.join(' && ')}`;
};
