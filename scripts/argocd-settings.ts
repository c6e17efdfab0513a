/**
 * Generates the Argo CD settings from the health checks in deploy/argocd/resource_customizations. That directory
 * follows the layout of Argo CD's own repository, so the checks can be contributed upstream.
 */
import { glob, readFile } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { stringify } from 'yaml';

const CHECKS = 'deploy/argocd/resource_customizations';

/** This operator's part of the `argocd-cm` ConfigMap. */
export const buildArgocdSettings = async (root: string): Promise<string> => {
  const data: Record<string, string> = {};
  const paths = await Array.fromAsync(glob('*/*/health.lua', { cwd: join(root, CHECKS) }));
  for (const path of paths.sort()) {
    const [group, kind] = path.split(sep);
    data[`resource.customizations.health.${group}_${kind}`] = await readFile(join(root, CHECKS, path), 'utf8');
  }
  // Omitting the namespace makes the file usable as a Kustomize patch wherever Argo CD is installed.
  const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'argocd-cm' }, data };
  return (
    `# Generated from ${CHECKS} by npm run generate. Change those files, not this one.\n` +
    "# A patch for Argo CD's ConfigMap. See docs/guides/gitops.md for how to apply it.\n" +
    stringify(settings, { lineWidth: 0, blockQuote: 'literal' })
  );
};
