/**
 * `kubectl etcd recover`: guides the user through recovery from quorum loss. It writes only `spec.recovery` of the
 * EtcdCluster, which confirms the data loss. The operator does the rest, even if the plugin exits.
 */

import type { ArchiveTarget } from '../../../api/backup/archive.ts';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type Command, type CommandArgs, type CommandContext, pollAgain, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { readTimeout, TIMED_OUT, TIMEOUT_OPTION } from '../../cli/task.ts';
import { isIncomplete, type RecoveryChoice, recoverySourceName } from '../../cluster/details.ts';
import { EXIT_CODES } from '../../cluster/health.ts';
import { sanitize } from '../../util/terminal.ts';
import { loadExplanation } from '../explain/command.ts';
import { EXIT_CODES_TEXT } from '../status/command.ts';
import { buildRecovery, CHOICE_FAILED, type ClusterRecovery } from './model.ts';
import { progressText, recoveryText } from './text.ts';

const readRecovery = async (ctx: CommandContext, { name = '', options }: CommandArgs): Promise<ClusterRecovery> => {
  const { observed, explanation } = await loadExplanation(ctx, name);
  if (!observed.quorum.known)
    throw new CommandError(`Cannot determine whether ${name} has lost quorum: ${observed.quorum.missing.why}.`);
  const found = sanitize(buildRecovery(observed, explanation, (await ctx.connect()).kubectl));
  // Choosing a source with --from means that the user does not want to wait for unreachable members.
  return options.from === undefined ? found : { ...found, unheard: [] };
};

type RecoverySpec = NonNullable<EtcdClusterSpec['recovery']>;
type Cleared<T> = Readonly<Record<keyof NonNullable<T>, null>>;

const NO_SOURCE: Cleared<RecoverySpec['source']> = {
  s3: null,
  azure: null,
  gcs: null,
  pvc: null,
  encryption: null,
  skipHashCheck: null,
  archive: null,
};
const NO_TARGET: Cleared<ArchiveTarget> = { time: null, revision: null, latest: null, closed: null, clusterID: null };

/** A merge patch would keep the fields of an earlier recovery, such as another store or history, so it clears them. */
const recoveryPatch = ({ source, ...recovery }: RecoverySpec) => ({
  survivor: null,
  snapshot: null,
  ...recovery,
  source: source === undefined ? null : { ...NO_SOURCE, ...source, archive: { ...NO_TARGET, ...source.archive } },
});

/** Parses a recovery option offered by the operator, unless it has placeholders that the user must fill in. */
const parseRecoverySpec = async ({ line, archive }: RecoveryChoice): Promise<RecoverySpec> => {
  const { recovery } = (await import('yaml')).parse(line) as Pick<EtcdClusterSpec, 'recovery'>;
  if (recovery !== undefined && (recovery.source === undefined || archive !== undefined)) return recovery;
  throw new CommandError(
    `The snapshot's location is unknown. Complete this line and add it to the EtcdCluster's spec: ${line}`,
  );
};

const writeRecoverySpec = async (
  ctx: CommandContext,
  { name }: ClusterRecovery,
  option: RecoveryChoice,
): Promise<void> => {
  const { kube, namespace } = await ctx.connect();
  const recovery = recoveryPatch(await parseRecoverySpec(option));
  await kube.mergePatch({ resource: resources.etcdclusters, namespace, name }, { spec: { recovery } }, ctx);
  ctx.print(`\nUpdated the EtcdCluster's spec: ${option.line}\nYou can exit with Ctrl-C and resume at any time.`);
};

const selectOption = ({ consents }: ClusterRecovery, from: unknown): RecoveryChoice | undefined => {
  if (from === undefined) return consents[0];
  const found =
    consents.find((option) => recoverySourceName(option) === from) ??
    consents.find(({ archive }) => from === 'archive' && archive !== undefined);
  if (found !== undefined || consents.length === 0) return found;
  const offered = consents.map(({ line }) => line).join('; ');
  throw new CommandError(`Cannot recover from ${from}. The available options are: ${offered}`);
};

const confirmRecovery = async (
  ctx: CommandContext,
  { clusterID }: ClusterRecovery,
  option: RecoveryChoice,
): Promise<boolean> => {
  const answer = await ctx.ask(
    `\nThis will set ${option.line}\nIf the other members' data is permanently lost, type the cluster ID ${clusterID} to confirm (Enter cancels): `,
  );
  return answer?.trim() === clusterID;
};

/** The outcome of the prompt. `again` means that the user has to review a newer cluster state first. */
type Decision = 'leave' | 'follow' | 'again';

