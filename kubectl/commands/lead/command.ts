/** `kubectl etcd lead`: annotates an EtcdMember, so that the operator transfers leadership to it once that is safe. */

import { resources } from '../../../runtime/ports/kube.ts';
import type { Command, CommandContext } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readAll } from '../../cli/read.ts';
import { TASK_CODES_TEXT, task } from '../../cli/task.ts';
import { adoptedMembers } from '../../cluster/adopted.ts';
import { annotateMember, readMember } from '../replace/command.ts';
import { ADOPTED_REFUSAL, buildLeaderChange, hasLeadRequest, type LeaderChange } from './model.ts';

/** `status` lists adopted Pods as members, so it would be confusing to report only that there is no such EtcdMember. */
const explainMissingMember = async (ctx: CommandContext, name: string, error: unknown): Promise<never> => {
  if (!(error instanceof CommandError)) throw error;
  const connection = await ctx.connect();
  const quorums = await readAll(createReader(connection, ctx), resources.etcdquorums, connection.namespace).catch(
    () => [],
  );
  throw quorums.flatMap(adoptedMembers).some(({ pod }) => pod === name) ? new CommandError(ADOPTED_REFUSAL) : error;
};

export const lead: Command = {
  name: 'lead',
  summary: 'Transfer leadership to a member',
  argument: { name: '<member>', description: 'Name of the EtcdMember, such as demo-1', names: 'members' },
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
      return { report: await poll().catch((error: unknown) => explainMissingMember(ctx, name, error)), submit, poll };
    },
  }),
};
