/** `kubectl etcd ctl`: runs etcdctl with the cluster's endpoints, certificates and password. */

import { randomBytes } from 'node:crypto';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { type HelperSource, helperSource } from '../../../api/helper-pod.ts';
import { CONTAINER, withNameSuffix } from '../../../api/names.ts';
import type { Command, CommandContext, Connection } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readCluster } from '../../cli/read.ts';
import { execArgs, runInTemporaryPod } from '../../cli/temporary-pod.ts';
import { isAdoptedInPlace } from '../../cluster/adopted.ts';
import { removableMemberID } from '../../cluster/details.ts';
import {
  buildEtcdctlPod,
  ETCDCTL,
  type EtcdctlTarget,
  memberPodCommand,
  selectAdoptedTarget,
  selectEtcdctlTarget,
  temporaryPodCommand,
} from '../../cluster/etcdctl-pod.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { buildStatus } from '../../cluster/status.ts';
import { parseEtcdctlCall } from '../../util/etcdctl.ts';

const needsPassword = (quorum: EtcdQuorum, name: string): boolean => {
  if (quorum.status?.authEnabled !== true) return false;
  if (quorum.spec.auth?.enabled === true) return true;
  throw new CommandError(
    `${name} has authentication enabled but no spec.auth, so the root password is unknown. See docs/runbooks/credentials-rejected.md`,
  );
};

type Target = {
  readonly quorum: EtcdQuorum;
  readonly members: EtcdctlTarget;
  readonly source: HelperSource | undefined;
};

const resolveTarget = async (ctx: CommandContext, connection: Connection, name: string): Promise<Target> => {
  const { namespace } = connection;
  const observed = await readCluster(createReader(connection, ctx), namespace, name, ctx.now);
  const quorum = ifKnown(observed.quorum);
  for (const part of [observed.quorum, observed.pods, ...(isAdoptedInPlace(quorum) ? [observed.members] : [])]) {
    if (!part.known) throw new CommandError(`Cannot run etcdctl: ${part.missing.why}.`);
  }
  const pods = ifKnown(observed.pods) ?? [];
  const source = helperSource(name, ifKnown(observed.members) ?? [], quorum);
  const members = selectAdoptedTarget(quorum, source, pods) ?? selectEtcdctlTarget(name, namespace, pods);
  if (quorum !== undefined && members !== undefined) return { quorum, members, source };
  throw new CommandError(`No member of ${name} is running. For details: ${connection.kubectl(`etcd explain ${name}`)}`);
};

/**
 * The ID of the unknown member that the operator reports, if it is safe to remove. While another member is down, the
 * unknown member's vote may be needed for quorum.
 */
const findRemovableMember = async (ctx: CommandContext, name: string): Promise<string | undefined> => {
  const connection = await ctx.connect();
  const observed = await readCluster(createReader(connection, ctx), connection.namespace, name, ctx.now);
  // The old members of a takeover have no EtcdMember, so their health is unknown.
  if ((ifKnown(observed.quorum)?.status?.takingOver?.oldMembers.length ?? 0) > 0) return undefined;
  const { waitsFor, members } = buildStatus(observed);
  const isSafe = members?.every(({ role, serving }) => serving || role === 'None') === true;
  return isSafe && waitsFor?.reason === 'MemberListUnknownMember' ? removableMemberID(waitsFor.details) : undefined;
};

export const ctl: Command = {
  name: 'ctl',
  summary: "Run etcdctl with the cluster's endpoints, certificates and credentials",
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  rest: { name: '[command...]', description: 'etcdctl command and flags, after --' },
  options: [{ flags: '--write', description: 'Allow commands that modify keys, leases or users' }],
  helpFooter: `
Examples:
  kubectl etcd ctl demo -- endpoint status --cluster -w table
  kubectl etcd ctl demo -- get /app --prefix --keys-only
  kubectl etcd ctl demo --write -- put /app/greeting hello

Exits with etcdctl's exit code.`,
  run: async (ctx, { name = '', rest, options }) => {
    const removable = rest[1] === 'remove' ? await findRemovableMember(ctx, name) : undefined;
    const call = parseEtcdctlCall(rest, options.write === true, name, removable);
    if ('refused' in call) throw new CommandError(call.refused);
    if (call.readsPassword && ctx.canPrompt) {
      throw new CommandError('Pass the password on stdin, because the terminal would echo it: … < FILE');
    }
    const connection = await ctx.connect();
    const { quorum, members, source } = await resolveTarget(ctx, connection, name);
    const { args, isEndless, readsInput } = call;
    // Kubernetes does not terminate an exec'd process when the connection closes, so a long-running command would stay
    // in the member's Pod forever.
    if (!needsPassword(quorum, name) && !isEndless && members.adopted !== true) {
      return await connection.run(
        execArgs(members.pod.metadata.name, CONTAINER, readsInput, memberPodCommand(members, args)),
        readsInput,
      );
    }
    const pod = buildEtcdctlPod(
      quorum,
      members,
      withNameSuffix(name, `-${ETCDCTL}-${randomBytes(3).toString('hex')}`),
      source,
    );
    const why = 'etcdctl needs a temporary Pod for password authentication, adopted members and long-running commands.';
    return await runInTemporaryPod(ctx, pod, why, (own) =>
      connection.run(execArgs(own, ETCDCTL, readsInput, temporaryPodCommand(args)), readsInput),
    );
  },
};
