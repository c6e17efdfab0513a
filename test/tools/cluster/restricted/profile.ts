/**
 * The restricted profile gives the local cluster the constraints of a production cluster. Most apply only to one
 * namespace, but the taints, the late network of new Pods and the operator's settings affect all tests, so none may run
 * at the same time.
 */
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Pod, PodSpec } from 'kubernetes-types/core/v1.js';
import { runtimeName, systemNamespace } from '../../../../scripts/release/names.ts';
import { eventually, notYet } from '../../../e2e/support/eventually.ts';
import { waitForWorkloads } from '../addons.ts';
import { busyboxImage, corednsImage, etcdImageName } from '../images.ts';
import { daemon, nodeNames, stateDirectory } from '../layout.ts';
import { adminKubectl, apply, type Manifest, readManifests, TIMEOUT_FLAG } from '../manifests.ts';
import { pkiFile } from '../pki.ts';
import { startDaemon, stopDaemon } from '../processes.ts';
import { readRecord } from '../record.ts';
import { defaultDeny, enforcePolicies, policyController, stopEnforcingPolicies } from './network-policies.ts';
import { configureOperator } from './operator.ts';
import { dockerConfig, startPrivateRegistry } from './private-registry.ts';
import {
  dnsCacheAddress,
  poolAffinity,
  poolLabel,
  poolNodes,
  pullSecretName,
  restrictedNamespace,
  sidecarName,
  taint,
  tolerations,
  webhookPort,
} from './settings.ts';

export const restrictedDaemons = ['private-registry', 'restricted-webhook', policyController] as const;

/** Written before the first change and removed after the last is undone, so that an interrupted run is cleaned up. */
const marker = join(stateDirectory, 'restricted');

export const isRestricted = (): boolean => existsSync(marker);

async function manifests(): Promise<Manifest[]> {
  return readManifests('restricted', {
    namespace: restrictedNamespace,
    operatorNamespace: systemNamespace,
    pullSecretName,
    dockerConfig: Buffer.from(dockerConfig).toString('base64'),
    corednsImage,
    dnsCacheAddress,
    taintKey: taint.key,
    webhookUrl: `https://127.0.0.1:${webhookPort}`,
    caBundle: await readFile(pkiFile('ca.crt'), 'base64'),
  });
}

/** Applies the profile, starting from an empty restricted namespace. The operator must be installed. */
export async function restrict(): Promise<void> {
  const agentImage = await adminKubectl([
    ...['-n', systemNamespace, 'get', 'deployment', runtimeName, '--ignore-not-found'],
    ...['-o', 'jsonpath={.spec.template.spec.containers[0].image}'],
  ]);
  if (agentImage === '') throw new Error('The operator is not installed; run "npm run cluster -- install" first.');
  await unrestrict();
  await adminKubectl(['delete', 'namespace', restrictedNamespace, '--ignore-not-found', TIMEOUT_FLAG]);

  await writeFile(marker, '');
  await startDaemon(daemon('restricted-webhook'), [process.execPath, join(import.meta.dirname, 'webhook.ts')]);
  await apply([...(await manifests()), ...(await defaultDeny(restrictedNamespace))]);
  await adminKubectl(['taint', 'nodes', ...nodeNames, '--overwrite', `${taint.key}:${taint.effect}`]);
  await adminKubectl(['label', 'nodes', ...poolNodes, '--overwrite', `${poolLabel}=etcd`]);
  await waitForAdmission();
  const etcdImages = (await readRecord())?.etcdVersions.map(etcdImageName) ?? [];
  await Promise.all([
    configureOperator('restricted'),
    startPrivateRegistry([agentImage, busyboxImage, ...etcdImages]),
    waitForWorkloads([{ namespace: 'kube-system', deployment: 'dns-cache' }]),
  ]);
  await enforcePolicies();
}

/** The webhook, the quota and the namespace's ServiceAccount each take a moment to become effective. */
async function waitForAdmission(): Promise<void> {
  const input = JSON.stringify(compliantPod('probe'));
  await eventually('the restricted namespace admits Pods through the webhook', async () => {
    const name = await adminKubectl(
      ['create', '--dry-run=server', '-f', '-', '-o', 'jsonpath={.spec.containers[0].name}'],
      input,
    );
    if (name !== sidecarName) notYet('no sidecar was injected');
  });
}

/** Removes the profile if any part of it may be applied. The namespace finishes terminating in the background. */
export async function unrestrict(): Promise<void> {
  if (!isRestricted()) return;
  await stopEnforcingPolicies();
  const list = { apiVersion: 'v1', kind: 'List', items: await manifests() };
  await adminKubectl(['delete', '--ignore-not-found', '--wait=false', '-f', '-'], JSON.stringify(list));
  // kubectl fails to remove a taint that a node does not have.
  for (const change of [['--overwrite', `${taint.key}:${taint.effect}`], [`${taint.key}-`]]) {
    await adminKubectl(['taint', 'nodes', ...nodeNames, ...change]);
  }
  await adminKubectl(['label', 'nodes', ...nodeNames, `${poolLabel}-`]);
  await configureOperator('default');
  await Promise.all(restrictedDaemons.map((name) => stopDaemon(daemon(name), 0)));
  await rm(marker);
}

/** An idle Pod that meets every requirement of the profile. */
export function compliantPod(name: string): Pod & { spec: PodSpec } {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: restrictedNamespace },
    spec: {
      affinity: poolAffinity,
      tolerations,
      imagePullSecrets: [{ name: pullSecretName }],
      terminationGracePeriodSeconds: 0,
      securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [
        {
          name: 'main',
          image: busyboxImage,
          command: ['sleep', '86400'],
          resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '500m', memory: '64Mi' } },
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        },
      ],
    },
  };
}
