/** Executes the steps that search the backup destination, and that block and unblock writes. */
import { LABELS } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { searchPod } from '../../core/lineage/search.ts';
import { nextToArchiver } from '../../core/snapshots/store-affinity.ts';
import { agentImageUnknown } from '../../core/store/agent-image.ts';
import { WRITE_BLOCK } from '../../ports/etcd.ts';
import { isKubeError, isWebhookDown, REJECTION_REASONS, resources } from '../../ports/kube.ts';
import { FIELD_MANAGER } from '../context.ts';
import { disarmAlarms } from '../disarm.ts';
import { callFirstAccepting, verifiedClients } from '../member-calls.ts';
import { inheritableSource } from '../snapshots/inheritance.ts';
import { DONE, type Outcome, patchQuorumStatus, type StepContext } from '../writes.ts';

export const startSearch = async (
  { ctx, observed, signal }: StepContext,
  step: StepOf<'StartSearch'>,
): Promise<Outcome> => {
  const { kube, agentImage, installation } = ctx;
  const { namespace, quorum } = observed;
  const member = observed.members.find(({ uid }) => uid === step.member.uid)?.spec;
  if (member === undefined || quorum === undefined) return DONE;
  if (agentImage === undefined) return { was: 'refused', cause: agentImageUnknown };
  const request = { ...step.options, location: step.location, uid: quorum.controllerUID ?? quorum.uid };
  const { name, createdFrom } = step;
  const options = { name, namespace, request, createdFrom, member, agentImage, installation };
  const placed = await inheritableSource(kube, namespace, member, searchPod(options).spec, signal);
  const { items: archivers } =
    step.location.kind === 'pvc'
      ? await kube.list(resources.pods, { namespace, labelSelector: LABELS.archiver, signal })
      : { items: [] };
  try {
    await kube.create(resources.pods, nextToArchiver(searchPod({ ...options, member: placed ?? member }), archivers), {
      signal,
      fieldManager: FIELD_MANAGER,
    });
    return DONE;
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists', ...REJECTION_REASONS)) throw error;
    return {
      was: 'refused',
      cause: { reason: 'PodRefused', message: error.message },
      isTransient: isWebhookDown(error),
    };
  }
};

/** The Pods go first, so that a crash repeats the search and no report is ever recorded twice. */
export const endSearch = async (stepCtx: StepContext, { pods, result }: StepOf<'EndSearch'>): Promise<Outcome> => {
  const { ctx, observed, signal } = stepCtx;
  for (const { name, uid } of pods) {
    const ref = { resource: resources.pods, namespace: observed.namespace, name };
    await ctx.kube.delete(ref, { uid, gracePeriodSeconds: 0, signal });
  }
  if (result === undefined) return DONE;
  const search = { at: new Date(observed.now).toISOString(), ...omitUndefined({ agentImage: ctx.agentImage }) };
  await patchQuorumStatus(stepCtx, { backupSearch: { ...result, ...search } });
  return DONE;
};

/** The time is recorded even if etcd refuses, so that the cluster stops after the timeout in any case. */
export const blockWrites = async (stepCtx: StepContext): Promise<Outcome> => {
  const { observed, signal } = stepCtx;
  const outcome = await callFirstAccepting(verifiedClients(stepCtx), (client) => client.arm(WRITE_BLOCK, { signal }));
  if (observed.quorum?.status.writesBlockedAt === undefined)
    await patchQuorumStatus(stepCtx, { writesBlockedAt: new Date(observed.now).toISOString() });
  return outcome;
};

export const unblockWrites = async (stepCtx: StepContext): Promise<Outcome> => {
  const outcome = await disarmAlarms(stepCtx, [WRITE_BLOCK]);
  if (outcome.was === 'done' && stepCtx.observed.quorum?.status.writesBlockedAt !== undefined)
    await patchQuorumStatus(stepCtx, { writesBlockedAt: undefined });
  return outcome;
};
