/** The daemon of the slow profile, with everything that no real component can be configured to do. */
import type { Node, Pod } from 'kubernetes-types/core/v1.js';
import { kubeconfigAccess } from '../../../../runtime/adapters/kube/kube-access.ts';
import { createKube } from '../../../../runtime/adapters/kube/kube-client.ts';
import { resources } from '../../../../runtime/ports/kube.ts';
import { etcdImageName } from '../images.ts';
import { adminKubeconfig, nodeNames } from '../layout.ts';
import { serveWebhook } from '../webhook-server.ts';
import { runLoadBalancers } from './load-balancer.ts';
import { serveSlowRegistry } from './registry.ts';
import { inRegistry, PRESSURE_INTERVAL_MS, PRESSURE_MS, slowRegistry, webhookPort } from './settings.ts';

const started = performance.now();

/** Makes each start of etcd pull its image from the slow registry. */
function pullSlowly({ spec }: Pod): object[] {
  return (['initContainers', 'containers'] as const).flatMap((list) =>
    (spec?.[list] ?? []).flatMap(({ image = '' }, index) => {
      if (!image.startsWith(etcdImageName(''))) return [];
      const fields = {
        image: inRegistry(image, `${slowRegistry.host}:${slowRegistry.port}`),
        imagePullPolicy: 'Always',
      };
      return Object.entries(fields).map(([field, value]) => ({
        op: 'add',
        path: `/spec/${list}/${index}/${field}`,
        value,
      }));
    }),
  );
}

/**
 * Alters the kubelet's report, because all nodes share one disk and real pressure would hit them together. Kubernetes
 * then taints the node. The kubelet keeps correcting the condition, which ends the pressure once this stops.
 */
function reportPressure({ metadata, status }: Node): object[] {
  const elapsed = performance.now() - started;
  const node = nodeNames[Math.floor(elapsed / PRESSURE_INTERVAL_MS) % nodeNames.length];
  const index = status?.conditions?.findIndex(({ type }) => type === 'DiskPressure') ?? -1;
  if (metadata?.name !== node || elapsed % PRESSURE_INTERVAL_MS >= PRESSURE_MS || index === -1) return [];
  const fields = { status: 'True', reason: 'KubeletHasDiskPressure', message: 'kubelet has disk pressure' };
  return Object.entries(fields).map(([field, value]) => ({
    op: 'add',
    path: `/status/conditions/${index}/${field}`,
    value,
  }));
}

serveSlowRegistry();
await serveWebhook<Pod | Node>(webhookPort, ({ object }) => ({
  patch: object.kind === 'Node' ? reportPressure(object) : pullSlowly(object as Pod),
}));

const kube = createKube({ access: await kubeconfigAccess({ file: adminKubeconfig }), userAgent: 'slow-platform' });

/** A kubelet reports only every five minutes while nothing changes, so the webhook needs another write to act on. */
setInterval(() => {
  for (const name of nodeNames)
    kube.mergePatch({ resource: resources.nodes, name }, {}, { subresource: 'status' }).catch(console.error);
}, 10_000);

await runLoadBalancers(kube);
