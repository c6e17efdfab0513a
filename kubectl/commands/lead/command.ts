/** `kubectl etcd lead`: annotates an EtcdMember, so that the operator transfers leadership to it once that is safe. */

import type { Command } from '../../cli/command.ts';
import { TASK_CODES_TEXT, task } from '../../cli/task.ts';
import { askOfMember, memberNamed } from '../replace/command.ts';
import { isAskedToLead, type LeaderChange, leaderChange } from './model.ts';

export const lead: Command = {
  name: 'lead',
  summary: 'Transfer leadership to a member',
  argument: { name: '<member>', what: 'Name of the EtcdMember, such as demo-1', names: 'members' },
  more: `
Not needed before a drain or restart, when the operator transfers leadership automatically.
${TASK_CODES_TEXT}`,
  run: task<LeaderChange>({
    prepare: async (ctx, { name = '' }) => {
      const { kubectl } = await ctx.connect();
      let askedAt: number | undefined;
      const look = async (): Promise<LeaderChange> => {
        const { member, observed } = await memberNamed(ctx, name);
        if (isAskedToLead(member)) askedAt = observed.now;
        return leaderChange(observed, member, askedAt, kubectl);
      };
      const begin = async (): Promise<void> => {
        await askOfMember(ctx, name, 'lead');
        askedAt = ctx.now();
      };
      return { report: await look(), begin, look };
    },
  }),
};
