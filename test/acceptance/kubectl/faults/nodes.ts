/**
 * Injects the faults described in docs/runbooks/node-failure.md. Each needs exclusive use of the Kubernetes cluster.
 */
import { edit, ready } from '../../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../../e2e/support/eventually.ts';
import {
  createCluster,
  FAST_POLL,
  type Fault,
  type FaultContext,
  type Faults,
  NO_ACTION_NEEDED,
  RECOVER,
  TIMEOUT,
  waitForMemberReason,
} from './context.ts';
import { type Outage, prepareOutage } from './outage.ts';

/** Sets up three serving members, one of them on the node that will fail. */
const withMemberOnNode =
  (fault: (context: FaultContext, outage: Outage, pod: string) => Promise<void>): Fault =>
  async (context) => {
    await using outage = await prepareOutage(context.ns);
    await createCluster(context.ns);
    await fault(context, outage, await outage.pod());
  };

const memberOf = (pod: string): string => pod.slice(0, pod.lastIndexOf('-'));

export const nodeFaults: Faults = {
  'A node is unreachable': withMemberOnNode(async ({ expectExplanation: explains }, { node, begin }) => {
    await begin();
    await explains(new RegExp(`describe node ${node}.*delete node ${node}`, 's'));
  }),
  'The node returns before the timeout': withMemberOnNode(
    async ({ ns, expectExplanation: explains }, { begin, end }, pod) => {
      await begin();
      await waitForMemberReason(ns, memberOf(pod), 'NodeLost');
      await end();
      await ready(ns, 'demo', TIMEOUT);
      await explains(NO_ACTION_NEEDED);
    },
  ),
  'The kubelet is down but etcd is running': withMemberOnNode(
    async ({ expectExplanation: explains }, { node, begin }) => {
      await begin('programs');
      await explains(new RegExp(`still\\s+votes.*describe node ${node}`, 's'));
    },
  ),
  'The Node is deleted or tainted out-of-service': withMemberOnNode(
    async ({ ns, expectExplanation: explains }, { node, begin }, pod) => {
      await begin();
      await waitForMemberReason(ns, memberOf(pod), 'NodeLost');
      await ns.cluster.kubectl(['delete', 'node', node]);
      await explains(/^(?!.*delete node).*this should resolve automatically/s, FAST_POLL);
    },
  ),
  'No node for the volume is ready': withMemberOnNode(
    async ({ ns, expectExplanation: explains }, { node, begin }, pod) => {
      await begin();
      await waitForMemberReason(ns, memberOf(pod), 'NodeLost');
      await ns.kubectl(['delete', 'pod', pod, '--force', '--grace-period=0']);
      await explains(new RegExp(`which\\s+holds\\s+its\\s+volume.*describe node ${node}`, 's'));
    },
  ),
  'A learner loses its node': async ({ ns, expectExplanation: explains }) => {
    await using outage = await prepareOutage(ns);
    await outage.scheduleElsewhere(() => createCluster(ns, { replicas: 1 }));
    await outage.scheduleHere(async () => {
      await edit(ns, 'demo', { replicas: 2 });
      await eventually('the learner is scheduled on the node', outage.pod, FAST_POLL);
      await outage.begin();
    });
    await explains(new RegExp(`NodeLost.*delete node ${outage.node}`, 's'));
    await ns.cluster.kubectl(['delete', 'node', outage.node]);
    await ready(ns, 'demo', TIMEOUT);
  },
  'Two of three nodes are lost': async ({ ns, expectExplanation: explains }) => {
    await using first = await prepareOutage(ns);
    await using second = await prepareOutage(ns, first.node);
    await createCluster(ns);
    await Promise.all([first.begin(), second.begin()]);
    await explains(/Last resort, with data loss/);
    await explains(RECOVER);
  },
  'A cluster is deleted while a node is down': withMemberOnNode(
    async ({ ns, expectExplanation: explains }, { node, begin }, pod) => {
      await begin();
      await waitForMemberReason(ns, memberOf(pod), 'NodeLost');
      await ns.kubectl(['delete', 'etcdcluster', 'demo', '--cascade=foreground', '--wait=false']);
      await explains(new RegExp(`^demo is being deleted(?!.*NotReported).*describe node ${node}`, 's'));
    },
  ),
};
