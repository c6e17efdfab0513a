/** Finds out what a shell may complete, from the words so far. The last word is the one that the person types, perhaps empty. */
import { ETCDCTL_COMMANDS } from './etcdctl.ts';

export type Flag = {
  /** Such as `-n` and `--namespace`. */
  readonly names: readonly string[];
  readonly what: string;
  readonly takesValue: boolean;
  readonly choices?: readonly string[] | undefined;
};

/** What an argument names. `new`: something that does not exist yet, so there is nothing to complete. */
export type Named = 'clusters' | 'snapshots' | 'members' | 'new';

export type Grammar = {
  readonly flags: readonly Flag[];
  /** The first words of commands that have two, and what these commands are for. */
  readonly groups: Readonly<Record<string, string>>;
  readonly commands: readonly {
    readonly name: string;
    readonly what: string;
    readonly takes: readonly Named[];
    readonly takesRest: boolean;
    readonly flags: readonly Flag[];
  }[];
};

/** `what` stands beside the word in shells that show it. */
export type Candidate = { readonly word: string; readonly what?: string };

/** What only the API server knows. */
export type Asked = Exclude<Named, 'new'> | 'namespaces';

export type Completion = {
  readonly candidates: readonly Candidate[] | Asked | 'files';
  /** The cluster before this word. Only its snapshots fit. */
  readonly cluster?: string | undefined;
  /** The flags so far, by their long names. They say which API server to ask. */
  readonly given: Readonly<Record<string, string>>;
};

type Read = {
  readonly places: readonly string[];
  readonly given: Readonly<Record<string, string>>;
  /** The flag whose value comes next. */
  readonly open: Flag | undefined;
};

const longName = ({ names }: Flag): string => (names.at(-1) ?? '').replace(/^--/, '');

const readWords = (words: readonly string[], flags: readonly Flag[]): Read => {
  const places: string[] = [];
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
      places.push(word);
    }
  }
  return { places, given, open };
};

const ofValue = (flag: Flag): Completion['candidates'] => {
  if (flag.choices !== undefined) return flag.choices.map((word) => ({ word }));
  const name = longName(flag);
  return name === 'namespace' ? 'namespaces' : name === 'kubeconfig' ? 'files' : [];
};

/** Commands of etcdctl have one or two words. */
const ofEtcdctl = (before: readonly string[]): Candidate[] => {
  const next = ETCDCTL_COMMANDS.map((name) => name.split(' ')).flatMap((words) =>
    before.every((word, at) => words[at] === word) ? (words[before.length] ?? []) : [],
  );
  return [...new Set(next)].map((word) => ({ word }));
};

const beginsWith = (words: readonly string[], begin: readonly string[]): boolean =>
  begin.every((word, at) => words[at] === word);

/** The next word of each command that begins with these. A group is named once. */
const nextWords = ({ commands, groups }: Grammar, before: readonly string[]): Candidate[] => {
  const found = new Map<string, string>();
  for (const { name, what } of commands) {
    const words = name.split(' ');
    const word = words[before.length];
    if (word !== undefined && beginsWith(words, before)) {
      found.set(word, words.length > before.length + 1 ? (groups[word] ?? '') : what);
    }
  }
  return [...found].map(([word, what]) => ({ word, what }));
};

const everything = (grammar: Grammar, words: readonly string[]): Completion => {
  const before = words.slice(0, -1);
  const typed = words.at(-1) ?? '';
  const end = before.indexOf('--');
  const all = [...grammar.flags, ...grammar.commands.flatMap(({ flags }) => flags)];
  const { places, given, open } = readWords(end < 0 ? before : before.slice(0, end), all);
  const command = grammar.commands.find(({ name }) => beginsWith(places, name.split(' ')));
  if (end >= 0) return { given, candidates: command?.takesRest === true ? ofEtcdctl(before.slice(end + 1)) : [] };
  if (open !== undefined) return { given, candidates: ofValue(open) };
  if (typed.startsWith('-')) {
    const flags = [...(command?.flags ?? []), ...grammar.flags];
    return { given, candidates: flags.map((flag) => ({ word: `--${longName(flag)}`, what: flag.what })) };
  }
  if (command === undefined) return { given, candidates: nextWords(grammar, places) };
  const names = places.slice(command.name.split(' ').length);
  const next = command.takes[names.length] ?? 'new';
  return { given, candidates: next === 'new' ? [] : next, cluster: names[0] };
};

export const completionOf = (grammar: Grammar, words: readonly string[]): Completion => {
  const { candidates, ...rest } = everything(grammar, words);
  return { ...rest, candidates: typeof candidates === 'string' ? candidates : beginning(candidates, words) };
};

/** Not every shell leaves out the words that begin differently. */
export const beginning = (candidates: readonly Candidate[], words: readonly string[]): Candidate[] =>
  candidates.filter(({ word }) => word.startsWith(words.at(-1) ?? ''));

/** Tells kubectl whether the shell may add names of files. */
const DIRECTIVES = { files: ':0', none: ':4' } as const;

/** The answer in the form that kubectl reads. */
export const completionText = (candidates: readonly Candidate[] | 'files'): string =>
  candidates === 'files'
    ? DIRECTIVES.files
    : [...candidates.map(({ word, what }) => (what === undefined ? word : `${word}\t${what}`)), DIRECTIVES.none].join(
        '\n',
      );
