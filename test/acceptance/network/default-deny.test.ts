/** Clusters under enforced NetworkPolicies, with a controller that learns of new Pods late. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LABELS, PORTS } from '../../../api/names.ts';
import { OPEN_NETWORK_POLICY } from '../../../api/network-access.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { readExample } from '../../e2e/support/bucket.ts';
import { SLOW } from '../../e2e/support/disaster.ts';
import { condition, edit, etcdCluster, getCluster, podOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import {
  allKinds,
  createNamespace,
  inNamespace,
  onSameCluster,
  restrictedContainer,
  restrictedPod,
  type TestNamespace,
} from '../../e2e/support/namespace.ts';
import { takeSnapshot } from '../../e2e/support/snapshots.ts';
import { busyboxImage } from '../../tools/cluster/images.ts';
import {
  defaultDeny,
  enforcePolicies,
  stopEnforcingPolicies,
} from '../../tools/cluster/restricted/network-policies.ts';
import { openTerminal } from '../kubectl/terminal.ts';

test(
  'examples/production.yaml in a namespace that denies all traffic',
  inNamespace('default-deny', async (ns, t) => {
    t.after(stopEnforcingPolicies);
    await enforcePolicies();
    const policies = await defaultDeny(ns.namespace);
    await ns.apply(...policies);
    await ns.kubectl(['apply', '-f', '-'], { input: await readExample(ns, 'production.yaml') });
    await condition(() => getCluster(ns, 'prod'), 'BackupHealthy', { status: 'True' }, SLOW);
    const { spec } = await getCluster(ns, 'prod');
    await ns.kubectl(['wait', 'job/app', '--for=condition=Complete', '--timeout=5m'], { timeoutMs: 310_000 });

    const takeInOnePod = async (name: string): Promise<void> => {
      await takeSnapshot(ns, name, spec.backup?.destination ?? assert.fail(), 'prod');
      const pods = await ns.list(allKinds.pods, LABELS.helper);
      const failed = pods.filter(({ status }) => status?.phase === 'Failed').map(({ metadata }) => metadata.name);
      assert.deepEqual(failed, [], 'no helper Pod has failed');
    };

    await onSameCluster({ ns, t }, 'takes twenty snapshots in a row', async () => {
      for (let count = 1; count <= 20; count += 1) await takeInOnePod(`snapshot-${count}`);
    });

    await onSameCluster({ ns, t }, 'passes a drill', async () => {
      const terminal = await openTerminal(ns, t);
      const { output, code } = await terminal.run('kubectl etcd drill prod --same-namespace', 900_000);
      console.log(output);
      assert.equal(code, 0, output);
    });

    await onSameCluster({ ns, t }, 'takes a snapshot under spec.networkPolicy alone', async () => {
      await ns.kubectl(['delete', 'networkpolicy', ...policies.map(({ metadata }) => metadata.name)]);
      await takeInOnePod('own-policy');
    });
  }),
);

/** Starts an idle Pod, and returns a function that lists the member ports which it can reach at an address. */
async function startProbe(ns: TestNamespace): Promise<(address: string) => Promise<number[]>> {
  const container = {
    name: 'main',
    image: busyboxImage,
    command: ['sleep', '3600'],
    securityContext: restrictedContainer,
  };
  const spec = { containers: [container], securityContext: restrictedPod, terminationGracePeriodSeconds: 0 };
  await ns.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'probe' }, spec } as KubeObject);
  await ns.kubectl(['wait', 'pod/probe', '--for=condition=Ready', '--timeout=2m'], { timeoutMs: 130_000 });
  return async (address) => {
    const ports = Object.values(PORTS).toSorted().join(' ');
    const script = `for port in ${ports}; do if nc -w 2 ${address} $port -e true; then echo $port; fi; done`;
    return (await ns.kubectl(['exec', 'probe', '--', 'sh', '-c', script])).match(/\d+/g)?.map(Number) ?? [];
  };
}

test(
  'a cluster without authentication admits only its own namespace',
  inNamespace('closed', async (ns, t) => {
    t.after(stopEnforcingPolicies);
    await enforcePolicies();
    const other = await createNamespace('outside');
    t.after(() => other.cluster.kubectl(['delete', 'namespace', other.namespace, '--wait=false']));
    await ns.apply(etcdCluster('demo'));
    const [inside, outside] = await Promise.all([startProbe(ns), startProbe(other), ready(ns, 'demo', SLOW)]);
    const expectPorts = (own: readonly number[], others: readonly number[]): Promise<void> =>
      eventually(
        'the expected ports are open',
        async () => {
          const address = (await podOf(ns, 'demo-0')).status?.podIP ?? '';
          assert.deepEqual([await inside(address), await outside(address)], [own, others]);
        },
        SLOW,
      );
    const { client, peer, metrics } = PORTS;
    const exposed = (status: 'True' | 'Unknown') =>
      condition(() => getCluster(ns, 'demo'), 'Exposed', { status, reason: 'ClientsNotAuthenticated' }, SLOW);

    await expectPorts([client, peer, metrics], [metrics]);
    await exposed('Unknown');
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await ns.apply({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'backups' },
      spec: claim,
    } as KubeObject);

    await onSameCluster({ ns, t }, 'adds no application to a policy that denies all', async () => {
      const spec = { podSelector: {}, policyTypes: ['Ingress'] };
      await ns.apply({
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'deny' },
        spec,
      } as KubeObject);
      await expectPorts([], []);
      await takeSnapshot(ns, 'behind-deny', { pvc: { claimName: 'backups' } });
      await ready(ns, 'demo');
      await ns.kubectl(['delete', 'networkpolicy', 'deny']);
      await expectPorts([client, peer, metrics], [metrics]);
    });

    await onSameCluster({ ns, t }, 'admits everyone on request, but not to the peer port', async () => {
      await edit(ns, 'demo', { networkPolicy: OPEN_NETWORK_POLICY });
      await expectPorts([client, metrics], [client, metrics]);
      await exposed('True');
    });

    await onSameCluster({ ns, t }, 'opens once all members require a client certificate', async () => {
      await edit(ns, 'demo', { networkPolicy: null });
      await expectPorts([client, peer, metrics], [metrics]);
      await edit(ns, 'demo', { tls: { managed: true } });
      await expectPorts([client, peer, metrics], [client, peer, metrics]);
      const { status } = await getCluster(ns, 'demo');
      assert.equal(status?.conditions?.find(({ type }) => type === 'Exposed')?.status, 'False');
    });
  }),
);
