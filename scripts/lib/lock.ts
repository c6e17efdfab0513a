import { rm } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Progress } from './progress.ts';

/**
 * Runs `work` as soon as no other process of this machine has the lock of this name.
 *
 * The lock is a listening socket and not a file. If a process dies, the kernel closes its socket, so no old lock is left.
 * Processes that wait have a connection to the socket. Its end tells them to try again.
 * @param name a path, which need not exist
 * @throws if another process keeps the lock longer than `timeoutMs`
 */
export async function withLock<T>(
  name: string,
  progress: Progress,
  work: () => Promise<T>,
  timeoutMs = 3_600_000,
): Promise<T> {
  // On Linux the socket has an abstract name and no file. On other systems it has a file, which may stay after its process has
  // died.
  const address = process.platform === 'linux' ? `\0${name}` : `${name}.socket`;
  const giveUp = AbortSignal.timeout(timeoutMs);
  let told = false;
  for (;;) {
    const held = await listen(address);
    if (held !== undefined) {
      try {
        return await work();
      } finally {
        await held.release();
      }
    }
    await holderEnds(address, giveUp, (holder) => {
      if (!told) progress(`waiting for process ${holder}, which holds ${name}`);
      told = true;
    });
    if (giveUp.aborted)
      throw new Error(`Another process still holds ${name}; wait for it to end, or end it, and try again.`);
  }
}

async function listen(address: string): Promise<{ release(): Promise<void> } | undefined> {
  const waiting = new Set<Socket>();
  const server: Server = createServer((socket) => {
    waiting.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => waiting.delete(socket));
    socket.write(String(process.pid));
  });
  const listening = await new Promise<boolean>((resolve, reject) => {
    server.once('listening', () => resolve(true));
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(false);
      else reject(error);
    });
    server.listen(address);
  });
  if (!listening) return undefined;
  return {
    async release() {
      const closed = new Promise((resolve) => server.close(resolve));
      for (const socket of waiting) socket.destroy();
      await closed;
    },
  };
}

/** Resolves when the other process has released the lock or died, or when `giveUp` is aborted. */
function holderEnds(address: string, giveUp: AbortSignal, tell: (pid: string) => void): Promise<void> {
  return new Promise((resolve) => {
    const socket = connect(address);
    const stop = () => socket.destroy();
    giveUp.addEventListener('abort', stop);
    socket.on('data', (pid: Buffer) => tell(pid.toString()));
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // No process listens on this file, so it is left from a dead process. Remove it, because otherwise the lock stays taken.
      if (error.code === 'ECONNREFUSED' && !address.startsWith('\0')) void rm(address, { force: true });
    });
    socket.on('close', () => {
      giveUp.removeEventListener('abort', stop);
      resolve();
    });
  });
}
