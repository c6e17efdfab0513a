/** Helpers for the Helm chart tests. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { binaryPath, buildDirectory, builds, ensureBuilds, helmBuild } from '../../../scripts/lib/builds.ts';
import { CommandFailed, run } from '../../../scripts/lib/command.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { systemNamespace } from '../../../scripts/release/names.ts';
import type { ApiServer } from '../api/apiserver.ts';

export const chart = join(root, 'deploy/chart');
export const name = 'etcd-operator';
export const DEFINITION = 'etcdclusters.etcd-operator.cozystack.io';

export type Helm = (...args: string[]) => Promise<string>;

export async function helmOfVersion(version: string): Promise<Helm> {
  await ensureBuilds([helmBuild(version)]);
  return (...args) => run([binaryPath(helmBuild(version), 'helm'), ...args]);
}

export const connectionFlags = (server: ApiServer): string[] => [
  ...['--kubeconfig', server.kubeconfig, '--namespace', systemNamespace],
  ...['--qps=1000', '--burst-limit=1000'],
];

/** The arguments of the command in docs/getting-started/installation-methods.md, without `--wait`, because no controller runs in these tests. */
export const INSTALL = ['upgrade', '--install', name, chart, '--create-namespace', '--take-ownership'] as const;

/** The stderr of a command that is expected to fail. */
export const expectFailure = async (result: Promise<unknown>): Promise<string> => {
  const error = await result.then(
    () => assert.fail('expected Helm to fail'),
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof CommandFailed, String(error));
  return error.stderr;
};

export async function defineCrossplane(server: ApiServer): Promise<void> {
  await ensureBuilds([builds.crossplane]);
  await server.kubectl('apply', '--server-side', '-f', join(buildDirectory(builds.crossplane), 'crds'));
  await server.kubectl('create', 'namespace', 'crossplane-system');
}

/** Applies only the Deployment, from which the chart reads Crossplane's version. */
export const deployCrossplane = (server: ApiServer, version: string): Promise<unknown> =>
  server.apply('/apis/apps/v1/namespaces/crossplane-system/deployments/crossplane', 'test', {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'crossplane' },
    spec: {
      selector: { matchLabels: { app: 'crossplane' } },
      template: {
        metadata: { labels: { app: 'crossplane' } },
        spec: {
          serviceAccountName: 'crossplane',
          containers: [{ name: 'crossplane', image: `xpkg.crossplane.io/crossplane/crossplane:${version}` }],
        },
      },
    },
  });

/**
 * Server-side applies the XRD as kubectl would for an older release, simulated by renaming the first printer column.
 */
export async function applyOlderXrd(server: ApiServer): Promise<void> {
  const xrd = parse(await readFile(join(root, 'xrds/etcdcluster.yaml'), 'utf8'));
  xrd.spec.versions[0].additionalPrinterColumns[0].name = 'OLDER';
  const path = `/apis/apiextensions.crossplane.io/v2/compositeresourcedefinitions/${DEFINITION}`;
  const { code, body } = await server.apply(path, 'kubectl', xrd);
  assert.equal(code, 201, body.message);
}
