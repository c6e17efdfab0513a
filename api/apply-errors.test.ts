import assert from 'node:assert/strict';
import { it } from 'node:test';
import { applyError } from './apply-errors.ts';

it("leaves Crossplane's remark about its permissions out of the cause", () => {
  const cause =
    'failed to create typed patch object (a/db-client; /v1, Kind=Service): .spec.typo: field not declared in schema';
  const remark =
    'system:serviceaccount:crossplane-system:crossplane is not allowed to [get, patch] resource services/status/v1 in namespace a';
  const message = `cannot compose resources: [cannot apply composed resource "client-service": ${cause}, ${remark}]`;
  assert.deepEqual(applyError({ status: 'False', message }), { key: 'client-service', cause, isRefusal: true });
});
