/** Switches the enforcement of NetworkPolicies on and off, and provides the policies of the restricted namespace. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { s3 } from '../addons.ts';
import { daemon } from '../layout.ts';
import { type Manifest, parseManifests } from '../manifests.ts';
import { startDaemon, stopDaemon } from '../processes.ts';
import { removeRules } from './firewall.ts';

export const policyController = 'policy-controller';

export async function enforcePolicies(): Promise<void> {
  await startDaemon(daemon(policyController), [process.execPath, join(import.meta.dirname, 'policy-controller.ts')]);
}

export async function stopEnforcingPolicies(): Promise<void> {
  await stopDaemon(daemon(policyController), 0);
  await removeRules();
}

/** The example for a namespace that denies all traffic, with the test cluster's S3 server as the store. */
export async function defaultDeny(namespace: string): Promise<Manifest[]> {
  const text = await readFile(join(import.meta.dirname, '../../../../examples/default-deny.yaml'), 'utf8');
  const filled = text.replace('name: minio', 'name: s3').replace('port: 9000', `port: ${new URL(s3.endpoint).port}`);
  return parseManifests(filled).map((policy) => ({ ...policy, metadata: { ...policy.metadata, namespace } }));
}
