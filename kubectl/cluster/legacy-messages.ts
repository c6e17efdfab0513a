/**
 * The fallback for operators that predate `conditionDetails`, `readyDetails` and the annotations on Events. It recovers the same
 * details from their messages, and it is the only place where the plugin matches the operator's wording.
 *
 * Plugins from those releases match the same phrases in today's messages. Keep these phrases when you reword a message;
 * rewording.test.ts fails otherwise.
 */

import type { ConditionDetails, MemberDetails, RecoveryOption } from '../../api/conditions.ts';
import type { EventDetails } from '../../api/event-details.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { splitMessage } from './message.ts';

export type Reported = { readonly type: string; readonly reason: string; readonly message?: string };

const nodeIn = (message: string): string | undefined => /^node ([^\s,]+)/.exec(message)?.[1];

const recoveryOptionsIn = (message: string): RecoveryOption[] =>
  splitMessage(message).recoveries.map(({ description, spec }) => ({
    description,
    spec,
    ...omitUndefined({
      survivor: /^recovery: \{survivor: ([^,]+),/.exec(spec)?.[1],
      snapshot: /^recovery: \{snapshot: "([^"]+)",/.exec(spec)?.[1],
    }),
  }));

const membersIn = (message: string): Pick<ConditionDetails, 'members' | 'summarizesMembers'> => {
  const [, member, colon] = /^([a-z0-9.-]+-\d+)(:?) /.exec(message) ?? [];
  return member === undefined ? {} : { members: [member], ...(colon === '' ? {} : { summarizesMembers: true }) };
};

export const legacyConditionDetails = ({ message = '' }: Reported): ConditionDetails => {
  const recoveryOptions = recoveryOptionsIn(message);
  return {
    ...membersIn(message),
    ...omitUndefined({
      node: nodeIn(message),
      repairCause: /^\S+ was repaired (?:once|\d+ times) for (\w+)/.exec(message)?.[1],
      unknownMemberID: /run "etcdctl member remove ([0-9a-f]{1,16})" once the other members are healthy$/.exec(
        message,
      )?.[1],
    }),
    ...(message.includes('no majority') ? { noMajority: true } : {}),
    ...(message.includes('may serve again by itself') ? { quorumMayReturn: true } : {}),
    ...(recoveryOptions.length === 0 ? {} : { recoveryOptions }),
  };
};

export const legacyMemberDetails = ({ reason, message = '' }: Reported): MemberDetails => {
  const shorter = message
    .replace(
      /(?:: the member continues when the node returns|; this member is replaced if|, or delete that EtcdMember:).*$/,
      '',
    )
    .replace('if the other voters are healthy, this member is replaced. Otherwise ', 'if the others have no quorum, ');
  return {
    ...(reason === 'NodeLost'
      ? { ...omitUndefined({ node: nodeIn(message) }), etcdReachable: message.includes('still votes') }
      : {}),
    ...(shorter === message ? {} : { messageWithoutReplacement: shorter }),
  };
};

/** The annotations of an Event, from a message such as `AddMember demo-1: joined`. */
export const legacyEventDetails = (message: string): EventDetails => {
  const [, operation, outcome] = /^([A-Z][A-Za-z]+ [a-z0-9.-]+): (.*)$/.exec(message) ?? [];
  return { ...omitUndefined({ operation, outcome }), subjects: message.split(/[\s:,]+/) };
};
