/** A real kube-apiserver that stores its objects in the cluster under test. */
import { PORTS } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { connectToGuest, deployApiServer } from '../../acceptance/combined/applications/workloads.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { allKinds, type TestNamespace } from '../../e2e/support/namespace.ts';

const CONFIG_MAPS = '/api/v1/namespaces/kube-system/configmaps';

/** Starts one that connects to this Service, and returns the function that makes one write. */
export const startApiServer = async (ns: TestNamespace, service: string): Promise<() => Promise<unknown>> => {
  const name = `apiserver-${service}`;
  const spec = { secretName: 'client', commonName: 'client', usages: ['client auth'], issuerRef: { name: 'ca' } };
  await ns.apply({
    apiVersion: 'cert-manager.io/v1',
    kind: 'Certificate',
    metadata: { name: 'client' },
    spec,
  } as KubeObject);
  const { data } = await eventually(
    'the client certificate is issued',
    async () => (await ns.get(allKinds.secrets, 'client')) ?? notYet('not yet'),
  );
  const stringData = { endpoints: `https://${service}.${ns.namespace}.svc:${PORTS.client}` };
  const metadata = { name: `${name}-etcd` };
  await ns.apply({ apiVersion: 'v1', kind: 'Secret', metadata, data, stringData } as KubeObject);
  // Its executable is mounted from the host.
  await ns.kubectl([
    'label',
    '--overwrite',
    'namespace',
    ns.namespace,
    'pod-security.kubernetes.io/enforce=privileged',
  ]);
  await deployApiServer(ns, name);
  const request = await connectToGuest(ns, name);
  const configMap = (): object => ({ metadata: { name }, data: { at: String(performance.now()) } });
  await request('POST', CONFIG_MAPS, configMap());
  return () => request('PUT', `${CONFIG_MAPS}/${name}`, configMap());
};
