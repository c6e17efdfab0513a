/** The mutating webhook of the restricted profile. It runs on the host, beside the API server. */
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import type { Pod, PodSpec } from 'kubernetes-types/core/v1.js';
import { pkiFile } from '../pki.ts';
import { type Admission, admit } from './admission.ts';
import { webhookPort } from './settings.ts';

type AdmissionReview = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly request: { readonly uid: string; readonly namespace: string; readonly object: Pod & { spec: PodSpec } };
};

function toResponse(admission: Admission): object {
  if ('rejection' in admission) return { allowed: false, status: { code: 403, message: admission.rejection } };
  const patch = [
    { op: 'replace', path: '/metadata', value: admission.pod.metadata },
    { op: 'replace', path: '/spec', value: admission.pod.spec },
  ];
  return { allowed: true, patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') };
}

// The API server's certificate is valid for 127.0.0.1.
const [cert, key] = await Promise.all([readFile(pkiFile('apiserver.crt')), readFile(pkiFile('apiserver.key'))]);

createServer({ cert, key }, (incoming, outgoing) => {
  json(incoming)
    .then((review) => {
      const { apiVersion, kind, request } = review as AdmissionReview;
      const response = { uid: request.uid, ...toResponse(admit(request.namespace, request.object)) };
      outgoing.setHeader('content-type', 'application/json').end(JSON.stringify({ apiVersion, kind, response }));
    })
    .catch((error: unknown) => outgoing.writeHead(500).end(String(error)));
}).listen(webhookPort, '127.0.0.1');
