/** Creates a new incarnation's volume and the seed Pod that fills it from a snapshot or a survivor's data. */
import type { EtcdMemberResourceRef } from '../../../api/generated/etcdmember.gen.ts';
import type { ObservedQuorum } from '../../core/cluster/observed.ts';
import type { ObjectName, SeedSource } from '../../core/cluster/steps.ts';
import { incarnationRefs, memberVolume } from '../../core/pods/member-pod.ts';
import { restoreRecord, seedPod, seedPodName } from '../../core/restore/seeding.ts';
import { agentImageUnknown } from '../../core/store/agent-image.ts';
import { isRejection, isWebhookDown, resources } from '../../ports/kube.ts';
import { rootSecretName } from '../certificates/in-use-secrets.ts';
import { createIfAbsent, DONE, memberToStart, type Outcome, reserveSlot, type StepContext } from '../writes.ts';

export type SeedOptions = {
  readonly member: ObjectName;
  readonly incarnation: string;
  readonly clusterToken: string;
  readonly source: SeedSource;
  readonly bump: bigint;
  /** The Pod and volume of the member that is still running in this slot, which the EtcdMember keeps referencing. */
  readonly beside?: readonly EtcdMemberResourceRef[];
};

/**
 * A copied cluster has no record of whether its data requires a password. Authenticating is harmless if it does not.
 */
const withAssumedAuth = ({ spec, status }: ObservedQuorum): Pick<ObservedQuorum, 'spec' | 'status'> => ({
  spec,
  status: { authEnabled: status.authEnabled ?? spec.auth !== undefined },
});

const rootCredentials = ({ ctx, observed, decision }: StepContext): string | undefined => {
  const { quorum, clusterID } = decision.clusterState;
  if (quorum === undefined) return undefined;
  // A new cluster has no password in use. An in-use Secret would be that of a deleted cluster with retained volumes,
  // and would hide the password that the user provides for the backup.
  if (clusterID === undefined) return quorum.spec.auth?.rootCredentialsSecretName;
  return rootSecretName(
    ctx.secrets,
    { namespace: observed.namespace, name: observed.cluster },
    withAssumedAuth(quorum),
  );
};

/**
 * Writes the references to the EtcdMember before creating the volume and then the seed Pod, so that no object exists
 * without a reference.
 */
export const seed = async (stepCtx: StepContext, step: SeedOptions): Promise<Outcome> => {
  const { ctx, observed, decision } = stepCtx;
  const { quorum } = decision.clusterState;
  const member = memberToStart(stepCtx, step.member);
  const { agentImage } = ctx;
  if (member === undefined) return DONE;
  if (agentImage === undefined) return { was: 'refused', cause: agentImageUnknown };
  const { name, spec } = member;
  const clusterUID = quorum?.controllerUID;
  // A reference to a missing Pod or volume counts as data loss, so do not reference an in-memory member's Pod yet: it
  // has no data until that Pod exists.
  const refs =
    spec.volumeClaimTemplate === undefined ? [] : incarnationRefs({ member: name, token: step.incarnation, spec });
  const { beside = [] } = step;
  await reserveSlot(stepCtx, step.member, [
    ...beside,
    // If a member is still running in the slot, its Pod is the only member Pod that the EtcdMember may reference.
    ...(beside.length === 0 ? refs : refs.filter(({ kind }) => kind !== 'Pod')),
    { apiVersion: 'v1', kind: 'Pod', name: seedPodName(name, step.incarnation) },
  ]);
  try {
    const volume = memberVolume({
      namespace: observed.namespace,
      member: name,
      spec,
      token: step.incarnation,
      clusterUID,
    });
    if (volume !== undefined) {
      await createIfAbsent(stepCtx, resources.persistentvolumeclaims, ctx.caches.volumes, volume);
    }
    const pod = seedPod({
      namespace: observed.namespace,
      member: name,
      spec,
      token: step.incarnation,
      clusterToken: step.clusterToken,
      source: step.source,
      bump: step.bump,
      credentials: rootCredentials(stepCtx),
      resetRootPassword: quorum?.spec.auth?.resetRootPasswordOnRestore,
      agentImage,
      installation: ctx.installation,
      clusterUID,
      createdFrom:
        step.source.from === 'snapshot' ? restoreRecord(step.source.location, member.restartHash) : undefined,
    });
    await createIfAbsent(stepCtx, resources.pods, ctx.caches.pods, pod);
  } catch (error) {
    if (!isRejection(error)) throw error;
    return {
      was: 'refused',
      cause: { reason: 'PodRefused', message: error.message },
      isTransient: isWebhookDown(error),
    };
  }
  return DONE;
};
