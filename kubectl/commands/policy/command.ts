/** `kubectl etcd policy`: what a cluster has from its claim and from which policy, and what policies do not allow. */
import { resources } from '../../../runtime/ports/kube.ts';
import { type Command, reporting } from '../../cli/command.ts';
import { attempt, readCluster, readerOf } from '../../cli/read.ts';
import { acceptedIn, type ClusterPolicies, POLICY_CODES, policiesOf } from './model.ts';
import { policyText } from './text.ts';

export const policy: Command = {
  name: 'policy',
  summary: 'what a cluster gets from which policy, and what policies do not allow',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  more: `
Exit codes, the same for every output format:
  0  the cluster keeps to all policies, or none is for it
  1  it could not be found out
  2  a policy refuses the claim, or the cluster has something that a limit does not allow`,
  run: reporting<ClusterPolicies>({
    report: async (around, { name = '' }) => {
      const connection = await around.connect();
      const reader = readerOf(connection, around);
      const { kube, ...options } = reader;
      const [seen, found] = await Promise.all([
        readCluster(reader, connection.namespace, name, around.now),
        attempt(
          'modes and limits of the policies',
          'list etcdpolicies',
          kube.list(resources.etcdpolicies, options).then(({ items }) => items),
        ),
      ]);
      const accepted = acceptedIn(seen);
      const { effectiveSpec } = await import('../../lazy.ts');
      const effective = accepted === undefined ? undefined : effectiveSpec(accepted.claim, accepted.given);
      return policiesOf(seen, found, accepted, effective);
    },
    text: policyText,
    exitCode: ({ state }) => POLICY_CODES[state],
  }),
};
