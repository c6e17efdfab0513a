/** `kubectl etcd ctl`: runs etcdctl with the right endpoints, certificates and password. */

import { randomBytes } from 'node:crypto';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { CONTAINER, nameEnding } from '../../../api/names.ts';
import type { Command, Connection, Surroundings } from '../../cli/command.ts';
import { execIn, runInOwnPod } from '../../cli/own-pod.ts';
import { Problem } from '../../cli/problem.ts';
import { readCluster, readerOf } from '../../cli/read.ts';
import { removableMemberID } from '../../cluster/details.ts';
import { ETCDCTL, inMember, inOwnPod, type Members, membersIn, podFor } from '../../cluster/etcdctl-pod.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { statusOf } from '../../cluster/status.ts';
import { callOf } from '../../util/etcdctl.ts';

const needsPassword = (quorum: EtcdQuorum, name: string): boolean => {
  if (quorum.status?.authEnabled !== true) return false;
  if (quorum.spec.auth?.enabled === true) return true;
  throw new Problem(
    `${name} asks for passwords, and its claim has no spec.auth, so the password is not known. See docs/guides/rotation.md`,
  );
};

type Place = { readonly quorum: EtcdQuorum; readonly members: Members };

const placeOf = async (around: Surroundings, connection: Connection, name: string): Promise<Place> => {
  const { namespace } = connection;
  const seen = await readCluster(readerOf(connection, around), namespace, name, around.now);
  for (const part of [seen.quorum, seen.pods]) {
    if (!part.known) throw new Problem(`etcdctl cannot be run: ${part.missing.why}.`);
  }
  const quorum = ifKnown(seen.quorum);
  const members = membersIn(name, namespace, ifKnown(seen.pods) ?? []);
  if (quorum !== undefined && members !== undefined) return { quorum, members };
  throw new Problem(`No member of ${name} runs. To see why: ${connection.kubectl(`etcd explain ${name}`)}`);
};

/** The unknown member about which the operator asks. While one of the others is away, its vote may be needed. */
const removableIn = async (around: Surroundings, name: string): Promise<string | undefined> => {
  const connection = await around.connect();
  const seen = await readCluster(readerOf(connection, around), connection.namespace, name, around.now);
  // The old members of a takeover have no EtcdMember that would tell whether they are away.
  if ((ifKnown(seen.quorum)?.status?.takingOver?.oldMembers.length ?? 0) > 0) return undefined;
  const { waitsFor, members } = statusOf(seen);
  const isSafe = members?.every(({ role, serving }) => serving || role === 'None') === true;
  return isSafe && waitsFor?.reason === 'MemberListUnknownMember' ? removableMemberID(waitsFor.details) : undefined;
};

export const ctl: Command = {
  name: 'ctl',
  summary: 'run etcdctl, with endpoints, certificates and login',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  rest: { name: '[command...]', what: 'what etcdctl is to do, after two hyphens' },
  options: [{ flags: '--write', what: 'allow a command that changes keys, leases or users' }],
  more: `
Examples:
  kubectl etcd ctl demo -- endpoint status --cluster -w table
  kubectl etcd ctl demo -- get /app --prefix --keys-only
  kubectl etcd ctl demo --write -- put /app/greeting hello

The exit code is that of etcdctl.`,
  run: async (around, { name = '', rest, options }) => {
    const removable = rest[1] === 'remove' ? await removableIn(around, name) : undefined;
    const call = callOf(rest, options.write === true, name, removable);
    if ('refused' in call) throw new Problem(call.refused);
    if (call.readsPassword && around.canAsk) {
      throw new Problem('Give the password on standard input, since a terminal would show it: … < FILE');
    }
    const connection = await around.connect();
    const { quorum, members } = await placeOf(around, connection, name);
    const { args, isEndless, readsInput } = call;
    // Kubernetes does not end a command when its connection ends. In the Pod of a member it would run for ever.
    if (!needsPassword(quorum, name) && !isEndless) {
      return await connection.run(
        execIn(members.pod.metadata.name, CONTAINER, readsInput, inMember(members, args)),
        readsInput,
      );
    }
    const pod = podFor(quorum, members, nameEnding(name, `-${ETCDCTL}-${randomBytes(3).toString('hex')}`));
    const why = 'etcdctl needs a Pod of its own to log in with a password, or to run until you stop it.';
    return await runInOwnPod(around, pod, why, (own) =>
      connection.run(execIn(own, ETCDCTL, readsInput, inOwnPod(args)), readsInput),
    );
  },
};
