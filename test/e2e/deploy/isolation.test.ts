/**
 * Simulates a tenant who tries to obtain other tenants' permissions or data, or a node, in the ways listed in
 * docs/guides/security.md. The tenant has only the role etcd-operator-tenant in one namespace. Malicious members are
 * covered by hostile-members.test.ts.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { parse } from 'yaml';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import type { KubeObject, Stored } from '../../../runtime/ports/kube.ts';
import { createTenant } from '../support/account.ts';
import { condition, etcdCluster, getCluster, getMember, ready } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { allKinds, expectRejection, inNamespace } from '../support/namespace.ts';
import { authSpec, rootSecret } from '../support/secured-cluster.ts';

const one = (spec: Partial<EtcdCluster['spec']> = {}): EtcdCluster => etcdCluster('demo', { replicas: 1, ...spec });

const privileged = {
  metadata: {},
  spec: { hostPID: true, containers: [{ name: 'etcd', image: 'x', securityContext: { privileged: true } }] },
};

test(
  "a tenant cannot run its own Pod, forge a status, select an older revision, or use another's identity",
  inNamespace('tenant', async (ns) => {
    const tenant = await createTenant(ns);
    await tenant.apply(one());
    await ready(ns, 'demo');
    // The volume does not exist, so a new cluster would wait for it.
    await tenant.apply(one({ backup: { destination: { pvc: { claimName: 'backups' } } } }));
    await ns.kubectl(['wait', 'etcdsnapshotschedule/demo', '--for=create', '--timeout=60s'], { timeoutMs: 70_000 });
    const member = await getMember(ns, 'demo-0');
    const attempts: readonly (readonly [string, readonly string[], RegExp, string?])[] = [
      ['run a Pod', ['run', 'mine', '--image=x'], /cannot create resource "pods"/],
      ['read Secrets', ['get', 'secrets'], /cannot list resource "secrets"/],
      [
        'patch the Pod of a member through its EtcdMember',
        ['patch', 'etcdmember', 'demo-0', '--type=merge', '-p', JSON.stringify({ spec: { template: privileged } })],
        /only Crossplane writes this spec/,
      ],
      ...['finalizers', 'ownerReferences'].map(
        (field) =>
          [
            `remove the ${field} of an EtcdMember`,
            ['patch', 'etcdmember', 'demo-0', '--type=merge', '-p', JSON.stringify({ metadata: { [field]: null } })],
            /the finalizers and owners of this object/,
          ] as const,
      ),
      [
        'create an EtcdMember',
        ['create', '-f', '-'],
        /cannot create resource "etcdmembers"/,
        JSON.stringify({ apiVersion: API_VERSION, kind: 'EtcdMember', metadata: { name: 'x-0' }, spec: member.spec }),
      ],
      [
        'forge the status of its EtcdCluster',
        ['patch', 'etcdcluster', 'demo', '--subresource=status', '--type=merge', '-p', '{"status":{"clusterID":"a"}}'],
        /cannot (get|patch) resource "etcdclusters\/status"/,
      ],
      [
        'select a Composition revision without limits',
        [
          ...['patch', 'etcdcluster', 'demo', '--type=merge', '-p'],
          '{"spec":{"crossplane":{"compositionUpdatePolicy":"Manual","compositionRevisionRef":{"name":"old"}}}}',
        ],
        /remove spec\.crossplane/,
      ],
      [
        'keep policies away by pausing Crossplane',
        ['annotate', 'etcdcluster', 'demo', 'crossplane.io/paused=true'],
        /keeps policies from this cluster/,
      ],
      [
        'keep policies away with a reference that Crossplane cannot follow',
        [
          ...['patch', 'etcdcluster', 'demo', '--type=json', '-p'],
          '[{"op":"add","path":"/spec/crossplane/resourceRefs/-","value":{"apiVersion":"v1","kind":"Secret","name":"x"}}]',
        ],
        /only Crossplane adds to spec\.crossplane\.resourceRefs/,
      ],
      [
        'suspend the generated schedule',
        ['patch', 'etcdsnapshotschedule', 'demo', '--type=merge', '-p', '{"spec":{"suspend":true}}'],
        /only Crossplane writes this spec/,
      ],
      [
        'take the generated schedule from its cluster',
        ['patch', 'etcdsnapshotschedule', 'demo', '--type=merge', '-p', '{"metadata":{"ownerReferences":null}}'],
        /the finalizers and owners of this object/,
      ],
      [
        'take over the etcd cluster of another team in the namespace',
        ['apply', '-f', '-'],
        /you need permission to delete Pods in this namespace/,
        JSON.stringify(etcdCluster('theirs', { takeover: { service: 'theirs' } })),
      ],
      [
        'overload the function with huge annotations',
        ['apply', '-f', '-'],
        /Too long|more than 32768 characters/,
        JSON.stringify(one({ additionalMetadata: { annotations: { a: 'x'.repeat(200_000) } } })),
      ],
    ];
    for (const [what, args, pattern, input] of attempts)
      assert.match(await expectRejection(tenant.kubectl(args, input)), pattern, what);
    await ns.kubectl(['create', 'role', 'delete-pods', '--verb=delete', '--resource=pods']);
    await ns.kubectl([
      'create',
      'rolebinding',
      'delete-pods',
      '--role=delete-pods',
      `--serviceaccount=${ns.namespace}:tenant`,
    ]);
    const adoption = etcdCluster('theirs', { takeover: { service: 'theirs', statefulSet: 'theirs' } });
    await eventually('deleting Pods is not enough to hand over a StatefulSet', async () =>
      assert.match(
        await expectRejection(tenant.kubectl(['apply', '-f', '-'], JSON.stringify(adoption))),
        /scales down a StatefulSet/,
      ),
    );
    await ns.kubectl(['create', 'role', 'status', '--verb=get,patch', '--resource=etcdquorums/status']);
    await ns.kubectl(['create', 'rolebinding', 'status', '--role=status', `--serviceaccount=${ns.namespace}:tenant`]);
    const served = JSON.stringify({
      status: { servedSettings: { restartHash: 'x', version: '3.6.16', pod: privileged.spec } },
    });
    await eventually('writing a status is not enough to choose the settings of a new Pod', async () =>
      assert.match(
        await expectRejection(
          tenant.kubectl(['patch', 'etcdquorum', 'demo', '--subresource=status', '--type=merge', '-p', served]),
        ),
        /servedSettings and status\.trialSettings are Pod templates/,
      ),
    );
    await tenant.kubectl(['annotate', 'etcdmember', 'demo-0', 'note=mine']);
    assert.equal((await ready(ns, 'demo')).status?.members, '1/1');

    // A Pod with a ServiceAccount or credentials never runs the EtcdCluster's image, and never gets its node's
    // identity.
    const snapshot = (name: string, s3: object): KubeObject =>
      ({
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: { name },
        spec: {
          clusterRef: { name: 'demo' },
          destination: { s3: { endpoint: 'http://127.0.0.1:9', bucket: 'theirs', ...s3 } },
        },
      }) as KubeObject;
    const asOther = snapshot('as-other', { serviceAccountName: 'tenant' });
    // The installed baseline is in Audit mode.
    for (const privileged of [asOther, one({ image: { repository: 'registry.invalid/etcd' } })])
      assert.match(await expectRejection(tenant.apply(privileged)), /does not allow without permission to create Pods/);
    await ns.apply(asOther);
    await tenant.apply(snapshot('as-node', {}));
    const podOf = (name: string): Promise<Stored<Pod>> =>
      eventually(`EtcdSnapshot ${name} has a Pod`, async () => {
        const pods = await ns.list(allKinds.pods);
        return (
          pods.find(({ metadata }) => metadata.name.startsWith(`${name}-`)) ??
          notYet(pods.map((pod) => pod.metadata.name).join())
        );
      });
    for (const pod of [await podOf('as-other'), await podOf('as-node')]) {
      assert.equal(pod.spec?.automountServiceAccountToken, false);
      const { containers = [], initContainers = [] } = pod.spec ?? {};
      for (const { image, env } of [...containers, ...initContainers]) {
        assert.match(image ?? '', /etcd-operator-runtime/);
        assert.ok(
          env?.some(({ name, value }) => name === 'AWS_EC2_METADATA_DISABLED' && value === 'true'),
          JSON.stringify(env),
        );
      }
    }
  }),
);

test(
  "a ClusterIssuer signs neither other tenants' names nor root for a tenant, and the EtcdCluster reports its exposure",
  inNamespace('issuer', async (ns) => {
    const tenant = await createTenant(ns);
    const issuer = { kind: 'ClusterIssuer' as const, name: ns.namespace };
    await ns.apply(rootSecret('secret'), {
      apiVersion: 'cert-manager.io/v1',
      kind: 'ClusterIssuer',
      metadata: { name: issuer.name },
      spec: { selfSigned: {} },
    } as unknown as KubeObject);
    try {
      const certManager = {
        serverIssuerRef: issuer,
        operatorClientIssuerRef: issuer,
        dnsNames: ['vault.prod.svc', 'etcd.example.com'],
      };
      await tenant.apply(one({ tls: { client: { certManager } }, auth: authSpec }));
      const refused = await condition(() => getCluster(ns, 'demo'), 'Accepted', {
        status: 'False',
        reason: 'NamesRefused',
      });
      assert.match(refused.message ?? '', /vault\.prod\.svc/);
      await condition(() => getCluster(ns, 'demo'), 'Exposed', { status: 'True', reason: 'IssuerShared' });
      const certificates = await eventually('the Certificates exist', async () => {
        const { items } = JSON.parse(await ns.kubectl(['get', 'certificates', '-o', 'json'])) as {
          items: { spec: { dnsNames?: string[]; commonName?: string } }[];
        };
        return items.length < 2 ? notYet(`${items.length} Certificates`) : items;
      });
      const names = certificates.flatMap(({ spec }) => spec.dnsNames ?? []);
      assert.ok(names.includes('etcd.example.com') && !names.includes('vault.prod.svc'), names.join());
      assert.ok(certificates.every(({ spec }) => spec.commonName !== 'root'));
    } finally {
      await ns.kubectl(['delete', 'clusterissuer', issuer.name]);
    }
  }),
);

test(
  "with the baseline enforced, a tenant can neither preempt nor impersonate other tenants' Pods",
  inNamespace('baseline', async (ns) => {
    const tenant = await createTenant(ns);
    const file = join(import.meta.dirname, '../../../deploy/policy/baseline.yaml');
    const baseline = parse(await readFile(file, 'utf8')) as EtcdPolicy;
    const match = { namespaces: { matchLabels: { 'kubernetes.io/metadata.name': ns.namespace } } };
    const policy = {
      ...baseline,
      metadata: { name: ns.namespace },
      spec: { ...baseline.spec, mode: 'Enforce', match },
    };
    await ns.apply(policy as unknown as KubeObject);
    try {
      const wrong: readonly (readonly [Partial<EtcdCluster['spec']>, RegExp])[] = [
        [
          { priorityClassName: 'system-node-critical' },
          /spec\.priorityClassName system-node-critical \(allowed: none\)/,
        ],
        [{ tolerations: [{ operator: 'Exists' }] }, /spec\.tolerations \* \(allowed: none\)/],
        [{ nodeSelector: { 'node-role.kubernetes.io/control-plane': '' } }, /node-role\.kubernetes\.io\/control-plane/],
        [{ additionalMetadata: { labels: { app: 'vault' } } }, /spec\.additionalMetadata key app/],
        [
          { image: { repository: 'evil/etcd' } },
          /spec\.image\.repository evil\/etcd \(allowed: quay\.io\/coreos\/etcd\)/,
        ],
      ];
      await eventually('the API server enforces the policy', async () => {
        const [[spec] = [{}]] = wrong;
        await expectRejection(
          tenant.kubectl(['apply', '--dry-run=server', '-f', '-'], JSON.stringify(one(spec))),
        ).catch(() => notYet('the request is still accepted'));
      });
      for (const [spec, pattern] of wrong) assert.match(await expectRejection(tenant.apply(one(spec))), pattern);
      await tenant.kubectl(['apply', '--dry-run=server', '-f', '-'], JSON.stringify(one()));
    } finally {
      await ns.kubectl(['delete', 'etcdpolicy', ns.namespace]);
    }
  }),
);
