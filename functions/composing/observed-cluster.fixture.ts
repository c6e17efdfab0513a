import { API_VERSION } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { Resource } from './protocol.ts';

/** The EtcdCluster `demo` as Crossplane passes it to a step. */
export const observedCluster = (spec: object, status?: object): Resource => ({
  resource: {
    apiVersion: API_VERSION,
    kind: 'EtcdCluster',
    metadata: { name: 'demo', namespace: 'team-a' },
    spec: { version: '3.6.16', ...spec },
    ...omitUndefined({ status }),
  },
});
