/** Patterns for `storeEndpoints`, what each means in terms of a parsed URL, and URLs that only look like a match. */

type EndpointPattern = { readonly pattern: string; readonly means: (url: URL) => boolean };

/** @param rest matches everything after the host name */
const meaning =
  (host: RegExp, rest: RegExp) =>
  ({ username, password, hostname, port, pathname, search, hash }: URL): boolean =>
    username + password === '' && host.test(hostname) && rest.test(`${port && `:${port}`}${pathname}${search}${hash}`);

export const ENDPOINT_PATTERNS: readonly EndpointPattern[] = [
  { pattern: 'https://*.blob.example', means: meaning(/\.blob\.example$/, /^\/$/) },
  { pattern: 'https://s3*.example:9000', means: meaning(/^(xn--)?s3.*\.example$/, /^:9000\/$/) },
  { pattern: 'https://*/s3', means: meaning(/./, /^\/s3$/) },
  { pattern: 'https://s3.example:*', means: meaning(/^s3\.example$/, /./) },
  { pattern: 'https://gw.example/*/s3', means: meaning(/^gw\.example$/, /^\/[^/?#]*\/s3$/) },
  { pattern: 'https://gw.example/shop/*', means: meaning(/^gw\.example$/, /^\/shop\//) },
];

const PIECES = [
  ...['a', 'other.test', '.', '..', '-', '80', '/', '/', '\\', '?', '#', '@', '@', ':', '[', ']'],
  ...['%2e', '%2E', '%2f', '\t', '\n', ' ', '／', '。', '＠', '😀'],
];

/** The pattern with random text in place of its wildcard. */
export const randomEndpoint = (pattern: string, random: () => number): string => {
  const piece = (): string => PIECES[Math.floor(random() * PIECES.length)] ?? '';
  return pattern.replace('*', () => Array.from({ length: Math.floor(random() * 5) }, piece).join(''));
};
