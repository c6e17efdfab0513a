/** Executes the steps that put certificates into use, including those of a CA rotation. */
import { ANNOTATIONS, inUseSecretName } from '../../../api/names.ts';
import { normalizedKeyPair } from '../../adapters/tls-secret.ts';
import { PURPOSES } from '../../core/certificates/ca-change.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { DONE, type Outcome, patchPod, type StepContext } from '../writes.ts';
import { writeInUseSecret } from './in-use-secrets.ts';

const CHANGED: Outcome = {
  was: 'requeue',
  recheckMs: 200,
  why: 'the Secrets have changed since they were read',
};

/** Puts a certificate into use, or changes the CAs that members and clients trust. */
export const useCertificate = async (
  stepCtx: StepContext,
  { role, what, from, authorities, versions, caSubject }: StepOf<'UseCertificate'>,
): Promise<Outcome> => {
  const { ctx, observed } = stepCtx;
  const purpose = PURPOSES[role];
  const inUse = ctx.secrets.get(observed.namespace, inUseSecretName(observed.cluster, purpose));
  const offered = ctx.secrets.get(observed.namespace, from);
  if (versions.inUse !== (inUse.is === 'there' ? inUse.secret.metadata.resourceVersion : undefined)) return CHANGED;
  const source = what === 'widen' ? inUse : offered;
  if (source.is !== 'there') return CHANGED;
  if (what !== 'widen' && versions.from?.split(',')[0] !== source.secret.metadata.resourceVersion) return CHANGED;
  const changes = what === 'widen' || (what === 'pass on' && caSubject !== undefined);
  await writeInUseSecret(stepCtx, {
    purpose,
    data: { ...normalizedKeyPair(source.secret), 'ca.crt': Buffer.from(authorities).toString('base64') },
    ...(changes ? { annotations: { [ANNOTATIONS.changedAt]: new Date(observed.now).toISOString() } } : {}),
  });
  return DONE;
};

export const fetchCertificates = async (stepCtx: StepContext, step: StepOf<'FetchCertificates'>): Promise<Outcome> => {
  const annotations = { [ANNOTATIONS.certificates]: step.certificates };
  await Promise.all(step.pods.map((pod) => patchPod(stepCtx, pod, { annotations })));
  return DONE;
};
