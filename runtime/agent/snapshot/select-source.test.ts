import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EtcdError, type EtcdErrorReason, type EtcdMemberStatus, MAX_HASHED_BYTES } from '../../ports/etcd.ts';
import { selectSource } from './select-source.ts';

type Member = Partial<EtcdMemberStatus> & {
  readonly hash?: number | 'fails';
  readonly compactRevision?: bigint;
  /** The revision after a linearizable read, if the member only lags. */
  readonly reaches?: bigint;
  /** How the first requests for its status fail. */
  readonly failures?: readonly EtcdErrorReason[];
};

const failure = (reason: EtcdErrorReason, url: string): EtcdError =>
  new EtcdError({ reason, operation: 'request', url, detail: '', mayHaveHappened: false });

/** Selects among the followers a and b and the leader c, and describes the result and the requests for a hash. */
const select = async (given: Readonly<Record<string, Member>>, names = ['a', 'b', 'c']): Promise<string> => {
  const scans: string[] = [];
  const waited = new Set<string>();
  const asked: string[] = [];
  const clientOf = (name: string) => {
    const { hash = 7, compactRevision = 1n, reaches, failures = [], ...status } = given[name] ?? {};
    const current = (): bigint => (waited.has(name) ? reaches : undefined) ?? status.revision ?? 9n;
    const base = { clusterId: 'f', memberId: name, leaderId: 'c', version: '3.6.16', dbSizeInUse: 1n, errors: [] };
    return {
      status: async () => {
        const reason = failures[asked.filter((member) => member === name).length];
        asked.push(name);
        if (reason !== undefined) throw failure(reason, name);
        return { ...base, ...status, revision: current() } as EtcdMemberStatus;
      },
      get: async () => void waited.add(name),
      hashKv: async (revision: bigint) => {
        scans.push(`${name}@${revision}`);
        if (hash === 'fails' || revision > current()) throw failure('Unknown', name);
        return { hash, compactRevision, hashRevision: revision || current() };
      },
    };
  };
  const { member, status, hash, confirmedBy = 'nobody' } = await selectSource({ names, clientOf, call: {} }, 'f');
  return `${member}@${status.revision} hash ${hash?.hash} by ${confirmedBy}: ${scans.join(' ')}`;
};

const large = { dbSizeInUse: MAX_HASHED_BYTES + 1n };
const late: Member = { failures: ['Unreachable', 'Timeout'] };
const cases: readonly (readonly [name: string, given: Record<string, Member>, expected: string, names?: string[]])[] = [
  ['is confirmed by the other follower, which spares the leader', {}, 'a@9 hash 7 by b: a@0 b@0'],
  ['is replaced if the other two agree', { a: { hash: 8 } }, 'b@9 hash 7 by c: a@0 b@0 c@0'],
  ['stays if the third member agrees', { b: { hash: 8 } }, 'a@9 hash 7 by c: a@0 b@0 c@0'],
  ['is unconfirmed if all differ', { a: { hash: 5 }, b: { hash: 6 } }, 'a@9 hash 5 by nobody: a@0 b@0 c@0'],
  ['is unconfirmed if two differ', { b: { hash: 8 } }, 'a@9 hash 7 by nobody: a@0 b@0', ['a', 'b']],
  ['is unconfirmed if it is alone', {}, 'a@9 hash 7 by nobody: a@9', ['a']],
  ['does not confirm itself at another URL', { b: { memberId: 'a' } }, 'a@9 hash 7 by nobody: a@9', ['a', 'b']],
  ['is confirmed although a member fails', { b: { hash: 'fails' } }, 'a@9 hash 7 by c: a@0 b@0 c@0'],
  ['is not confirmed by a hash of another range', { b: { compactRevision: 2n } }, 'a@9 hash 7 by c: a@0 b@0 c@0'],
  ['is not compared with another version', { b: { version: '3.6.15' } }, 'a@9 hash 7 by c: a@0 c@0'],
  ['causes no scan if it is large', { a: large }, 'a@9 hash undefined by nobody: '],
  ['causes no scan of a large member', { b: large }, 'a@9 hash 7 by c: a@0 c@0'],
  ['waits for a member that lags', { b: { revision: 8n, reaches: 9n } }, 'a@9 hash 7 by b: a@9 b@9'],
  ["is found once the Pod's network is up", { a: late }, 'a@9 hash 7 by nobody: a@9', ['a']],
  ['is confirmed although only one node admits the Pod at first', { a: late, b: late }, 'a@9 hash 7 by b: a@0 b@0'],
  ['is not delayed by one unreachable member', { a: late }, 'b@9 hash 7 by c: b@0 c@0'],
  ['does not lack writes', { a: { revision: 6n } }, 'b@9 hash 7 by c: b@0 c@0'],
  ['does not lack writes if large', { a: { ...large, revision: 6n }, b: large }, 'b@9 hash undefined by nobody: '],
  [
    'gets the revision of the hashes if it was replaced',
    { a: { hash: 8, revision: 8n, reaches: 9n } },
    'b@8 hash 7 by c: a@8 b@8 c@8',
  ],
];
for (const [name, given, expected, names] of cases)
  test(`the source of a snapshot ${name}`, async () => assert.equal(await select(given, names), expected));

test('a wrong password or certificate is reported without a retry', async () => {
  for (const reason of ['InvalidAuth', 'TlsRefused'] as const)
    await assert.rejects(select({ a: { failures: [reason] } }, ['a']), { name: 'NoSource', message: RegExp(reason) });
});
