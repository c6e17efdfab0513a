/**
 * Redacts possible secrets and etcd's keys from an archive that will be shared. It matches both field names and value
 * formats, and errs on the side of redacting too much, because a leaked password is far worse than a missing word.
 *
 * Logs and objects are untrusted input, so no pattern may backtrack excessively: each is anchored at the start of a
 * word, and either has a bounded length or always consumes what it has scanned.
 */
import { REASONS } from '../../api/reasons.ts';
import { isRecord } from './fields.ts';

const REDACTED = '[cut]';

const SECRET_WORDS =
  'passw(?:or)?d|passphrase|(?<![a-z])pass(?![a-z])|pwd|secret|token|api[-_]?key|access[-_]?key|private[-_]?key|credential|signature|authorization|cookie|dsn';
/** Suffixes of fields that only reference a secret, such as `secretName`. */
const REFERENCE_SUFFIXES = 'names?|refs?|namespace|template|file|path|version|kind|type';

const HAS_SECRET_WORD = new RegExp(SECRET_WORDS, 'i');
const HAS_REFERENCE_SUFFIX = new RegExp(`(?:${REFERENCE_SUFFIXES})$`, 'i');

const isReference = (name: string): boolean => HAS_REFERENCE_SUFFIX.test(name);
const isSecret = (name: string): boolean => HAS_SECRET_WORD.test(name) && !isReference(name);

/** Condition reasons that look like secret names, as in `SecretMissing: …`. */
const REASON = Object.keys(REASONS).filter(isSecret).join('|');

const NAME = `(?!(?:${REASON}):)(?=[\\w.-]{0,60}?(?:${SECRET_WORDS}))[\\w.-]{1,200}(?<!${REFERENCE_SUFFIXES})`;
/** JSON nested in a JSON string has backslashes before its quotes. */
const QUOTE = '\\\\{0,8}["\']';
/** A list, an object, a quoted string that may be unterminated, or a word. */
const VALUE = `(?:\\[[^\\]\\n]{0,4000}\\]?|\\{[^}\\n]{0,4000}\\}?|(?<open>${QUOTE})(?:.{0,4000}?(?<!\\\\)\\k<open>|.{0,4000})|[^\\s,;&}"']{1,4000})`;

