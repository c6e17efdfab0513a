import { connect } from 'node:tls';
import type { Handshake } from '../ports/handshake.ts';

/**
 * Returns the SHA-256 fingerprint of the server's certificate in lowercase hex. No application data is exchanged, so
 * the certificate is not verified. No client certificate is needed either: in TLS 1.3, which etcd uses, the server
 * presents its certificate before it can reject the client.
 */
export const handshake: Handshake = ({ host, port, serverName }, { signal, deadlineMs }) =>
  new Promise((resolve, reject) => {
    const ended = AbortSignal.any([signal, AbortSignal.timeout(deadlineMs)]);
    const socket = connect({ host, port, servername: serverName, rejectUnauthorized: false });
    const fail = (error: unknown): void => {
      ended.removeEventListener('abort', aborted);
      socket.destroy();
      reject(error instanceof Error ? error : new Error(String(error)));
    };
    const aborted = (): void => fail(ended.reason);
    if (ended.aborted) {
      aborted();
      return;
    }
    ended.addEventListener('abort', aborted);
    socket.on('error', fail);
    socket.on('close', () => fail(new Error(`${host}:${port} closed the connection`)));
    socket.once('secureConnect', () => {
      ended.removeEventListener('abort', aborted);
      const { fingerprint256 } = socket.getPeerCertificate();
      socket.destroy();
      resolve(fingerprint256.replaceAll(':', '').toLowerCase());
    });
  });
