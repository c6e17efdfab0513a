import { rm } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Progress } from './progress.ts';

/**
 * Runs `work` while holding the machine-wide lock of this name.
 *
 * The lock is a listening socket rather than a file, so the kernel releases it when its holder dies. Waiting processes
 * connect to the socket and retry when the connection closes.
 * @param name a path, which need not exist
 * @throws if another process holds the lock for longer than `timeoutMs`
 */
export async function withLock<T>(
  name: string,
  progress: Progress,
  work: () => Promise<T>,
  timeoutMs = 3_600_000,
): Promise<T> {
  // Linux has abstract sockets. Other systems need a socket file, which can outlive its process.
  const address = process.platform === 'linux' ? `\0${name}` : `${name}.socket`;
  const giveUp = AbortSignal.timeout(timeoutMs);
  let reported = false;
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
      if (!reported) progress(`waiting for process ${holder}, which holds ${name}`);
      reported = true;
    });
    if (giveUp.aborted)
      throw new Error(`Another process still holds ${name}; wait for it to exit, or stop it, and try again.`);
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
      // Nothing listens on this file, so it is stale and would block the lock forever.
      if (error.code === 'ECONNREFUSED' && !address.startsWith('\0')) void rm(address, { force: true });
    });
    socket.on('close', () => {
      giveUp.removeEventListener('abort', stop);
      resolve();
    });
  });
}
