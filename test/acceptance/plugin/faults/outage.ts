/** Simulates the outage of a node that runs no system Pods. The node is restarted on disposal. */
import assert from 'node:assert/strict';
import type { NodeName } from '../../../cluster/cluster.ts';
import { nodeNames } from '../../../cluster/places.ts';
import { podsOf } from '../../../e2e/etcd-cluster.ts';
import type { Place } from '../../../e2e/place.ts';
import { nodeIsBack, quietNode } from '../../../e2e/quiet-node.ts';

export type Outage = AsyncDisposable & {
  readonly node: NodeName;
  begin(loss?: 'programs' | 'power'): Promise<void>;
  end(): Promise<void>;
  /** While `body` runs, new Pods are scheduled only on this node. */
  attract(body: () => Promise<unknown>): Promise<void>;
  /** While `body` runs, new Pods are scheduled only on other nodes. */
  repel(body: () => Promise<unknown>): Promise<void>;
  /** The Pod of the cluster `demo` on this node. */
  pod(): Promise<string>;
};

export const prepareOutage = async (place: Place, ...beside: readonly NodeName[]): Promise<Outage> => {
  const { cluster } = place;
  const faults = cluster.faults ?? assert.fail('only the nodes of the local cluster can be stopped; unset KUBECONFIG');
  const node = await quietNode(place, ...beside);
  const without = (nodes: readonly string[]) => async (body: () => Promise<unknown>) => {
    await cluster.kubectl(['cordon', ...nodes]);
    await body().finally(() => cluster.kubectl(['uncordon', ...nodes]));
  };
  const end = async (): Promise<void> => {
    await faults.startNode(node);
    await nodeIsBack(place, node);
  };
  return {
    node,
    begin: (loss = 'power') => faults.stopNode(node, loss),
    end,
    attract: without(nodeNames.filter((name) => name !== node)),
    repel: without([node]),
    pod: async () =>
      (await podsOf(place, 'demo')).find(({ spec }) => spec?.nodeName === node)?.metadata.name ??
      assert.fail(`demo has no Pod on ${node}`),
    [Symbol.asyncDispose]: end,
  };
};
