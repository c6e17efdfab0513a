/**
 * `kubectl etcd replace` deletes an EtcdMember so that the operator replaces it. `kubectl etcd retry` annotates one
 * that the operator has stopped repairing. The operator does the rest, even if the plugin exits.
 */
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { Command, Surroundings } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import { type Reader, readAll, readCluster, readerOf } from '../../cli/read.ts';
import { TASK_CODES_TEXT, task } from '../../cli/task.ts';
import type { SeenCluster } from '../../cluster/observed.ts';
import { type Page, paint, wrap } from '../../util/terminal.ts';
import { followReplacement, type MemberReplacement, planReplacement } from './model.ts';
import { type MemberRetry, retryOf } from './retry.ts';

const kind = resources.etcdmembers as Resource<EtcdMember>;

const readerFor = async (around: Surroundings): Promise<Reader> => readerOf(await around.connect(), around);

type Found = { readonly member: Stored<EtcdMember>; readonly seen: SeenCluster };

/**
 * Reads a member and its cluster. Fails if any part is unreadable, because that could hide that another member is down.
 */
export const memberNamed = async (around: Surroundings, name: string): Promise<Found> => {
  const { namespace } = await around.connect();
  const reader = await readerFor(around);
  const members = await readAll(reader, kind, namespace);
  const member = members.find(({ metadata }) => metadata.name === name);
  const cluster = member?.metadata.labels?.[LABELS.cluster];
  if (member === undefined || cluster === undefined) {
    const known = members.map(({ metadata }) => metadata.name).slice(0, 20);
    throw new Problem(
      `Namespace ${namespace} has no EtcdMember ${name}. ${known.length === 0 ? 'It has no members.' : `It has: ${known.join(', ')}.`}`,
    );
  }
  const seen = await readCluster(reader, namespace, cluster, around.now);
  for (const part of [seen.quorum, seen.members, seen.pods]) {
    if (!part.known)
      throw new Problem(`Cannot determine the state of ${cluster}, so nothing was changed: ${part.missing.why}.`);
  }
  return { member, seen };
};

/** Sets a request annotation, which the operator removes when it handles the request. */
export const askOfMember = async (around: Surroundings, name: string, request: 'retry' | 'lead'): Promise<void> => {
  const { kube, namespace } = await around.connect();
  const metadata = { annotations: { [ANNOTATIONS[request]]: '' } };
  await kube.mergePatch({ resource: kind, namespace, name }, { metadata }, await readerFor(around));
};

const replacementText = (page: Page, { stage, says, name, remarks = [] }: MemberReplacement): string | undefined =>
  stage === 'Ready'
    ? [
        paint(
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
  argument: { name: '<member>', what: 'Name of the EtcdMember, such as demo-1', names: 'members' },
  options: [{ flags: '--yes', what: 'Skip the confirmation prompt' }],
  more: `
Refuses to proceed if the remaining members could not maintain quorum.
${TASK_CODES_TEXT}`,
  run: task<MemberReplacement>({
    prepare: async (around, { name = '' }) => {
      const { kube, namespace, kubectl } = await around.connect();
      const { member, seen } = await memberNamed(around, name);
      const report = planReplacement(seen, member, kubectl);
      const { uid } = member.metadata;
      return {
        report,
        consent: { question: `Type the member name ${name} to confirm`, word: name, about: uid },
        begin: async () => {
          const done = await kube.delete({ resource: kind, namespace, name }, { uid, ...(await readerFor(around)) });
          if (done !== 'deleted')
            throw new Problem(`EtcdMember ${name} has just been replaced. Run the command again.`);
        },
        look: async () => {
          const reader = await readerFor(around);
          const now = await readCluster(reader, namespace, seen.name, around.now);
          return followReplacement(now, name, report.stage === 'Ready' ? report.incarnation : undefined);
        },
      };
    },
    text: replacementText,
  }),
};

export const retry: Command = {
  name: 'retry',
  summary: 'Retry a member that the operator has stopped repairing',
  argument: { name: '<member>', what: 'Name of the EtcdMember, such as demo-1', names: 'members' },
  more: TASK_CODES_TEXT,
  run: task<MemberRetry>({
    prepare: async (around, { name = '' }) => {
      const { member, seen } = await memberNamed(around, name);
      return {
        report: retryOf(seen, member, false),
        begin: () => askOfMember(around, name, 'retry'),
        look: async () => {
          const now = await memberNamed(around, name);
          return retryOf(now.seen, now.member, true);
        },
      };
    },
  }),
};
