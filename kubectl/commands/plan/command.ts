/**
 * `kubectl etcd plan`: previews a change to an EtcdCluster. The API server validates the change in a dry run, and the
 * operator's planner then runs against an in-memory copy of the cluster.
 */

import { equalJson } from '../../../api/equal-json.ts';
import type { EtcdCluster, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { CONTAINER } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/omit-undefined.ts';
import { isKubeError, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { detectGitOpsTool } from '../../advice/explain.ts';
import { type Command, type CommandArgs, type CommandContext, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, type Reader, readCluster, tryRead } from '../../cli/read.ts';
import { readCordoned, readInstalled } from '../../cli/read-installed.ts';
import {
  type ClusterForecast,
  DISRUPTIVE_STEPS,
  FORECAST_EXIT_CODES,
  type Installed,
  type Simulated,
} from '../../cluster/forecast.ts';
import { ifKnown, missingIn, type NotShown, type ObservedCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import type { Successors } from '../../lazy.ts';
import { parseEdit, validateEdit } from './dry-run.ts';
import { forecastText } from './text.ts';

const outcomeOf = ({ refusal, stops, waitsFor, steps, objects }: Simulated): ClusterForecast['outcome'] => {
  if (refusal !== undefined) return 'Refused';
  if (stops !== undefined) return 'Stops';
  return steps.length + objects.length + waitsFor.length === 0 ? 'Nothing' : 'Changes';
};

type PlanResult = Omit<ClusterForecast, 'apiVersion' | 'kind' | 'name' | 'namespace' | 'at'>;

/** The user's part of the spec, without `spec.crossplane`, which Crossplane owns. */
const userSpec = ({ spec }: { readonly spec: EtcdClusterSpec }): EtcdClusterSpec => {
  const { crossplane: _, ...own } = spec as EtcdClusterSpec & { readonly crossplane?: unknown };
  return own;
};

/** A cluster that has been bootstrapped. */
type Running = {
  readonly etcdCluster: Stored<EtcdCluster>;
  readonly observed: ObservedCluster;
  readonly quorum: EtcdQuorum;
  readonly members: readonly EtcdMember[];
};

const asRunning = (etcdCluster: Stored<EtcdCluster>, observed: ObservedCluster): Running | undefined => {
  const [missing] = missingIn([observed.quorum, observed.members]);
  if (missing !== undefined) throw new CommandError(`Cannot determine the state of ${observed.name}: ${missing.why}.`);
  if (etcdCluster.metadata.deletionTimestamp !== undefined)
    throw new CommandError(`${observed.name} is being deleted.`);
  const [quorum, members = []] = [ifKnown(observed.quorum), ifKnown(observed.members)];
  if (quorum?.status?.clusterID !== undefined) return { etcdCluster, observed, quorum, members };
  // The operator rebuilds the EtcdQuorum within seconds. Until then, the cluster would be mistaken for a new one.
  if (etcdCluster.status?.clusterID !== undefined)
    throw new CommandError(`The operator is rebuilding the EtcdQuorum of ${observed.name}. Try again in a minute.`);
  return undefined;
};

const NOTHING: Simulated = { waitsFor: [], steps: [], objects: [] };

/** Certificates are not validated, because most users cannot read Secrets and a new one may not exist yet. */
const CERTIFICATES =
  'certificates are not checked. Members wait for valid ones, and restart two more times if the CA changes: see docs/guides/rotation.md#rotating-a-ca';

const collectRemarks = (
  { steps }: Simulated,
  { metadata, spec }: EtcdCluster,
  desired: EtcdClusterSpec,
  members: number,
): readonly string[] => {
  const gitOpsTool = detectGitOpsTool(metadata);
  const fewest = Math.min(members, desired.replicas ?? members);
  return [
    ...(fewest < 3 && steps.some((step) => step.do === 'RestartMember')
      ? ['with fewer than three members, the cluster is unavailable while a member restarts']
      : []),
    ...(!equalJson(spec.tls, desired.tls) ? [CERTIFICATES] : []),
    ...(metadata.annotations?.['crossplane.io/paused'] === 'true'
      ? ['Crossplane reconciliation is paused for this EtcdCluster, so changes take effect only after it is resumed']
      : []),
    ...(gitOpsTool === undefined ? [] : [`${gitOpsTool} manages this EtcdCluster: make the change in Git`]),
  ];
};

/** Builds the plan for a cluster that has not been bootstrapped yet. */
const planNewCluster = async (
  ref: Pick<ClusterForecast, 'name' | 'namespace'>,
  desired: EtcdClusterSpec,
  installed: Installed,
  isKnown: boolean,
): Promise<PlanResult> => {
  const { simulateNew } = await import('../../lazy.ts');
  const { members, ...simulated } = simulateNew(installed, ref.name, ref.namespace, desired);
  const [first] = members;
  const volume = first?.spec.volumeClaimTemplate?.spec.resources?.requests?.storage;
  const makes = first && { members: members.length, version: first.spec.version, ...omitUndefined({ volume }) };
  return {
    outcome: simulated.refusal === undefined ? 'New' : 'Refused',
    ...omitUndefined({ makes }),
    ...simulated,
    remarks: isKnown
      ? ['the cluster is not bootstrapped yet, so the operator restarts the bootstrap with the new spec']
      : [],
    notShown: [],
  };
};

/** Runs the operator's preflight checks, and truncates the steps at the first member whose new Pod could not start. */
const withPreflight = async (
  simulated: Simulated,
  all: readonly Successors[],
  { kube, signal }: Reader,
): Promise<Simulated & Pick<PlanResult, 'notShown'>> => {
  const { checkAdmission, checkPlacement, heldMessage } = await import('../../lazy.ts');
  const notShown = new Map<string, NotShown>();
  const runCheck = async <T>(what: string, permission: string, check: () => Promise<T>): Promise<T | undefined> => {
    if (notShown.has(what)) return undefined;
    const read = await tryRead(what, permission, check());
    if (!read.known) notShown.set(what, read.missing);
    return ifKnown(read);
  };
  for (const successors of all) {
    const admission = await runCheck(
      'whether the namespace accepts the new Pods',
      'create and get Pods and volumes',
      () => checkAdmission(kube, successors, signal),
    );
    const refusal =
      admission?.refusal ??
      (await runCheck('whether the new Pods can be scheduled where their volumes are', 'read volumes and nodes', () =>
        checkPlacement(kube, successors, admission?.admitted ?? [], signal),
      ));
    if (refusal === undefined) continue;
    const { member } = successors;
    const stopped = simulated.steps.findIndex((step) => step.member === member && DISRUPTIVE_STEPS.includes(step.do));
    const stops = { reason: refusal.reason, message: heldMessage(member, refusal) };
    return { ...simulated, steps: simulated.steps.slice(0, stopped), stops, notShown: [...notShown.values()] };
  }
  return { ...simulated, notShown: [...notShown.values()] };
};

const planEdit = async (
  { etcdCluster, observed, quorum, members }: Running,
  desired: EtcdClusterSpec,
  installed: Installed,
  reader: Reader,
): Promise<PlanResult> => {
  const { simulate, RenderMismatchError, hashes } = await import('../../lazy.ts');
  const { name, namespace, now } = observed;
  const cordoned = await readCordoned(reader);
  const live = {
    ...{ name, namespace, now, quorum, members, claimUID: etcdCluster.metadata.uid },
    pods: ifKnown(observed.pods),
    cordoned: ifKnown(cordoned) ?? new Set<string>(),
  };
  try {
    const { successors, ...simulated } = simulate(live, installed, userSpec(etcdCluster), desired, hashes);
    const simulation = await withPreflight(simulated, successors, reader);
    const removesMember = simulation.steps.some((step) => step.do === 'RemoveMember');
    return {
      outcome: outcomeOf(simulation),
      ...simulation,
      remarks: collectRemarks(simulation, etcdCluster, desired, members.length),
      notShown: [...missingIn([observed.pods, ...(removesMember ? [cordoned] : [])]), ...simulation.notShown],
    };
  } catch (error) {
    if (!(error instanceof RenderMismatchError)) throw error;
    throw new CommandError(
      `Cannot simulate the change: the operator rendered ${error.message} differently than this plugin would. If an EtcdPolicy has just changed, wait until the operator has applied it. Otherwise use the plugin version that matches the operator: kubectl etcd version`,
    );
  }
};

/**
 * The simulation does not include the old members of a takeover, so it would miss that new members are removed with
 * their data.
 */
const isTakingOver = (running: Running | undefined, desired: EtcdClusterSpec): boolean =>
  running === undefined
    ? desired.takeover !== undefined
    : (running.quorum.status?.takingOver?.oldMembers ?? []).length > 0;

const buildForecast = async (ctx: CommandContext, args: CommandArgs): Promise<ClusterForecast> => {
  const connection = await ctx.connect();
  const reader = createReader(connection, ctx);
  const edit = await parseEdit(ctx, args, connection.namespace);
  const { name, namespace } = edit;
  const etcdCluster = await readEtcdCluster(reader, namespace, name);
  // If the EtcdCluster does not exist, this fails with a list of those that do.
  const observed =
    etcdCluster === undefined && 'etcdCluster' in edit
      ? undefined
      : await readCluster(reader, namespace, name, ctx.now);
  const at = new Date(ctx.now()).toISOString();
  const head = { apiVersion: OUTPUT_VERSION, kind: 'ClusterForecast', name, namespace, at } as const;
  const validated = await validateEdit(connection, edit, etcdCluster);
  if ('refusal' in validated) {
    const refusal = { reason: 'ApiServer', message: validated.refusal };
    return { ...head, outcome: 'Refused', ...NOTHING, refusal, remarks: [], notShown: [] };
  }
  const running = etcdCluster === undefined || observed === undefined ? undefined : asRunning(etcdCluster, observed);
  const image = running?.members[0]?.spec.template.spec.containers.find((one) => one.name === CONTAINER)?.image;
  const { installed, notShown } = await readInstalled(reader, namespace, etcdCluster, image);
  const desired = userSpec(validated);
  if (isTakingOver(running, desired)) {
    throw new CommandError(
      `${name} is taking over an existing cluster, and changes cannot be simulated until that completes. See docs/guides/migration.md`,
    );
  }
  const result =
    running === undefined
      ? await planNewCluster(edit, desired, installed, etcdCluster !== undefined)
      : await planEdit(running, desired, installed, reader);
  const remarks = [...validated.warnings, ...result.remarks];
  return { ...head, ...result, remarks, notShown: [...validated.notShown, ...notShown, ...result.notShown] };
};

const readEtcdCluster = async (
  { kube, signal, deadlineMs }: Reader,
  namespace: string,
  name: string,
): Promise<Stored<EtcdCluster> | undefined> => {
  try {
    return await kube.get({ resource: resources.etcdclusters, namespace, name }, { signal, deadlineMs });
  } catch (error) {
    if (!isKubeError(error, 'Forbidden')) throw error;
    throw new CommandError(`You lack permission to get etcdclusters in namespace ${namespace}.`);
  }
};

export const plan: Command = {
  name: 'plan',
  summary: 'Preview what the operator would do for a change to an EtcdCluster',
  argument: { name: '[name]', description: 'Name of the EtcdCluster (omit with -f)' },
  rest: {
    name: '[field=value...]',
    description: 'Spec fields to set, such as replicas=5 or storage.size=20Gi; null removes a field',
  },
  options: [{ flags: '-f, --filename <file>', description: 'File or directory with the EtcdCluster, or - for stdin' }],
  helpFooter: `
This command is read-only.

Exit codes:
  0  The operator would apply the change
  1  The outcome could not be determined
  2  All or part of the change would be rejected
  4  The operator would start, then stop and wait for manual action`,
  run: reporting<ClusterForecast>({
    report: buildForecast,
    text: forecastText,
    exitCode: ({ outcome }) => FORECAST_EXIT_CODES[outcome],
  }),
};
