/**
 * Lets the new EtcdCluster have the name of the etcd.aenix.io one. The old client Service then has the name of the new
 * headless Service, and a Service cannot become headless, so it is replaced.
 */
import { clusterLabels, PORTS } from '../../../api/names.ts';
import { KEY_ANNOTATION } from '../../../api/ownership.ts';
import { PEER_KEY, peerServiceSpec } from '../../../api/peer-service.ts';
import { apiVersionOf } from '../../../runtime/ports/kube.ts';
import type { Plan, Planning } from './migration.ts';
import { find, type Id, isOwnedBy, KINDS, type Live } from './objects.ts';
import { create, type Observed, remove, type Step } from './step.ts';

/** The old client Service, if it has to make way. */
export const serviceToReplace = (
  { objects, target, refuse, warn }: Planning,
  aenix: Live<'aenixCluster'> | undefined,
  headless: string,
): Live<'service'> | undefined => {
  const service = find(objects, 'service', target);
  if (service === undefined || target === headless || target !== aenix?.metadata.name || !isOwnedBy(service, aenix))
    return undefined;
  const { type = 'ClusterIP', externalIPs = [], ports = [] } = service.spec ?? {};
  if (type !== 'ClusterIP' || externalIPs.length > 0 || !ports.some(({ port }) => port === PORTS.client))
    refuse(
      `Service ${target} would become headless, which serves only port ${PORTS.client} inside the Kubernetes cluster. Choose another --name.`,
    );
  warn(
    `Service ${target} is recreated as a headless Service. Its cluster IP stops working, so new connections can fail until DNS caches expire, usually within 30 seconds.`,
  );
  return service;
};

export const replacedService = ({ retired }: Plan): Plan['retired'][number] | undefined =>
  retired.find(({ kind }) => kind === 'service');

/** Crossplane would create the new Service too, but seconds later, and DNS would cache that the name is missing. */
export const replaceService = (o: Observed): Step | undefined => {
  const old = replacedService(o.migration.plan);
  if (old === undefined) return undefined;
  const id: Id = { kind: 'service', name: old.name };
  const metadata = { labels: clusterLabels(old.name), annotations: { [KEY_ANNOTATION]: PEER_KEY } };
  const body = { metadata, spec: peerServiceSpec(old.name) };
  // Checked again, because a stored plan can name any Service.
  const owners = find(o.objects, 'service', old.name)?.metadata.ownerReferences ?? [];
  const isOld = owners.some(
    ({ apiVersion, name }) => apiVersion === apiVersionOf(KINDS.aenixCluster) && name === old.name,
  );
  return (isOld ? remove(o, id) : undefined) ?? create(o, { ...id, body });
};
