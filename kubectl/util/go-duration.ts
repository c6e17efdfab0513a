/** Durations as Go writes them, in the flags of both kubectl and etcd. */

export const MILLISECONDS: Readonly<Record<string, number>> = {
  h: 3_600_000,
  m: 60_000,
  s: 1_000,
  ms: 1,
  us: 1e-3,
  µs: 1e-3,
  ns: 1e-6,
};
const PART = /(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h)/g;

/** The milliseconds of a duration such as `1h0m0s` or `0.5s`. Undefined if the text is none. */
export const parseGoDuration = (text: string): number | undefined =>
  text === '' || text.replaceAll(PART, '') !== ''
    ? undefined
    : [...text.matchAll(PART)].reduce(
        (sum, [, count, unit = '']) => sum + Number(count) * (MILLISECONDS[unit] ?? 0),
        0,
      );
