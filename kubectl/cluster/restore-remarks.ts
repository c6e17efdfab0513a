/** Reports in-place restores, which the cluster's conditions do not mention while it still serves its own data. */

import type { Reason } from '../../api/reasons.ts';
import { ago } from '../util/terminal.ts';
import type { Cause } from './health.ts';
import { ifKnown, type ObservedCluster } from './observed.ts';

/** How long a failed restore is reported, in case the user believes that it succeeded. */
const FAILURE_VISIBLE_MS = 3_600_000;

export type RestoreRemark = {
  readonly remark: Cause;
  /** The reason of the EtcdRestore's own condition. */
  readonly cause: string | undefined;
  /** Whether the command cancels the restore. Otherwise it changes nothing. */
  readonly cancels: boolean;
  readonly purpose: string;
  /** The arguments for kubectl. */
  readonly command: string;
};

export const restoreRemarks = ({ restores, now }: ObservedCluster): RestoreRemark[] =>
  (ifKnown(restores) ?? [])
    .filter(({ spec }) => spec.keys === undefined || spec.keys.confirm !== undefined)
    .flatMap(
      ({
        metadata: { name, creationTimestamp },
        spec,
        status: { phase = 'Pending', completionTime, conditions = [] } = {},
      }) => {
        const source = spec.source.archive === undefined ? 'snapshot' : 'target';
        const buildRemark = (reason: Reason, what: string, purpose: string, command: string): RestoreRemark[] => [
          {
            remark: {
              reason,
              message: `EtcdRestore "${name}" ${what}: ${conditions[0]?.message ?? 'it has not started'}`,
            },
            cause: conditions[0]?.reason,
            cancels: reason === 'Restoring',
            purpose,
            command,
          },
        ];
        if (spec.keys !== undefined && phase !== 'Complete' && phase !== 'Failed')
          return buildRemark(
            'Restoring',
            'writes some keys. Current state',
            'if that is not intended, stop it',
            `delete etcdrestore ${name}`,
          );
        if (phase === 'Pending' || phase === 'Verifying') {
          const purpose = `decide this first: a restore was requested ${ago(now, creationTimestamp) ?? 'earlier'} and will discard all writes made since its ${source}. It proceeds as soon as nothing blocks it, including after any repair. If it is intended, let it run. If you are unsure, cancel it now, which keeps the current data; it can be requested again`;
          return buildRemark(
            'Restoring',
            'will replace all data. Current state',
            purpose,
            `delete etcdrestore ${name}`,
          );
        }
        const endedAt = Date.parse(completionTime ?? conditions[0]?.lastTransitionTime ?? '');
        const purpose = `the restore has failed and is not retried. If you still need it, choose its ${source} again once all members are serving`;
        const next = spec.keys === undefined ? `etcd restore ${spec.clusterRef.name}` : `describe etcdrestore ${name}`;
        // A backup tool's copy of a request never ran, and nobody waits for it.
        const isCopy = conditions[0]?.reason === ('Recreated' satisfies Reason);
        return phase === 'Failed' && !isCopy && now - endedAt < FAILURE_VISIBLE_MS
          ? buildRemark('RestoreFailed', 'has failed', purpose, next)
          : [];
      },
    );
