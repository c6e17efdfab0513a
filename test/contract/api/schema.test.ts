import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { MAX_CLUSTER_NAME_LENGTH } from '../../../api/names.ts';
import type { Schema } from '../../../kubectl/validate/kinds.ts';
import { CROSSPLANE_CONDITIONS, CROSSPLANE_SPEC, kinds, listFields } from '../../../scripts/schema.ts';
import { convertXrd } from './definitions.ts';

const root = join(import.meta.dirname, '../../..');
const all = await kinds(root);

const known = new Set([
  'type',
  'format',
  'description',
  'default',
  'enum',
  'pattern',
  'minimum',
  'maximum',
  'minLength',
  'maxLength',
  'minItems',
  'maxItems',
  'minProperties',
  'maxProperties',
  'required',
  'properties',
  'additionalProperties',
  'items',
  'x-kubernetes-int-or-string',
  'x-kubernetes-preserve-unknown-fields',
  'x-kubernetes-list-type',
  'x-kubernetes-list-map-keys',
  'x-kubernetes-map-type',
  'x-kubernetes-validations',
]);

for (const kind of all) {
  describe(kind.kind, () => {
    const fields = listFields(kind.schema).filter(({ path }) => !/^(apiVersion|kind|metadata(\..*)?)$/.test(path));

    it('describes every field, because kubectl explain and the reference show only these descriptions', () => {
      assert.ok(fields.length > 5);
      assert.deepEqual(
        fields.filter(({ path, schema }) => !schema.description && !/(\[\]|\{\})$/.test(path)).map(({ path }) => path),
        [],
      );
    });

    it('ends every description with a full stop, to catch YAML that truncates it at a comma or colon', () => {
      assert.deepEqual(
        fields.filter(({ schema }) => schema.description && !/[.)]$/.test(schema.description)).map(({ path }) => path),
        [],
      );
    });

    it('has no unknown keys, which an unquoted comma in YAML would create', () => {
      const stray = fields.flatMap(({ path, schema }) =>
        Object.keys(schema)
          .filter((key) => !known.has(key))
          .map((key) => `${path}: ${key}`),
      );
      assert.deepEqual(stray, []);
    });

    it('has no validation rules on the status, because a violation would block all status updates', () => {
      const rules = fields.filter(
        ({ path, schema }) => path.startsWith('status') && schema['x-kubernetes-validations'],
      );
      assert.deepEqual(rules, []);
    });

    // EtcdSnapshot and EtcdRestore are exceptions, because their spec is written only once.
    it('does not make the whole spec immutable, because Crossplane and the controller write to it', () => {
      if (kind.kind === 'EtcdSnapshot' || kind.kind === 'EtcdRestore') return;
      const rules = fields.find(({ path }) => path === 'spec')?.schema['x-kubernetes-validations'] ?? [];
      assert.deepEqual(
        rules.filter(({ rule }) => rule.replace(/\s/g, '') === 'self==oldSelf'),
        [],
      );
    });

    it('has columns only for existing fields, because a column with a wrong path is always empty', () => {
      const paths = new Set(listFields(kind.schema).map(({ path }) => path));
      for (const { name, jsonPath } of kind.columns) {
        const path = jsonPath.replace(/^\./, '').replace(/\[(\?\(.*\)|\d+)\]/, '[]');
        // The XRD does not have these conditions. Crossplane adds them to the CRD.
        const added = kind.composite && path.startsWith('status.conditions[]');
        assert.ok(
          paths.has(path) || added || path === 'metadata.creationTimestamp',
          `column ${name} reads ${jsonPath}`,
        );
      }
    });
  });
}

describe('the XRD', () => {
  const etcdCluster = all.find(({ kind }) => kind === 'EtcdCluster');
  assert.ok(etcdCluster);

  it('has exactly the status fields that the functions write', () => {
    assert.deepEqual(Object.keys(etcdCluster.schema.properties?.status?.properties ?? {}).sort(), [
      'addedFields',
      'authEnabled',
      'backups',
      'caChange',
      'certificatesExpireAt',
      'clusterID',
      'connection',
      'database',
      'external',
      'growth',
      'lastHandledReconcileAt',
      'lastRecovery',
      'leader',
      'learners',
      'members',
      'observedGeneration',
      'oldMembers',
      'pendingStorageClass',
      'pendingTLS',
      'phase',
      'policy',
      'readyMembers',
      'recordedSpec',
      'refusedObjects',
      'selector',
      'smallestVolumeSize',
      'specChanges',
      'stalledBy',
      'takenNames',
      'version',
      'voters',
    ]);
  });

  it('has no constraints on the status, because one invalid value would make the API server reject all of it', () => {
    for (const { path, schema } of listFields(etcdCluster.schema.properties?.status ?? {}, 'status')) {
      const allowed = ['type', 'format', 'description', 'properties', 'items', 'additionalProperties'];
      assert.deepEqual(
        Object.keys(schema).filter((key) => !allowed.includes(key)),
        [],
        path,
      );
    }
  });

  it('starts every validation message with the field and follows it with a remedy', () => {
    for (const { path, schema } of listFields(etcdCluster.schema)) {
      for (const { message } of schema['x-kubernetes-validations'] ?? []) {
        assert.match(message ?? '', /^(spec\.|replicas=0 with spec\.).*; /s, path);
      }
    }
  });

  it('does not duplicate the columns that Crossplane adds', () => {
    const added = ['SYNCED', 'READY', 'COMPOSITION', 'COMPOSITIONREVISION', 'AGE'];
    assert.deepEqual(
      etcdCluster.columns.filter(({ name }) => added.includes(name.toUpperCase())),
      [],
    );
  });
});

describe('the CRD that Crossplane generates from the XRD', async () => {
  const etcdCluster = all.find(({ kind }) => kind === 'EtcdCluster');
  const definition = await convertXrd(join(root, 'xrds/etcdcluster.yaml'));
  const served = definition.spec.versions[0]?.schema.openAPIV3Schema;
  assert.ok(etcdCluster && served);
  const parts = (schema: Schema): [Schema, Schema] => [schema.properties?.spec ?? {}, schema.properties?.status ?? {}];
  const [spec, status] = parts(served);

  it('has everything from the XRD, because Crossplane silently drops unknown parts', () => {
    const [writtenSpec, writtenStatus] = parts(etcdCluster.schema);
    const { crossplane: _, ...ownSpec } = spec.properties ?? {};
    const { conditions: __, ...ownStatus } = status.properties ?? {};
    assert.deepEqual({ ...spec, properties: ownSpec }, writtenSpec);
    assert.deepEqual({ ...status, properties: ownStatus }, writtenStatus);
    assert.deepEqual(served['x-kubernetes-validations'], etcdCluster.schema['x-kubernetes-validations']);
    assert.equal(served.properties?.metadata?.properties?.name?.maxLength, MAX_CLUSTER_NAME_LENGTH);
  });

  it("has Crossplane's additional fields as our types describe them", () => {
    const shapes = (schema: Schema): string[] =>
      listFields(schema, 'added').map(({ path, required, schema: { type, format, enum: values } }) =>
        JSON.stringify({ path, required, type, format, values }),
      );
    assert.deepEqual(shapes(spec.properties?.crossplane ?? {}).sort(), shapes(CROSSPLANE_SPEC).sort());
    assert.deepEqual(shapes(status.properties?.conditions ?? {}).sort(), shapes(CROSSPLANE_CONDITIONS).sort());
  });
});
