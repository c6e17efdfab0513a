/** Shows a person how far a Go build is. Kubernetes takes a quarter of an hour on two processors, and Go prints nothing meanwhile. */
import type { Go } from './modules.ts';
import type { Progress } from './progress.ts';

const EVERY_MS = 20_000;

/**
 * Runs `go build` with these arguments, and reports every 20 seconds how many packages are compiled and how long the rest may take.
 * @throws CommandFailed
 */
export async function compile(go: Go, args: readonly string[], timeoutMs: number, progress: Progress): Promise<void> {
  const wanted = await packagesToCompile(go, args, timeoutMs);
  const started = performance.now();
  let compiled = 0;
  const timer = setInterval(() => {
    progress(howFar(compiled, wanted, performance.now() - started));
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

/** How many packages Go has to compile. All others are in its cache. */
async function packagesToCompile(go: Go, args: readonly string[], timeoutMs: number): Promise<number> {
  let count = 0;
  // With -n, Go prints the commands that it would run.
  await go(['build', '-n', ...args], timeoutMs, (line) => {
    if (line.includes('/compile ')) count += 1;
  });
  return count;
}

/** One line such as `512 of 1771 packages compiled, about 6 min left`. */
export function howFar(compiled: number, wanted: number, passedMs: number): string {
  if (compiled >= wanted) return 'all packages compiled, linking the programs';
  const line = `${compiled} of ${wanted} packages compiled`;
  // The first packages are small, so a guess would promise too much.
  if (compiled < wanted / 10) return line;
  const minutes = (passedMs / compiled) * ((wanted - compiled) / 60_000);
  return `${line}, ${minutes < 1 ? 'less than a minute' : `about ${Math.round(minutes)} min`} left`;
}
