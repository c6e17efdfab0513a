/** cert-manager is stopped, then uninstalled with its CRDs and all their objects, and then reinstalled. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { certificateSecretName, LABELS } from '../../../api/names.ts';
import { addonWorkloads, applyAddon, waitForWorkloads } from '../../tools/cluster/addons.ts';
import { adminKubectl } from '../../tools/cluster/manifests.ts';
import { condition, etcdCluster, getCluster, membersOf, podsOf, ready, uidsOf } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { issuedBy, issuers } from '../support/issuers.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { readClientTls, secretFingerprint, secureTraffic } from '../support/secure-traffic.ts';

const { cluster } = await connected();
const CERT_MANAGER = 'cert-manager';
const KINDS = ['clusterissuers', 'issuers', 'certificates'].map((plural) => `${plural}.cert-manager.io`).join(',');
const memoryStorage = { medium: 'Memory', size: '256Mi' } as const;

const tls = issuedBy('clients', 'members');

const scaleCertManager = async (replicas: 0 | 1): Promise<void> => {
  await adminKubectl(['-n', CERT_MANAGER, 'scale', 'deployment/cert-manager', `--replicas=${replicas}`]);
  if (replicas === 0) {
    await adminKubectl(['-n', CERT_MANAGER, 'wait', 'pods', '--all', '--for=delete', '--timeout=120s']);
  } else await waitForWorkloads(addonWorkloads['cert-manager']);
};

type Stored = {
  metadata: { namespace?: string; name: string; labels?: object; annotations?: object; ownerReferences?: unknown };
};

/** All user-created cert-manager objects. Crossplane recreates those that belong to our clusters. */
const userCreatedObjects = async (): Promise<string> => {
  const { items } = JSON.parse(await adminKubectl(['get', KINDS, '-A', '-o', 'json'])) as { items: Stored[] };
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'List',
    items: items
      .filter(({ metadata }) => metadata.ownerReferences === undefined)
      .map(({ metadata: { namespace, name, labels, annotations }, ...rest }) => ({
        ...rest,
        status: undefined,
        metadata: { namespace, name, labels, annotations },
      })),
  });
};

const uninstall = async (): Promise<void> => {
  await scaleCertManager(0);
  const definitions = (await adminKubectl(['get', 'customresourcedefinitions', '-o', 'name']))
    .split('\n')
    .filter((name) => name.endsWith('cert-manager.io'));
  await adminKubectl(['delete', ...definitions, '--timeout=120s']);
};

const reinstall = async (userObjects: string): Promise<void> => {
  await applyAddon('cert-manager');
  await scaleCertManager(1);
  // Other tests may have deleted their namespaces in the meantime. kubectl still applies the remaining objects.
  await adminKubectl(['apply', '-f', '-'], userObjects).catch((error: unknown) => {
    if (!/NotFound|not found|being terminated/.test(String(error))) throw error;
  });
};

const certificatesIn = async (ns: TestNamespace): Promise<string[]> => {
  const secrets = await ns.list(allKinds.secrets, `${LABELS.cluster}=runs,${LABELS.certificate}`);
  return secrets.map((secret) => `${secret.metadata.name} ${secretFingerprint(secret)}`).toSorted();
};

const identity = async (ns: TestNamespace): Promise<object> => ({
  members: (await membersOf(ns, 'runs')).map(({ status }) => status?.memberID).toSorted(),
  pods: uidsOf(await podsOf(ns, 'runs')),
});

const assertWaiting = async (
  ns: TestNamespace,
  name: string,
  reason: 'CertificateNotIssued' | 'CertManagerNotInstalled',
) => {
  const expected = { status: 'False', reason, pattern: /cert-manager/ } as const;
  // If a CRD is deleted while Crossplane is requesting its objects, the request hangs for two minutes.
  await condition(() => getCluster(ns, name), 'CertificatesValid', expected, { deadlineMs: 300_000 });
  assert.deepEqual(await podsOf(ns, name), [], `no Pod of ${name} starts without certificates`);
};

describe('without cert-manager', { skip: !cluster.local && 'needs the local cluster' }, () => {
  test(
    'running clusters serve and scale up, and new ones report that they are waiting and bootstrap once it is back',
    inNamespace('no-cm', async (ns, t) => {
      await ns.apply(...issuers('clients'), ...issuers('members'));
      await ns.apply(etcdCluster('runs', { tls }));
      await ready(ns, 'runs', { deadlineMs: 300_000 });
      const [before, issued] = [await identity(ns), await certificatesIn(ns)];
      assert.equal(issued.length, 4);
      const consumer = certificateSecretName('runs', 'consumer');
      const transports = async () => [await readClientTls(ns, 'runs', consumer)];
      await using fresh = await secureTraffic(ns, 'runs', { transports, everyMs: 500, fresh: true, prefix: 'fresh' });
      const userObjects = await userCreatedObjects();
      const one = { replicas: 1, storage: memoryStorage, tls };
      try {
        await scaleCertManager(0);
        await ns.apply(etcdCluster('stopped', one));
        await assertWaiting(ns, 'stopped', 'CertificateNotIssued');
        await scaleCertManager(1);
        await ready(ns, 'stopped', { deadlineMs: 300_000 });

        await uninstall();
        await ns.apply(etcdCluster('uninstalled', one));
        await Promise.all([
          assertWaiting(ns, 'uninstalled', 'CertManagerNotInstalled'),
          condition(
            () => getCluster(ns, 'runs'),
            'CertificatesValid',
            { status: 'False', reason: 'CertManagerNotInstalled' },
            { deadlineMs: 300_000 },
          ),
        ]);
        assert.deepEqual(await certificatesIn(ns), issued, 'the Secrets are kept');
        assert.deepEqual(await identity(ns), before, 'nothing restarts');
        await ns.kubectl(['scale', 'etcdcluster/runs', '--replicas=4']);
        await eventually(
          'a member is added using the existing certificates',
          async () => {
            const { status } = await getCluster(ns, 'runs');
            if (status?.voters !== 4) notYet(`there are ${status?.voters} voters`);
          },
          { deadlineMs: 300_000 },
        );
      } finally {
        await reinstall(userObjects);
      }
      const began = performance.now();
      await ready(ns, 'uninstalled', { deadlineMs: 300_000 });
      await ready(ns, 'runs', { deadlineMs: 300_000 });
      t.diagnostic(`ready ${Math.round((performance.now() - began) / 1_000)} s after cert-manager was back`);
      await condition(() => getCluster(ns, 'runs'), 'CertificatesValid', { status: 'True' }, { deadlineMs: 60_000 });
      assert.deepEqual(await certificatesIn(ns), issued, 'cert-manager does not reissue existing certificates');
      const { failed, lost, acknowledged, lastError } = await fresh.stop();
      t.diagnostic(`${acknowledged} requests, each with a new handshake`);
      assert.deepEqual({ failed, lost }, { failed: 0, lost: [] }, lastError);
    }),
  );
});
