import type { ServiceSpec } from 'kubernetes-types/core/v1.js';
import { memberSelector, PORTS } from './names.ts';

export const PEER_KEY = 'peer-service';

/** The headless Service that gives the members their DNS names. */
export const peerServiceSpec = (cluster: string): ServiceSpec => ({
  type: 'ClusterIP',
  clusterIP: 'None',
  // Members need each other's DNS names before they can become ready.
  publishNotReadyAddresses: true,
  selector: memberSelector(cluster),
  ports: [
    { name: 'client', port: PORTS.client, targetPort: PORTS.client, protocol: 'TCP' },
    { name: 'peer', port: PORTS.peer, targetPort: PORTS.peer, protocol: 'TCP' },
  ],
});
