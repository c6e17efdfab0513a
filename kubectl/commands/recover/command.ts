/**
 * `kubectl etcd recover`: leads a person through a lost quorum. It changes only `spec.recovery` of the claim, by which a person
 * consents to a loss of data. The operator does the rest, also if this program ends.
 */
import { resources } from '../../../runtime/ports/kube.ts';
import { type Command, type Given, lookAgain, reporting, type Surroundings } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import type { Consent } from '../../cluster/details.ts';
import { EXIT_CODES } from '../../cluster/health.ts';
import { plain } from '../../util/terminal.ts';
import { explained } from '../explain/command.ts';
import { EXIT_CODES_TEXT } from '../status/command.ts';
import { type ClusterRecovery, REFUSED, recoveryOf } from './model.ts';
import { progressText, recoveryText } from './text.ts';

const look = async (around: Surroundings, { name = '', options }: Given): Promise<ClusterRecovery> => {
  const { seen, explanation } = await explained(around, name);
  const found = plain(recoveryOf(seen, explanation, (await around.connect()).kubectl));
  // A person who names the data has decided about the members that do not answer.
  return options.from === undefined ? found : { ...found, unheard: [] };
};

type Fields = { readonly recovery?: Readonly<Record<string, unknown>> };

/** Reads the line that the operator offers. A place in a store has a part that only a person can fill in. */
const fieldsOf = async ({ line }: Consent): Promise<NonNullable<Fields['recovery']>> => {
  const { recovery } = (await import('yaml')).parse(line) as Fields;
  if (recovery !== undefined && recovery.source === undefined) return recovery;
  throw new Problem(
    `Only you know where the snapshot is. Complete this line, and add it to spec of the claim: ${line}`,
  );
};

const write = async (around: Surroundings, { name }: ClusterRecovery, consent: Consent): Promise<void> => {
  const { kube, namespace } = await around.connect();
  // A former consent may name something else. The API server refuses a consent to two things.
  const recovery = { survivor: null, snapshot: null, source: null, ...(await fieldsOf(consent)) };
  await kube.mergePatch({ resource: resources.etcdclusters, namespace, name }, { spec: { recovery } }, around);
  around.print(`\nThe consent is in the claim: ${consent.line}\nYou can leave with Ctrl-C, and come back at any time.`);
};

const chosen = ({ consents }: ClusterRecovery, from: unknown): Consent | undefined => {
  if (from === undefined) return consents[0];
  const found = consents.find(({ survivor, snapshot }) => (survivor ?? snapshot) === from);
  if (found !== undefined || consents.length === 0) return found;
  const offered = consents.map(({ line }) => line).join('; ');
  throw new Problem(`The operator does not offer to continue with ${from}, but: ${offered}`);
};

const agrees = async (around: Surroundings, { clusterID }: ClusterRecovery, consent: Consent): Promise<boolean> => {
  const answer = await around.ask(
    `\nThis consents to ${consent.line}\nIf the other data is lost for good, type the cluster ID ${clusterID}. Enter alone changes nothing: `,
  );
  return answer?.trim() === clusterID;
};

/** What the person has decided. `again`: the cluster changed meanwhile, so the person has to read the new state first. */
type Decision = 'leave' | 'follow' | 'again';

const decide = async (around: Surroundings, given: Given, found: ClusterRecovery): Promise<Decision> => {
  const consent = chosen(found, given.options.from);
  if (consent === undefined) return 'leave';
  if (found.unheard.length > 0) return 'again';
  // A tool applies this claim from Git, so the consent arrives later. At a terminal, this program waits and shows the progress.
  if (found.keptBy !== undefined) return around.canAsk ? 'follow' : 'leave';
  if (given.options.yes !== true) {
    if (!around.canAsk) return 'leave';
    if (!(await agrees(around, found, consent))) {
      around.print('\nNothing was changed.');
      return 'leave';
    }
    // Members may have returned meanwhile. Then the consent would give data up for nothing.
    const { consents } = await look(around, given);
    if (!consents.some(({ line }) => line === consent.line)) {
      around.print('The cluster has changed meanwhile, so nothing was written.');
      return 'again';
    }
  }
  await write(around, found, consent);
  return 'follow';
};

/** The page is printed again only if this text changes. Ages and events are not in it, since they change all the time. */
const gistOf = (found: ClusterRecovery): string =>
  progressText(found) ??
  [found.stage, found.waitsFor?.reason, ...found.unheard, ...found.consents.map(({ line }) => line)].join();

const guide = async (around: Surroundings, given: Given): Promise<number> => {
  const mayWait = around.canAsk || given.options.yes === true;
  let found = await look(around, given);
  let shown: string | undefined;
  /** The state that the person saw when deciding. */
  let decided: string | undefined;
  for (;;) {
    const gist = gistOf(found);
    const isStep = shown !== undefined && progressText(found) !== undefined;
    if (gist !== shown) around.print(isStep ? gist : recoveryText(around.page, found));
    shown = gist;
    if (found.stage === 'NotLost' || !mayWait) break;
    if (found.stage === 'Undecided') {
      // The operator has refused the consent, and the page says why.
      if (decided !== undefined && decided !== gist && found.waitsFor?.reason === REFUSED) break;
      const decision = decided === undefined ? await decide(around, given, found) : 'follow';
      if (decision === 'leave') break;
      if (decision === 'follow') decided ??= gist;
    }
    found = await lookAgain(around, () => look(around, given), found);
    if (around.signal.aborted) break;
  }
  return EXIT_CODES[found.state];
};

export const recover: Command = {
  name: 'recover',
  summary: 'lead you through a lost quorum, step by step',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  options: [
    { flags: '--yes', what: 'consent to the loss of data that the operator offers, without a question' },
    { flags: '--from <name>', what: 'continue with this member or snapshot, if the operator offers it' },
  ],
  more: `
It changes nothing until you type the cluster ID, or add --yes.
You can leave at any point and run this again. The operator goes on without it.
${EXIT_CODES_TEXT}`,
  run: (around, given) =>
    around.output === 'text'
      ? guide(around, given)
      : reporting<ClusterRecovery>({
          report: look,
          text: recoveryText,
          exitCode: ({ state }) => EXIT_CODES[state],
        })(around, given),
};
