/**
 * `kubectl etcd replace` deletes an EtcdMember so that the operator replaces it. `kubectl etcd retry` annotates one
 * that the operator has stopped repairing. The operator does the rest, even if the plugin exits.
 */

import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS, LABELS, type MemberRequest } from '../../../api/names.ts';
import { type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { Command, CommandContext } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, type Reader, readAll, readCluster } from '../../cli/read.ts';
import { TASK_CODES_TEXT, TIMEOUT_OPTION, task } from '../../cli/task.ts';
import { adoptedMembers } from '../../cluster/adopted.ts';
import type { ObservedCluster } from '../../cluster/observed.ts';
import { colourize, type Page, wrap } from '../../util/terminal.ts';
import { followReplacement, type MemberReplacement, planReplacement, REPLACE_ADOPTED } from './model.ts';
import { buildRetry, type MemberRetry } from './retry.ts';

const kind = resources.etcdmembers as Resource<EtcdMember>;

const readerFor = async (ctx: CommandContext): Promise<Reader> => createReader(await ctx.connect(), ctx);

type Found = { readonly member: Stored<EtcdMember>; readonly observed: ObservedCluster };

/**
 * Reads a member and its cluster. Fails if any part is unreadable, because that could hide that another member is down.
 */
export const readMember = async (ctx: CommandContext, name: string): Promise<Found> => {
  const { namespace } = await ctx.connect();
  const reader = await readerFor(ctx);
  const members = await readAll(reader, kind, namespace);
  const member = members.find(({ metadata }) => metadata.name === name);
  const cluster = member?.metadata.labels?.[LABELS.cluster];
  if (member === undefined || cluster === undefined) {
    // `status` lists adopted Pods as members, so it would be confusing to report only that there is no such EtcdMember.
    const quorums = await readAll(reader, resources.etcdquorums, namespace).catch(() => []);
    if (quorums.flatMap(adoptedMembers).some(({ pod }) => pod === name))
      throw new CommandError(`${name} was adopted in place and has no EtcdMember. ${REPLACE_ADOPTED}`);
    const known = members.map(({ metadata }) => metadata.name).slice(0, 20);
    throw new CommandError(
      `Namespace ${namespace} has no EtcdMember ${name}. ${known.length === 0 ? 'It has no members.' : `It has: ${known.join(', ')}.`}`,
    );
  }
  const observed = await readCluster(reader, namespace, cluster, ctx.now);
  for (const part of [observed.quorum, observed.members, observed.pods]) {
    if (!part.known)
      throw new CommandError(`Cannot determine the state of ${cluster}, so nothing was changed: ${part.missing.why}.`);
  }
  return { member, observed };
};

/** Sets a request annotation, which the operator removes when it handles the request. */
export const annotateMember = async (ctx: CommandContext, name: string, request: MemberRequest): Promise<void> => {
  const { kube, namespace } = await ctx.connect();
  const metadata = { annotations: { [ANNOTATIONS[request]]: '' } };
  await kube.mergePatch({ resource: kind, namespace, name }, { metadata }, await readerFor(ctx));
};

const replacementText = (page: Page, { stage, says, name, remarks = [] }: MemberReplacement): string | undefined =>
  stage === 'Ready'
    ? [
        colourize(
          page,
          'bold',
          `This deletes ${name} and its volume. A new member replaces it and replicates the data from the others.`,
        ),
        ...wrap(says, page.width),
        ...remarks.flatMap((remark) => wrap(remark, page.width)),
      ].join('\n')
    : undefined;

export const replace: Command = {
  name: 'replace',
  summary: 'Replace a member with a new one on a new volume',
  argument: { name: '<member>', description: 'Name of the EtcdMember, such as demo-1', names: 'members' },
  options: [{ flags: '--yes', description: 'Skip the confirmation prompt' }, TIMEOUT_OPTION],
  helpFooter: `
If the member is serving, a stand-in joins before it leaves.
Refuses to proceed if the remaining members could not maintain quorum.
${TASK_CODES_TEXT}`,
  run: task<MemberReplacement>({
    prepare: async (ctx, { name = '' }) => {
      const { kube, namespace, kubectl } = await ctx.connect();
      const { member, observed } = await readMember(ctx, name);
      const report = planReplacement(observed, member, kubectl);
      const { uid } = member.metadata;
      return {
        report,
        confirmation: { question: `Type the member name ${name} to confirm`, word: name, about: uid },
        submit: async () => {
          const done = await kube.delete({ resource: kind, namespace, name }, { uid, ...(await readerFor(ctx)) });
          if (done !== 'deleted')
            throw new CommandError(`EtcdMember ${name} has just been replaced. Run the command again.`);
        },
        poll: async () => {
          const reader = await readerFor(ctx);
          const now = await readCluster(reader, namespace, observed.name, ctx.now);
          return followReplacement(now, name, report.stage === 'Ready' ? report.incarnation : undefined);
        },
      };
    },
    text: replacementText,
  }),
};

export const retry: Command = {
  name: 'retry',
  summary: 'Retry a repair or a change that the operator has given up',
  argument: { name: '<member>', description: 'Name of the EtcdMember, such as demo-1', names: 'members' },
  options: [TIMEOUT_OPTION],
  helpFooter: TASK_CODES_TEXT,
  run: task<MemberRetry>({
    prepare: async (ctx, { name = '' }) => {
      const { member, observed } = await readMember(ctx, name);
      return {
        report: buildRetry(observed, member, false),
        submit: () => annotateMember(ctx, name, 'retry'),
        poll: async () => {
          const now = await readMember(ctx, name);
          return buildRetry(now.observed, now.member, true);
        },
      };
    },
  }),
};
