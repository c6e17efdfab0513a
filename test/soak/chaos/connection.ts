/** The etcd endpoints of a run, and the requests that the operator's own client does not offer. */
import type { IRangeResponse, ITxnResponse } from 'etcd3';
import { addressURL, PORTS } from '../../../api/names.ts';
import { read, ZERO } from '../../../runtime/adapters/etcd/member-client.ts';
import { type Session, sendRequest } from '../../../runtime/adapters/etcd/request.ts';
import type { EtcdCall, EtcdEndpoint } from '../../../runtime/ports/etcd.ts';
import type { KeyValue } from './records.ts';

export type Credentials = {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  readonly serverName: string;
};

export const endpointAt = (ip: string, tls: Credentials | undefined): EtcdEndpoint => ({
  url: addressURL(tls === undefined ? 'http' : 'https', ip, PORTS.client),
  tls: tls && { ...tls, ca: Buffer.from(tls.ca), certificate: Buffer.from(tls.certificate), key: Buffer.from(tls.key) },
});

const COMPARE_MOD_REVISION = 2;

/** Writes the value if the key has the given modification revision. Returns the new one, or undefined on a mismatch. */
export const compareAndSwap = (
  session: Session,
  { key, value, revision }: KeyValue,
  call: EtcdCall,
): Promise<number | undefined> =>
  sendRequest(
    session,
    { ...read('swap', call), writes: true },
    ['KV', 'Txn'],
    {
      compare: [{ key: Buffer.from(key), target: COMPARE_MOD_REVISION, mod_revision: revision }],
      success: [{ request_put: { key: Buffer.from(key), value: Buffer.from(value) } }],
    },
    ({ succeeded, header }: ITxnResponse) => (succeeded ? Number(header.revision) : undefined),
  );

/** A member answers even a linearizable read from its own database, once it has caught up. */
export const readAll = (session: Session): Promise<{ revision: number; keys: KeyValue[] }> =>
  sendRequest(
    session,
    read('readAll', undefined, 10_000),
    ['KV', 'Range'],
    { key: ZERO, range_end: ZERO },
    ({ header, kvs }: IRangeResponse) => ({
      revision: Number(header.revision),
      keys: kvs.map((kv) => ({ key: String(kv.key), value: String(kv.value), revision: Number(kv.mod_revision) })),
    }),
  );
