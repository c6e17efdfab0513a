import { readFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { binaryPath, etcdBuild } from '../../../scripts/lib/builds.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { apiServerPort, daemon, hostIP, serviceNetwork, stateDirectory } from './layout.ts';
import { kubeconfigFile, pkiFile } from './pki.ts';
import { COMPONENT_TIMEOUT_MS, findDaemon, logTail, startDaemon } from './processes.ts';
import { clusterBinary } from './record.ts';

/** The control plane components, in start order. */
export const controlPlanePrograms = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
export type ControlPlaneProgram = (typeof controlPlanePrograms)[number];

const etcdClient = 'http://127.0.0.1:12379';
const etcdPeer = 'http://127.0.0.1:12380';

async function command(program: ControlPlaneProgram): Promise<string[]> {
  switch (program) {
    case 'etcd':
      return [
        binaryPath(etcdBuild(versions.etcd), 'etcd'),
        `--data-dir=${join(stateDirectory, 'etcd')}`,
        `--listen-client-urls=${etcdClient}`,
        `--advertise-client-urls=${etcdClient}`,
        `--listen-peer-urls=${etcdPeer}`,
        `--initial-advertise-peer-urls=${etcdPeer}`,
        `--initial-cluster=default=${etcdPeer}`,
        // The cluster is recreated after a machine crash anyway, and fsyncs would slow down the etcd clusters under
        // test.
        '--unsafe-no-fsync',
      ];
    case 'kube-apiserver':
      return [
        await clusterBinary(program),
        `--etcd-servers=${etcdClient}`,
        `--advertise-address=${hostIP}`,
        `--bind-address=${hostIP}`,
        `--secure-port=${apiServerPort}`,
        `--client-ca-file=${pkiFile('ca.crt')}`,
        `--tls-cert-file=${pkiFile('apiserver.crt')}`,
        `--tls-private-key-file=${pkiFile('apiserver.key')}`,
        '--service-account-issuer=https://kubernetes.default.svc',
        `--service-account-key-file=${pkiFile('sa.pub')}`,
        `--service-account-signing-key-file=${pkiFile('sa.key')}`,
        `--kubelet-client-certificate=${pkiFile('admin.crt')}`,
        `--kubelet-client-key=${pkiFile('admin.key')}`,
        '--kubelet-preferred-address-types=InternalIP',
        '--authorization-mode=Node,RBAC',
        // OpenShift enables the second plugin, which checks the permissions of clients that set owner references.
        '--enable-admission-plugins=NodeRestriction,OwnerReferencesPermissionEnforcement',
        `--service-cluster-ip-range=${serviceNetwork}`,
        '--allow-privileged=true',
        // The API server runs on the host, which has no kube-proxy, so it must call webhooks at their Pod addresses.
        '--enable-aggregator-routing=true',
        `--requestheader-client-ca-file=${pkiFile('ca.crt')}`,
        // One CA signs all certificates here, so without this flag any client could impersonate any user.
        '--requestheader-allowed-names=front-proxy',
        '--requestheader-username-headers=X-Remote-User',
        '--requestheader-group-headers=X-Remote-Group',
        '--requestheader-extra-headers-prefix=X-Remote-Extra-',
        `--proxy-client-cert-file=${pkiFile('front-proxy.crt')}`,
        `--proxy-client-key-file=${pkiFile('front-proxy.key')}`,
      ];
    case 'kube-controller-manager':
      return [
        await clusterBinary(program),
        `--kubeconfig=${kubeconfigFile('controller-manager')}`,
        `--service-account-private-key-file=${pkiFile('sa.key')}`,
        `--root-ca-file=${pkiFile('ca.crt')}`,
        '--use-service-account-credentials=true',
        '--leader-elect=false',
        '--secure-port=0',
        '--allocate-node-cidrs=false',
        // Half of the default, because tests wait until Kubernetes notices a lost node.
        '--node-monitor-grace-period=20s',
        // The default is a host directory.
        `--flex-volume-plugin-dir=${join(stateDirectory, 'volume-plugins')}`,
        `--cluster-signing-cert-file=${pkiFile('ca.crt')}`,
        `--cluster-signing-key-file=${pkiFile('ca.key')}`,
      ];
    case 'kube-scheduler':
      return [
        await clusterBinary(program),
        `--kubeconfig=${kubeconfigFile('scheduler')}`,
        '--leader-elect=false',
        '--secure-port=0',
      ];
  }
}

/** Starts the components that are not running, and returns when the API server is ready. */
export async function startControlPlane(): Promise<void> {
  for (const program of controlPlanePrograms) {
    const isNew = (await findDaemon(daemon(program))) === undefined;
    if (isNew) await startDaemon(daemon(program), await command(program));
    // Components that start before the API server is ready fail and then back off.
    if (program === 'kube-apiserver') await apiServerReady();
  }
}

async function apiServerReady(): Promise<void> {
  const giveUp = performance.now() + COMPONENT_TIMEOUT_MS;
  while (performance.now() < giveUp) {
    if (await isApiServerReady()) return;
    for (const program of ['etcd', 'kube-apiserver'] as const) {
      if ((await findDaemon(daemon(program))) === undefined) {
        throw new Error(`${program} exited unexpectedly:\n${await logTail(daemon(program))}`);
      }
    }
    await pause(100);
  }
  throw new Error(
    `the API server is not ready after ${COMPONENT_TIMEOUT_MS / 1000} s:\n${await logTail(daemon('kube-apiserver'))}`,
  );
}

/** Whether the API server reports that it is ready. */
export async function isApiServerReady(): Promise<boolean> {
  return (await getFromApiServer('/readyz')).status === 200;
}

/** Sends a GET as the cluster admin, 0.1 s faster than kubectl. Returns status 0 if there is no response within 5 s. */
export async function getFromApiServer(path: string): Promise<{ status: number; body: string }> {
  const [ca, cert, key] = await Promise.all(
    ['ca.crt', 'admin.crt', 'admin.key'].map((file) => readFile(pkiFile(file))),
  );
  const none = { status: 0, body: '' };
  return new Promise((resolve) => {
    const address = { host: hostIP, port: apiServerPort, path };
    // No keep-alive agent, because an open connection would keep this process running.
    const call = request({ ...address, ca, cert, key, agent: false }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body: Buffer.concat(chunks).toString() }));
      response.on('error', () => resolve(none));
    });
    const timer = setTimeout(() => call.destroy(), 5_000);
    call.on('error', () => resolve(none));
    call.on('close', () => {
      clearTimeout(timer);
      resolve(none);
    });
    call.end();
  });
}
