/** `kubectl etcd lead`: annotates an EtcdMember, and the operator lets it lead when that is safe. */

import type { Command } from '../../cli/command.ts';
import { TASK_CODES_TEXT, task } from '../../cli/task.ts';
import { askOfMember, memberNamed } from '../replace/command.ts';
import { isAskedToLead, type LeaderChange, leaderChange } from './model.ts';

export const lead: Command = {
  name: 'lead',
  summary: 'let another member lead',
  argument: { name: '<member>', what: 'name of an EtcdMember, such as demo-1', names: 'members' },
  more: `
You do not need this before a drain or a restart: then the operator moves leadership by itself.
${TASK_CODES_TEXT}`,
  run: task<LeaderChange>({
    prepare: async (around, { name = '' }) => {
      const { kubectl } = await around.connect();
      let askedAt: number | undefined;
      const look = async (): Promise<LeaderChange> => {
        const { member, seen } = await memberNamed(around, name);
        if (isAskedToLead(member)) askedAt = seen.now;
        return leaderChange(seen, member, askedAt, kubectl);
      };
      const begin = async (): Promise<void> => {
        await askOfMember(around, name, 'lead');
        askedAt = around.now();
      };
      return { report: await look(), begin, look };
    },
  }),
};
