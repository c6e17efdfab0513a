/**
 * `kubectl etcd plan`: previews a change to an EtcdCluster. The API server validates the change in a dry run, and the
 * operator's planner then runs against an in-memory copy of the cluster.
 */

import type { PodSpec } from 'kubernetes-types/core/v1.js';
import { MAX_GROWN_QUOTA, quotaForVolume } from '../../../api/default-quota.ts';
import type { EtcdCluster, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum, EtcdQuorumSpec } from '../../../api/generated/etcdquorum.gen.ts';
import { CONTAINER, LABELS } from '../../../api/names.ts';
import { withoutDefaultIDs } from '../../../api/user-ids.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { compare, quantityToNumber } from '../../../api/util/quantity.ts';
import { isKubeError, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { findManager } from '../../advice/explain.ts';
import { type Command, type CommandArgs, type CommandContext, type Connection, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, type Reader, readCluster, tryRead } from '../../cli/read.ts';
import { readInstalled } from '../../cli/read-installed.ts';
import { isAdoptedInPlace } from '../../cluster/adopted.ts';
import {
  type ClusterForecast,
  DISRUPTIVE_STEPS,
  FORECAST_EXIT_CODES,
  type Installed,
  type Resumed,
  type Simulated,
} from '../../cluster/forecast.ts';
import { ifKnown, missingIn, type NotShown, type ObservedCluster, type Read } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import type { ClusterInput, Successors } from '../../lazy.ts';
import { parseEdit, validateEdit } from './dry-run.ts';
import { withNodeLabelCheck, withScheduleCheck } from './mistakes.ts';
import { withNameCheck } from './names.ts';
import { checkLowerQuota } from './quota.ts';
import { describeRequests } from './requests.ts';
import { forecastText } from './text.ts';
import { readVolumes, withExpansionCheck } from './volumes.ts';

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
  'certificates are not checked. Members wait for valid ones, and restart two more times if the CA changes: see docs/guides/rotating-ca.md';

const REVERTS = 'this reverts the incomplete expansion. Volumes that have already grown keep their size';

/** The API server accepts that only while a volume has not reached the larger size. */
const lowersSize = ({ storage: current }: EtcdClusterSpec, { storage: desired }: EtcdClusterSpec): boolean =>
  current?.size !== undefined && desired?.size !== undefined && compare(desired.size, current.size) < 0;

const describeGrowth = ({ storage: { growUpTo } = {} }: EtcdClusterSpec): readonly string[] => {
  if (growUpTo === undefined) return ['the volumes and the quota stay as they are, and no longer grow with the data'];
  const quota = formatBytes(BigInt(quotaForVolume(quantityToNumber(growUpTo) ?? 0, MAX_GROWN_QUOTA)));
  return [
    `whenever the data takes 60% of the quota, the volumes grow, up to ${growUpTo}, and the members restart with a higher quota, up to ${quota}`,
  ];
};

const collectRemarks = (
  { steps }: Simulated,
  { metadata, spec }: EtcdCluster,
  desired: EtcdClusterSpec,
  members: number,
): readonly string[] => {
  const manager = findManager(metadata);
  const fewest = Math.min(members, desired.replicas ?? members);
  return [
    ...(fewest < 3 && steps.some((step) => step.do === 'RestartMember')
      ? ['with fewer than three members, the cluster is unavailable while a member restarts']
      : []),
    ...(steps.some((step) => step.do === 'ReplaceMember') && !steps.some(({ standIn }) => standIn)
      ? ['no stand-in can join, so each member leaves before its successor joins']
      : []),
    ...(desired.storage?.replaceVolumes === true && lowersSize(spec, desired)
      ? ['the operator first checks that the database fits on the smaller volumes']
      : []),
    ...(desired.storage?.growUpTo === spec.storage?.growUpTo ? [] : describeGrowth(desired)),
    ...(!equalJson(spec.tls, desired.tls) ? [CERTIFICATES] : []),
    ...(metadata.annotations?.['crossplane.io/paused'] === 'true'
      ? ['Crossplane reconciliation is paused for this EtcdCluster, so changes take effect only after it is resumed']
      : []),
    ...(manager === undefined ? [] : [`${manager} manages this EtcdCluster: change the manifest that it works from`]),
  ];
};

type ClusterRef = Pick<ClusterForecast, 'name' | 'namespace'>;

const RESUMES = 'whether a deleted cluster with this name comes back with its data instead';

/** Finds a cluster that still runs although its EtcdCluster is gone. Throws if something else is left of it. */
const findOrphaned = async (reader: Reader, { name, namespace }: ClusterRef): Promise<Read<Resumed | undefined>> => {
  const found = reader.kube.get({ resource: resources.etcdquorums, namespace, name }, reader);
  const quorum = await tryRead(RESUMES, `get etcdquorums in namespace ${namespace}`, found);
  if (!quorum.known) return quorum;
  const { clusterID } = quorum.value?.status ?? {};
  // An orphaning deletion removes the owner. Otherwise the garbage collector is about to delete the EtcdQuorum.
  if (clusterID !== undefined && (quorum.value?.metadata.ownerReferences ?? []).length === 0)
    return { known: true, value: { from: 'OrphanedMembers', clusterID } };
  const volumes = await readVolumes(reader, namespace, `${LABELS.cluster}=${name}`, RESUMES);
  if (!volumes.known) return volumes;
  if (volumes.value.length === 0) return { known: true, value: undefined };
  throw new CommandError(
    `Cannot determine the outcome: volumes with the label ${LABELS.cluster}=${name} exist without an EtcdCluster. If ${name} is still being deleted, try again in a minute. Otherwise see docs/runbooks/unexpected-members.md`,
  );
};

const RESTORE_WITH_VOLUMES =
  'spec.bootstrap.restore is not restored, because the volumes exist. If the deleted cluster had the same source, or that is unknown, the cluster resumes with a Warning. Otherwise it is refused with ReturnRefused';

/** What a new cluster does about earlier backups in its destination, which `plan` does not read. */
const describeStart = (ifExists: string | undefined, hasSource: boolean): string => {
  const first = 'the cluster does not start until its backup destination has been read';
  const list = 'To list the backups: kubectl etcd restore -f FILE';
  if (ifExists === 'Ignore')
    return `${first}. It then starts ${hasSource ? 'from spec.bootstrap.restore' : 'empty'} and gives up any backups there`;
  if (hasSource) {
    const repeated = ifExists === 'Restore' ? ', or restores that data if the source has been restored before' : '';
    return `${first}. If spec.bootstrap.restore would discard other data there, it waits with BackupExists${repeated}. ${list}`;
  }
  const then = ifExists === 'Restore' ? 'it restores the newest data' : 'it waits for your decision with BackupExists';
  return `${first}. If that holds backups, ${then}; otherwise it starts empty. ${list}`;
};

const describeComparison = ({ backup }: EtcdQuorumSpec | EtcdClusterSpec): string[] =>
  backup === undefined || backup.ifExists === 'Ignore'
    ? []
    : ['the members start once the backups have been read, and wait with BackupExists if those have later writes'];

/** Builds the plan for an EtcdCluster that has no bootstrapped cluster yet. `isKnown` is set if it is already applied. */
const planNewCluster = async (
  ref: ClusterRef,
  desired: EtcdClusterSpec,
  installed: Installed,
  reader: Reader,
  isKnown: boolean,
): Promise<PlanResult> => {
  const { simulateNew, simulateResume } = await import('../../lazy.ts');
  const { name, namespace } = ref;
  const { members, quorum, backup, ...simulated } = simulateNew(installed, name, namespace, desired);
  const plain = { ...simulated, remarks: [], notShown: [] };
  if (simulated.refusal !== undefined || quorum === undefined) return { outcome: 'Refused', ...plain };
  const orphaned = isKnown ? undefined : await findOrphaned(reader, ref);
  if (orphaned?.known && orphaned.value !== undefined) {
    const remarks = ['the members are then updated to match this spec, which is not simulated'];
    return { outcome: 'Resumes', ...plain, objects: [], resumes: orphaned.value, remarks };
  }
  const retained = await readVolumes(reader, namespace, `${LABELS.retained}=${name}`, RESUMES);
  const resumed = simulateResume(namespace, name, quorum.spec, ifKnown(retained) ?? []);
  if (resumed !== undefined) {
    if (resumed.stops !== undefined) return { outcome: 'Stops', ...plain, ...resumed };
    const remarks = [
      ...(desired.bootstrap?.restore === undefined ? [] : [RESTORE_WITH_VOLUMES]),
      ...describeComparison(quorum.spec),
      `to ${quorum.spec.restore === undefined && (backup === undefined || backup.ifExists === 'Ignore') ? 'start empty' : 'start from a backup'} instead, first delete the PersistentVolumeClaims with the label ${LABELS.retained}=${name}`,
    ];
    return { outcome: 'Resumes', ...plain, ...resumed, remarks };
  }
  const [first] = members;
  const volume = first?.spec.volumeClaimTemplate?.spec.resources?.requests?.storage;
  const makes = first && { members: members.length, version: first.spec.version, ...omitUndefined({ volume }) };
  return {
    outcome: 'New',
    ...omitUndefined({ makes }),
    ...plain,
    notShown: missingIn([orphaned?.known === false ? orphaned : retained]),
    remarks: [
      ...(isKnown
        ? ['the cluster is not bootstrapped yet, so the operator restarts the bootstrap with the new spec']
        : []),
      ...(backup === undefined ? [] : [describeStart(backup.ifExists, quorum.spec.restore !== undefined)]),
      ...(first === undefined ? [] : [describeRequests(members, backup?.continuous !== undefined)]),
    ],
  };
};

/** An existing Pod shows whether the operator leaves the user IDs to the platform, which would reject the default ones. */
const withIDsOf =
  (existing: PodSpec | undefined) =>
  (successors: Successors): Successors => ({
    ...successors,
    pods: successors.pods.map((pod) =>
      pod.spec === undefined || existing === undefined ? pod : { ...pod, spec: withoutDefaultIDs(pod.spec, existing) },
    ),
  });

/** Runs the operator's preflight checks, and truncates the steps at the first member whose new Pod could not start. */
const withPreflight = async (
  simulated: Simulated,
  all: readonly Successors[],
  { kube, signal }: Reader,
): Promise<Simulated & Pick<PlanResult, 'notShown'>> => {
  const { checkAdmission, checkPlacement, heldMessage, proceedsWithoutStandIn } = await import('../../lazy.ts');
  const notShown = new Map<string, NotShown>();
  const runCheck = async <T>(what: string, permission: string, check: () => Promise<T>): Promise<T | undefined> => {
    if (notShown.has(what)) return undefined;
    const read = await tryRead(what, permission, check());
    if (!read.known) notShown.set(what, read.missing);
    return ifKnown(read);
  };
  let { steps } = simulated;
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
    if (successors.standIn !== undefined) steps = steps.filter(({ standIn }) => standIn !== true);
    if (proceedsWithoutStandIn(successors, refusal)) continue;
    const { member } = successors;
    const stopped = steps.findIndex((step) => step.member === member && DISRUPTIVE_STEPS.includes(step.do));
    const stops = { reason: refusal.reason, message: heldMessage(member, refusal) };
    return { ...simulated, steps: steps.slice(0, stopped), stops, notShown: [...notShown.values()] };
  }
  return { ...simulated, steps, notShown: [...notShown.values()] };
};

