/**
 * Injects the faults described in docs/runbooks/node-failure.md. Each needs exclusive use of the Kubernetes cluster.
 */
import { edit, ready } from '../../../e2e/etcd-cluster.ts';
import { eventually } from '../../../e2e/eventually.ts';
import { type Outage, prepareOutage } from './outage.ts';
import {
  AT_ONCE,
  type Fault,
  type FaultContext,
  type Faults,
  form,
  NOTHING,
  PATIENCE,
  RECOVER,
  reports,
} from './scene.ts';

/** Sets up three serving members, one of them on the node that will fail. */
const withMemberOnNode =
  (fault: (context: FaultContext, outage: Outage, pod: string) => Promise<void>): Fault =>
  async (context) => {
    await using outage = await prepareOutage(context.place);
    await form(context.place);
    await fault(context, outage, await outage.pod());
  };

const memberOf = (pod: string): string => pod.slice(0, pod.lastIndexOf('-'));

export const ofNodes: Faults = {
  'A node is unreachable': withMemberOnNode(async ({ explains }, { node, begin }) => {
    await begin();
    await explains(new RegExp(`describe node ${node}.*delete node ${node}`, 's'));
  }),
  'The node returns before the timeout': withMemberOnNode(async ({ place, explains }, { begin, end }, pod) => {
    await begin();
    await reports(place, memberOf(pod), 'NodeLost');
    await end();
    await ready(place, 'demo', PATIENCE);
    await explains(NOTHING);
  }),
  'The kubelet is down but etcd is running': withMemberOnNode(async ({ explains }, { node, begin }) => {
    await begin('programs');
    await explains(new RegExp(`still\\s+votes.*describe node ${node}`, 's'));
  }),
  'The Node is deleted or tainted out-of-service': withMemberOnNode(
    async ({ place, explains }, { node, begin }, pod) => {
      await begin();
      await reports(place, memberOf(pod), 'NodeLost');
      await place.cluster.kubectl(['delete', 'node', node]);
      await explains(/^(?!.*delete node).*this should resolve automatically/s, AT_ONCE);
    },
  ),
  'No node for the volume is ready': withMemberOnNode(async ({ place, explains }, { node, begin }, pod) => {
    await begin();
    await reports(place, memberOf(pod), 'NodeLost');
    await place.kubectl(['delete', 'pod', pod, '--force', '--grace-period=0']);
    await explains(new RegExp(`which\\s+holds\\s+its\\s+volume.*describe node ${node}`, 's'));
  }),
  'A learner loses its node': async ({ place, explains }) => {
    await using outage = await prepareOutage(place);
    await outage.repel(() => form(place, { replicas: 1 }));
    await outage.attract(async () => {
      await edit(place, 'demo', { replicas: 2 });
      await eventually('the learner is scheduled on the node', outage.pod, AT_ONCE);
      await outage.begin();
    });
    await explains(new RegExp(`NodeLost.*delete node ${outage.node}`, 's'));
    await place.cluster.kubectl(['delete', 'node', outage.node]);
    await ready(place, 'demo', PATIENCE);
  },
  'Two of three nodes are lost': async ({ place, explains }) => {
    await using first = await prepareOutage(place);
    await using second = await prepareOutage(place, first.node);
    await form(place);
    await Promise.all([first.begin(), second.begin()]);
    await explains(/Last resort, with data loss/);
    await explains(RECOVER);
  },
  'A cluster is deleted while a node is down': withMemberOnNode(async ({ place, explains }, { node, begin }, pod) => {
    await begin();
    await reports(place, memberOf(pod), 'NodeLost');
    await place.kubectl(['delete', 'etcdcluster', 'demo', '--cascade=foreground', '--wait=false']);
    await explains(new RegExp(`^demo is being deleted(?!.*NotReported).*describe node ${node}`, 's'));
  }),
};
