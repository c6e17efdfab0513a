/** Checks that a patched Service still leads to etcd. The API server accepts many that do not. */
import type { Container, Service, ServicePort } from 'kubernetes-types/core/v1.js';
import { CONTAINER, PORTS } from '../../api/names.ts';
import { asRecord } from '../composing/cluster.ts';

/** Patches can put any value anywhere. */
const listOf = <T>(value: readonly T[] | undefined): readonly Partial<T>[] =>
  Array.isArray(value) ? (value.map(asRecord) as Partial<T>[]) : [];

/** The names and numbers of etcd's client port, and of the ports of sidecars, which may be proxies for it. */
export const clientTargets = (containers: readonly Container[]): ReadonlySet<unknown> =>
  new Set([
    PORTS.client,
    'client',
    ...listOf(containers)
      .filter(({ name }) => name !== CONTAINER)
      .flatMap(({ ports }) => listOf(ports).flatMap(({ name, containerPort }) => [name, containerPort])),
  ]);

/**
 * Why the Service cannot work, as the end of a sentence about a patch.
 * @param isExternal whether clients learn the port from the status, so that it may be any
 */
export const serviceDefect = (
  rendered: Service,
  { spec }: Service,
  targets: ReadonlySet<unknown>,
  isExternal: boolean,
): string | undefined => {
  const service = `Service ${rendered.metadata?.name}`;
  if (spec?.type === 'ExternalName') return `${service} would not select the members, as an ExternalName`;
  // A headless Service only provides DNS names, so its ports route nothing.
  if (rendered.spec?.clusterIP === 'None') {
    return spec?.clusterIP === 'None' && spec.publishNotReadyAddresses === true
      ? undefined
      : `${service} needs clusterIP: None and publishNotReadyAddresses, or the members cannot find each other`;
  }
  const leadsToEtcd = ({ port, targetPort = port, protocol = 'TCP' }: Partial<ServicePort>): boolean =>
    (isExternal || port === PORTS.client) && protocol === 'TCP' && targetPort !== undefined && targets.has(targetPort);
  if (listOf(spec?.ports).some(leadsToEtcd)) return undefined;
  const port = isExternal ? 'a TCP port' : `TCP port ${PORTS.client}`;
  return `clients could not reach etcd, because ${service} needs ${port} with targetPort ${PORTS.client} or a port that a sidecar declares`;
};
