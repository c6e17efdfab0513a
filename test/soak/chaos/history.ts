/** Checks what the clients saw, and prepares their history for Porcupine. */
import { FIRST_REVISION, type KeyValue, type Operation, type Recording, type WatchEvent } from './records.ts';

/** The input of scripts/lib/go/linearizable. Times are whole microseconds. */
export type CheckedOperation = Pick<Operation, 'client' | 'value' | 'expected' | 'revision' | 'call' | 'return'> & {
  readonly kind: Operation['kind'] | 'mismatch';
};

export const isAcknowledgedWrite = ({ kind, outcome }: Operation): boolean => kind !== 'get' && outcome === 'ok';

/** The earliest event for each value. */
const indexEvents = (watches: Recording['watches']): Map<string, WatchEvent> =>
  new Map(
    Object.values(watches)
      .flat()
      .sort((a, b) => b.at - a.at)
      .map((event) => [event.value, event]),
  );

/**
 * Groups the operations by key and decides those with an unknown outcome, each of which would otherwise double
 * Porcupine's search. Such a write may take effect at any later time or never. If a watch delivered its value, it took
 * effect by then, and otherwise it is dropped. Both only select one of the permitted outcomes, so a wrong watch can make
 * a good history fail, but cannot make a bad one pass.
 */
export const resolveHistory = ({
  history,
  watches,
}: Pick<Recording, 'history' | 'watches'>): Record<string, CheckedOperation[]> => {
  const events = indexEvents(watches);
  const byKey: Record<string, CheckedOperation[]> = {};
  for (const { key, client, kind, value, expected, outcome, call, revision = 0, return: at } of history) {
    const end = outcome === 'unknown' ? events.get(value) : { revision, at };
    if (end === undefined) continue;
    byKey[key] ??= [];
    byKey[key].push({
      client,
      kind: outcome === 'mismatch' ? outcome : kind,
      value,
      expected,
      revision: end.revision,
      call: Math.round(call * 1_000),
      return: Math.round(Math.max(call, end.at) * 1_000),
    });
  }
  return byKey;
};

const format = (found: Partial<KeyValue> | undefined): string =>
  found === undefined ? 'nothing' : `${found.key}=${found.value} at revision ${found.revision}`;

type Observations = Pick<Recording, 'history' | 'watches' | 'data'>;

/** Only the clients write, one key at a time, so each watch must deliver every revision once. Returns its first problem. */
export const checkWatches = ({ history, watches, data }: Observations): string[] => {
  const attempts = new Map(
    history
      .filter(({ kind, outcome }) => kind !== 'get' && outcome !== 'mismatch')
      .map((operation) => [operation.value, operation]),
  );
  const acknowledged = history.filter(isAcknowledgedWrite);
  const [longest = []] = Object.values(watches).sort((a, b) => b.length - a.length);
  const findProblem = (events: readonly WatchEvent[]): string | undefined => {
    const delivered = new Set<string>();
    for (const [index, event] of events.entries()) {
      const attempt = attempts.get(event.value);
      const got = `delivered ${format(event)}`;
      if (event.revision !== FIRST_REVISION + index) return `${got} instead of revision ${FIRST_REVISION + index}`;
      if (attempt?.key !== event.key || event.at < attempt.call) return `${got}, which no client had written`;
      if (delivered.has(event.value)) return `${got}, so that write was applied twice`;
      if (format(event) !== format(longest[index])) return `${got}, but another watch ${format(longest[index])}`;
      delivered.add(event.value);
    }
    const missed = acknowledged.find(
      (write) => format(events[(write.revision ?? 0) - FIRST_REVISION]) !== format(write),
    );
    if (missed !== undefined) return `missed the acknowledged write ${format(missed)}`;
    return data.some(({ revision }) => revision >= FIRST_REVISION + events.length)
      ? 'ended before the last revision'
      : undefined;
  };
  return Object.entries(watches).flatMap(([node, events]) => {
    const problem = findProblem(events);
    return problem === undefined ? [] : `the watch on ${node} ${problem}`;
  });
};

/** Porcupine sees one key at a time, but a write must also have a higher revision than all earlier ones to other keys. */
export const checkRevisionOrder = ({ history }: Pick<Recording, 'history'>): string[] => {
  let latest: Operation | undefined;
  for (const write of history.filter(isAcknowledgedWrite).sort((a, b) => (a.revision ?? 0) - (b.revision ?? 0))) {
    if (latest !== undefined && write.return < latest.call)
      return [`${format(latest)} was written after ${format(write)}`];
    if (latest === undefined || write.call > latest.call) latest = write;
  }
  return [];
};

/** Every member must have the last acknowledged or watched value of each key, and nothing else. */
export const checkFinalData = ({ history, watches, data }: Observations): string[] => {
  if (data.length === 0) return ['the final data was not read'];
  const writes = [...indexEvents(watches).values(), ...history.filter(isAcknowledgedWrite)];
  const expected = new Map(
    writes.sort((a, b) => (a.revision ?? 0) - (b.revision ?? 0)).map((write) => [write.key, write]),
  );
  const problems = data.flatMap(({ pod, keys }) => {
    const found = new Map(keys.map((entry) => [entry.key, entry]));
    const wrong = [...expected.keys(), ...found.keys()].find(
      (key) => format(found.get(key)) !== format(expected.get(key)),
    );
    return wrong === undefined
      ? []
      : `${pod} has ${format(found.get(wrong))} instead of ${format(expected.get(wrong))}`;
  });
  const hashes = new Set(data.map(({ hash, revision }) => `${hash} at revision ${revision}`));
  return hashes.size === 1 ? problems : [...problems, `the members' hashes differ: ${[...hashes].join(', ')}`];
};
