/** Finishes Crossplane's foreground deletion of an EtcdMember, which owns nothing once the operator has released it. */
import { type Kube, resources } from '../../../../runtime/ports/kube.ts';
import { refTo, startController } from './controller.ts';

export const simulateGarbageCollector = (kube: Kube): void => {
  const resource = resources.etcdmembers;
  startController({ kube, resource }, async ([member]): Promise<undefined> => {
    if (member?.metadata.finalizers?.join() === 'foregroundDeletion')
      await kube.mergePatch(refTo(resource, member), { metadata: { uid: member.metadata.uid, finalizers: null } });
  });
};
