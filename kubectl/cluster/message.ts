/** Splits an operator message into clauses for display. No advice depends on the result; see details.ts. */

const DEPTH: Readonly<Record<string, number>> = { '(': 1, '{': 1, ')': -1, '}': -1 };

/** A clause ends at a semicolon, or at a full stop before the next sentence. */
const isClauseEnd = (message: string, at: number): boolean =>
  message.startsWith('; ', at) || (message.startsWith('. ', at) && /[A-Z]/.test(message[at + 2] ?? ''));

/** Text in brackets stays in its clause. */
const splitClauses = (message: string): string[] => {
  const clauses: string[] = [];
  let depth = 0;
  let start = 0;
  for (let at = 0; at < message.length; at += 1) {
    depth = Math.max(depth + (DEPTH[message[at] ?? ''] ?? 0), 0);
    if (depth > 0 || !isClauseEnd(message, at)) continue;
    clauses.push(message.slice(start, at));
    start = at + 2;
  }
  return [...clauses, message.slice(start)].filter((clause) => clause !== '');
};

/** A value for `spec.recovery`, with the text before and after it. It does not match if the message was truncated. */
const RECOVERY = /^(.*?) *(recovery: \{.*acceptDataLoss: true\})[. ]*(.*)$/s;

type Recovery = { readonly description: string; readonly spec: string };

/** Separates the clauses that offer a recovery, which discards data and must only be shown with a warning. */
export const splitMessage = (message: string): { readonly facts: string[]; readonly recoveries: Recovery[] } => {
  const facts: string[] = [];
  const recoveries: Recovery[] = [];
  for (const clause of splitClauses(message)) {
    const [, description = '', spec, rest = clause] = RECOVERY.exec(clause) ?? [];
    if (spec !== undefined) recoveries.push({ description, spec });
    if (rest !== '') facts.push(rest);
  }
  return { facts, recoveries };
};

/** Matches the RFC 3339 timestamps in a message. */
export const TIMESTAMP = /\b(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(?:\.\d+)?Z/g;
