import { access, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { urlHost } from '../../../api/hosts.ts';
import { run } from '../../../scripts/lib/command.ts';
import {
  adminKubeconfig,
  apiServerPort,
  configDirectory,
  hostIP,
  nodeNames,
  pkiDirectory,
  serviceAddress,
} from './layout.ts';

type Identity = { readonly file: string; readonly subject: string; readonly names?: readonly string[] };

const identities: readonly Identity[] = [
  {
    file: 'apiserver',
    subject: '/CN=kube-apiserver',
    names: [
      `IP:${hostIP}`,
      'IP:127.0.0.1',
      `IP:${serviceAddress(1)}`,
      'DNS:localhost',
      'DNS:kubernetes',
      'DNS:kubernetes.default',
      'DNS:kubernetes.default.svc',
      'DNS:kubernetes.default.svc.cluster.local',
    ],
  },
  { file: 'admin', subject: '/O=system:masters/CN=admin' },
  { file: 'front-proxy', subject: '/CN=front-proxy' },
  { file: 'controller-manager', subject: '/CN=system:kube-controller-manager' },
  { file: 'scheduler', subject: '/CN=system:kube-scheduler' },
  { file: 'proxy', subject: '/CN=system:kube-proxy' },
  ...nodeNames.map((node) => ({ file: node, subject: `/O=system:nodes/CN=system:node:${node}` })),
];

export function pkiFile(name: string): string {
  return join(pkiDirectory, name);
}

export function kubeconfigFile(identity: string): string {
  return join(configDirectory, `${identity}.kubeconfig`);
}

/** Creates the CA, and a certificate and kubeconfig for each identity. They last as long as the cluster. */
export async function createPki(): Promise<void> {
  try {
    await access(adminKubeconfig);
    return;
  } catch {
    // The admin's kubeconfig is written last. If it is missing, the other files are missing or incomplete too.
  }
  await mkdir(pkiDirectory, { recursive: true, mode: 0o700 });
  await mkdir(configDirectory, { recursive: true });
  await Promise.all([
    createCA(),
    createKey('sa.key').then(() =>
      run(['openssl', 'pkey', '-in', pkiFile('sa.key'), '-pubout', '-out', pkiFile('sa.pub')]),
    ),
  ]);
  await Promise.all(identities.map(createIdentity));
  const authority = await readFile(pkiFile('ca.crt'));
  for (const { file } of identities.toSorted((a, b) => Number(a.file === 'admin') - Number(b.file === 'admin'))) {
    await writeFile(kubeconfigFile(file), JSON.stringify(await kubeconfig(file, authority), null, 1), { mode: 0o600 });
  }
}

async function createKey(file: string): Promise<void> {
  await run(['openssl', 'ecparam', '-name', 'prime256v1', '-genkey', '-noout', '-out', pkiFile(file)]);
}

async function createCA(): Promise<void> {
  await createKey('ca.key');
  const lasting = ['-subj', '/CN=etcd-operator-cluster', '-days', '3650', '-out', pkiFile('ca.crt')];
  await run(['openssl', 'req', '-x509', '-new', '-key', pkiFile('ca.key'), ...lasting]);
}

async function createIdentity({ file, subject, names }: Identity): Promise<void> {
  await createKey(`${file}.key`);
  await run([
    'openssl',
    'req',
    '-new',
    '-key',
    pkiFile(`${file}.key`),
    '-subj',
    subject,
    '-out',
    pkiFile(`${file}.csr`),
  ]);
  const alternatives = (names ?? [`DNS:${file}`]).join(',');
  await writeFile(pkiFile(`${file}.ext`), `subjectAltName=${alternatives}\nextendedKeyUsage=serverAuth,clientAuth\n`);
  await run([
    ...[
      'openssl',
      'x509',
      '-req',
      '-in',
      pkiFile(`${file}.csr`),
      '-CA',
      pkiFile('ca.crt'),
      '-CAkey',
      pkiFile('ca.key'),
    ],
    // Use a random serial number, because concurrent openssl processes would all write to the same serial file.
    ...['-set_serial', `0x${crypto.randomUUID().replaceAll('-', '')}`, '-days', '3650'],
    ...['-extfile', pkiFile(`${file}.ext`), '-out', pkiFile(`${file}.crt`)],
  ]);
}

async function kubeconfig(identity: string, authority: Buffer): Promise<unknown> {
  const [certificate, key] = await Promise.all([
    readFile(pkiFile(`${identity}.crt`)),
    readFile(pkiFile(`${identity}.key`)),
  ]);
  const name = 'etcd-operator-cluster';
  return {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      {
        name,
        cluster: {
          server: `https://${urlHost(hostIP)}:${apiServerPort}`,
          'certificate-authority-data': authority.toString('base64'),
        },
      },
    ],
    users: [
      {
        name: identity,
        user: {
          'client-certificate-data': certificate.toString('base64'),
          'client-key-data': key.toString('base64'),
        },
      },
    ],
    contexts: [{ name, context: { cluster: name, user: identity } }],
    'current-context': name,
  };
}
