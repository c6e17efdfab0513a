/** Converts between the requests of Azure's libraries and those of the client that all stores share. */
import { createHttpHeaders, type HttpHeaders, type PipelineRequest } from '@azure/core-rest-pipeline';
import type { Reply, Request } from '../http-store/client.ts';

/**
 * Never contacted. Without a proxy in their options, the libraries parse the proxy variables, and fail on forms that the
 * shared client accepts.
 */
export const UNUSED_PROXY = { host: 'http://unused.invalid', port: 80 };

export const toRequest = (
  { method, url, body }: Pick<PipelineRequest, 'method' | 'url' | 'body'>,
  headers: Readonly<Record<string, string>>,
): Omit<Request, 'action'> => ({
  method: method as Request['method'],
  url: new URL(url),
  headers,
  body: typeof body === 'string' ? Buffer.from(body) : (body as Uint8Array | undefined),
});

export const toHeaders = ({ headers }: Pick<Reply, 'headers'>): HttpHeaders =>
  createHttpHeaders(headers as Record<string, string>);
