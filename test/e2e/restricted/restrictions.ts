/** Shows that each restriction of the profile is in effect, with Pods that the operator did not create. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { Container, Pod, PodSpec } from 'kubernetes-types/core/v1.js';
import { LABELS } from '../../../api/names.ts';
import { s3 } from '../../tools/cluster/addons.ts';
import { dnsAddress, isIPv6 } from '../../tools/cluster/layout.ts';
import { operatorPods } from '../../tools/cluster/restricted/operator.ts';
import { compliantPod } from '../../tools/cluster/restricted/profile.ts';
import { idRange, poolNodes, sidecarName } from '../../tools/cluster/restricted/settings.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { allKinds, expectRejection, type TestNamespace } from '../support/namespace.ts';

const SLOW_WAIT = { deadlineMs: 120_000 };

/** A Pod that differs from a compliant one only in these fields. */
const podWith = (name: string, spec: Partial<PodSpec>, container: Partial<Container> = {}): Pod => {
  const pod = compliantPod(name);
  const containers = pod.spec.containers.map((own) => ({ ...own, ...container }));
  return { ...pod, spec: { ...pod.spec, containers, ...spec } };
};

export const checkRestrictions = async (ns: TestNamespace, t: TestContext): Promise<void> => {
  const rejection = (spec: Partial<PodSpec>, container?: Partial<Container>): Promise<string> =>
    expectRejection(ns.kube.dryRunCreate(allKinds.pods, podWith('rejected', spec, container)));
  const waitForStatus = (name: string, pattern: RegExp): Promise<Pod> =>
    eventually(
      `the status of Pod ${name} matches ${pattern}`,
      async () => {
        const pod = (await ns.get(allKinds.pods, name)) ?? notYet('not found');
        const main = pod.status?.containerStatuses?.find((container) => container.name === 'main');
        assert.match(JSON.stringify([pod.status?.conditions, main?.state]), pattern);
        return pod;
      },
      SLOW_WAIT,
    );
  const exec = (script: string): Promise<string> => ns.kubectl(['exec', 'compliant', '--', 'sh', '-c', script]);

  const pods = [
    compliantPod('compliant'),
    podWith('no-login', { imagePullSecrets: [] }),
    podWith('no-toleration', { tolerations: [] }),
    podWith('outside-pool', { nodeSelector: { 'kubernetes.io/hostname': 'n1' } }),
    podWith('exits', { restartPolicy: 'Never' }, { command: ['true'] }),
  ];
  await ns.apply(...pods);

  await t.test('the quota rejects a container without a CPU limit', async () => {
    const resources = { limits: { memory: '64Mi' } };
    assert.match(await rejection({}, { resources }), /failed quota: limits: must specify limits\.cpu/);
  });

  await t.test('the LimitRange rejects requests that are too small and limits that are too large', async () => {
    const message = await rejection(
      {},
      { resources: { requests: { cpu: '1m' }, limits: { cpu: '1', memory: '5Gi' } } },
    );
    assert.match(message, /minimum cpu usage per Container/);
    assert.match(message, /maximum memory usage per Pod/);
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '512Mi' } } };
    const volume = { metadata: { name: 'rejected', namespace: ns.namespace }, spec };
    assert.match(
      await expectRejection(ns.kube.dryRunCreate(allKinds.persistentvolumeclaims, volume)),
      /minimum storage usage per PersistentVolumeClaim/,
    );
  });

  await t.test('Pod Security rejects a container without a security context', async () => {
    assert.match(await rejection({}, { securityContext: {} }), /violates PodSecurity "restricted/);
  });

  await t.test('user and group IDs outside the range are rejected, and missing ones are assigned', async () => {
    const securityContext = { ...compliantPod('rejected').spec.securityContext, runAsUser: 65_532, fsGroup: 65_532 };
    assert.match(await rejection({ securityContext }), /runAsUser 65532, fsGroup 65532: must be in the range/);
    await waitForStatus('compliant', /"running":/);
    assert.equal(await exec('id -u; id -G'), `${idRange.first}\n0 ${idRange.first}\n`);
  });

  await t.test('the controller and the function run with assigned IDs', async () => {
    const users = (await operatorPods()).map(({ spec }) => spec?.containers[0]?.securityContext?.runAsUser);
    assert.deepEqual(new Set(users), new Set([idRange.first]));
  });

  await t.test('the sidecar is listed first, and keeps a Pod running after its own container has exited', async () => {
    const { status } = await waitForStatus('exits', /"reason":"Completed"/);
    assert.equal(status?.phase, 'Running');
    assert.equal(status.containerStatuses?.[0]?.name, sidecarName);
  });

  await t.test('a Pod needs the toleration, and the affinity excludes a node', async () => {
    await waitForStatus('no-toleration', /3 node\(s\) had untolerated taint/);
    await waitForStatus('outside-pool', /3 node\(s\) didn't match Pod's node affinity/);
    const node = (await ns.get(allKinds.pods, 'compliant'))?.spec?.nodeName;
    assert.ok(
      poolNodes.some((name) => name === node),
      `the compliant Pod runs on ${node}`,
    );
  });

  await t.test('an image cannot be pulled without the pull Secret', async () => {
    await waitForStatus('no-login', /401 Unauthorized|no basic auth credentials/);
  });

  await t.test("the Pods' name server denies a name that the cluster's CoreDNS already resolves", async () => {
    let attempt = 0;
    // Each attempt uses a new name, because the cache entry could expire during an attempt on a busy machine.
    await eventually(
      'a cached NXDOMAIN outlives the creation of a Service',
      async () => {
        const name = `late-${attempt++}`;
        const lookUp = (server = ''): Promise<string> =>
          exec(`nslookup -type=${isIPv6 ? 'aaaa' : 'a'} ${name}.${ns.namespace}.svc.cluster.local ${server} || true`);
        assert.match(await lookUp(), /NXDOMAIN/);
        await ns.kubectl(['create', 'service', 'clusterip', name, '--tcp=80']);
        await eventually('CoreDNS resolves the name', async () => assert.match(await lookUp(dnsAddress), /^Name:/m));
        assert.match(await lookUp(), /NXDOMAIN/);
      },
      SLOW_WAIT,
    );
  });

  await t.test('only a Pod with the label of helper Pods reaches the store', async () => {
    const address = await ns.kubectl(['-n', 's3', 'get', 'service', 's3', '-o', 'jsonpath={.spec.clusterIP}']);
    const connect = (): Promise<string> => exec(`nc -w 2 ${address} ${new URL(s3.endpoint).port} -e true`);
    await eventually('the connection is rejected', () => expectRejection(connect()));
    await ns.kubectl(['label', 'pod', 'compliant', `${LABELS.helper}=true`]);
    await eventually('the connection is accepted', connect);
  });

  await t.test('changing the owners of an object requires permission to delete it', async () => {
    await ns.kubectl(['create', 'role', 'patcher', '--verb=get,patch', '--resource=pods']);
    await ns.kubectl(['create', 'rolebinding', 'patcher', '--role=patcher', '--user=patcher']);
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: crypto.randomUUID() }];
    const patch = ['patch', 'pod', 'compliant', '-p', JSON.stringify({ metadata: { ownerReferences } })];
    await eventually('the patch is rejected for its owner reference', async () => {
      const message = await expectRejection(ns.kubectl([...patch, '--as=patcher', '--dry-run=server']));
      assert.match(message, /cannot set an ownerRef on a resource you can't delete/);
    });
  });

  await ns.kubectl(['delete', 'pods', '--all']);
};
