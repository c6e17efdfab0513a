/** Serves the mutating webhook of a profile. It runs on the host, beside the API server. */
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import { pkiFile } from './pki.ts';

export type AdmissionRequest<T> = { readonly uid: string; readonly namespace: string; readonly object: T };

/** A JSON patch of the object, or why it is rejected. */
export type Verdict = { readonly patch: readonly object[] } | { readonly rejection: string };

function toResponse(verdict: Verdict): object {
  if ('rejection' in verdict) return { allowed: false, status: { code: 403, message: verdict.rejection } };
  return {
    allowed: true,
    patchType: 'JSONPatch',
    patch: Buffer.from(JSON.stringify(verdict.patch)).toString('base64'),
  };
}

export async function serveWebhook<T>(port: number, admit: (request: AdmissionRequest<T>) => Verdict): Promise<void> {
  // The API server's certificate is valid for 127.0.0.1.
  const [cert, key] = await Promise.all([readFile(pkiFile('apiserver.crt')), readFile(pkiFile('apiserver.key'))]);
  createServer({ cert, key }, (incoming, outgoing) => {
    json(incoming)
      .then((review) => {
        const { apiVersion, kind, request } = review as {
          apiVersion: string;
          kind: string;
          request: AdmissionRequest<T>;
        };
        const response = { uid: request.uid, ...toResponse(admit(request)) };
        outgoing.setHeader('content-type', 'application/json').end(JSON.stringify({ apiVersion, kind, response }));
      })
      .catch((error: unknown) => outgoing.writeHead(500).end(String(error)));
  }).listen(port, '127.0.0.1');
}
