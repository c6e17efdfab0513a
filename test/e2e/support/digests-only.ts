/** A namespace that admits only images with a digest, as stock policies of Kyverno and Gatekeeper demand. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { busyboxImage, etcdImageName } from '../../tools/cluster/images.ts';
import { nodeNames } from '../../tools/cluster/layout.ts';
import { addDigestName } from '../../tools/cluster/node.ts';
import { eventually } from './eventually.ts';
import { expectRejection, restrictedContainer, restrictedPod, type TestNamespace } from './namespace.ts';
import { applyPolicy } from './policy.ts';

const LABEL = 'example.org/digests-only';

const digestOf = async (image: string): Promise<string> => {
  const [digest = '', ...others] = new Set(await Promise.all(nodeNames.map((node) => addDigestName(node, image))));
  assert.deepEqual(others, [], `all nodes have the same ${image}`);
  return digest;
};

/** A release names the operator's image by its digest, but an installation from a checkout does not. */
const pinOperator = async ({ cluster }: TestNamespace, t: TestContext): Promise<void> => {
  const kubectl = (...args: string[]) => cluster.kubectl(['-n', systemNamespace, ...args], { timeoutMs: 310_000 });
  const deployment = `deployment/${runtimeName}`;
  const use = async (reference: string): Promise<void> => {
    await kubectl('set', 'image', deployment, `*=${reference}`);
    await kubectl('rollout', 'status', deployment, '--timeout=5m');
  };
  const image = await kubectl('get', deployment, '-o', 'jsonpath={.spec.template.spec.containers[0].image}');
  t.after(() => use(image));
  await use(`${image}@${await digestOf(image)}`);
};

const admissionPolicy = (name: string) => {
  const common = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name } };
  const resources = ['pods', 'pods/ephemeralcontainers'];
  const spec = {
    matchConstraints: {
      namespaceSelector: { matchLabels: { [LABEL]: name } },
      resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE', 'UPDATE'], resources }],
    },
    validations: ['containers', 'initContainers', 'ephemeralContainers'].map((list) => ({
      expression: `object.spec.?${list}.orValue([]).all(container, container.image.contains('@sha256:'))`,
      message: 'every image needs a digest',
    })),
  };
  return [
    { ...common, kind: 'ValidatingAdmissionPolicy', spec },
    { ...common, kind: 'ValidatingAdmissionPolicyBinding', spec: { policyName: name, validationActions: ['Deny'] } },
  ];
};

/**
 * Also applies the EtcdPolicy of docs/guides/configuring-etcd.md that supplies etcd's digest. Both select by a label,
 * which a drill copies to its own namespace.
 */
export const admitOnlyDigests = async (ns: TestNamespace, t: TestContext, version: string): Promise<void> => {
  const name = ns.namespace;
  await pinOperator(ns, t);
  await ns.kubectl(['label', 'namespace', name, `${LABEL}=${name}`]);
  const kinds = 'validatingadmissionpolicybinding,validatingadmissionpolicy,etcdpolicy';
  t.after(() => ns.kubectl(['delete', kinds, name, '--ignore-not-found']));
  await ns.apply(...admissionPolicy(name));
  await applyPolicy(ns, {
    match: { namespaces: { matchLabels: { [LABEL]: name } } },
    defaults: { image: { digests: { [`v${version}`]: await digestOf(etcdImageName(version)) } } },
    limits: { imageRepositories: [], imageTagSuffixes: [], imageDigests: [] },
  });
  const spec = {
    securityContext: restrictedPod,
    containers: [{ name: 'main', image: busyboxImage, securityContext: restrictedContainer }],
  };
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'probe' }, spec });
  await eventually('an image without a digest is refused', async () =>
    assert.match(
      await expectRejection(ns.kubectl(['create', '--dry-run=server', '-f', '-'], { input })),
      /needs a digest/,
    ),
  );
};
