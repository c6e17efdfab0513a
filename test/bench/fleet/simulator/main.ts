/** The long-lived process of a fleet. It runs the API server and everything that is simulated. */
import { copyFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { constants, setPriority } from 'node:os';
import { kubeconfigAccess } from '../../../../runtime/adapters/kube/kube-access.ts';
import { createKube } from '../../../../runtime/adapters/kube/kube-client.ts';
import { run } from '../../../../scripts/lib/command.ts';
import { versions } from '../../../../scripts/lib/versions.ts';
import { startDedicatedServer } from '../../../contract/api/apiserver.ts';
import { FLEET_PORTS, kubeconfigPath, requirePrivateNamespaces } from '../layout.ts';
import { simulateCertManager } from './certificates.ts';
import { simulateGarbageCollector } from './garbage-collector.ts';
import { simulateJobs, simulateSearches } from './jobs.ts';
import { simulateKubelets } from './kubelets.ts';
import { serveMembers } from './members.ts';
import { createNodes } from './nodes.ts';
import { simulateClients } from './workload.ts';

requirePrivateNamespaces();
await run(['ip', 'link', 'set', 'lo', 'up']);
// These hold the files that a Pod would have: its ServiceAccount token and its memory limit.
for (const path of ['/var/run', '/sys/fs/cgroup']) await run(['mount', '--no-mtab', '-t', 'tmpfs', 'fleet', path]);

const api = await startDedicatedServer(versions.kubernetes, [
  '--authorization-mode=RBAC',
  '--advertise-address=127.0.0.1',
  '--endpoint-reconciler-type=none',
  // No controller would remove the finalizers and taints that these plugins add.
  '--disable-admission-plugins=StorageObjectInUseProtection,TaintNodesByCondition',
]);
// Real members have their own CPUs, so these must not miss a deadline because the API server is busy.
setPriority(constants.priority.PRIORITY_HIGH);
const kube = createKube({ access: await kubeconfigAccess({ file: api.kubeconfig }), userAgent: 'simulator' });
const members = serveMembers(await (await fetch(`${api.etcdURL}/metrics`)).text());
await createNodes(kube);
const kubelets = simulateKubelets(api, kube, members.byAddress);
simulateCertManager(kube);
simulateGarbageCollector(kube);
simulateJobs(kube);
simulateSearches(kube);
simulateClients(members.byAddress);

const routes: Readonly<Record<string, () => unknown>> = {
  'GET /calls': () => members.calls,
  'GET /checked': () => members.checked.size,
  'POST /forget-checks': () => members.checked.clear(),
  'POST /lose-zone': () => kubelets.setZoneLost(true),
  'POST /restore-zone': () => kubelets.setZoneLost(false),
};
createServer(async ({ method, url }, response) => {
  const route = routes[`${method} ${url}`];
  try {
    if (route === undefined) response.writeHead(404).end();
    else response.end(JSON.stringify(await route()));
  } catch (error) {
    response.writeHead(500).end(String(error));
  }
}).listen(FLEET_PORTS.simulator, '127.0.0.1');
await copyFile(api.kubeconfig, kubeconfigPath(process.argv[2] ?? ''));
