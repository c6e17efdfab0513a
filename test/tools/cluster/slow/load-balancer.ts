/**
 * A load balancer with Pods as targets, for every Service of that type. It listens on a loopback address of the host,
 * drops a target as soon as it is no ready endpoint, and takes minutes to register one.
 */
import { connect, createServer, type Server } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import type { Service } from 'kubernetes-types/core/v1.js';
import { startWatchCache } from '../../../../runtime/adapters/kube/watch-cache.ts';
import { type Kube, resources, type Stored } from '../../../../runtime/ports/kube.ts';
import { REGISTRATION_MS } from './settings.ts';

const POLL_MS = 200;

type Balancer = {
  readonly ip: string;
  readonly server: Server;
  /** When each endpoint's address was first seen. One that returns is registered again. */
  seenAt: ReadonlyMap<string, number>;
};

/** Forwards the Service's first port to the same port of the targets, one after the other. */
function startBalancer(ip: string, { spec }: Stored<Service>): Balancer {
  const port = spec?.ports?.[0]?.port ?? 0;
  let connections = 0;
  const server = createServer((client) => {
    const targets = [...balancer.seenAt].filter(([, at]) => performance.now() - at >= REGISTRATION_MS);
    const [host] = targets[connections++ % targets.length] ?? [];
    if (host === undefined) return void client.destroy();
    const target = connect({ host, port });
    client.on('error', () => target.destroy()).pipe(target);
    target.on('error', () => client.destroy()).pipe(client);
  }).listen(port, ip);
  const balancer: Balancer = { ip, server, seenAt: new Map() };
  return balancer;
}

export async function runLoadBalancers(kube: Kube): Promise<never> {
  const services = startWatchCache({ kube, resource: resources.services });
  const slices = startWatchCache({ kube, resource: resources.endpointslices });
  const balancers = new Map<string, Balancer>();
  let addresses = 0;

  const readyAddresses = ({ metadata: { namespace, name } }: Stored<Service>): string[] =>
    slices
      .list()
      .filter(
        ({ metadata }) => metadata.namespace === namespace && metadata.labels?.['kubernetes.io/service-name'] === name,
      )
      .flatMap(({ endpoints }) => endpoints ?? [])
      .flatMap((endpoint) => (endpoint.conditions?.ready === true ? endpoint.addresses : []));

  const follow = async (service: Stored<Service>): Promise<void> => {
    const { uid, namespace = '', name } = service.metadata;
    const balancer = balancers.get(uid) ?? startBalancer(`127.89.0.${(addresses++ % 254) + 1}`, service);
    balancers.set(uid, balancer);
    balancer.seenAt = new Map(readyAddresses(service).map((ip) => [ip, balancer.seenAt.get(ip) ?? performance.now()]));
    if (service.status?.loadBalancer?.ingress?.[0]?.ip === balancer.ip) return;
    // With another mode, kube-proxy would take the address for itself.
    const status = { loadBalancer: { ingress: [{ ip: balancer.ip, ipMode: 'Proxy' }] } };
    await kube.mergePatch({ resource: resources.services, namespace, name }, { status }, { subresource: 'status' });
  };

  for (; ; await pause(POLL_MS)) {
    const wanted = services.list().filter(({ spec }) => spec?.type === 'LoadBalancer');
    for (const [uid, { server }] of balancers) {
      if (wanted.some(({ metadata }) => metadata.uid === uid)) continue;
      server.close();
      balancers.delete(uid);
    }
    for (const service of wanted) await follow(service).catch(console.error);
  }
}
