/**
 * Reads the whole output of a command in a temporary Pod.
 *
 * When the command exits, the node closes the connection. What a slow receiver has not read by then can be lost, and
 * kubectl still exits with 0 (kubernetes/kubernetes#124571). So the command runs in a wrapper that appends the result
 * to the output and never exits. Deleting the Pod ends it.
 */
import { randomUUID } from 'node:crypto';

/** The plugin sends it along, so that it works with the image of any release. */
const WRAPPER = `
const [marker, ...args] = process.argv.slice(1);
const { status, signal, stderr } =
  require('node:child_process').spawnSync(process.execPath, args, { stdio: ['ignore', 'inherit', 'pipe'] });
const failure = status === 0 ? null : String(stderr).trim() || 'the command ended with ' + (signal ?? status);
console.log(marker + JSON.stringify(failure));
setInterval(() => {}, 60_000);`;

const NEWLINE = 0x0a;

/** The path of Node.js in the operator's image, and its arguments. */
export type NodeCommand = readonly [node: string, ...args: string[]];

/** `exec` runs a command in the Pod. If the command fails, its stderr is thrown at the end of the stream. */
export async function* execOutput(
  exec: (command: readonly string[]) => AsyncIterable<Uint8Array>,
  [node, ...args]: NodeCommand,
): AsyncGenerator<Uint8Array> {
  // Random, because a database may contain any fixed text.
  const marker = randomUUID();
  let pending = Buffer.alloc(0);
  for await (const chunk of exec([node, '--eval', WRAPPER, marker, ...args])) {
    pending = Buffer.concat([pending, chunk]);
    const markerAt = pending.indexOf(marker);
    // The last bytes may be the start of the marker.
    const end = markerAt === -1 ? -marker.length : markerAt;
    yield pending.subarray(0, end);
    pending = pending.subarray(end);
    if (markerAt === -1 || pending.at(-1) !== NEWLINE) continue;
    const failure: string | null = JSON.parse(pending.subarray(marker.length).toString());
    if (failure === null) return;
    throw new Error(failure);
  }
  throw new Error('The output was incomplete. Run the command again.');
}
