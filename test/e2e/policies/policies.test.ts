/** EtcdPolicies on the real cluster, applied as a GitOps tool would. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { API_VERSION, LABELS } from '../../../api/names.ts';
import { type KubeObject, resources } from '../../../runtime/ports/kube.ts';
import { ensureBucket } from '../support/bucket.ts';
import { condition, etcdCluster, getCluster, podsOf, ready, uidsOf, VERSION } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { issuers } from '../support/issuers.ts';
import { allKinds, expectRejection, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { applyPolicy } from '../support/policy.ts';

const withPolicies =
  (body: (ns: TestNamespace) => Promise<void>) =>
  async (ns: TestNamespace): Promise<void> => {
    try {
      await body(ns);
    } finally {
      await ns.kubectl(['delete', 'etcdpolicy', ns.namespace, '--ignore-not-found']);
    }
  };

const policyStatus = async (ns: TestNamespace) => (await getCluster(ns, 'demo')).status?.policy;

test(
  'a minimal EtcdCluster gets TLS, an image and tested backups from a policy, and its own spec is not modified',
  inNamespace(
    'bank',
    withPolicies(async (ns) => {
      const bucket = await ensureBucket(ns.cluster, ns.namespace);
      await ns.apply(...issuers('etcd-ca'), bucket.secret('s3') as KubeObject);
      const issuerRef = { name: 'etcd-ca' };
      const certManager = { serverIssuerRef: issuerRef, operatorClientIssuerRef: issuerRef };
      await applyPolicy(ns, {
        defaults: {
          tls: { client: { certManager }, peer: { certManager: { issuerRef } } },
          image: { repository: 'quay.io/coreos/etcd' },
          backup: { schedule: '0 * * * *', proof: { every: 1 }, destination: { s3: bucket.location } },
        },
        limits: { required: ['tls.client', 'tls.peer'], replicas: [1, 3] },
      });
      const spec: EtcdClusterSpec = { version: VERSION, replicas: 1 };
      await ns.apply({
        apiVersion: API_VERSION,
        kind: 'EtcdCluster',
        metadata: { name: 'demo' },
        spec,
      } as KubeObject);
      const { status, spec: stored } = await ready(ns, 'demo');
      assert.equal(stored.tls, undefined);
      assert.equal(status?.policy?.given?.['tls.peer'], ns.namespace);
      const endpoints = (await ns.get(allKinds.configmaps, status?.connection?.configMapName ?? ''))?.data?.endpoints;
      assert.match(endpoints ?? '', /^https:/);
      await eventually(
        'a backup has passed its restore test',
        async () => {
          const { backups } = (await getCluster(ns, 'demo')).status ?? {};
          if (backups?.lastProofResult !== 'Passed') notYet(JSON.stringify(backups));
        },
        { deadlineMs: 120_000 },
      );
    }),
  ),
);

test(
  'a changed default restarts no member, with existing: Change it restarts one at a time, and a new limit stops no cluster',
  inNamespace(
    'saas',
    withPolicies(async (ns) => {
      const memory = (limit: string) => ({ defaults: { resources: { limits: { memory: limit } } } });
      await applyPolicy(ns, memory('500Mi'));
      await ns.apply(etcdCluster('demo', { resources: {} }));
      await ready(ns, 'demo');
      const before = uidsOf(await podsOf(ns, 'demo'));

      await applyPolicy(ns, memory('501Mi'));
      await eventually('the EtcdCluster reports the pending default', async () => {
        const waiting = (await policyStatus(ns))?.waiting;
        if (waiting?.[ns.namespace] !== 'resources.limits.memory') notYet(JSON.stringify(waiting));
      });
      await ready(ns, 'demo');
      assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), before);

      await applyPolicy(ns, { ...memory('501Mi'), existing: 'Change' });
      await eventually(
        'every member has the new default',
        async () => {
          const pods = await podsOf(ns, 'demo');
          const serving = pods.filter(({ status }) =>
            status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True'),
          );
          assert.ok(serving.length >= 2, 'one member at a time');
          const changed = serving.filter(({ spec }) => spec?.containers[0]?.resources?.limits?.memory === '501Mi');
          if (changed.length < 3) notYet(`${changed.length} of 3 members have it`);
        },
        { deadlineMs: 120_000 },
      );

      await applyPolicy(ns, { ...memory('501Mi'), limits: { replicas: [0, 1] } });
      const violated = await condition(() => getCluster(ns, 'demo'), 'PolicyCompliant', { reason: 'PolicyViolated' });
      assert.match(violated.message ?? '', /spec\.replicas 3 \(allowed: 0, 1\)/);
      assert.match(
        await expectRejection(ns.kubectl(['scale', 'etcdcluster', 'demo', '--replicas=5'])),
        /spec\.replicas 5 \(allowed/,
      );
      assert.match(await expectRejection(ns.apply(etcdCluster('another'))), /spec\.replicas 3 \(allowed/);
      assert.equal((await ready(ns, 'demo')).status?.members, '3/3');
    }),
  ),
);

test(
  'a new cluster that a policy rejects gets no objects, and starts when its spec or the policy is corrected',
  inNamespace(
    'refused',
    withPolicies(async (ns) => {
      const names = ['by-spec', 'by-policy'];
      const defaults = { resources: { limits: { memory: '500Mi' } } };
      const assertRefused = async (name: string, reason: 'PolicyRefused' | 'PolicyBroken'): Promise<void> => {
        const accepted = await condition(() => getCluster(ns, name), 'Accepted', { reason });
        assert.equal(accepted.status, 'False');
        const kinds = 'etcdquorums,etcdmembers,services,configmaps,pods,persistentvolumeclaims';
        assert.equal((await ns.kubectl(['get', kinds, '-l', `${LABELS.cluster}=${name}`, '-o', 'name'])).trim(), '');
      };
      const assertStarts = async (name: string): Promise<void> => {
        const first = await eventually(
          'the first member exists',
          async () => (await ns.get(resources.etcdmembers, `${name}-0`)) ?? notYet('no EtcdMember'),
        );
        assert.equal(first.spec.template.spec.containers[0]?.resources?.limits?.memory, '500Mi');
        await ready(ns, name);
      };

      // The API server cannot check `required`, so only the function prevents these specs from getting members.
      const limits = { required: ['nodeSelector'] };
      await applyPolicy(ns, { defaults, limits });
      await ns.apply(...names.map((name) => etcdCluster(name, { replicas: 1, resources: {} })));
      for (const name of names) await assertRefused(name, 'PolicyRefused');

      const nodeSelector = { 'kubernetes.io/os': 'linux' };
      await ns.apply(etcdCluster('by-spec', { replicas: 1, resources: {}, nodeSelector }));
      await assertStarts('by-spec');
      const running = uidsOf(await podsOf(ns, 'by-spec'));
      await assertRefused('by-policy', 'PolicyRefused');

      const corrected = { defaults: { ...defaults, nodeSelector }, limits };
      const operations = [{ op: 'remove' as const, path: '/spec/nothing' }];
      await applyPolicy(ns, { ...corrected, patches: [{ target: 'Service', operations }] });
      await assertRefused('by-policy', 'PolicyBroken');

      await applyPolicy(ns, corrected);
      await assertStarts('by-policy');
      assert.deepEqual(uidsOf(await podsOf(ns, 'by-spec')), running);
    }),
  ),
);
