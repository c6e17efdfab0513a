/** Mistakes that reach a cluster through the patches of an EtcdPolicy. */
import { heldBack, type Row, rolledBack } from './row.ts';

const BUSYBOX = 'docker.io/library/busybox:stable';

const sidecar = (mistake: string, container: object): Row => {
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } };
  const value = { name: 'agent', image: BUSYBOX, imagePullPolicy: 'IfNotPresent', securityContext, ...container };
  return {
    mistake,
    policy: { target: 'EtcdMember', operations: [{ op: 'add', path: '/spec/template/spec/containers/-', value }] },
    ends: rolledBack,
    names: 'EtcdPolicy',
    found: 'start',
    causes: ['OtherContainerFails'],
  };
};

export const POLICIES: readonly Row[] = [
  sidecar('a sidecar that crashes', { command: ['sh', '-c', 'sleep 2; exit 1'] }),
  sidecar('a sidecar whose Secret is missing', {
    command: ['sleep', '3600'],
    envFrom: [{ secretRef: { name: 'missing' } }],
  }),
  {
    mistake: 'a port on which no member listens',
    policy: { target: 'Service', operations: [{ op: 'replace', path: '/spec/ports/0/targetPort', value: 2397 }] },
    ends: heldBack,
    names: 'EtcdPolicy',
  },
];
