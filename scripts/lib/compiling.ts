/**
 * Reports the progress of a Go build, since Go prints nothing during the 15 minutes that Kubernetes can take on two
 * CPUs.
 */
import type { Go } from './modules.ts';
import type { Progress } from './progress.ts';

const EVERY_MS = 20_000;

/**
 * Runs `go build` with these arguments, and reports the package count and estimated remaining time every 20 seconds.
 * @throws CommandFailed
 */
export async function compile(go: Go, args: readonly string[], timeoutMs: number, progress: Progress): Promise<void> {
  const wanted = await packagesToCompile(go, args, timeoutMs);
  const started = performance.now();
  let compiled = 0;
  const timer = setInterval(() => {
    progress(formatProgress(compiled, wanted, performance.now() - started));
  }, EVERY_MS);
  try {
    // With -v, Go prints the name of each package that it compiles.
    await go(['build', '-v', ...args], timeoutMs, () => {
      compiled += 1;
    });
  } finally {
    clearInterval(timer);
  }
}

/** Counts the packages that are not in Go's build cache. */
async function packagesToCompile(go: Go, args: readonly string[], timeoutMs: number): Promise<number> {
  let count = 0;
  // With -n, Go prints the commands that it would run.
  await go(['build', '-n', ...args], timeoutMs, (line) => {
    if (line.includes('/compile ')) count += 1;
  });
  return count;
}

/** One line such as `512 of 1771 packages compiled, about 6 min left`. */
export function formatProgress(compiled: number, wanted: number, passedMs: number): string {
  if (compiled >= wanted) return 'all packages compiled, linking';
  const line = `${compiled} of ${wanted} packages compiled`;
  // The first packages are small, so an early estimate would be too optimistic.
  if (compiled < wanted / 10) return line;
  const minutes = (passedMs / compiled) * ((wanted - compiled) / 60_000);
  return `${line}, ${minutes < 1 ? 'less than a minute' : `about ${Math.round(minutes)} min`} left`;
}
