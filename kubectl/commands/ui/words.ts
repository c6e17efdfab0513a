/** Formats reasons, timestamps, counts and documentation links for the page. */
import { DOCS_BASE_URL, DOCS_PATH } from '../../../api/docs.ts';
import { TIMESTAMP } from '../../cluster/message.ts';

/** Reasons and operation kinds that would be unclear if they were only split into words. */
const TITLES: ReadonlyMap<string, string> = new Map([
  ['Bootstrap', 'Bootstrap'],
  ['RollingOut', 'Rolling update'],
  ['RolloutHeld', 'Rolling update on hold'],
  ['LeaderMoved', 'Leadership transferred'],
  ['NotAnswering', 'Member not responding'],
  ['MemberSlow', 'Slow member'],
  ['MemoryLow', 'Too little memory'],
  ['OldMemberDown', 'Adopted member down'],
  ['Proving', 'Verifying member'],
  ['Returning', 'Recreating from retained volumes'],
  ['SpaceLow', 'Database nearly full'],
  ['SpaceExhausted', 'Database full'],
  ['SpaceFragmented', 'Database fragmented'],
  ['DefragWaiting', 'Defragmentation pending'],
  ['DefragComplete', 'Defragmentation complete'],
  ['DefragFailed', 'Defragmentation failed'],
  ['MemberListOrphan', 'Orphaned etcd member'],
  ['MemberListUnknownMember', 'Unknown etcd member'],
  ['RemoveOrphan', 'Remove orphaned member'],
  ['CertManagerNotInstalled', 'cert-manager not installed'],
  ['EtcdMemberMissing', 'EtcdMember missing'],
]);

const SPELLINGS: ReadonlyMap<string, string> = new Map([
  ['ca', 'CA'],
  ['san', 'SAN'],
  ['tls', 'TLS'],
  ['pod', 'Pod'],
  ['pods', 'Pods'],
  ['proof', 'restore test'],
]);

export const capitalize = (text: string): string => `${text.slice(0, 1).toUpperCase()}${text.slice(1)}`;

/** Turns `VolumesRetained` into "Volumes retained". This also works for reasons that only a newer operator reports. */
export const reasonTitle = (reason: string): string => {
  const title = TITLES.get(reason);
  if (title !== undefined) return title;
  const words = reason
    .split(/(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/)
    .map((word) => SPELLINGS.get(word.toLowerCase()) ?? word.toLowerCase())
    .join(' ');
  return words.startsWith('etcd ') ? words : capitalize(words);
};

/** Rewrites each RFC 3339 timestamp in a message as `2026-01-01 12:00:00 UTC`, without fractions of a second. */
export const formatTimestamps = (text: string): string => text.replaceAll(TIMESTAMP, '$1 $2 UTC');

/** Rounds down, like sizes, so that a database below its limit never shows 100%. Undefined if the total is zero. */
export const formatPercent = (part: number, total: number): string | undefined => {
  if (total <= 0) return undefined;
  const percent = Math.floor((part * 100) / total);
  return percent === 0 && part > 0 ? '<1%' : `${percent}%`;
};

export type TextSegment = { readonly text: string; readonly href?: string };

/** Splits a text into plain segments and links to the documentation pages that it names. */
export const linkDocs = (text: string): TextSegment[] =>
  text
    .split(DOCS_PATH)
    .map((part, index) => (index % 2 === 0 ? { text: part } : { text: part, href: `${DOCS_BASE_URL}${part}` }))
    .filter((segment) => segment.text !== '');
