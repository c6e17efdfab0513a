/** Wraps the plain Prometheus alert rules in a PrometheusRule for the Prometheus Operator. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';

const RULES = 'deploy/monitoring/rules.yaml';

export const buildPrometheusRule = async (root: string): Promise<string> => {
  const spec = parse(await readFile(join(root, RULES), 'utf8')) as object;
  const metadata = { name: 'etcd-operator', namespace: 'etcd-operator-system' };
  const rule = { apiVersion: 'monitoring.coreos.com/v1', kind: 'PrometheusRule', metadata, spec };
  return (
    `# Generated from ${RULES} by npm run generate. Change that file, not this one.\n` +
    stringify(rule, { lineWidth: 0 })
  );
};
