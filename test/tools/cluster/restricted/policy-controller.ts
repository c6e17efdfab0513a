/**
 * Enforces NetworkPolicies for the restricted profile. It runs on the host, and learns of every change at least a second
 * late, so a new Pod starts without a network. Building a real controller would add minutes to every first run.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import { kubeconfigAccess } from '../../../../runtime/adapters/kube/kube-access.ts';
import { createKube } from '../../../../runtime/adapters/kube/kube-client.ts';
import { startWatchCache } from '../../../../runtime/adapters/kube/watch-cache.ts';
import { type Resource, resources } from '../../../../runtime/ports/kube.ts';
import { adminKubeconfig } from '../layout.ts';
import { installRules } from './firewall.ts';
import { firewallRules } from './policy-rules.ts';

const DELAY_MS = 1_000;
const POLL_MS = 100;

const networkPolicies: Resource<NetworkPolicy> = {
  group: 'networking.k8s.io',
  version: 'v1',
  plural: 'networkpolicies',
  kind: 'NetworkPolicy',
  namespaced: true,
};

const kube = createKube({ access: await kubeconfigAccess({ file: adminKubeconfig }), userAgent: 'policy-controller' });
const pods = startWatchCache({ kube, resource: resources.pods });
const policies = startWatchCache({ kube, resource: networkPolicies });
await Promise.all([pods.synced, policies.synced]);

for (let installed = ''; ; await pause(POLL_MS)) {
  const rules = firewallRules({ pods: pods.list(), policies: policies.list() });
  if (rules === installed) continue;
  await pause(DELAY_MS);
  await installRules(rules);
  installed = rules;
}
