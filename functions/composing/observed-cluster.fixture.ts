import { API_VERSION } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import type { Resource } from './exchange.ts';

/** The EtcdCluster `demo` as Crossplane passes it to a step. */
export const observedCluster = (spec: object, status?: object): Resource => ({
  resource: {
    apiVersion: API_VERSION,
    kind: 'EtcdCluster',
    metadata: { name: 'demo', namespace: 'team-a' },
    spec: { version: '3.6.16', ...spec },
    ...present({ status }),
  },
});
