/** Tells of restores in place. The conditions of a cluster do not, while it serves its own data. */

import type { Reason } from '../../api/reasons.ts';
import { ago } from '../util/terminal.ts';
import type { Cause } from './health.ts';
import { ifKnown, type ObservedCluster } from './observed.ts';

/** For this long, a person may believe that a restore which has failed took place. */
const FAILURE_IS_NEWS_MS = 3_600_000;

export type RestoreRemark = {
  readonly remark: Cause;
  readonly purpose: string;
  /** The arguments for kubectl. */
  readonly command: string;
};

export const restoreRemarks = ({ restores, now }: ObservedCluster): RestoreRemark[] =>
  (ifKnown(restores) ?? []).flatMap(
    ({
      metadata: { name, creationTimestamp },
      spec,
      status: { phase = 'Pending', completionTime, conditions = [] } = {},
    }) => {
      const told = (reason: Reason, what: string, purpose: string, command: string): RestoreRemark[] => [
        {
          remark: { reason, message: `EtcdRestore "${name}" ${what}: ${conditions[0]?.message ?? 'it has not begun'}` },
          purpose,
          command,
        },
      ];
      if (phase === 'Pending' || phase === 'Verifying') {
        const purpose = `first of all: this restore was asked for ${ago(now, creationTimestamp) ?? 'by a person'}, and drops all writes since its snapshot. It goes on as soon as nothing hinders it, so also after any repair. If it is wanted, let it run. If you do not know, stop it now: that keeps the present data, and it can be asked for again`;
        return told('Restoring', 'will replace all data. So far', purpose, `delete etcdrestore ${name}`);
      }
      const endedAt = Date.parse(completionTime ?? conditions[0]?.lastTransitionTime ?? '');
      const purpose =
        'the restore is over, and does not go on. If it is still wanted, choose its snapshot again when all members serve';
      return phase === 'Failed' && now - endedAt < FAILURE_IS_NEWS_MS
        ? told('RestoreFailed', 'has failed', purpose, `etcd restore ${spec.clusterRef.name}`)
        : [];
    },
  );
