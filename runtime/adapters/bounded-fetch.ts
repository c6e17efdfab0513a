/** Fetches small plain HTTP responses from processes that a tenant may control. Redirects are never followed. */
import { Agent, get } from 'node:http';

export type BoundedResponse = { readonly status: number; readonly body: Buffer };

export class ResponseTooLargeError extends Error {
  override readonly name = 'ResponseTooLargeError';
}

/** A new connection per request, because the server could close a keep-alive connection just as it is reused. */
const agent = new Agent({ keepAlive: false });

/**
 * Rejects with {@link ResponseTooLargeError} as soon as the body exceeds the size limit. `signal` must include a deadline, or a
 * response that trickles in byte by byte would never finish.
 */
export const fetchBounded = (url: URL, maxBytes: number, signal: AbortSignal): Promise<BoundedResponse> =>
  new Promise((resolve, reject) => {
    const request = get(url, { agent, signal }, (response) => {
      const pieces: Buffer[] = [];
      let bytes = 0;
      response.on('data', (piece: Buffer) => {
        bytes += piece.length;
        if (bytes > maxBytes) response.destroy(new ResponseTooLargeError(`response exceeds ${maxBytes} bytes`));
        else pieces.push(piece);
      });
      response.on('error', reject);
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body: Buffer.concat(pieces) }));
    });
    request.on('error', reject);
  });
