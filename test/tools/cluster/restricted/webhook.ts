/** The mutating webhook of the restricted profile. */
import type { Pod, PodSpec } from 'kubernetes-types/core/v1.js';
import { serveWebhook } from '../webhook-server.ts';
import { admit } from './admission.ts';
import { webhookPort } from './settings.ts';

await serveWebhook<Pod & { spec: PodSpec }>(webhookPort, ({ namespace, object }) => {
  const admission = admit(namespace, object);
  if ('rejection' in admission) return admission;
  const patch = [
    { op: 'replace', path: '/metadata', value: admission.pod.metadata },
    { op: 'replace', path: '/spec', value: admission.pod.spec },
  ];
  return { patch };
});
