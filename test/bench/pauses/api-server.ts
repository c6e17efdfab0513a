/** A real kube-apiserver that stores its objects in the cluster under test, through the client Service. */
import { clientServiceName, PORTS } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { connectToGuest, deployApiServer } from '../../acceptance/applications/workloads.ts';
import { eventually, notYet } from '../../e2e/eventually.ts';
import { allKinds, type TestNamespace } from '../../e2e/namespace.ts';
import { NAME } from './subjects.ts';

const CONFIG_MAPS = '/api/v1/namespaces/kube-system/configmaps';

/** Returns the function that makes one write. */
export const startApiServer = async (ns: TestNamespace): Promise<() => Promise<unknown>> => {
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
  const stringData = { endpoints: `https://${clientServiceName(NAME)}.${ns.namespace}.svc:${PORTS.client}` };
  const metadata = { name: 'kube-apiserver-etcd' };
  await ns.apply({ apiVersion: 'v1', kind: 'Secret', metadata, data, stringData } as KubeObject);
  // Its executable is mounted from the host.
  await ns.kubectl([
    'label',
    '--overwrite',
    'namespace',
    ns.namespace,
    'pod-security.kubernetes.io/enforce=privileged',
  ]);
  await deployApiServer(ns);
  const request = await connectToGuest(ns);
  const configMap = (): object => ({ metadata: { name: 'bench' }, data: { at: String(performance.now()) } });
  await request('POST', CONFIG_MAPS, configMap());
  return () => request('PUT', `${CONFIG_MAPS}/bench`, configMap());
};
