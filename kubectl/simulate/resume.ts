/** Predicts whether a new EtcdCluster resumes from the retained volumes of a deleted one, with the controller's own rule. */

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import type { EtcdQuorumSpec } from '../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../api/reasons.ts';
import { readRetainedVolume, volumesOfLastCluster } from '../../api/retained-volume.ts';
import { resumeRefusal } from '../../runtime/core/deletion/undelete.ts';
import type { Resumed, Simulated } from '../cluster/forecast.ts';

/** Undefined if the operator bootstraps a new cluster instead. */
export const simulateResume = (
  namespace: string,
  cluster: string,
  spec: EtcdQuorumSpec,
  retained: readonly PersistentVolumeClaim[],
): ({ readonly resumes: Resumed } & Pick<Simulated, 'stops'>) | undefined => {
  const volumes =
    spec.medium === 'Memory' ? [] : volumesOfLastCluster(retained.map(({ metadata }) => readRetainedVolume(metadata)));
  const [first] = volumes;
  if (first === undefined) return undefined;
  const message = resumeRefusal({ namespace, cluster }, spec, volumes);
  return {
    resumes: { from: 'RetainedVolumes', clusterID: first.of.clusterID },
    ...(message === undefined ? {} : { stops: { reason: 'ReturnRefused' satisfies Reason, message } }),
  };
};
