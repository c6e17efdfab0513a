/** The command table, the global flags and argument parsing. */

import { CommanderError, Option, Command as Parser } from 'commander';
import { withDocURLs } from '../api/docs.ts';
import type { MemberRequest } from '../api/names.ts';
import type { AccessFlags } from './access/kubeconfig.ts';
import type { Command, CommandArgs, Output } from './cli/command.ts';
import { parseDuration } from './cli/duration.ts';
import { certs } from './commands/certs/command.ts';
import { check } from './commands/check/command.ts';
import { convert } from './commands/convert/command.ts';
import { ctl } from './commands/ctl/command.ts';
import { defrag } from './commands/defrag/command.ts';
import { drill } from './commands/drill/command.ts';
import { explain } from './commands/explain/command.ts';
import { history } from './commands/history/command.ts';
import { lead } from './commands/lead/command.ts';
import { logs } from './commands/logs/command.ts';
import { manifests } from './commands/manifests/command.ts';
import { migrate } from './commands/migrate/command.ts';
import { plan } from './commands/plan/command.ts';
import { policy } from './commands/policy/command.ts';
import { recover } from './commands/recover/command.ts';
import { replace, retry } from './commands/replace/command.ts';
import { report } from './commands/report/command.ts';
import { restore } from './commands/restore/command.ts';
import { snapshotListCommand, snapshotProveCommand, snapshotTakeCommand } from './commands/snapshot/command.ts';
import { snapshotDownload } from './commands/snapshot/download.ts';
import { snapshotSave } from './commands/snapshot/save.ts';
import { space } from './commands/space/command.ts';
import { status } from './commands/status/command.ts';
import { timeline } from './commands/timeline/command.ts';
import { ui } from './commands/ui/command.ts';
import { validate } from './commands/validate/command.ts';
import { version } from './commands/version/command.ts';
import type { Flag, Grammar } from './util/completion.ts';

/** In the order shown by `--help`, most frequently used first. */
export const COMMANDS: readonly Command[] = [
  status,
  explain,
  ui,
  plan,
  validate,
  recover,
  snapshotListCommand,
  snapshotTakeCommand,
  snapshotProveCommand,
  snapshotDownload,
  snapshotSave,
  restore,
  history,
  replace,
  ...Object.values({ retry, lead } satisfies Record<MemberRequest, Command>),
  defrag,
  space,
  timeline,
  certs,
  policy,
  logs,
  ctl,
  check,
  drill,
  report,
  migrate,
  convert,
  manifests,
  version,
];

/** Descriptions of the command groups, such as `snapshot` in `snapshot take`. */
const GROUPS: Readonly<Record<string, string>> = { snapshot: 'List, take, test, download and save snapshots' };

/** Words that users try as commands, with what to run instead. The parser would suggest the most similar name. */
const MISTAKEN_COMMANDS: ReadonlyMap<string, string> = new Map([
  ['upgrade', 'To upgrade etcd, change spec.version. To preview that: kubectl etcd plan NAME version=VERSION'],
  ['scale', 'To scale a cluster: kubectl scale etcdcluster NAME --replicas=N'],
  ['backup', 'To back up now: kubectl etcd snapshot take NAME. For scheduled backups, see docs/guides/backup.md'],
]);

export type Flags = AccessFlags & { readonly output: Output; readonly requestTimeout?: number | undefined };

const withFlags = (parser: Parser): Parser =>
  parser
    .option('-n, --namespace <name>', "Namespace (defaults to the current context's)")
    .option('--context <name>', 'Name of the kubeconfig context to use')
    .option('--kubeconfig <file>', 'Path to the kubeconfig file (defaults to $KUBECONFIG, then ~/.kube/config)')
    .option('--cluster <name>', 'Name of the kubeconfig cluster to use')
    .option('--user <name>', 'Name of the kubeconfig user to use')
    .option('-s, --server <url>', 'Address of the Kubernetes API server')
    .option('--as <user>', 'User to impersonate')
    .option('--request-timeout <time>', 'Timeout for a single API request, such as 10s', parseDuration)
    .addOption(new Option('-o, --output <format>', 'Output format').choices(['text', 'json', 'yaml']).default('text'));

export type Run = (command: Command, flags: Flags, given: CommandArgs) => Promise<number>;

