/** `kubectl etcd policy`: shows which fields come from the spec and which from policies, and any violated limits. */
import { resources } from '../../../runtime/ports/kube.ts';
import { type Command, reporting } from '../../cli/command.ts';
import { createReader, readCluster, tryRead } from '../../cli/read.ts';
import { acceptedSpec, buildPolicyReport, type ClusterPolicies, POLICY_EXIT_CODES } from './model.ts';
import { policyText } from './text.ts';

export const policy: Command = {
  name: 'policy',
  summary: 'Show the policy defaults and limits that apply to a cluster',
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  helpFooter: `
Exit codes:
  0  The cluster complies with all policies, or none applies
  1  The state could not be determined
  2  A policy rejects the spec, or the cluster violates a limit`,
  run: reporting<ClusterPolicies>({
    report: async (ctx, { name = '' }) => {
      const connection = await ctx.connect();
      const reader = createReader(connection, ctx);
      const { kube, ...options } = reader;
      const [observed, found] = await Promise.all([
        readCluster(reader, connection.namespace, name, ctx.now),
        tryRead(
          'modes and limits of the policies',
          'list etcdpolicies',
          kube.list(resources.etcdpolicies, options).then(({ items }) => items),
        ),
      ]);
      const accepted = acceptedSpec(observed);
      const { effectiveSpec } = await import('../../lazy.ts');
      const effective = accepted === undefined ? undefined : effectiveSpec(accepted.claim, accepted.given);
      return buildPolicyReport(observed, found, accepted, effective);
    },
    text: policyText,
    exitCode: ({ state }) => POLICY_EXIT_CODES[state],
  }),
};
