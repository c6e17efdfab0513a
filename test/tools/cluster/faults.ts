import { startControlPlane } from './control-plane.ts';
import { daemon, type NodeName, nodeNames } from './layout.ts';
import { cutPair, healPair, isCut, type Pair, replug, unplug } from './network.ts';
import { haltNodePrograms, nodeInit, powerOff, requireInit, startNodePrograms } from './node.ts';
import { stopDaemon } from './processes.ts';

/**
 * Injects node and network faults. All methods are idempotent. A partition between two nodes is a rule in each node's
 * network namespace, so a node that loses power also loses its partitions.
 */
export type Faults = {
  /**
   * Stops a node. `programs` kills only its kubelet and container runtime, and its Pods keep running. `power` kills all
   * of its processes at once, which loses in-memory volumes but keeps its disk.
   */
  stopNode(node: NodeName, loss: 'programs' | 'power'): Promise<void>;
  /**
   * Restarts what {@link stopNode} stopped and waits until the node is Ready, unless the node cannot reach the API
   * server.
   */
  startNode(node: NodeName): Promise<void>;
  /** Disconnects a node, or only partitions two nodes and their Pods from each other. Open connections hang. */
  cutLink(node: NodeName, other?: NodeName): Promise<void>;
  healLink(node: NodeName, other?: NodeName): Promise<void>;
  /**
   * Kills the API server, the scheduler and the controller manager. On other clusters the last two exit after failing
   * to renew their leases for ten seconds. All other clients keep running and must reconnect after the restart.
   */
  stopApiServer(): Promise<void>;
  /** Returns when the API server is ready. */
  startApiServer(): Promise<void>;
  /** Undoes all faults. Tests call it when they finish. */
  healAll(): Promise<void>;
};

async function pair(node: NodeName, other: NodeName): Promise<Pair> {
  if (node === other) throw new Error(`a link needs two different nodes, but both are ${node}`);
  return [
    { node, member: await requireInit(node) },
    { node: other, member: await requireInit(other) },
  ];
}

export const localFaults: Faults = {
  stopNode: (node, loss) => (loss === 'power' ? powerOff(node) : haltNodePrograms(node)),
  startNode: (node) => startNodePrograms(node),
  cutLink: async (node, other) => (other === undefined ? unplug(node) : cutPair(await pair(node, other))),
  healLink: async (node, other) => (other === undefined ? replug(node) : healPair(await pair(node, other))),
  async stopApiServer() {
    // The scheduler and controller manager run without leases here, so they would survive and could back off for over a
    // minute before reconnecting.
    for (const program of ['kube-scheduler', 'kube-controller-manager', 'kube-apiserver'] as const) {
      await stopDaemon(daemon(program), 0);
    }
  },
  startApiServer: startControlPlane,
  async healAll() {
    await startControlPlane();
    await Promise.all(
      nodeNames.map(async (node) => {
        // Restore the network first, because a disconnected node cannot report that it is Ready.
        if ((await nodeInit(node)) !== undefined) await replug(node);
        await startNodePrograms(node);
      }),
    );
    for (const [node, other] of nodePairs()) await healPair(await pair(node, other));
  },
};

function nodePairs(): [NodeName, NodeName][] {
  return nodeNames.flatMap((node, index) =>
    nodeNames.slice(index + 1).map((other): [NodeName, NodeName] => [node, other]),
  );
}

/** Returns the partitioned pairs of nodes. A node without power has no partitions. */
export async function cutPairs(): Promise<[NodeName, NodeName][]> {
  const found: [NodeName, NodeName][] = [];
  for (const [node, other] of nodePairs()) {
    const members = await Promise.all([nodeInit(node), nodeInit(other)]);
    const cuts = await Promise.all([
      members[0] !== undefined && isCut(members[0], other),
      members[1] !== undefined && isCut(members[1], node),
    ]);
    if (cuts.includes(true)) found.push([node, other]);
  }
  return found;
}
