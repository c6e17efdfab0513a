/** Executes the steps that try new settings: the image check, and the record of who gets them first. */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { classify } from '../../core/cluster/state.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { imageCheckPod } from '../../core/pods/image-check-pod.ts';
import { isRejection, resources } from '../../ports/kube.ts';
import { clusterKey } from '../context.ts';
import { callFirstAccepting, verifiedClients } from '../member-calls.ts';
import { clearRequestAnnotation } from '../members/requests.ts';
import { createIfAbsent, DONE, type Outcome, patchQuorumStatus, type StepContext } from '../writes.ts';

export const checkImage = async (stepCtx: StepContext, step: StepOf<'CheckImage'>): Promise<Outcome> => {
  const { ctx, observed, decision } = stepCtx;
  const { rollout, occupied } = decision.clusterState;
  const { namespace } = observed;
  const slots = occupied.filter(({ member }) => step.members.includes(member.name));
  ctx.state.imageCheckedAt.set(clusterKey({ namespace, name: observed.cluster }), observed.now);
  await Promise.all(
    slots.map(async ({ member, pod }) => {
      const stored = ctx.caches.members.get(namespace, member.name);
      if (rollout === undefined || pod?.node === undefined || stored === undefined) return;
      try {
        const check = imageCheckPod(namespace, member, pod.node, rollout.update);
        await createIfAbsent(stepCtx, resources.pods, ctx.caches.pods, check);
      } catch (error) {
        // A namespace without room for one more Pod must still be able to upgrade.
        if (!isRejection(error)) throw error;
        ctx.state.imageCheckRefused.add(stored);
        ctx.log.info({ namespace, member: member.name, why: error.message }, 'skipping the image check');
      }
    }),
  );
  return { was: 'done', recheckMs: 200 };
};

export const recordTrial = async (
  stepCtx: StepContext,
  { field, trial, askedBy, fillerEntries }: StepOf<'RecordTrial'>,
): Promise<Outcome> => {
  const { observed } = stepCtx;
  if (observed.quorum === undefined) return DONE;
  if (askedBy !== undefined) await clearRequestAnnotation(stepCtx, askedBy, 'retry');
  if (fillerEntries !== undefined) {
    const outcome = await callFirstAccepting(verifiedClients(stepCtx), (client) =>
      client.commitFiller(fillerEntries, { signal: stepCtx.signal }),
    );
    if (outcome !== DONE) return outcome;
  }
  // The record changes the members' settings, and with them the conditions in the same write.
  const quorum = { ...observed.quorum, status: omitUndefined({ ...observed.quorum.status, [field]: trial }) };
  await patchQuorumStatus(stepCtx, { [field]: trial }, classify({ ...observed, quorum }));
  return DONE;
};
