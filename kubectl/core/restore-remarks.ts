/** Tells of restores in place. The conditions of a cluster do not, while it serves its own data. */
import type { EtcdRestore } from '../../api/etcdrestore.gen.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Cause } from './judge.ts';

/** For this long, a person may believe that a restore which has failed took place. */
const FAILURE_IS_NEWS_MS = 3_600_000;

export const restoreRemarks = (restores: readonly EtcdRestore[], now: number): Cause[] =>
  restores.flatMap(({ metadata, status: { phase = 'Pending', completionTime, conditions = [] } = {} }) => {
    const remark = (reason: Reason, what: string): Cause[] => [
      { reason, message: `EtcdRestore ${metadata.name} ${what}: ${conditions[0]?.message ?? 'it has not begun'}` },
    ];
    if (phase === 'Pending' || phase === 'Verifying')
      return remark('Restoring', 'will replace all data, unless you delete it. So far');
    const endedAt = Date.parse(completionTime ?? conditions[0]?.lastTransitionTime ?? '');
    return phase === 'Failed' && now - endedAt < FAILURE_IS_NEWS_MS ? remark('RestoreFailed', 'has failed') : [];
  });
