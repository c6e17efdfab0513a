import { readFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { etcdBuild, programPath } from '../../scripts/lib/builds.ts';
import { versions } from '../../scripts/lib/versions.ts';
import { kubeconfigOf, pkiFile } from './pki.ts';
import { apiServerPort, daemon, hostAddress, serviceNetwork, stateFolder } from './places.ts';
import { findDaemon, lastWords, PATIENCE_MS, startDaemon } from './processes.ts';
import { clusterProgram } from './record.ts';

/** The programs of the control plane, in the order in which they start. */
export const controlPlanePrograms = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
export type ControlPlaneProgram = (typeof controlPlanePrograms)[number];

const etcdClient = 'http://127.0.0.1:12379';
const etcdPeer = 'http://127.0.0.1:12380';

async function command(program: ControlPlaneProgram): Promise<string[]> {
  switch (program) {
    case 'etcd':
      return [
        programPath(etcdBuild(versions.etcd), 'etcd'),
        `--data-dir=${join(stateFolder, 'etcd')}`,
        `--listen-client-urls=${etcdClient}`,
        `--advertise-client-urls=${etcdClient}`,
        `--listen-peer-urls=${etcdPeer}`,
        `--initial-advertise-peer-urls=${etcdPeer}`,
        `--initial-cluster=default=${etcdPeer}`,
        // After a crash of the machine we make a new cluster anyway. And syncs would slow the etcd clusters under test.
        '--unsafe-no-fsync',
      ];
    case 'kube-apiserver':
      return [
        await clusterProgram(program),
        `--etcd-servers=${etcdClient}`,
        `--advertise-address=${hostAddress}`,
        `--bind-address=${hostAddress}`,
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
        '--enable-admission-plugins=NodeRestriction',
        `--service-cluster-ip-range=${serviceNetwork}`,
        '--allow-privileged=true',
        // The API server runs on the host, which has no kube-proxy. So it must call webhooks at the addresses of their Pods.
        '--enable-aggregator-routing=true',
        `--requestheader-client-ca-file=${pkiFile('ca.crt')}`,
        // One CA signs all certificates here. Without this flag, every client could claim to be any user.
        '--requestheader-allowed-names=front-proxy',
        '--requestheader-username-headers=X-Remote-User',
        '--requestheader-group-headers=X-Remote-Group',
        '--requestheader-extra-headers-prefix=X-Remote-Extra-',
        `--proxy-client-cert-file=${pkiFile('front-proxy.crt')}`,
        `--proxy-client-key-file=${pkiFile('front-proxy.key')}`,
      ];
    case 'kube-controller-manager':
      return [
        await clusterProgram(program),
        `--kubeconfig=${kubeconfigOf('controller-manager')}`,
        `--service-account-private-key-file=${pkiFile('sa.key')}`,
        `--root-ca-file=${pkiFile('ca.crt')}`,
        '--use-service-account-credentials=true',
        '--leader-elect=false',
        '--secure-port=0',
        '--allocate-node-cidrs=false',
        // Half of the default, because tests wait until Kubernetes notices a lost node.
        '--node-monitor-grace-period=20s',
        // The default is a folder of the host.
        `--flex-volume-plugin-dir=${join(stateFolder, 'volume-plugins')}`,
        `--cluster-signing-cert-file=${pkiFile('ca.crt')}`,
        `--cluster-signing-key-file=${pkiFile('ca.key')}`,
      ];
    case 'kube-scheduler':
      return [
        await clusterProgram(program),
        `--kubeconfig=${kubeconfigOf('scheduler')}`,
        '--leader-elect=false',
        '--secure-port=0',
      ];
  }
}

/** Starts the programs that do not run, and returns when the API server is ready. */
export async function startControlPlane(): Promise<void> {
  for (const program of controlPlanePrograms) {
    const isNew = (await findDaemon(daemon(program))) === undefined;
    if (isNew) await startDaemon(daemon(program), await command(program));
    // Without the API server the next programs would fail at first, and then wait before they try again.
    if (program === 'kube-apiserver') await apiServerReady();
  }
}

async function apiServerReady(): Promise<void> {
  const giveUp = performance.now() + PATIENCE_MS;
  while (performance.now() < giveUp) {
    if (await answersReady()) return;
    for (const program of ['etcd', 'kube-apiserver'] as const) {
      if ((await findDaemon(daemon(program))) === undefined) {
        throw new Error(`${program} ended by itself:\n${await lastWords(daemon(program))}`);
      }
    }
    await pause(100);
  }
  throw new Error(
    `the API server is not ready after ${PATIENCE_MS / 1000} s:\n${await lastWords(daemon('kube-apiserver'))}`,
  );
}

/** Whether the API server answers that it is ready. */
export async function answersReady(): Promise<boolean> {
  return (await askApiServer('/readyz')).status === 200;
}

/** Sends a GET as the cluster's admin. kubectl would take 0.1 s longer. Returns status 0 if no answer comes within 5 s. */
export async function askApiServer(path: string): Promise<{ status: number; body: string }> {
  const [ca, cert, key] = await Promise.all(
    ['ca.crt', 'admin.crt', 'admin.key'].map((file) => readFile(pkiFile(file))),
  );
  const none = { status: 0, body: '' };
  return new Promise((resolve) => {
    const address = { host: hostAddress, port: apiServerPort, path };
    // Without an agent the connection closes. An open connection would keep this process running.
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
