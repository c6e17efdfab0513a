/** Compares `kubectl etcd validate` with the API server's for every object that a test creates. */
import assert from 'node:assert/strict';
import { API_VERSION } from '../../../api/names.ts';
import { createValidator } from '../../../kubectl/validate/schema.ts';
import type { ApiServer } from './apiserver.ts';

const check = createValidator();

/** Only Crossplane writes these, and the tests create them under other definitions too. */
const COMPOSED_KINDS = ['EtcdMember', 'EtcdQuorum', 'EtcdCertificateSet'];

/**
 * The server must have no admission policies. A creation throws if only one of the two rejects the object. `unchecked`
 * is for a test that changes a definition.
 */
export const withOfflineCheck = (server: ApiServer): ApiServer & { readonly unchecked: ApiServer } => ({
  ...server,
  unchecked: server,
  request: async (method, path, body, as) => {
    const response = await server.request(method, path, body, as);
    if (method !== 'POST' || !path.startsWith(`/apis/${API_VERSION}/`)) return response;
    const object = JSON.parse(JSON.stringify(body));
    if (COMPOSED_KINDS.includes(object.kind)) return response;
    const mistakes = check(object.kind, object).map(({ message }) => message);
    if (response.code === 400 || response.code === 422)
      assert.notDeepEqual(mistakes, [], `the offline check misses: ${response.body.message}`);
    // Without strict validation, the server only warns about unknown fields.
    else if (!response.warnings.includes('unknown field'))
      assert.deepEqual(mistakes, [], 'only the offline check rejects this');
    return response;
  },
});
