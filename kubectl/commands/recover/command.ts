/**
 * `kubectl etcd recover`: guides the user through recovery from quorum loss. It writes only `spec.recovery` of the
 * EtcdCluster, which confirms the data loss. The operator does the rest, even if the plugin exits.
 */
import { resources } from '../../../runtime/ports/kube.ts';
import { type Command, type CommandContext, type Given, lookAgain, reporting } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import type { Consent } from '../../cluster/details.ts';
import { EXIT_CODES } from '../../cluster/health.ts';
import { plain } from '../../util/terminal.ts';
import { explained } from '../explain/command.ts';
import { EXIT_CODES_TEXT } from '../status/command.ts';
import { type ClusterRecovery, REFUSED, recoveryOf } from './model.ts';
import { progressText, recoveryText } from './text.ts';

const look = async (ctx: CommandContext, { name = '', options }: Given): Promise<ClusterRecovery> => {
  const { observed, explanation } = await explained(ctx, name);
  const found = plain(recoveryOf(observed, explanation, (await ctx.connect()).kubectl));
  // Choosing a source with --from means that the user does not want to wait for unreachable members.
  return options.from === undefined ? found : { ...found, unheard: [] };
};

type Fields = { readonly recovery?: Readonly<Record<string, unknown>> };

/**
 * Parses a recovery option offered by the operator. One with a `source` has a placeholder that the user must fill in.
 */
const fieldsOf = async ({ line }: Consent): Promise<NonNullable<Fields['recovery']>> => {
  const { recovery } = (await import('yaml')).parse(line) as Fields;
  if (recovery !== undefined && recovery.source === undefined) return recovery;
  throw new Problem(
    `The snapshot's location is unknown. Complete this line and add it to the EtcdCluster's spec: ${line}`,
  );
};

const write = async (ctx: CommandContext, { name }: ClusterRecovery, consent: Consent): Promise<void> => {
  const { kube, namespace } = await ctx.connect();
  // Clear the source of any earlier recovery, because the API server rejects more than one.
  const recovery = { survivor: null, snapshot: null, source: null, ...(await fieldsOf(consent)) };
  await kube.mergePatch({ resource: resources.etcdclusters, namespace, name }, { spec: { recovery } }, ctx);
  ctx.print(`\nUpdated the EtcdCluster's spec: ${consent.line}\nYou can exit with Ctrl-C and resume at any time.`);
};

const chosen = ({ consents }: ClusterRecovery, from: unknown): Consent | undefined => {
  if (from === undefined) return consents[0];
  const found = consents.find(({ survivor, snapshot }) => (survivor ?? snapshot) === from);
  if (found !== undefined || consents.length === 0) return found;
  const offered = consents.map(({ line }) => line).join('; ');
  throw new Problem(`Cannot recover from ${from}. The available options are: ${offered}`);
};

const agrees = async (ctx: CommandContext, { clusterID }: ClusterRecovery, consent: Consent): Promise<boolean> => {
  const answer = await ctx.ask(
    `\nThis will set ${consent.line}\nIf the other members' data is permanently lost, type the cluster ID ${clusterID} to confirm (Enter cancels): `,
  );
  return answer?.trim() === clusterID;
};

/** The outcome of the prompt. `again` means that the user has to review a newer cluster state first. */
type Decision = 'leave' | 'follow' | 'again';

const decide = async (ctx: CommandContext, given: Given, found: ClusterRecovery): Promise<Decision> => {
  const consent = chosen(found, given.options.from);
  if (consent === undefined) return 'leave';
  if (found.unheard.length > 0) return 'again';
  // A GitOps tool manages this EtcdCluster, so the user must commit the change. On a terminal, wait for it and show
  // progress.
  if (found.keptBy !== undefined) return ctx.canAsk ? 'follow' : 'leave';
  if (given.options.yes !== true) {
    if (!ctx.canAsk) return 'leave';
    if (!(await agrees(ctx, found, consent))) {
      ctx.print('\nNothing was changed.');
      return 'leave';
    }
    // Members may have come back during the prompt, in which case a recovery would discard data needlessly.
    const { consents } = await look(ctx, given);
    if (!consents.some(({ line }) => line === consent.line)) {
      ctx.print('The cluster state changed during the prompt, so nothing was written.');
      return 'again';
    }
  }
  await write(ctx, found, consent);
  return 'follow';
};

/** The output is printed again only when this summary changes. It omits ages and events, which change constantly. */
const gistOf = (found: ClusterRecovery): string =>
  progressText(found) ??
  [found.stage, found.waitsFor?.reason, ...found.unheard, ...found.consents.map(({ line }) => line)].join();

const guide = async (ctx: CommandContext, given: Given): Promise<number> => {
  const mayWait = ctx.canAsk || given.options.yes === true;
  let found = await look(ctx, given);
  let shown: string | undefined;
  /** The state that the user saw when deciding. */
  let decided: string | undefined;
  for (;;) {
    const gist = gistOf(found);
    const isStep = shown !== undefined && progressText(found) !== undefined;
    if (gist !== shown) ctx.print(isStep ? gist : recoveryText(ctx.page, found));
    shown = gist;
    if (found.stage === 'NotLost' || !mayWait) break;
    if (found.stage === 'Undecided') {
      // The operator rejected the recovery request, and the output already shows why.
      if (decided !== undefined && decided !== gist && found.waitsFor?.reason === REFUSED) break;
      const decision = decided === undefined ? await decide(ctx, given, found) : 'follow';
      if (decision === 'leave') break;
      if (decision === 'follow') decided ??= gist;
    }
    found = await lookAgain(ctx, () => look(ctx, given), found);
    if (ctx.signal.aborted) break;
  }
  return EXIT_CODES[found.state];
};

export const recover: Command = {
  name: 'recover',
  summary: 'Recover a cluster from quorum loss, step by step',
  argument: { name: '<name>', what: 'Name of the EtcdCluster' },
  options: [
    { flags: '--yes', what: 'Accept the data loss of the recovery option without prompting' },
    { flags: '--from <name>', what: 'Member or snapshot to recover from (must be one that the operator offers)' },
  ],
  more: `
Nothing is changed until you type the cluster ID or pass --yes.
If you interrupt the command, the recovery continues. Run it again to resume.
${EXIT_CODES_TEXT}`,
  run: (ctx, given) =>
    ctx.output === 'text'
      ? guide(ctx, given)
      : reporting<ClusterRecovery>({
          report: look,
          text: recoveryText,
          exitCode: ({ state }) => EXIT_CODES[state],
        })(ctx, given),
};
