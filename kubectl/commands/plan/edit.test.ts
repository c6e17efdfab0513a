import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { applyMergePatch } from '../../util/merge-patch.ts';
import { classifyDryRunError, findFieldManager, parseAssignments } from './edit.ts';

describe('field=value arguments', () => {
  it('become one merge patch, in which null removes a field', () => {
    const args = [
      'replicas=5',
      'version=3.6.17',
      'storage.size=20Gi',
      'storage.storageClassName=null',
      'auth.enabled=true',
    ];
    const patch = {
      ...{ replicas: 5, version: '3.6.17', auth: { enabled: true } },
      storage: { size: '20Gi', storageClassName: null },
    };
    assert.deepEqual(parseAssignments(args), { patch });
    const before = { version: '3.6.16', storage: { size: '1Gi', storageClassName: 'fast', medium: '' } };
    assert.deepEqual(applyMergePatch(before, patch), {
      ...{ version: '3.6.17', replicas: 5, auth: { enabled: true } },
      storage: { size: '20Gi', medium: '' },
    });
  });

  it('need a field and a value', () => {
    for (const wrong of ['replicas', '=5', 'replicas=', 'a b=1', '.replicas=5']) {
      assert.deepEqual(parseAssignments(['version=3.6.17', wrong]), { wrong });
    }
  });
});

describe('the field manager of a dry run', () => {
  const managed = (manager: string, operation: string, fields: object): EtcdCluster =>
    ({
      metadata: { managedFields: [{ manager, operation, fieldsV1: { 'f:spec': fields } }] },
    }) as unknown as EtcdCluster;

  it('is that of the tool that uses server-side apply', () => {
    assert.equal(
      findFieldManager(managed('kustomize-controller', 'Apply', { 'f:version': {} })),
      'kustomize-controller',
    );
  });

  it('is undefined for client-side apply, for Crossplane and for a new EtcdCluster', () => {
    assert.equal(findFieldManager(managed('kubectl-client-side-apply', 'Update', { 'f:version': {} })), undefined);
    assert.equal(
      findFieldManager(managed('apiextensions.crossplane.io/composite', 'Apply', { 'f:crossplane': {} })),
      undefined,
    );
    assert.equal(findFieldManager(undefined), undefined);
  });
});

describe('a kubectl error', () => {
  const PATCH =
    'Error from server (BadRequest): error when applying patch:\n{"spec":{"replica":5}}\nto:\nName: "demo"\nfor: "STDIN": ';

  it('is parsed as a rejection, without the text before the cause', () => {
    for (const [text, message] of [
      [
        'Warning: resource etcdclusters/demo is missing the annotation\nThe EtcdCluster "demo" is invalid: \n* spec.replicas: too many\n* spec.version: no version\n',
        'The EtcdCluster "demo" is invalid: spec.replicas: too many; spec.version: no version',
      ],
      [
        `${PATCH}error when patching "STDIN": EtcdCluster is invalid: patch: Invalid value: "{}": strict decoding error: unknown field "spec.replica"`,
        'unknown field "spec.replica"',
      ],
      [
        `The etcdclusters "demo" is invalid: : ValidatingAdmissionPolicy 'x' with binding 'x' denied request: EtcdPolicy small does not allow: replicas 5`,
        'EtcdPolicy small does not allow: replicas 5',
      ],
    ] as const) {
      assert.deepEqual(classifyDryRunError(text), { is: 'refusal', message });
    }
  });

  it('is recognized as a missing permission or a connection failure', () => {
    const forbidden =
      'Error from server (Forbidden): etcdclusters.etcd-operator.cozystack.io "demo" is forbidden: User "eve" cannot patch resource "etcdclusters" in API group "etcd-operator.cozystack.io" in the namespace "a"';
    assert.deepEqual(classifyDryRunError(forbidden), { is: 'forbidden', verb: 'patch' });
    const message = 'Unable to connect to the server: EOF';
    assert.deepEqual(classifyDryRunError(`${message}\n`), { is: 'failure', message });
  });
});
