/**
 * Makes the settings for Argo CD from the health checks in deploy/argocd/resource_customizations. These folders have the form of
 * Argo CD's own repository, so the checks can move there.
 */
import { glob, readFile } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { stringify } from 'yaml';

const CHECKS = 'deploy/argocd/resource_customizations';

/** The part of the ConfigMap `argocd-cm` that belongs to this operator. */
export const argocdSettings = async (root: string): Promise<string> => {
  const data: Record<string, string> = {};
  const paths = await Array.fromAsync(glob('*/*/health.lua', { cwd: join(root, CHECKS) }));
  for (const path of paths.sort()) {
    const [group, kind] = path.split(sep);
    data[`resource.customizations.health.${group}_${kind}`] = await readFile(join(root, CHECKS, path), 'utf8');
  }
  // Without a namespace, the file is also a patch for Kustomize, whatever the namespace of Argo CD is.
  const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'argocd-cm' }, data };
  return (
    `# Generated from ${CHECKS} by npm run generate. Change those files, not this one.\n` +
    '# This is a patch for the ConfigMap of Argo CD. docs/guides/gitops.md shows how to apply it.\n' +
    stringify(settings, { lineWidth: 0, blockQuote: 'literal' })
  );
};
