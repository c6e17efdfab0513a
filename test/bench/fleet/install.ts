/** Installs Crossplane's CRDs and `deploy/` into a fleet's API server, and writes the credentials of the processes. */
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { GROUP } from '../../../api/names.ts';
import { CROSSPLANE, crossplaneClient, functionServer, issue } from '../../../functions/server/certificates.fixture.ts';
import { binaryPath, buildDirectory, builds } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { root } from '../../../scripts/release/bundle.ts';
import {
  functionName,
  functionPackage,
  release,
  runtimeName,
  systemNamespace,
} from '../../../scripts/release/names.ts';
import { type Manifest, parseManifests } from '../../tools/cluster/manifests.ts';
import { FLEET_PORTS, kubeconfigPath } from './layout.ts';

const CROSSPLANE_NAMESPACE = 'crossplane-system';
const APPLY = ['apply', '--server-side', '--force-conflicts', '--validate=false', '-f'];
const PAUSED = { 'crossplane.io/paused': 'true' };
const VALID_HOURS = 30 * 24;

export type Installation = {
  readonly server: URL;
  readonly sources: string;
  readonly manifests: readonly Manifest[];
  /** Whether the fleet ran another checkout before. */
  readonly hasSwitched: boolean;
};

export const kubectl = (directory: string, args: readonly string[], input = ''): Promise<string> =>
  run(
    [
      binaryPath(builds.kubernetes, 'kubectl'),
      `--kubeconfig=${kubeconfigPath(directory)}`,
      `--cache-dir=${directory}/cache`,
      ...args,
    ],
    { input, cwd: root },
  );

export const writeFiles = async (directory: string, files: Readonly<Record<string, string>>): Promise<void> => {
  await mkdir(directory, { recursive: true });
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text, { mode: 0o600 });
};

/** Crossplane calls the endpoint of the active revision. Its package manager leaves a paused revision alone. */
const FUNCTION_REVISION = {
  apiVersion: 'pkg.crossplane.io/v1',
  kind: 'FunctionRevision',
  metadata: {
    name: functionName,
    labels: { 'pkg.crossplane.io/package': functionName },
    annotations: PAUSED,
  },
  spec: { desiredState: 'Active', image: `${functionPackage}:${release}`, revision: 1 },
  status: { endpoint: `127.0.0.1:${FLEET_PORTS.function.grpc}`, capabilities: ['composition'] },
};

const installCrossplane = async (directory: string): Promise<void> => {
  for (const args of [
    ...[builds.crossplane, builds.certManager].map((build) => [...APPLY, join(buildDirectory(build), 'crds')]),
    ['create', 'namespace', CROSSPLANE_NAMESPACE],
    ['create', 'serviceaccount', 'crossplane', `--namespace=${CROSSPLANE_NAMESPACE}`],
    // Crossplane's real roles need its RBAC manager and the aggregation controller, which do not run here.
    [
      'create',
      'clusterrolebinding',
      'crossplane',
      '--clusterrole=cluster-admin',
      `--serviceaccount=${CROSSPLANE_NAMESPACE}:crossplane`,
    ],
    ['wait', '--for=condition=Established', 'crd', '--all'],
  ])
    await kubectl(directory, args);
  await kubectl(directory, [...APPLY, '-'], JSON.stringify(FUNCTION_REVISION));
  await kubectl(directory, [...APPLY, '-', '--subresource=status'], JSON.stringify(FUNCTION_REVISION));

  const notAfter = VALID_HOURS * 3_600_000;
  const ca = issue({ subject: CROSSPLANE, isCA: true, notAfter });
  const identities = {
    function: functionServer(ca, { notAfter, dnsNames: ['127.0.0.1'] }),
    crossplane: crossplaneClient(ca, { notAfter }),
  };
  for (const [name, { certificate, key }] of Object.entries(identities))
    await writeFiles(join(directory, `${name}-tls`), {
      'ca.crt': ca.certificate,
      'tls.crt': certificate,
      'tls.key': key,
    });
};

/** Returns the URL of the API server. */
const writeCredentials = async (directory: string): Promise<URL> => {
  const createToken = async (namespace: string, name: string): Promise<string> =>
    (
      await kubectl(directory, ['create', 'token', name, `--namespace=${namespace}`, `--duration=${VALID_HOURS}h`])
    ).trim();
  const config = JSON.parse(await readFile(kubeconfigPath(directory), 'utf8'));
  const { server, 'certificate-authority': caFile } = config.clusters[0].cluster;
  config.users[0].user.token = await createToken(CROSSPLANE_NAMESPACE, 'crossplane');
  await writeFiles(directory, { 'crossplane.kubeconfig': JSON.stringify(config) });
  // The controller authenticates as it does in a Pod. This path is on a private mount.
  await writeFiles('/var/run/secrets/kubernetes.io/serviceaccount', {
    namespace: systemNamespace,
    token: await createToken(systemNamespace, runtimeName),
    'ca.crt': await readFile(caFile, 'utf8'),
  });
  return new URL(server);
};

/** Remembers the checkout, and returns whether the previous one was another. */
const recordSources = async (directory: string, sources: string): Promise<boolean> => {
  const file = join(directory, 'sources');
  const hasSwitched = existsSync(file) && (await readFile(file, 'utf8')) !== sources;
  await writeFile(file, sources);
  return hasSwitched;
};

export const install = async (directory: string, sources: string): Promise<Installation> => {
  if (!existsSync(join(directory, 'crossplane-tls'))) await installCrossplane(directory);
  const hasSwitched = await recordSources(directory, sources);
  // A commit must not pay for the admission policies that only the other has.
  if (hasSwitched) await kubectl(directory, ['delete', 'validatingadmissionpolicybindings', '--all']);
  const manifests = parseManifests(await kubectl(directory, ['kustomize', join(sources, 'deploy')]));
  // Its package cannot be pulled here, but without a Function, Crossplane would close its connection every ten minutes.
  const items = manifests.map((item) =>
    item.kind === 'Function' ? { ...item, metadata: { ...item.metadata, annotations: PAUSED } } : item,
  );
  await kubectl(directory, [...APPLY, '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await kubectl(directory, ['wait', '--for=condition=Established', `crd/etcdpolicies.${GROUP}`]);
  await kubectl(directory, [...APPLY, join(sources, 'deploy/policy/baseline.yaml')]);
  return { server: await writeCredentials(directory), sources, manifests, hasSwitched };
};
