/** Writes the peer certificate of a cluster whose spec names none. */
import { generatedPeerSecretName } from '../../../api/names.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { requiredDNSNames } from '../../core/cluster/trust.ts';
import { DONE, type Outcome, type StepContext } from '../writes.ts';
import { writeInUseSecret } from './in-use-secrets.ts';

export const generatePeerCertificate = async (
  stepCtx: StepContext,
  { notBefore, notAfter }: StepOf<'GeneratePeerCertificate'>,
): Promise<Outcome> => {
  const { cluster, namespace } = stepCtx.observed;
  // Most controller processes never need the library.
  const { createPeerCertificate } = await import('../../adapters/peer-certificate.ts');
  const entries = await createPeerCertificate({
    caName: 'etcd peer CA',
    dnsNames: requiredDNSNames('peer', cluster, namespace),
    notBefore: new Date(notBefore),
    notAfter: new Date(notAfter),
  });
  const data = Object.fromEntries(Object.entries(entries).map(([key, pem]) => [key, btoa(pem)]));
  await writeInUseSecret(stepCtx, { purpose: 'peer', name: generatedPeerSecretName(cluster), data });
  return DONE;
};
