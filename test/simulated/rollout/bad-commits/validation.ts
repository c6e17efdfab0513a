/**
 * Validates an update of an EtcdCluster with the schema and the CEL rules of its XRD, which the fake API server lacks.
 * test/contract/api/bad-commits.test.ts checks that a real API server comes to the same result for each commit.
 */
import { API_VERSION } from '../../../../api/names.ts';
import type { Schema } from '../../../../kubectl/validate/kinds.ts';
import { nodesOf, ruleMistakes } from '../../../../kubectl/validate/rules.ts';
import { type Json, ownSchemas, pruneAndDefault, validationErrors } from '../../../tools/fakes/fake-kube-schema.ts';

/** The fake API server skips the patterns of quantities. */
const wrongFormats = (of: Schema, object: Json): string[] =>
  [...nodesOf(of, object)]
    .filter(({ schema: { pattern = '' }, value }) => typeof value === 'string' && !new RegExp(pattern).test(value))
    .map(({ path }) => `${path.join('.')} has the wrong format`);

const schema = ownSchemas().get(`${API_VERSION}/etcdclusters`) ?? {};

/** Why the API server rejects this spec for the stored cluster. Empty if it accepts it. */
export const refusalOf = (stored: object | undefined, spec: object): string => {
  const updated = pruneAndDefault(schema, { ...stored, spec } as Json);
  const errors = [...validationErrors(schema, updated), ...wrongFormats(schema as Schema, updated)];
  if (errors.length > 0) return errors.join('; ');
  return ruleMistakes(schema as Schema, updated, stored)
    .map(({ message }) => message)
    .join('; ');
};
