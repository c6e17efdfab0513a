/** Limits for the CAs of a cluster. A tenant fills its Secrets, and one process reads those of all clusters. */

/** The most CAs in one Secret. A list of all public CAs has about 150. */
export const MAX_CAS = 200;
/** The most CAs that members trust for one certificate. During a change they trust the former CAs too. */
export const MAX_TRUSTED = 2 * MAX_CAS;

type Authorities = readonly { readonly fingerprint: string }[];

/** Why the CAs of a Secret cannot be added to those that members trust already. Undefined if they can. */
export const tooManyTrusted = (already: Authorities, offered: Authorities): string | undefined => {
  const count = new Set([...already, ...offered].map(({ fingerprint }) => fingerprint)).size;
  return count <= MAX_TRUSTED
    ? undefined
    : `with its ca.crt, members would trust ${count} authorities, since they still trust the former ones, and at most ${MAX_TRUSTED} are allowed: put fewer into ca.crt`;
};

const MAX_NAMED = 10;

/** The names for a message. A certificate can have thousands. */
export const someOf = (names: readonly string[]): string =>
  `${names.slice(0, MAX_NAMED).join(', ')}${names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : ''}`;
