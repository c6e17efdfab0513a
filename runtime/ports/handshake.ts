/** Returns the fingerprint of the certificate that a server currently presents, without verifying it. */
export type Handshake = (
  address: { readonly host: string; readonly port: number; readonly serverName: string },
  options: { readonly signal: AbortSignal; readonly deadlineMs: number },
) => Promise<string>;
