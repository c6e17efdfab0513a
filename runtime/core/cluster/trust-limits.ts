/** Limits on the CAs of a cluster. Its Secrets are untrusted input, and one process parses those of all clusters. */

/** Maximum number of CAs in one Secret. A bundle of all public CAs has about 150. */
export const MAX_CAS = 200;
/** Maximum number of CAs that members trust for one certificate, including the previous ones during a rotation. */
export const MAX_TRUSTED = 2 * MAX_CAS;

type CAList = readonly { readonly fingerprint: string }[];

/** Why a Secret's CAs cannot be added to those that members already trust, or undefined if they can. */
export const tooManyTrusted = (already: CAList, offered: CAList): string | undefined => {
  const count = new Set([...already, ...offered].map(({ fingerprint }) => fingerprint)).size;
  return count <= MAX_TRUSTED
    ? undefined
    : `with its ca.crt and the previous CAs, members would trust ${count} CAs, but at most ${MAX_TRUSTED} are allowed: remove some from ca.crt`;
};

const MAX_LISTED_NAMES = 10;

/** Formats a truncated list of names for a message, since a certificate can have thousands. */
export const summarizeNames = (names: readonly string[]): string =>
  `${names.slice(0, MAX_LISTED_NAMES).join(', ')}${names.length > MAX_LISTED_NAMES ? ` and ${names.length - MAX_LISTED_NAMES} more` : ''}`;
