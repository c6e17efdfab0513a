/** Disarms etcd alarms in such a way that every alarm that etcd still lists afterwards is enforced by every member. */
import { allIsolateAlarms } from '../core/cluster/alarms.ts';
import type { EtcdAlarm, EtcdCall, EtcdMemberClient } from '../ports/etcd.ts';
import { callFirstAccepting, verifiedClients } from './member-calls.ts';
import type { Outcome, StepContext } from './writes.ts';

/** Every write to a full database raises NOSPACE again, so the list may not be empty after the first round. */
const MAX_ROUNDS = 10;

const disarmNoSpace = async (client: EtcdMemberClient, call: EtcdCall): Promise<void> => {
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    const raised = (await client.alarms(call)).filter(({ alarm }) => alarm === 'NOSPACE');
    if (raised.length === 0) return;
    await Promise.all(raised.map((alarm) => client.disarm(alarm, call)));
  }
};

/**
 * etcd 3.5 stops enforcing NOSPACE when the last CORRUPT alarm is cleared, so NOSPACE is cleared with it. If the
 * database is still full, the next write raises it again on all members. It is cleared first, so that a crash leaves
 * the CORRUPT alarm and the step is repeated, and again afterwards, because a write may have raised it in between.
 */
export const disarmThrough = async (
  client: EtcdMemberClient,
  alarms: readonly EtcdAlarm[],
  isolatesAlarms: boolean,
  call: EtcdCall = {},
): Promise<void> => {
  const isCleared = ({ alarm, memberId }: EtcdAlarm): boolean =>
    alarms.some((active) => active.alarm === alarm && active.memberId === memberId);
  const corrupt = isolatesAlarms ? [] : (await client.alarms(call)).filter(({ alarm }) => alarm === 'CORRUPT');
  const endsNoSpace = corrupt.length > 0 && corrupt.every(isCleared);
  if (endsNoSpace) await disarmNoSpace(client, call);
  for (const alarm of alarms) await client.disarm(alarm, call);
  if (endsNoSpace) await disarmNoSpace(client, call);
};

export const disarmAlarms = (stepCtx: StepContext, alarms: readonly EtcdAlarm[]): Promise<Outcome> =>
  callFirstAccepting(verifiedClients(stepCtx), (client) =>
    disarmThrough(client, alarms, allIsolateAlarms(stepCtx.decision.clusterState), { signal: stepCtx.signal }),
  );
