import assert from 'node:assert/strict';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { root } from '../scripts/release/bundle.ts';
import { functionPackage, release, runtimeImage, runtimeName, systemNamespace } from '../scripts/release/names.ts';

type Manifest = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly labels?: Record<string, string> };
  readonly spec: Record<string, never> & {
    readonly template: {
      readonly spec: {
        readonly securityContext: Record<string, unknown>;
        readonly containers: readonly { readonly image: string; readonly securityContext: Record<string, unknown> }[];
      };
    };
    readonly package: string;
  };
};

type Kustomization = { readonly namespace?: string; readonly resources: readonly string[] };

const read = async (path: string): Promise<unknown[]> =>
  parseAllDocuments(await readFile(path, 'utf8')).map((document) => document.toJS() as unknown);

/** All manifests that a kustomization includes, resolved like `kubectl kustomize` but without its transformations. */
const collectManifests = async (directory: string): Promise<Manifest[]> => {
  const found: Manifest[] = [];
  const kustomization = await Promise.any(
    ['kustomization.yaml', 'kustomization.yml'].map(async (name) => (await read(join(directory, name)))[0]),
  );
  for (const resource of (kustomization as Kustomization).resources) {
    const path = join(directory, resource);
    if ((await stat(path)).isDirectory()) found.push(...(await collectManifests(path)));
    else found.push(...((await read(path)) as Manifest[]));
  }
  return found;
};

const all = await collectManifests(join(root, 'deploy'));

const findOne = (kind: string, name: string): Manifest => {
  const found = all.filter((object) => object.kind === kind && object.metadata.name === name);
  assert.equal(found.length, 1, `${kind} ${name} is applied once`);
  return found[0] as Manifest;
};

test("the manifests reference this release's images, because users apply them unmodified", () => {
  const [container] = findOne('Deployment', runtimeName).spec.template.spec.containers;
  assert.equal(container?.image, `${runtimeImage}:${release}`);
  assert.equal(findOne('Function', 'function-etcd').spec.package, `${functionPackage}:${release}`);
});

test('one kustomization installs everything that an EtcdCluster needs', () => {
  for (const [kind, name] of [
    ['Namespace', systemNamespace],
    ['CustomResourceDefinition', 'etcddefragpolicies.etcd-operator.cozystack.io'],
    ['CustomResourceDefinition', 'etcddefrags.etcd-operator.cozystack.io'],
    ['CustomResourceDefinition', 'etcdmembers.etcd-operator.cozystack.io'],
    ['CustomResourceDefinition', 'etcdquorums.etcd-operator.cozystack.io'],
    ['CustomResourceDefinition', 'etcdrestores.etcd-operator.cozystack.io'],
    ['CustomResourceDefinition', 'etcdsnapshots.etcd-operator.cozystack.io'],
    ['CustomResourceDefinition', 'etcdsnapshotschedules.etcd-operator.cozystack.io'],
    ['CustomResourceDefinition', 'etcdusers.etcd-operator.cozystack.io'],
    ['CompositeResourceDefinition', 'etcdclusters.etcd-operator.cozystack.io'],
    ['Composition', 'etcd-operator'],
    ['DeploymentRuntimeConfig', 'function-etcd'],
    ['ServiceAccount', runtimeName],
    ['ValidatingAdmissionPolicy', 'etcd-operator-foreign-members'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-foreign-members'],
    ['ValidatingAdmissionPolicy', 'etcd-operator-takeover'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-takeover'],
    ['ValidatingAdmissionPolicy', 'etcd-operator-protection'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-protection'],
    ['ValidatingAdmissionPolicy', 'etcd-operator-definitions'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-definitions'],
    ['ValidatingAdmissionPolicy', 'etcd-operator-no-way-back'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-no-way-back'],
    ['ValidatingAdmissionPolicy', 'etcd-operator-last-snapshot'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-last-snapshot'],
    ['ValidatingAdmissionPolicy', 'etcd-operator-runtime-secrets'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-runtime-secrets'],
    ['ValidatingAdmissionPolicy', 'etcd-operator-unrelated-secrets'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-unrelated-secrets'],
    ['ValidatingAdmissionPolicy', 'etcd-operator-runtime-certificates'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-runtime-certificates'],
    ['ValidatingAdmissionPolicy', 'etcd-operator-runtime-claims'],
    ['ValidatingAdmissionPolicyBinding', 'etcd-operator-runtime-claims'],
  ] as const) {
    findOne(kind, name);
  }
});

test('the controller meets the restricted Pod Security Standard that its namespace enforces', () => {
  assert.equal(
    findOne('Namespace', systemNamespace).metadata.labels?.['pod-security.kubernetes.io/enforce'],
    'restricted',
  );
  const { securityContext, containers } = findOne('Deployment', runtimeName).spec.template.spec;
  assert.equal(securityContext.runAsNonRoot, true);
  assert.deepEqual(securityContext.seccompProfile, { type: 'RuntimeDefault' });
  assert.deepEqual(
    containers.map((container) => container.securityContext),
    [{ allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } }],
  );
});
