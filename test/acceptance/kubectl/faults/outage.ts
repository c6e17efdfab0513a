/** Simulates the outage of a node that runs no system Pods. The node is restarted on disposal. */

import assert from 'node:assert/strict';
import { whileCordoned } from '../../../e2e/support/cordon.ts';
import { podsOf } from '../../../e2e/support/etcd-cluster.ts';
import { evacuateNode, waitForNode } from '../../../e2e/support/evacuate-node.ts';
import type { TestNamespace } from '../../../e2e/support/namespace.ts';
import type { NodeName } from '../../../tools/cluster/cluster.ts';
import { nodeNames } from '../../../tools/cluster/layout.ts';

export type Outage = AsyncDisposable & {
  readonly node: NodeName;
  begin(loss?: 'programs' | 'power'): Promise<void>;
  end(): Promise<void>;
  /** While `body` runs, new Pods are scheduled only on this node. */
  scheduleHere(body: () => Promise<unknown>): Promise<unknown>;
  /** While `body` runs, new Pods are scheduled only on other nodes. */
  scheduleElsewhere(body: () => Promise<unknown>): Promise<unknown>;
  /** The Pod of the cluster `demo` on this node. */
  pod(): Promise<string>;
};

export const prepareOutage = async (ns: TestNamespace, ...excludedNodes: readonly NodeName[]): Promise<Outage> => {
  const { cluster } = ns;
  const faults = cluster.faults ?? assert.fail('only the nodes of the local cluster can be stopped; unset KUBECONFIG');
  const node = await evacuateNode(ns, ...excludedNodes);
  const others = nodeNames.filter((name) => name !== node);
  const end = async (): Promise<void> => {
    await faults.startNode(node);
    await waitForNode(ns, node);
  };
  return {
    node,
    begin: (loss = 'power') => faults.stopNode(node, loss),
    end,
    scheduleHere: (body) => whileCordoned(cluster, others, body),
    scheduleElsewhere: (body) => whileCordoned(cluster, [node], body),
    pod: async () =>
      (await podsOf(ns, 'demo')).find(({ spec }) => spec?.nodeName === node)?.metadata.name ??
      assert.fail(`demo has no Pod on ${node}`),
    [Symbol.asyncDispose]: end,
  };
};
