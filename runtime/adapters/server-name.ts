import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';

type ServerNameOptions = { readonly servername?: string; readonly checkServerIdentity?: typeof checkServerIdentity };

/**
 * TLS options that verify the server's certificate against `name`, or against the host if there is none. An IP address
 * is only verified, because Node.js refuses to send one as the server name (SNI).
 */
export const serverNameOptions = (name: string | undefined): ServerNameOptions => {
  if (name === undefined) return {};
  if (isIP(name) === 0) return { servername: name };
  return { servername: '', checkServerIdentity: (_, shown) => checkServerIdentity(name, shown) };
};
