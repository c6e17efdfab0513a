/** Decides when the controller generates the peer certificate of a cluster whose spec names none. */

import type { Recorded } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';

const DAY_MS = 24 * 3_600_000;
/** Every certificate has a new CA, whose rotation restarts each member twice, so they last long. */
const LIFETIME_MS = 3_650 * DAY_MS;
const RENEW_BEFORE_MS = LIFETIME_MS / 3;
/** The clock of a member's node may be behind the controller's. */
const BACKDATE_MS = DAY_MS;

/** The new certificate then reaches the members like one from any other Secret. */
export const generatePeerCertificate = ({ quorum, observed: { certificates, now } }: Recorded): Step | undefined => {
  const secret = certificates?.find(({ role }) => role === 'peer')?.secret;
  if (quorum.spec.tls?.peer?.source !== 'Generated' || secret?.known !== true || secret.value?.isUnrelated)
    return undefined;
  const notAfter = secret.value?.leaf?.notAfter ?? now;
  return notAfter - now > RENEW_BEFORE_MS
    ? undefined
    : { do: 'GeneratePeerCertificate', notBefore: now - BACKDATE_MS, notAfter: now + LIFETIME_MS };
};
