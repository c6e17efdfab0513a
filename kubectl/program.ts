/** The table of commands, and the flags that all of them have. */

import { CommanderError, InvalidArgumentError, Option, Command as Parser } from 'commander';
import type { AccessFlags } from './access/kubeconfig.ts';
import type { Command, Given, Output } from './cli/command.ts';
import { certs } from './commands/certs/command.ts';
import { check } from './commands/check/command.ts';
import { convert } from './commands/convert/command.ts';
import { ctl } from './commands/ctl/command.ts';
import { defrag } from './commands/defrag/command.ts';
import { explain } from './commands/explain/command.ts';
import { lead } from './commands/lead/command.ts';
import { logs } from './commands/logs/command.ts';
import { manifests } from './commands/manifests/command.ts';
import { plan } from './commands/plan/command.ts';
import { policy } from './commands/policy/command.ts';
import { recover } from './commands/recover/command.ts';
import { replace, retry } from './commands/replace/command.ts';
import { report } from './commands/report/command.ts';
import { restore } from './commands/restore/command.ts';
import { snapshotListing, snapshotProving, snapshotTaking } from './commands/snapshot/command.ts';
import { snapshotDownload } from './commands/snapshot/download.ts';
import { space } from './commands/space/command.ts';
import { status } from './commands/status/command.ts';
import { timeline } from './commands/timeline/command.ts';
import { ui } from './commands/ui/command.ts';
import { version } from './commands/version/command.ts';
import type { Flag, Grammar } from './util/completion.ts';

/** In the order of the help: first what is needed most. */
const COMMANDS: readonly Command[] = [
  status,
  explain,
  ui,
  plan,
  recover,
  snapshotListing,
  snapshotTaking,
  snapshotProving,
  snapshotDownload,
  restore,
  replace,
  retry,
  lead,
  defrag,
  space,
  timeline,
  certs,
  policy,
  logs,
  ctl,
  check,
  report,
  convert,
  manifests,
  version,
];

/** The first words of commands that have two. */
const GROUPS: Readonly<Record<string, string>> = { snapshot: 'list, take, prove and download snapshots' };

export type Flags = AccessFlags & { readonly output: Output; readonly requestTimeout?: number | undefined };

const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
/** For kubectl, 0 means no limit. Here each call has to end, so 0 means a day. */
const LONGEST_MS = 86_400_000;

/** `10s`, `1m30s` or a number of seconds, as kubectl reads it. */
export const milliseconds = (text: string): number => {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|s|m|h|$)/g)];
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) {
    throw new InvalidArgumentError('Write a time such as 10s or 1m.');
  }
  const sum = parts.reduce((total, [, count, unit]) => total + Number(count) * (UNITS[unit || 's'] ?? 0), 0);
  return sum === 0 ? LONGEST_MS : Math.min(sum, LONGEST_MS);
};

const withFlags = (parser: Parser): Parser =>
  parser
    .option('-n, --namespace <name>', 'namespace; absent: that of the context')
    .option('--context <name>', 'context of the kubeconfig')
    .option('--kubeconfig <file>', 'kubeconfig; absent: KUBECONFIG, then ~/.kube/config')
    .option('--cluster <name>', 'Kubernetes cluster of the kubeconfig')
    .option('--user <name>', 'user of the kubeconfig')
    .option('-s, --server <url>', 'address of the API server')
    .option('--as <user>', 'user to impersonate')
    .option('--request-timeout <time>', 'how long one request may take, such as 10s', milliseconds)
    .addOption(new Option('-o, --output <format>', 'for scripts').choices(['text', 'json', 'yaml']).default('text'));

export type Run = (command: Command, flags: Flags, given: Given) => Promise<number>;

/** Commander would read the flags of another program as its own, so it does not get what follows two hyphens. */
const split = (args: readonly string[]): { readonly own: readonly string[]; readonly rest: readonly string[] } => {
  const at = args.indexOf('--');
  const takesRest = COMMANDS.some(({ name, rest }) => rest !== undefined && args.slice(0, at).includes(name));
  return at < 0 || !takesRest ? { own: args, rest: [] } : { own: args.slice(0, at), rest: args.slice(at + 1) };
};

type Act = (command: Command, parser: Parser, flags: () => Flags) => Promise<void>;
type Write = { readonly out: (text: string) => void; readonly err: (text: string) => void };

const parserFor = (act: Act, write: Write): { readonly program: Parser; readonly leaves: readonly Parser[] } => {
  const prepared = (parser: Parser): Parser =>
    parser
      .exitOverride()
      .configureOutput({ writeOut: write.out, writeErr: write.err })
      .configureHelp({ showGlobalOptions: true })
      .helpOption('-h, --help', 'show this help')
      .showSuggestionAfterError();
  const program = withFlags(prepared(new Parser('kubectl etcd')))
    .description('Shows etcd clusters of the etcd operator, why they are as they are, and what you can do.')
    .helpCommand('help [command]', 'help for a command');
  const groups = new Map<string, Parser>();
  const parentOf = (group: string | undefined): Parser => {
    if (group === undefined) return program;
    const parent = groups.get(group) ?? prepared(program.command(group)).description(GROUPS[group] ?? '');
    groups.set(group, parent);
    return parent;
  };
  const leaves = COMMANDS.map((command) => {
    const [own = '', group] = command.name.split(' ').reverse();
    const parser = prepared(parentOf(group).command(own)).description(command.summary);
    for (const one of [command.argument, command.second]) if (one !== undefined) parser.argument(one.name, one.what);
    if (command.rest !== undefined) parser.argument(command.rest.name, command.rest.what);
    for (const { flags, what } of command.options ?? []) parser.option(flags, what);
    if (command.more !== undefined) parser.addHelpText('after', command.more);
    return parser.action(() => act(command, parser, () => program.opts<Flags>()));
  });
  return { program, leaves };
};

/** Reads the arguments and runs one command. Wrong arguments end with code 1. */
export const runProgram = async (args: readonly string[], run: Run, write: Write): Promise<number> => {
  let code = 0;
  const { own, rest } = split(args);
  const { program } = parserFor(async (command, parser, flags) => {
    const [name, ...more] = parser.args;
    code = await run(command, flags(), { name, rest: [...more, ...rest], options: parser.opts() });
  }, write);
  try {
    await program.parseAsync([...own], { from: 'user' });
    return code;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return error.exitCode === 0 ? 0 : 1;
  }
};

const flagsOf = ({ options }: Parser): Flag[] =>
  options.map(({ short, long, description, required, argChoices }) => ({
    names: [short, long].filter((name) => name != null),
    what: description,
    takesValue: required,
    choices: argChoices,
  }));

/** What a shell needs to know for completing a command. */
export const grammar = (): Grammar => {
  const silent = { out: () => {}, err: () => {} };
  const { program, leaves } = parserFor(async () => {}, silent);
  return {
    flags: flagsOf(program),
    groups: GROUPS,
    commands: COMMANDS.map(({ name, summary, argument, second, rest }, at) => ({
      name,
      what: summary,
      takes: [argument, second].flatMap((one) => (one === undefined ? [] : [one.names ?? 'clusters'])),
      takesRest: rest !== undefined,
      flags: leaves.slice(at, at + 1).flatMap(flagsOf),
    })),
  };
};
