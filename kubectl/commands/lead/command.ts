/** `kubectl etcd lead`: annotates an EtcdMember, so that the operator transfers leadership to it once that is safe. */

import type { Command } from '../../cli/command.ts';
import { TASK_CODES_TEXT, TIMEOUT_OPTION, task } from '../../cli/task.ts';
import { annotateMember, readMember } from '../replace/command.ts';
import { buildLeaderChange, hasLeadRequest, type LeaderChange } from './model.ts';

export const lead: Command = {
  name: 'lead',
  summary: 'Transfer leadership to a member',
  argument: { name: '<member>', description: 'Name of the EtcdMember, such as demo-1', names: 'members' },
  options: [TIMEOUT_OPTION],
  helpFooter: `
Not needed before a drain or restart, when the operator transfers leadership automatically.
${TASK_CODES_TEXT}`,
  run: task<LeaderChange>({
    prepare: async (ctx, { name = '' }) => {
      const { kubectl } = await ctx.connect();
      let requestedAt: number | undefined;
      const poll = async (): Promise<LeaderChange> => {
        const { member, observed } = await readMember(ctx, name);
        if (hasLeadRequest(member)) requestedAt = observed.now;
        return buildLeaderChange(observed, member, requestedAt, kubectl);
      };
      const submit = async (): Promise<void> => {
        await annotateMember(ctx, name, 'lead');
        requestedAt = ctx.now();
      };
      return { report: await poll(), submit, poll };
    },
  }),
};
