/**
 * Computes shell completions from the words typed so far. The last word is the one being completed, and may be empty.
 */
import { ETCDCTL_COMMANDS } from './etcdctl.ts';

export type Flag = {
  /** Such as `-n` and `--namespace`. */
  readonly names: readonly string[];
  readonly what: string;
  readonly takesValue: boolean;
  readonly choices?: readonly string[] | undefined;
};

/** What an argument refers to. `new` is an object that does not exist yet, so there is nothing to complete. */
export type ArgumentKind = 'clusters' | 'snapshots' | 'members' | 'new';

export type Grammar = {
  readonly flags: readonly Flag[];
  /** The command groups, such as `snapshot`, with their descriptions. */
  readonly groups: Readonly<Record<string, string>>;
  readonly commands: readonly {
    readonly name: string;
    readonly what: string;
    readonly takes: readonly ArgumentKind[];
    readonly takesRest: boolean;
    readonly flags: readonly Flag[];
  }[];
};

/** `what` is the description, for shells that display one. */
export type Candidate = { readonly word: string; readonly what?: string };

/** Candidates that have to be listed from the API server. */
export type RemoteCandidates = Exclude<ArgumentKind, 'new'> | 'namespaces' | 'histories';

export type Completion = {
  readonly candidates: readonly Candidate[] | RemoteCandidates | 'files';
  /** The cluster named earlier on the line, which restricts the snapshots and histories. */
  readonly cluster?: string | undefined;
  /** The flags typed so far, by long name. They select the API server to query. */
  readonly given: Readonly<Record<string, string>>;
};

type ParsedWords = {
  readonly positionals: readonly string[];
  readonly given: Readonly<Record<string, string>>;
  /** The flag whose value comes next. */
  readonly open: Flag | undefined;
};

const longName = ({ names }: Flag): string => (names.at(-1) ?? '').replace(/^--/, '');

const parseWords = (words: readonly string[], flags: readonly Flag[]): ParsedWords => {
  const positionals: string[] = [];
  const given: Record<string, string> = {};
  let open: Flag | undefined;
  for (const word of words) {
    if (open !== undefined) {
      given[longName(open)] = word;
      open = undefined;
    } else if (word.startsWith('-')) {
      const [name, value] = word.split('=', 2);
      const flag = flags.find(({ names }) => names.includes(name ?? ''));
      if (flag?.takesValue === true && value === undefined) open = flag;
      else if (flag !== undefined && value !== undefined) given[longName(flag)] = value;
    } else {
      positionals.push(word);
    }
  }
  return { positionals, given, open };
};

const flagValueCandidates = (flag: Flag): Completion['candidates'] => {
  if (flag.choices !== undefined) return flag.choices.map((word) => ({ word }));
  const name = longName(flag);
  if (name === 'at')
    return [
      { word: 'latest', what: 'or a time, an age such as 5m, or a revision' },
      { word: 'closed', what: 'the final revision of a paused or deleted cluster' },
    ];
  if (name === 'cluster-id') return 'histories';
  return name === 'namespace' ? 'namespaces' : name === 'kubeconfig' ? 'files' : [];
};

/** etcdctl commands have one or two words. */
const etcdctlCandidates = (before: readonly string[]): Candidate[] => {
  const next = ETCDCTL_COMMANDS.map((name) => name.split(' ')).flatMap((words) =>
    before.every((word, at) => words[at] === word) ? (words[before.length] ?? []) : [],
  );
  return [...new Set(next)].map((word) => ({ word }));
};

const startsWithWords = (words: readonly string[], begin: readonly string[]): boolean =>
  begin.every((word, at) => words[at] === word);

/** The next word of each command that starts with `before`. Each group is listed once. */
const nextWords = ({ commands, groups }: Grammar, before: readonly string[]): Candidate[] => {
  const found = new Map<string, string>();
  for (const { name, what } of commands) {
    const words = name.split(' ');
    const word = words[before.length];
    if (word !== undefined && startsWithWords(words, before)) {
      found.set(word, words.length > before.length + 1 ? (groups[word] ?? '') : what);
    }
  }
  return [...found].map(([word, what]) => ({ word, what }));
};

const allCandidates = (grammar: Grammar, words: readonly string[]): Completion => {
  const before = words.slice(0, -1);
  const typed = words.at(-1) ?? '';
  const end = before.indexOf('--');
  const all = [...grammar.flags, ...grammar.commands.flatMap(({ flags }) => flags)];
  const { positionals, given, open } = parseWords(end < 0 ? before : before.slice(0, end), all);
  const command = grammar.commands.find(({ name }) => startsWithWords(positionals, name.split(' ')));
  if (end >= 0)
    return { given, candidates: command?.takesRest === true ? etcdctlCandidates(before.slice(end + 1)) : [] };
  const names = positionals.slice(command?.name.split(' ').length);
  if (open !== undefined) return { given, candidates: flagValueCandidates(open), cluster: names[0] };
  if (typed.startsWith('-')) {
    const flags = [...(command?.flags ?? []), ...grammar.flags];
    return { given, candidates: flags.map((flag) => ({ word: `--${longName(flag)}`, what: flag.what })) };
  }
  if (command === undefined) return { given, candidates: nextWords(grammar, positionals) };
  const next = command.takes[names.length] ?? 'new';
  return { given, candidates: next === 'new' ? [] : next, cluster: names[0] };
};

export const computeCompletion = (grammar: Grammar, words: readonly string[]): Completion => {
  const { candidates, ...rest } = allCandidates(grammar, words);
  return { ...rest, candidates: typeof candidates === 'string' ? candidates : filterByPrefix(candidates, words) };
};

/** Filters by the typed prefix, because not every shell does. */
export const filterByPrefix = (candidates: readonly Candidate[], words: readonly string[]): Candidate[] =>
  candidates.filter(({ word }) => word.startsWith(words.at(-1) ?? ''));

/** The completion directives that control whether the shell also completes file names. */
const DIRECTIVES = { files: ':0', none: ':4' } as const;

/** Formats candidates in kubectl's completion protocol. */
export const completionText = (candidates: readonly Candidate[] | 'files'): string =>
  candidates === 'files'
    ? DIRECTIVES.files
    : [...candidates.map(({ word, what }) => (what === undefined ? word : `${word}\t${what}`)), DIRECTIVES.none].join(
        '\n',
      );
