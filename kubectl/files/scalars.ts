/**
 * The types that kubectl gives to unquoted YAML scalars. Its library, go-yaml v2, implements neither YAML 1.1 nor 1.2:
 * `yes` is a boolean and `010` is 8, but `1:30` and `2030-01-01` are strings, and `0o10` and `1e3` are numbers.
 */

/** Integers are bigints, because they differ from floats as keys and under a tag. */
export type ScalarValue = string | boolean | null | bigint | number;

const spellings = (word: string): string[] => [
  word,
  word.replace(/[a-z]/, (first) => first.toUpperCase()),
  word.toUpperCase(),
];

const WORDS: ReadonlyMap<string, ScalarValue> = new Map<string, ScalarValue>([
  ...(
    [
      [true, ['y', 'yes', 'true', 'on']],
      [false, ['n', 'no', 'false', 'off']],
      [null, ['', '~', 'null']],
      [Number.POSITIVE_INFINITY, ['.inf', '+.inf']],
      [Number.NEGATIVE_INFINITY, ['-.inf']],
    ] as const
  ).flatMap(([value, words]) => words.flatMap(spellings).map((word) => [word, value] as const)),
  ...['.nan', '.NaN', '.NAN'].map((word) => [word, Number.NaN] as const),
]);

const parseInteger = (text: string): bigint | undefined => {
  const [, sign, digits] =
    /^([-+]?)(0x[\da-f]+|0o[0-7]+|0b[01]+|0[0-7]*|[1-9]\d*)$/i.exec(text.replace(/^0b([-+])(?=[01]+$)/, '$10b')) ?? [];
  if (digits === undefined) return undefined;
  const value = BigInt(digits.replace(/^0(?=\d)/, '0o')) * (sign === '-' ? -1n : 1n);
  // Go tries int64, and then uint64, which allows no sign.
  return value >= -(2n ** 63n) && value < 2n ** (sign === '' ? 64n : 63n) ? value : undefined;
};

const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i;
/** After a leading dot, an underscore is only allowed between digits. */
const FRACTION = /^\.\d+(?:_\d+)*(?:e[-+]?\d+(?:_\d+)*)?$/i;

/** Bounds the cost of the conversions. A longer run of digits is out of range, and thus a string. */
const MAX_NUMBER_LENGTH = 1_000;

export const resolveScalar = (text: string): ScalarValue => {
  const word = WORDS.get(text);
  if (word !== undefined) return word;
  if (text.length > MAX_NUMBER_LENGTH || !(/^[-+\d]/.test(text) || FRACTION.test(text))) return text;
  const digits = text.replaceAll('_', '');
  return parseInteger(digits) ?? (FLOAT.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) : text);
};

/** The JSON key for a float: the shortest digits that identify it as a float32, in the format of Go's `%g`. */
export const formatFloatKey = (value: number): string => {
  const single = Math.fround(value);
  if (Number.isNaN(single)) return '.nan';
  if (!Number.isFinite(single)) return single > 0 ? '.inf' : '-.inf';
  if (Object.is(single, -0)) return '-0';
  let digits = 1;
  while (Math.fround(Number(single.toPrecision(digits))) !== single) digits++;
  const shortest = Number(single.toPrecision(digits));
  const exponent = Number(shortest.toExponential().split('e')[1]);
  return exponent < -4 || exponent >= 6 ? shortest.toExponential().replace(/(?<=e[-+])\d$/, '0$&') : String(shortest);
};
