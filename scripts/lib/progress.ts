/** Receives one line of progress output. */
export type Progress = (line: string) => void;

/** Writes progress to stderr, so that stdout can be piped. */
export const toStderr: Progress = (line) => {
  process.stderr.write(`${line}\n`);
};

/** The time since `started` as text. `started` comes from `performance.now()`. */
export function secondsSince(started: number): string {
  const seconds = (performance.now() - started) / 1000;
  return seconds < 10 ? `${seconds.toFixed(1)} s` : `${Math.round(seconds)} s`;
}