/** Splits off the arguments after `--`, which belong to another binary and must not be parsed as our flags. */
const split = (args: readonly string[]): { readonly own: readonly string[]; readonly rest: readonly string[] } => {
  const at = args.indexOf('--');
  const takesRest = COMMANDS.some(({ name, rest }) => rest !== undefined && args.slice(0, at).includes(name));
  return at < 0 || !takesRest ? { own: args, rest: [] } : { own: args.slice(0, at), rest: args.slice(at + 1) };
};

type Act = (command: Command, parser: Parser, flags: () => Flags) => Promise<void>;
type Write = { readonly out: (text: string) => void; readonly err: (text: string) => void };

const parserFor = (act: Act, write: Write): { readonly program: Parser; readonly leaves: readonly Parser[] } => {
  const configure = (parser: Parser): Parser =>
    parser
      .exitOverride()
      .configureOutput({ writeOut: write.out, writeErr: write.err })
      .configureHelp({ showGlobalOptions: true })
      .helpOption('-h, --help', 'Show this help')
      .showSuggestionAfterError();
  const program = withFlags(configure(new Parser('kubectl etcd')))
    .description('Inspect, troubleshoot and operate etcd clusters managed by the etcd operator.')
    .helpCommand('help [command]', 'Show help for a command');
  const groups = new Map<string, Parser>();
  const parentOf = (group: string | undefined): Parser => {
    if (group === undefined) return program;
    const parent = groups.get(group) ?? configure(program.command(group)).description(GROUPS[group] ?? '');
    groups.set(group, parent);
    return parent;
  };
  const leaves = COMMANDS.map((command) => {
    const [own = '', group] = command.name.split(' ').reverse();
    const parser = configure(parentOf(group).command(own)).description(command.summary);
    for (const argument of [command.argument, command.second])
      if (argument !== undefined) parser.argument(argument.name, argument.description);
    if (command.rest !== undefined) parser.argument(command.rest.name, command.rest.description);
    for (const { flags, description: what, repeats } of command.options ?? []) {
      if (repeats) parser.option(flags, what, (value: string, earlier: string[] = []) => [...earlier, value]);
      else parser.option(flags, what);
    }
    if (command.helpFooter !== undefined) parser.addHelpText('after', withDocURLs(command.helpFooter));
    return parser.action(() => act(command, parser, () => program.opts<Flags>()));
  });
  return { program, leaves };
};

/** Parses the arguments and runs one command. Returns its exit code, or 1 for invalid arguments. */
export const runProgram = async (args: readonly string[], run: Run, write: Write): Promise<number> => {
  // Node.js has already replaced the invalid bytes, so the argument would select a different key.
  if (args.some((arg) => arg.includes('\ufffd'))) {
    write.err(
      'An argument is not valid UTF-8, or contains U+FFFD. Select such a key by a shorter prefix, or use etcdctl.\n',
    );
    return 1;
  }
  const [first = ''] = args;
  if (first === '--version') return await runProgram(['version', '--client', ...args.slice(1)], run, write);
  const instead = MISTAKEN_COMMANDS.get(first);
  if (instead !== undefined) {
    write.err(`error: unknown command '${first}'\n${withDocURLs(instead)}\n`);
    return 1;
  }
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

/** The parser of the plugin and those of its commands, in help order. The command reference is generated from them. */
export const parsers = (): ReturnType<typeof parserFor> => parserFor(async () => {}, { out: () => {}, err: () => {} });

const completionFlags = ({ options }: Parser): Flag[] =>
  options.map(({ short, long, description, required, argChoices }) => ({
    names: [short, long].filter((name) => name != null),
    what: description,
    takesValue: required,
    choices: argChoices,
  }));

/** The commands and flags, in the form that shell completion needs. */
export const grammar = (): Grammar => {
  const { program, leaves } = parsers();
  return {
    flags: completionFlags(program),
    groups: GROUPS,
    commands: COMMANDS.map(({ name, summary, argument, second, rest }, at) => ({
      name,
      what: summary,
      takes: [argument, second].flatMap((positional) =>
        positional === undefined ? [] : [positional.names ?? 'clusters'],
      ),
      takesRest: rest !== undefined,
      flags: leaves.slice(at, at + 1).flatMap(completionFlags),
    })),
  };
};
