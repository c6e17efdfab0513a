import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENTS_FIELD } from '../../../runtime/adapters/etcd/key-values.ts';
import { parseMessageFields } from '../../../runtime/adapters/etcd/message-fields.ts';
import { field, frame, numberField, Stub } from '../../../runtime/adapters/etcd/stub-member.fixture.ts';
import { createWatchClient } from '../../../runtime/adapters/etcd/watch-client.ts';
import { MAX_WATCH_RESPONSE_BYTES } from '../../../runtime/ports/etcd-watch.ts';

const FRAME_HEADER_BYTES = 5;

const created = (revision: bigint): Buffer =>
  frame(
    Buffer.concat([field(1, Buffer.concat([numberField(1, 0xabcn), numberField(3, revision)])), numberField(3, 1n)]),
  );
const event = (revision: bigint, value = ''): Buffer =>
  field(EVENTS_FIELD, field(2, Buffer.concat([numberField(3, revision), field(5, value), numberField(6, revision)])));
const response = (...events: Buffer[]): Buffer => frame(Buffer.concat(events));
const fragment = (...events: Buffer[]): Buffer => response(numberField(7, 1n), ...events);
const compacted = response(numberField(5, 99n));
/** The client rejects a message by the length that it announces. */
const oversized = Buffer.from([0, 0x7f, 0, 0, 0]);

/** Watches from revision 5 on a member that answers each new stream with the next list of messages. */
const watch = async (streams: readonly (readonly (Buffer | 'awaitDelivery')[])[], fragmentTimeoutMs = 60_000) => {
  await using stub = await Stub.listen();
  const requests: string[] = [];
  const delivered = Promise.withResolvers<void>();
  stub.respond = (_, stream) => {
    stream.once('data', async (bytes: Buffer) => {
      const request = parseMessageFields(bytes.subarray(FRAME_HEADER_BYTES)).message(1);
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' });
      const messages = streams[requests.length] ?? [compacted];
      requests.push(`${request?.number(8) === 1n ? 'fragments' : 'plain'} from ${request?.number(3)}`);
      for (const message of messages) {
        if (message === 'awaitDelivery') await delivered.promise;
        else stream.write(message);
      }
    });
    return undefined;
  };
  const client = createWatchClient({ url: stub.url }, { fragmentTimeoutMs });
  const revisions: unknown[] = [];
  const onRevision = (revision: unknown): void => {
    revisions.push(revision);
    delivered.resolve();
  };
  const end = await client
    .watchAll({ clusterId: 'abc', revision: 5 }, onRevision, AbortSignal.timeout(30_000))
    .finally(() => client.close());
  return { end, requests, revisions };
};

test('a backlog that is too large is read in fragments, and each revision arrives once and whole', async () => {
  const [first, second, third] = [event(6n, 'a'), event(6n, 'b'), event(6n, 'c')];
  const whole = (revision: number) => ({ revision, events: event(BigInt(revision)), leases: [BigInt(revision)] });
  assert.deepEqual(
    await watch([
      [created(7n), response(event(5n)), 'awaitDelivery', oversized],
      [created(7n), fragment(event(5n), first), fragment(second), response(third, event(7n))],
      [created(8n), response(event(7n), event(8n)), compacted],
    ]),
    {
      end: 'compacted',
      requests: ['plain from 5', 'fragments from 5', 'plain from 7'],
      revisions: [
        whole(5),
        { revision: 6, events: Buffer.concat([first, second, third]), leases: [6n, 6n, 6n] },
        whole(7),
        whole(8),
      ],
    },
  );
});

test('a watch that has caught up does not ask for fragments, because the response was one revision', async () => {
  const { end, requests } = await watch([[created(5n), response(event(5n)), 'awaitDelivery', oversized]]);
  assert.deepEqual([end, requests], ['tooLarge', ['plain from 5']]);
});

test('fragments are not joined beyond the limit', async () => {
  const quarter = fragment(event(5n, 'x'.repeat(MAX_WATCH_RESPONSE_BYTES / 4)));
  const { end, requests, revisions } = await watch([
    [created(5n), oversized],
    [created(5n), quarter, quarter, quarter, quarter],
  ]);
  assert.deepEqual([end, requests.length, revisions], ['tooLarge', 2, []]);
});

test('a revision whose fragments take too long is given up, and no part of it is delivered', async () => {
  const { end, requests, revisions } = await watch(
    [
      [created(5n), oversized],
      [created(5n), fragment(event(5n))],
    ],
    1_000,
  );
  assert.deepEqual([end, requests.length, revisions], ['tooLarge', 2, []]);
});
