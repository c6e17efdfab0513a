/** Takes a message of the operator apart, so that a tired reader gets one fact in each line. */

export type Consent = {
  /** When this consent is right, and which data it gives up. */
  readonly says: string;
  /** The line for the spec of the claim. */
  readonly line: string;
};

export type Message = {
  readonly facts: readonly string[];
  /** Ways to go on that give data up. Only the runtime knows when they are right, so they come from its message. */
  readonly consents: readonly Consent[];
};

const DEPTH: Readonly<Record<string, number>> = { '(': 1, '{': 1, ')': -1, '}': -1 };

/** A fact ends at a semicolon, or at a full stop before the next sentence. What is in brackets belongs to its fact. */
const isEnd = (message: string, at: number): boolean =>
  message.startsWith('; ', at) || (message.startsWith('. ', at) && /[A-Z]/.test(message[at + 2] ?? ''));

const parts = (message: string): string[] => {
  const found: string[] = [];
  let depth = 0;
  let begin = 0;
  for (let at = 0; at < message.length; at += 1) {
    depth = Math.max(depth + (DEPTH[message[at] ?? ''] ?? 0), 0);
    if (depth > 0 || !isEnd(message, at)) continue;
    found.push(message.slice(begin, at));
    begin = at + 2;
  }
  return [...found, message.slice(begin)].filter((part) => part !== '');
};

/** Where the bracket ends that opens at `begin`. Undefined if the text was cut short before that. */
const endOf = (text: string, begin: number): number | undefined => {
  let depth = 0;
  for (let at = begin; at < text.length; at += 1) {
    depth += DEPTH[text[at] ?? ''] ?? 0;
    if (depth === 0) return at + 1;
  }
  return undefined;
};

const BEGIN = 'recovery: {';

export const readMessage = (message: string): Message => {
  const facts: string[] = [];
  const consents: Consent[] = [];
  for (const part of parts(message)) {
    const begin = part.indexOf(BEGIN);
    const end = begin < 0 ? undefined : endOf(part, begin + BEGIN.length - 1);
    if (end === undefined) {
      facts.push(part);
      continue;
    }
    consents.push({ says: part.slice(0, begin).trimEnd(), line: part.slice(begin, end) });
    const after = part.slice(end).replace(/^[. ]+/, '');
    if (after !== '') facts.push(after);
  }
  return { facts, consents };
};

/** The ID of the unknown member about which this message asks. Undefined if it may belong to a cluster that is taken over. */
export const unknownMemberIn = (message = ''): string | undefined =>
  /run "etcdctl member remove ([0-9a-f]{1,16})" once the other members are healthy$/.exec(message)?.[1];

/** The message of a member tells under which condition it is replaced. A tired reader misses the condition. */
export const withoutReplacement = (message: string): string =>
  message
    .replace(
      /(?:: the member continues when the node returns|; this member is replaced if|, or delete that EtcdMember:).*$/,
      '',
    )
    .replace('if the other voters are healthy, this member is replaced. Otherwise ', 'if the others have no quorum, ');