const planEdit = async (
  { etcdCluster, observed, quorum, members }: Running,
  desired: ClusterInput,
  installed: Installed,
  reader: Reader,
  metrics: Connection['metrics'],
): Promise<PlanResult> => {
  const { simulate, RenderMismatchError, hashes } = await import('../../lazy.ts');
  const { name, namespace, now } = observed;
  const [nodes, volumes] = await Promise.all([
    tryRead(
      'the zones of the nodes and whether a node is cordoned, which decide the member to remove or move',
      'list nodes',
      reader.kube.list(resources.nodes, reader),
    ),
    readVolumes(reader, namespace, `${LABELS.cluster}=${name}`),
  ]);
  const current = { spec: userSpec(etcdCluster), annotations: etcdCluster.metadata.annotations };
  const live = {
    ...{ name, namespace, now, quorum, members, claimUID: etcdCluster.metadata.uid },
    pods: ifKnown(observed.pods),
    volumes: ifKnown(volumes),
    nodes: ifKnown(nodes)?.items,
  };
  try {
    const { successors, remarks, lowerQuota, ...simulated } = simulate(live, installed, current, desired, hashes);
    const checked = await withPreflight(simulated, successors.map(withIDsOf(live.pods?.[0]?.spec)), reader);
    const simulation = await withExpansionCheck(checked, volumes, reader);
    const quota = await checkLowerQuota(lowerQuota, live.pods ?? [], metrics, reader.signal);
    const outcome = outcomeOf(simulation);
    const reverts =
      outcome !== 'Refused' && desired.spec.storage?.replaceVolumes !== true && lowersSize(current.spec, desired.spec);
    const needsNodes = simulation.steps.some((step) => step.do === 'RemoveMember' && step.standIn !== true);
    return {
      outcome: outcome === 'Nothing' && reverts ? 'Changes' : outcome,
      ...simulation,
      remarks: [
        ...(reverts ? [REVERTS] : []),
        ...(quorum.spec.replicas === 0 && desired.spec.replicas !== 0 ? describeComparison(desired.spec) : []),
        ...quota.remarks,
        ...remarks,
        ...collectRemarks(simulation, etcdCluster, desired.spec, members.length),
      ],
      notShown: [
        ...missingIn([observed.pods, ...(needsNodes ? [nodes] : [])]),
        ...simulation.notShown,
        ...quota.notShown,
      ],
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

/** An edit other than scaling also applies the policy changes that wait for it, which may restart the members. */
const assertNoPendingDefaults = (
  etcdCluster: EtcdCluster,
  desired: EtcdClusterSpec,
  [unreadPolicies]: readonly NotShown[],
): void => {
  const waiting = Object.keys(etcdCluster.status?.policy?.waiting ?? {});
  const isEdited = !equalJson({ ...userSpec(etcdCluster), replicas: 0 }, { ...desired, replicas: 0 });
  if (unreadPolicies === undefined || waiting.length === 0 || !isEdited) return;
  throw new CommandError(
    `Cannot determine the outcome: this edit also applies pending changes of EtcdPolicy ${waiting.join(', ')}, and ${unreadPolicies.why}. To see which fields they set: kubectl etcd policy ${etcdCluster.metadata.name}`,
  );
};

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
  const image = running?.members[0]?.spec.template.spec.containers.find(
    (container) => container.name === CONTAINER,
  )?.image;
  const { installed, notShown } = await readInstalled(reader, namespace, etcdCluster, image);
  const desired = userSpec(validated);
  if (isTakingOver(running, desired)) {
    throw new CommandError(
      isAdoptedInPlace(running?.quorum)
        ? `${name} has members that were adopted in place, so changes cannot be simulated. A change to replicas, volumes or Pods replaces all of them, after which the migration cannot be undone. See docs/guides/adoption.md`
        : `${name} is taking over an existing cluster, and changes cannot be simulated until that completes. See docs/guides/migration.md`,
    );
  }
  if (running !== undefined) assertNoPendingDefaults(running.etcdCluster, desired, notShown);
  const result =
    running === undefined
      ? await planNewCluster(edit, desired, installed, reader, etcdCluster !== undefined)
      : await planEdit(
          running,
          { spec: desired, annotations: validated.annotations },
          installed,
          reader,
          connection.metrics,
        );
  const remarks = [...validated.warnings, ...result.remarks];
  const forecast = { ...head, ...result, remarks, notShown: [...validated.notShown, ...notShown, ...result.notShown] };
  const checked = await withNodeLabelCheck(
    await withScheduleCheck(forecast, desired),
    etcdCluster?.spec,
    desired,
    reader,
  );
  return withNameCheck(checked, etcdCluster?.status?.takenNames ?? [], reader);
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
