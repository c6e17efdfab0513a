/** Traces a value back to what the user can edit: a field of the EtcdCluster, or a default or patch of an EtcdPolicy. */
import type { EtcdClusterStatus } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicyPatchOperation } from '../../api/generated/etcdpolicy.gen.ts';
import { asRecord, clusterAsWritten, getPolicyResult } from '../composing/cluster.ts';
import type { RunFunctionRequest } from '../composing/protocol.ts';
import { changedFields } from '../policy/decide.ts';
import { type PolicyContribution, pointerToField } from '../policy/effective.ts';

export type Source = NonNullable<NonNullable<EtcdClusterStatus['stalledBy']>['sources']>[number];

const overlap = (a: string, b: string): boolean => `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`);

/** The patches of this kind of object that the cluster has received, if they have a matching operation. */
export const patchSources = (
  request: RunFunctionRequest,
  kind: string,
  matches: (operation: EtcdPolicyPatchOperation) => boolean = () => true,
): Source[] =>
  ((getPolicyResult(request).accepted?.given ?? []) as PolicyContribution[])
    .filter(({ patches = [] }) =>
      patches.some(
        ({ target, operations }) =>
          target === kind && operations.some((operation) => operation.op !== 'test' && matches(operation)),
      ),
    )
    .map(({ name }) => ({ policy: name, patchTarget: kind }));

/** Who has set these fields, such as `resources.limits`, or anything in them. A field that nobody has set is left out. */
export const fieldSources = (request: RunFunctionRequest, fields: readonly string[]): Source[] => {
  // The `Policy` step has put the origin of each field into the desired status.
  const { policy: status } = asRecord(asRecord(request.desired?.composite?.resource).status);
  const given = Object.entries(asRecord(asRecord(status).given) as Record<string, string>);
  const written = changedFields({}, clusterAsWritten(request).spec, '');
  return fields.flatMap((field) => {
    const origins = given.filter(([path]) => overlap(path, field));
    const isWritten = written.some((leaf) => overlap(leaf, field) && !origins.some(([path]) => overlap(path, leaf)));
    const fromPolicies = origins.map(([path, policy]): Source => {
      const patches = patchSources(request, 'EtcdCluster', (operation) => pointerToField(operation.path) === path);
      return {
        field: `spec.${path.length > field.length ? path : field}`,
        ...(patches.find((patch) => patch.policy === policy) ?? { policy }),
      };
    });
    return [...(isWritten ? [{ field: `spec.${field}` }] : []), ...fromPolicies];
  });
};

const describeValue = ({ field, patchTarget }: Source): string =>
  patchTarget === undefined ? `default for ${field}` : `patch of ${field ?? patchTarget}`;

/** Appends a sentence such as "Check spec.backup, and EtcdPolicy gold (default for spec.backup.schedule)." */
export const withSources = (message: string, sources: readonly Source[]): string => {
  if (sources.length === 0) return message;
  const parts = [...Map.groupBy(sources, ({ policy }) => policy)].map(([policy, values]) =>
    policy === undefined
      ? values.map(({ field }) => field).join(', ')
      : `EtcdPolicy ${policy} (${values.map(describeValue).join(', ')})`,
  );
  return `${message.replace(/\.$/, '')}. Check ${parts.join(', and ')}.`;
};
