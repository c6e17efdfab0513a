/** Gets one line about the progress, for the person who waits. */
export type Progress = (line: string) => void;

/** Writes the progress to standard error, so that a person can pipe the output of a command. */
export const toStderr: Progress = (line) => {
  process.stderr.write(`${line}\n`);
};

/** The time since `started` as text. `started` comes from `performance.now()`. */
export function secondsSince(started: number): string {
  const seconds = (performance.now() - started) / 1000;
  return seconds < 10 ? `${seconds.toFixed(1)} s` : `${Math.round(seconds)} s`;
}