const decide = async (ctx: CommandContext, args: CommandArgs, found: ClusterRecovery): Promise<Decision> => {
  const option = selectOption(found, args.options.from);
  if (option === undefined) return 'leave';
  if (found.unheard.length > 0) return 'again';
  // A GitOps tool manages this EtcdCluster, so the user must commit the change. On a terminal, wait for it and show
  // progress.
  if (found.keptBy !== undefined) return ctx.canPrompt ? 'follow' : 'leave';
  if (args.options.yes !== true) {
    if (!ctx.canPrompt || isIncomplete(option)) return 'leave';
    if (!(await confirmRecovery(ctx, found, option))) {
      ctx.print('\nNothing was changed.');
      return 'leave';
    }
    // Members may have come back during the prompt, in which case a recovery would discard data needlessly.
    const { consents } = await readRecovery(ctx, args);
    if (!consents.some(({ line }) => line === option.line)) {
      ctx.print('The cluster state changed during the prompt, so nothing was written.');
      return 'again';
    }
  }
  await writeRecoverySpec(ctx, found, option);
  return 'follow';
};

/** The output is printed again only when this summary changes. It omits ages and events, which change constantly. */
const fingerprint = (found: ClusterRecovery): string =>
  progressText(found) ??
  [found.stage, found.waitsFor?.reason, ...found.unheard, ...found.consents.map(({ line }) => line)].join();

/** The operator offers a recovery within two minutes, unless something else has to be corrected first. */
const OFFER_TIMEOUT_MS = 180_000;

const NO_OFFER =
  'Stopped waiting: there is no recovery to confirm yet. Follow the advice above, then run this command again.';

/** The poller returns undefined once the user interrupts or the time is up. The time at a prompt does not count. */
const createPoller = (ctx: CommandContext, args: CommandArgs) => {
  const timeoutMs = readTimeout(args);
  const offerTimeoutMs = args.options.timeout === undefined ? OFFER_TIMEOUT_MS : timeoutMs;
  let waitedMs = 0;
  return async (last: ClusterRecovery, decided: string | undefined): Promise<ClusterRecovery | undefined> => {
    const awaitsOffer = decided === undefined && progressText(last) === undefined;
    if (waitedMs >= (awaitsOffer ? offerTimeoutMs : timeoutMs)) {
      ctx.printError(awaitsOffer ? NO_OFFER : TIMED_OUT);
      return undefined;
    }
    const since = ctx.now();
    const found = await pollAgain(ctx, () => readRecovery(ctx, args), last);
    waitedMs += ctx.now() - since;
    return ctx.signal.aborted ? undefined : found;
  };
};

const runInteractive = async (ctx: CommandContext, args: CommandArgs): Promise<number> => {
  const mayWait = ctx.canPrompt || args.options.yes === true;
  const poll = createPoller(ctx, args);
  let found = await readRecovery(ctx, args);
  let shown: string | undefined;
  /** The state that the user saw when deciding. */
  let decided: string | undefined;
  for (;;) {
    const current = fingerprint(found);
    const isStep = shown !== undefined && progressText(found) !== undefined;
    if (current !== shown) ctx.print(isStep ? current : recoveryText(ctx.page, found));
    shown = current;
    if (found.stage === 'NotLost' || !mayWait) break;
    if (found.stage === 'Undecided') {
      // The output already shows why, and another option needs another confirmation.
      if (decided !== undefined && decided !== current && CHOICE_FAILED.includes(found.waitsFor?.reason ?? '')) break;
      const decision = decided === undefined ? await decide(ctx, args, found) : 'follow';
      if (decision === 'leave') break;
      if (decision === 'follow') decided ??= current;
    }
    const next = await poll(found, decided);
    if (next === undefined) break;
    found = next;
  }
  return EXIT_CODES[found.state];
};

export const recover: Command = {
  name: 'recover',
  summary: 'Recover a cluster from quorum loss, step by step',
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  options: [
    { flags: '--yes', description: 'Accept the data loss of the recovery option without prompting' },
    {
      flags: '--from <name>',
      description: 'Member, snapshot or "archive" to recover from (must be one that the operator offers)',
    },
    TIMEOUT_OPTION,
  ],
  helpFooter: `
Nothing is changed until you type the cluster ID or pass --yes.
If you interrupt the command or it times out, the recovery continues. Run it again to resume.
Without --timeout, it waits at most three minutes for the operator to offer a recovery.
${EXIT_CODES_TEXT}`,
  run: (ctx, args) =>
    ctx.output === 'text'
      ? runInteractive(ctx, args)
      : reporting<ClusterRecovery>({
          report: readRecovery,
          text: recoveryText,
          exitCode: ({ state }) => EXIT_CODES[state],
        })(ctx, args),
};
