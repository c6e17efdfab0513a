const UNIT_MS = { m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

/** Parses a duration such as `30m`, `12h` or `3d` into milliseconds. Returns undefined for any other format. */
export const parseAgeMs = (text: string | undefined): number | undefined => {
  const match = /^(\d{1,9})(m|h|d)$/.exec(text ?? '');
  return match === null ? undefined : Number(match[1]) * UNIT_MS[match[2] as keyof typeof UNIT_MS];
};
