const UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'] as const;

/**
 * Formats a size such as `1.4 GiB` or `16 MiB`. Rounds down so that a database below its quota does not appear full.
 */
export const formatBytes = (count: number | bigint): string => {
  const size = Number(count);
  const step = UNITS.findLastIndex((_, at) => at === 0 || size >= 1024 ** at);
  return `${Math.floor((size * 10) / 1024 ** step) / 10} ${UNITS[step]}`;
};