/** Stops at the next two hyphens, because the END line may be missing. */
const PEM = /-----BEGIN ([A-Z0-9 ]{1,40})-----(?:[^-]|-(?!-)){0,20000}(?:-----END [A-Z0-9 ]{1,40}-----)?/g;
const URL_TEXT = /(?<![a-z0-9+.-])([a-z][a-z0-9+.-]{0,20}:\/\/)([^\s"'<>]+)/gi;
const HEADER = /(?<!\w)(authorization["'\\]{0,9} ?[:=][ ["'\\]{0,9})[^"'\n]{1,4000}/gi;
const SCHEME = /(?<!\w)((?:[Bb]earer|Basic) {1,9})[^\s"',]{1,4000}/g;
const PAIR = new RegExp(`(?<![\\w.-])(${NAME}(?:${QUOTE})?[ \\t]{0,9}[=:][=>]?[ \\t]{0,9})${VALUE}`, 'gi');
/** A flag whose value is the next word, or the next string in a JSON array. */
const FLAG = new RegExp(
  `(?<![\\w.-])(?=-)(${NAME}(?:[ \\t]{1,9}|${QUOTE},[ \\t]{0,9}(?=${QUOTE})))(?!-)${VALUE}`,
  'gi',
);
/** An environment variable in a manifest that is embedded in text. */
const VARIABLE = new RegExp(
  `(?<!\\w)(name(?:${QUOTE})?:[ \\t]{0,9}(?:${QUOTE})?[\\w.-]{1,200}(?:${QUOTE})?[,\\s]{1,99}(?:${QUOTE})?value(?:${QUOTE})?:[ \\t]{0,9})${VALUE}`,
  'gi',
);
/** etcdctl accepts `user:password`. Kubernetes `system:` accounts also contain colons and are kept. */
const LOGIN = /(?<!\w)(user(?: add)?["'\\]{0,9}[ =:,]{1,9}["'\\]{0,9})(?!system:)[^\s"',:]{1,200}:[^\s"',]{1,4000}/gi;
/** Words that describe a secret, as in "the password is wrong". They help with diagnosis, so they are kept. */
const STATES = 'missing|wrong|invalid|empty|expired|required|refused|rejected|unknown|not';
/** Matches "the password of root is …". A password may contain spaces, so the rest of the line is redacted. */
const SENTENCE = new RegExp(
  `((?:passw(?:or)?d|passphrase|token|secret|(?:api|access|secret) key)s?(?: (?:of|for)(?: \\S{1,99}){1,3}?)? (?:is|was|are|(?:(?:has been|will be) )?(?:set|reset|changed) to):? )(?!(?:${STATES})(?: |[.,;:"]{0,2}(?:\\s|$)))[^\\n]{1,4000}`,
  'gi',
);
/**
 * Matches "log in with password …". Only quotes, digits or symbols distinguish a password from an ordinary next word.
 */
const NEXT_WORD = /((?:password|passphrase) )(?:\\{0,8}["'`][^\n]{1,4000}|(?=\S{0,99}[\d!@#$%^&*_+])\S{1,4000})/gi;
/**
 * A string of any length, which a truncated line may leave open: as JSON, as JSON inside JSON, or else the rest of the
 * line. Escapes are parsed exactly, because a key may end with a backslash.
 */
const ANY_STRING = [/"(?:[^"\\\n]|\\.)*"?/, /\\"(?:[^\\\n]|\\\\\\?.|\\[^"\\\n])*(?:\\")?/, /\\.*/]
  .map(({ source }) => source)
  .join('|');
/** etcd logs a slow or failed request as protobuf text inside a JSON string, as in `key:\"/a\"`. */
const KEY_IN_REQUEST = new RegExp(`(?<!\\w)((?:key|range_end|value): {0,2})(?=\\\\)(?:${ANY_STRING})`, 'g');
/** The JSON fields of etcd's log and the agent's reports. etcd's own `prefix` names the kind of request. */
const KEY_IN_FIELD = new RegExp(
  `("(?:key|request key|range-end|prefix)\\\\{0,8}":)(?!"(?:read-only [a-z ]*)?")(?:${ANY_STRING})`,
  'g',
);
/** A trace has its keys unquoted, as in `"detail":"{key:/a; req_size:9; }"`, so the rest of the string goes too. */
const KEY_IN_TRACE = /(?<!\w)((?:range_begin|(?<=\{)key):)(?!\[cut\])(?:[^"\\\n]|\\.)*/g;
const JWT = /(?<!\w)eyJ[\w-]{8,}(?:\.[\w-]*){1,4}/g;
const LONG_WORD = /[\w+/-]{32,}={0,2}/g;

/**
 * Redacts the user info and the query, which may be a signature. A password may contain @, and an image digest follows
 * one.
 */
const redactUrl = (rest: string): string => {
  const [, host = rest] = /^.*@(?!sha256:)(.*)$/.exec(rest) ?? [];
  const shown = host.includes('?') ? `${host.slice(0, host.indexOf('?'))}?${REDACTED}` : host;
  return host === rest ? shown : `${REDACTED}@${shown}`;
};

/** Keys and tokens mix digits with lowercase and uppercase letters, whereas hashes and names do not. */
const isOpaque = (word: string): boolean =>
  word.split(/[-_/+]/).some((part) => /[a-z]/.test(part) && /[A-Z]/.test(part) && /\d/.test(part));

/** Redacts text that may span many lines, such as a log. */
export const redactText = (text: string): string =>
  text
    .replace(PEM, `[cut: $1]`)
    .replace(KEY_IN_REQUEST, `$1${REDACTED}`)
    .replace(KEY_IN_FIELD, `$1${REDACTED}`)
    .replace(KEY_IN_TRACE, `$1${REDACTED}`)
    .replace(URL_TEXT, (_, scheme: string, rest: string) => `${scheme}${redactUrl(rest)}`)
    .replace(HEADER, `$1${REDACTED}`)
    .replace(SCHEME, `$1${REDACTED}`)
    .replace(PAIR, `$1${REDACTED}`)
    .replace(FLAG, `$1${REDACTED}`)
    .replace(VARIABLE, `$1${REDACTED}`)
    .replace(LOGIN, `$1${REDACTED}`)
    .replace(SENTENCE, `$1${REDACTED}`)
    .replace(NEXT_WORD, `$1${REDACTED}`)
    .replace(JWT, REDACTED)
    .replace(LONG_WORD, (word) => (isOpaque(word) ? REDACTED : word));

/** These record field ownership, repeat the whole object as a string, and list the etcd keys of an EtcdRestore. */
const DROPPED_FIELDS = new Set(['managedFields', 'kubectl.kubernetes.io/last-applied-configuration', 'sample']);

/** A flag whose value is the next item of a list. */
const isSecretFlag = (item: unknown): boolean =>
  typeof item === 'string' && /^--?[\w-]+$/.test(item) && (isSecret(item) || item.endsWith('user'));

/** The value of a variable or header, or a key prefix that a restore test has found in the database. */
const isData = (parent: object, field: string): boolean =>
  (field === 'value' && 'name' in parent) || (field === 'prefix' && 'keys' in parent);

/**
 * Redacts a Kubernetes object. The values of environment variables and headers are always redacted, because their names
 * are not a reliable indicator.
 */
export const redactObject = (value: unknown, name = '', isWithin = false): unknown => {
  const isHidden = isSecret(name) || (isWithin && !isReference(name));
  if (typeof value === 'string') return isHidden ? REDACTED : redactText(value);
  if (Array.isArray(value)) {
    return value.map((item, at) => (isSecretFlag(value[at - 1]) ? REDACTED : redactObject(item, name, isWithin)));
  }
  if (!isRecord(value)) return value;
  const shown = Object.entries(value).filter(([key]) => !DROPPED_FIELDS.has(key));
  return Object.fromEntries(
    shown.map(([key, field]) => [redactText(key), isData(value, key) ? REDACTED : redactObject(field, key, isHidden)]),
  );
};
