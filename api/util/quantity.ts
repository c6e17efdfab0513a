/** Exact arithmetic on Kubernetes quantities, in billionths because `100m` and even `1n` are valid for memory too. */

const UNIT = 10n ** 9n;
const FRACTIONS: Record<string, bigint> = { n: 10n ** 9n, u: 10n ** 6n, m: 10n ** 3n };
const BINARY = ['Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];
const DECIMAL = ['k', 'M', 'G', 'T', 'P', 'E'];

/** The quantity in billionths. Undefined if the text is not a quantity, or is finer than a billionth. */
const parse = (quantity: string | number): bigint | undefined => {
  const match = /^\+?(\d{0,30})(?:\.(\d{0,30}))?([num]|[kMGTPE]|[KMGTPE]i|[eE][+-]?\d{1,2})?$/.exec(String(quantity));
  if (match === null) return undefined;
  const [, whole = '', fraction = '', suffix = ''] = match;
  if (whole === '' && fraction === '') return undefined;
  let numerator = BigInt(whole + fraction) * UNIT;
  let denominator = 10n ** BigInt(fraction.length);
  if (Object.hasOwn(FRACTIONS, suffix)) denominator *= FRACTIONS[suffix] ?? 1n;
  else if (BINARY.includes(suffix)) numerator *= 1024n ** BigInt(BINARY.indexOf(suffix) + 1);
  else if (DECIMAL.includes(suffix)) numerator *= 1000n ** BigInt(DECIMAL.indexOf(suffix) + 1);
  else if (suffix !== '') {
    const exponent = Number(suffix.slice(1));
    if (exponent >= 0) numerator *= 10n ** BigInt(exponent);
    else denominator *= 10n ** BigInt(-exponent);
  }
  return numerator % denominator === 0n ? numerator / denominator : undefined;
};

/** Formats the amount in the largest binary unit that represents it exactly. */
const format = (billionths: bigint): string => {
  if (billionths % UNIT !== 0n) {
    for (const [suffix, parts] of [
      ['m', 10n ** 3n],
      ['u', 10n ** 6n],
    ] as const) {
      if (billionths % (UNIT / parts) === 0n) return `${billionths / (UNIT / parts)}${suffix}`;
    }
    return `${billionths}n`;
  }
  let value = billionths / UNIT;
  let unit = '';
  for (const next of BINARY) {
    if (value === 0n || value % 1024n !== 0n) break;
    value /= 1024n;
    unit = next;
  }
  return `${value}${unit}`;
};

/** `a + b`, or undefined when either is not a quantity. */
export const sum = (a: string | number, b: string | number): string | undefined => {
  const left = parse(a);
  const right = parse(b);
  return left === undefined || right === undefined ? undefined : format(left + right);
};

/** Whether two quantities are the same amount, as `1Gi` and `1024Mi` are. False when either is not a quantity. */
export const isEqual = (a: string | number, b: string | number): boolean => {
  const left = parse(a);
  return left !== undefined && left === parse(b);
};

/** The canonical form of a quantity, so that equal amounts yield equal strings. Invalid input is returned unchanged. */
export const canonicalQuantity = (quantity: string | number): string => {
  const amount = parse(quantity);
  return amount === undefined ? String(quantity) : format(amount);
};

/** The amount as a number, for example of bytes. Undefined if the text is not a quantity. */
export const quantityToNumber = (quantity: string | number): number | undefined => {
  const amount = parse(quantity);
  return amount === undefined ? undefined : Number(amount) / Number(UNIT);
};

/** Negative if `a` is less than `b`, 0 if they are the same amount, otherwise positive. Throws when either is not a quantity. */
export const compare = (a: string | number, b: string | number): number => {
  const left = parse(a);
  const right = parse(b);
  if (left === undefined || right === undefined) throw new Error(`${left === undefined ? a : b} is not a quantity`);
  return left < right ? -1 : left > right ? 1 : 0;
};
