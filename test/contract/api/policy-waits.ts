/** Waits for admission policies to take effect. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { startTimeout } from '../../tools/timeout.ts';
import type { ApiResponse, ApiServer } from './apiserver.ts';

/**
 * Retries until the API server rejects the request. A new namespace label and the policy for `scale` take a moment to
 * take effect.
 */
export const waitForRejection = async (request: () => Promise<ApiResponse>): Promise<ApiResponse> => {
  const hasExpired = startTimeout(60_000);
  for (;;) {
    const response = await request();
    if (response.code === 403) return response;
    assert.ok(!hasExpired(), `the tenant policy rejects the request: ${response.code} ${response.body.message}`);
    await pause(20);
  }
};

/**
 * Waits until the API server has compiled every admission policy, without making it evaluate one of them: 1.30.3 can
 * crash with "concurrent map read and map write" if it evaluates a policy with variables while it compiles another.
 */
export const waitUntilCompiled = async (server: ApiServer): Promise<void> => {
  const group = '/apis/admissionregistration.k8s.io/v1';
  const metadata = { name: `compiled-${randomUUID()}` };
  const rule = {
    apiGroups: [''],
    apiVersions: ['v1'],
    operations: ['CREATE'],
    resources: ['podtemplates'],
    resourceNames: [metadata.name],
  };
  await server.request('POST', `${group}/validatingadmissionpolicies`, {
    metadata,
    spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: 'false', reason: 'Forbidden' }] },
  });
  await server.request('POST', `${group}/validatingadmissionpolicybindings`, {
    metadata,
    spec: { policyName: metadata.name, validationActions: ['Deny'] },
  });
  const probe = { metadata, template: { spec: { containers: [{ name: 'probe', image: 'probe' }] } } };
  await waitForRejection(() => server.request('POST', '/api/v1/namespaces/default/podtemplates?dryRun=All', probe));
};

/**
 * Applies these files of `deploy/` and waits until all of their policies are in effect. One rejected request would not
 * show that, because the API server reloads policies once a second, possibly while kubectl is still applying them.
 */
export const applyPolicies = async (server: ApiServer, ...files: string[]): Promise<void> => {
  await server.kubectl('apply', ...files.flatMap((file) => ['-f', join(import.meta.dirname, '../../../deploy', file)]));
  await waitUntilCompiled(server);
};
