/** An application that knows only its EtcdUser's Secret and the client Service. */
import type { IRangeResponse } from 'etcd3';
import { addressURL, clientServiceName, PORTS } from '../../../api/names.ts';
import { createSessionClient, openSession, read } from '../../../runtime/adapters/etcd/member-client.ts';
import { sendRequest } from '../../../runtime/adapters/etcd/request.ts';
import type { EtcdAuth } from '../../../runtime/ports/etcd.ts';
import { notYet } from '../../e2e/support/eventually.ts';
import { allKinds, type TestNamespace } from '../../e2e/support/namespace.ts';

/** Keys without their prefix, and their values. */
export type Data = Readonly<Record<string, string>>;

export type Reading = {
  readonly clusterID: string;
  readonly revision: bigint;
  /** The revision of the last write to any of these keys. */
  readonly modifiedAt: bigint;
  readonly data: Data;
};

export type Client = Disposable & {
  read(prefix: string): Promise<Reading>;
  put(key: string, value: string): Promise<bigint>;
  /** Returns the revision of the deletion. */
  deleteAll(prefix: string): Promise<bigint>;
};

export const secretEntries = async (ns: TestNamespace, name: string): Promise<Readonly<Record<string, string>>> => {
  const { data = {} } = (await ns.get(allKinds.secrets, name)) ?? notYet(`Secret ${name} does not exist`);
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]));
};

const anyEndpoint = async (ns: TestNamespace): Promise<string> => {
  const slices = await ns.list(allKinds.endpointslices, `kubernetes.io/service-name=${clientServiceName('demo')}`);
  const ready = slices.flatMap(({ endpoints }) => endpoints ?? []).filter(({ conditions }) => conditions?.ready);
  return ready[Math.floor(Math.random() * ready.length)]?.addresses[0] ?? notYet('the client Service has no endpoint');
};

const rangeOf = (prefix: string): object => ({
  key: Buffer.from(prefix),
  range_end: Buffer.from(prefix.replace(/\/$/, '0')),
});

/** Reads the Secret anew, like an application that has just started. `login` replaces the Secret's own. */
export const connectAs = async (ns: TestNamespace, user = 'app', login?: EtcdAuth): Promise<Client> => {
  const secret = await secretEntries(ns, `${user}-etcd`);
  const file = (key: string): Buffer => Buffer.from(secret[key] ?? notYet(`${user}-etcd has no ${key}`));
  const { username = '', password } = secret;
  const session = openSession({
    url: addressURL('https', await anyEndpoint(ns), PORTS.client),
    tls: {
      ca: file('ca.crt'),
      certificate: file('tls.crt'),
      key: file('tls.key'),
      serverName: new URL(String(file('endpoints'))).hostname,
    },
    auth: login ?? (password === undefined ? undefined : { username, password }),
  });
  return {
    read: (prefix) =>
      sendRequest(session, read('range', undefined), ['KV', 'Range'], rangeOf(prefix), (found: IRangeResponse) => ({
        clusterID: BigInt(found.header.cluster_id).toString(16),
        revision: BigInt(found.header.revision),
        modifiedAt: BigInt(Math.max(0, ...found.kvs.map(({ mod_revision }) => Number(mod_revision)))),
        data: Object.fromEntries(found.kvs.map(({ key, value }) => [String(key).slice(prefix.length), String(value)])),
      })),
    put: (key, value) => createSessionClient(session).put(key, value, { deadlineMs: 30_000 }),
    deleteAll: (prefix) =>
      sendRequest(
        session,
        { ...read('delete', undefined, 30_000), writes: true },
        ['KV', 'DeleteRange'],
        rangeOf(prefix),
        ({ header }: Pick<IRangeResponse, 'header'>) => BigInt(header.revision),
      ),
    [Symbol.dispose]: session.close,
  };
};
