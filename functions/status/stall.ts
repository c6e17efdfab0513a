/** Decides whether an EtcdCluster is `Stalled`, and names what the user has to correct. */
import type { EtcdClusterStatus } from '../../api/generated/etcdcluster.gen.ts';
import type { Refusal } from '../composing/accepted.ts';
import type { Cluster } from '../composing/cluster.ts';
import { observedQuorum } from '../composing/cluster-state.ts';
import { findCondition } from '../composing/conditions.ts';
import type { Condition, RunFunctionRequest } from '../composing/protocol.ts';
import type { ObjectProblem } from './object-problems.ts';
import { withSources } from './sources.ts';
import { stallSources } from './stall-sources.ts';

export type Stall = {
  readonly condition: Condition;
  readonly stalledBy?: NonNullable<EtcdClusterStatus['stalledBy']>;
};

const stalled = (reason: string, message: string): Condition => ({ type: 'Stalled', status: 'True', reason, message });

/**
 * The controller's stall comes first, because it may concern the data. A rejected spec and an object that does not work
 * need the user too, so kstatus-based tools must stop waiting.
 */
export const findStall = (
  request: RunFunctionRequest,
  cluster: Cluster,
  refusal: Refusal | undefined,
  problem: ObjectProblem | undefined,
): Stall | undefined => {
  const reported = findCondition(observedQuorum(request), 'Stalled');
  const cause = reported?.status === 'True' ? reported : refusal;
  if (cause !== undefined) {
    const { reason, message } = cause;
    const sources = stallSources(request, cluster, reason);
    if (sources.some(({ policy }) => policy !== undefined))
      return { condition: stalled(reason, withSources(message, sources)), stalledBy: { reason, sources } };
    const isNamed = sources.some(({ field = '' }) => message.includes(field));
    return { condition: stalled(reason, isNamed ? message : withSources(message, sources)) };
  }
  if (problem === undefined) return undefined;
  const { object, reason, message, sources } = problem;
  return {
    condition: stalled(reason, withSources(message, sources)),
    stalledBy: { reason, object, sources: [...sources] },
  };
};
