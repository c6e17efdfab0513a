/**
 * Parses and runs a scenario file. Each entry has a command, optional input lines, `----`, and the expected result.
 *
 *     # Bootstraps three members.
 *     claim replicas=3
 *     ----
 *     ok
 *
 *     pass
 *     ----
 *     adoptRecords: Wait Creating: the EtcdQuorum is missing; waiting for Crossplane to recreate it
 *
 * The commands in a file run in order against one simulated cluster, which `begin` resets. The exception is `see`,
 * whose input describes a cluster (see notation.ts) and whose result is the planner's decision and the reported status.
 */

import { parseOrdinal, peerURL } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ObservedForeign } from '../../../runtime/core/cluster/observed.ts';
import type { Retention, Step } from '../../../runtime/core/cluster/steps.ts';
import { findViolation } from '../../../runtime/core/invariants.ts';
import { type Decision, plan } from '../../../runtime/core/plan.ts';
import { memberReport, memberStatus } from '../../../runtime/core/report/member-report.ts';
import { quorumStatus } from '../../../runtime/core/report/report.ts';
import type { Cause } from '../../../runtime/core/report/status-input.ts';
import { locationName } from '../../../runtime/core/store/stores.ts';
import { recreateVolumes, turnArchiver } from './backups.ts';
import { CLUSTER, NAMESPACE, parseObserved, type Shape } from './notation.ts';
import { requestRestore, turnRestores } from './restore-in-place.ts';
import {
  applyCluster,
  deleteEtcdCluster,
  injectForeignDisk,
  observe,
  reconcile,
  restartContainer,
  run,
  startOldCluster,
  stopContainerOnVolume,
  turn,
  turnCollector,
  turnCrossplane,
  turnEtcd,
  turnKubelet,
} from './simulate.ts';
import { diskOf, emptySimulation, podOf, type Simulation, volumeOf } from './simulation.ts';
import { storeArchive, storeSnapshot } from './store.ts';

export type ScenarioEntry = { readonly before: string; readonly directive: string; readonly expected: string };

/** Comments and blank lines are attached to the following command so that they survive when the file is rewritten. */
const parseEntries = (text: string): { readonly entries: readonly ScenarioEntry[]; readonly after: string } => {
  const chapters: ScenarioEntry[] = [];
  let before = '';
  let directive: string[] = [];
  let output: string[] | undefined;
  const close = (): void => {
    if (output === undefined) return;
    chapters.push({ before, directive: directive.join('\n'), expected: output.join('\n') });
    before = '';
    directive = [];
    output = undefined;
  };
  for (const line of text.split('\n')) {
    if (output !== undefined) {
      if (line === '') {
        close();
        before = '\n';
      } else output.push(line);
    } else if (directive.length === 0 && (line === '' || line.startsWith('#'))) before += `${line}\n`;
    else if (line === '----') output = [];
    else directive.push(line);
  }
  close();
  return { entries: chapters, after: before.replace(/^\n/, '') };
};

const names = (objects: readonly { readonly name: string }[]): string => objects.map(({ name }) => name).join(' ');

const describeRetention = (retain: Retention | undefined): string =>
  retain === undefined
    ? ''
    : retain.until === undefined
      ? ' (retained)'
      : ` (retained until ${new Date(retain.until).toISOString().slice(0, 16)})`;

/** Describes a step in one line, omitting details that only matter for executing it. */
export const describeStep = (step: Step): string => {
  switch (step.do) {
    case 'Wait':
    case 'AskHuman':
      return `${step.do} ${step.reason}: ${step.message}`;
    case 'Settled':
      return 'Settled';
    case 'RecordAttempt':
      return `RecordAttempt ${step.attempt} of ${step.members.join(' ')}`;
    case 'AbandonAttempt':
      return `AbandonAttempt: ${step.why}`;
    case 'BringUp':
      return `BringUp ${step.placements.map(({ member, incarnation, initialState, createVolume }) => `${member.name}-${incarnation}(${initialState}${createVolume ? ', with a volume' : ''})`).join(' ')}: ${step.why}`;
    case 'RecordClusterID':
      return `RecordClusterID ${step.clusterID}`;
    case 'BeginTakeover':
      return `BeginTakeover of ${step.clusterID} with ${names(step.oldMembers)}`;
    case 'SnapshotOldMembers':
      return `SnapshotOldMembers ${step.name} from ${step.sources.map(({ member }) => member).join(' ')}`;
    case 'ForgetRecord':
      return `ForgetRecord: ${step.why}`;
    case 'Adopt':
      return `Adopt for ${step.clusterUID}`;
    case 'OpenToClients':
      return `OpenToClients ${step.pods.map(({ name, memberID, diverted }) => `${name}(${memberID})${diverted ? ' diverted' : ''}`).join(' ')}`;
    case 'Configure':
    case 'CloseToClients':
      return `${step.do} ${names(step.pods)}: ${step.why}`;
    case 'ScaleDownStatefulSet':
      return `ScaleDownStatefulSet ${step.name} to ${step.replicas}`;
    case 'LabelOldMember':
      return `LabelOldMember ${step.pod}: it ${step.leaves ? 'leaves' : 'stays'}`;
    case 'DeletePods':
      return `DeletePods ${names(step.pods)} (${step.reason}): ${step.why}`;
    case 'StopWrongData':
      return `StopWrongData ${step.pod.name} (${step.reason}): ${step.why}`;
    case 'SetBudget':
      return `SetBudget ${step.minAvailable ?? 'none'}`;
    case 'BeginOperation':
      return `BeginOperation ${step.kind} ${step.target}: ${step.why}`;
    case 'RecordSurge':
      return `RecordSurge: ${step.why}`;
    case 'MakeVolumeEarly':
      return `MakeVolumeEarly for ${step.member}`;
    case 'DeleteEarly':
      return `DeleteEarly ${names([...step.pods, ...step.volumes])}`;
    case 'AddLearner':
      return `AddLearner ${step.target} ${step.peerURL}`;
    case 'Promote':
    case 'RemoveMember':
      return `${step.do} ${step.target} (${step.memberID})`;
    case 'Downgrade':
      return `Downgrade ${step.action} ${step.target}`;
    case 'MoveLeader':
      return `MoveLeader ${step.from} to ${step.to}${step.why === undefined ? '' : `: ${step.why}`}`;
    case 'ClearAttempt':
      return `ClearAttempt ${names([...step.pods, ...step.volumes])}`;
    case 'Retire':
      return `Retire ${step.pods
        .map(({ name }) => `Pod ${name}`)
        .concat(step.volumes.map(({ name }) => `volume ${name}`))
        .join(', ')}${step.keep === true ? ' (released, not deleted)' : ''}`;
    case 'Compact':
      return `Compact ${step.revision}: ${step.why}`;
    case 'Defragment':
      return `Defragment ${step.target}: ${step.why}`;
    case 'RecordDefrag':
      return `RecordDefrag ${step.defrag.name} ${step.status.phase}: ${(step.status.members ?? []).map(({ name, outcome, reason }) => `${name} ${outcome}${reason === undefined ? '' : ` (${reason})`}`).join(', ')}`;
    case 'DefragmentAsked':
      return `DefragmentAsked ${step.target}: ${step.why}`;
    case 'Disarm':
      return `Disarm ${step.alarms.map(({ alarm, memberId }) => `${alarm} of ${memberId}`).join(', ')}: ${step.why}`;
    case 'EndOperation':
      return [
        `EndOperation ${step.kind} ${step.target}: ${step.outcome}`,
        ...step.pods.map(({ name }) => `delete Pod ${name}`),
        ...step.volumes.map(({ name }) => `delete volume ${name}`),
        ...(step.next === undefined ? [] : [describeStep(step.next)]),
      ].join('; ');
    case 'WriteMetadata':
      return `WriteMetadata ${step.pods
        .map(({ name }) => `Pod ${name}`)
        .concat(step.volumes.map(({ name }) => `volume ${name}`))
        .join(', ')}`;
    case 'GrowVolumes':
      return `GrowVolumes ${step.volumes.map(({ name, size }) => `${name} to ${size}`).join(', ')}`;
    case 'BeginRecovery':
      return `BeginRecovery ${step.stored === undefined ? 'from' : 'on'} ${step.target} (${step.source} at ${step.revision}), abandoning ${step.clusterID}`;
    case 'Fence':
      return `Fence ${names(step.pods)}: ${step.why}`;
    case 'AdvanceRecovery':
      return `AdvanceRecovery to ${step.to}${step.revision === undefined ? '' : ` with revision ${step.revision}`}`;
    case 'Seed':
      return `Seed ${step.member.name}-${step.incarnation} from ${step.source.from === 'survivor' ? step.source.volume : locationName(step.source.location)}`;
    case 'CompleteRecovery':
      return `CompleteRecovery as ${step.clusterID} at ${step.revision}`;
    case 'AbandonRecovery':
      return `AbandonRecovery ${names([...step.pods, ...step.volumes])}: ${step.why}`;
    case 'RecordTrial':
      return `RecordTrial: ${step.why}`;
    case 'CheckImage':
    case 'StartSearch':
    case 'EndSearch':
    case 'BlockWrites':
    case 'UnblockWrites':
      return step.do;
    case 'BeginRestore':
      return `BeginRestore of ${step.uri} on ${step.target}`;
    case 'SeedFromSnapshot':
      return `SeedFromSnapshot ${step.member.name}-${step.incarnation}`;
    case 'AdvanceRestore':
      return `AdvanceRestore at revision ${step.revision}`;
    case 'CompleteRestore':
      return `CompleteRestore as ${step.clusterID} at ${step.revision}`;
    case 'AbandonRestore':
      return `AbandonRestore ${names([...step.pods, ...step.volumes])}${step.done ? 'nothing is left' : ''}: ${step.why}`;
    case 'BeginRestoreInPlace':
      return `BeginRestoreInPlace of ${step.uri} beside ${step.target}`;
    case 'PrepareRestore':
      return `PrepareRestore ${step.member.name}-${step.incarnation}`;
    case 'PrepareElsewhere':
      return `PrepareElsewhere beside ${step.target}: ${step.why}`;
    case 'RecordVerified':
      return `RecordVerified ${step.verified.keys} keys at revision ${step.verified.revision}`;
    case 'BeginCutOver':
      return `BeginCutOver to ${step.target}-${step.incarnation}`;
    case 'StopReplaced':
      return `StopReplaced ${names(step.pods)}`;
    case 'NoteReached':
      return `NoteReached ${step.revision}`;
    case 'StartRestored':
      return step.do;
    case 'CompleteRestoreInPlace':
      return `CompleteRestoreInPlace as ${step.clusterID} at ${step.revision}`;
    case 'GiveUpRestore':
      return `GiveUpRestore ${names([...step.pods, ...step.volumes])}${step.done ? 'nothing is left' : ''}: ${step.why}`;
    case 'RetireLost':
      return `RetireLost ${names(step.volumes)}`;
    case 'CommitEntry':
      return `CommitEntry for ${names(step.silent)}`;
    case 'UpdatePeer':
      return `UpdatePeer ${step.target} to ${step.peerURL}`;
    case 'DisableAuth':
    case 'ChangePassword':
      return step.do;
    case 'EnableAuth':
      return `EnableAuth${step.again ? ' again' : ''}`;
    case 'KeepPassword':
      return `KeepPassword ${step.as}`;
    case 'RecordAuth':
      return `RecordAuth ${step.enabled ? 'on' : 'off'}`;
    case 'UseCertificate':
      return `UseCertificate ${step.role}: ${step.what}`;
    case 'DivertClients':
      return `DivertClients ${step.away ? 'from' : 'back to'} ${names(step.pods)}`;
    case 'ResizePod':
      return `ResizePod ${step.pod.name}`;
    case 'RecordGrowth':
      return `RecordGrowth: ${step.why}`;
    case 'DeleteCopiedSecrets':
      return `DeleteCopiedSecrets from ${step.from}`;
    case 'CopySigningKeys':
      return step.do;
    case 'DeleteHelperPods':
      return `DeleteHelperPods ${names(step.pods)}`;
    case 'GeneratePeerCertificate':
      return step.do;
    case 'FetchCertificates':
      return `FetchCertificates ${names(step.pods)}`;
    case 'BeginReturn':
      return `BeginReturn of ${step.clusterID} on ${step.members.join(' ')}`;
    case 'TakeBack':
    case 'DeleteExpired':
      return `${step.do} ${names(step.volumes)}`;
    case 'LetGo':
      return `LetGo ${names(step.members)}: ${step.why}`;
    case 'Teardown':
      return [
        `Teardown, ${step.why}:`,
        ...step.pods.map(({ name }) => `Pod ${name}`),
        ...step.volumes.map(({ name, retain }) => `volume ${name}${describeRetention(retain)}`),
        ...(step.budget === undefined ? [] : ['budget']),
        ...step.release.map(({ name }) => `release ${name}`),
      ].join(' ');
    default:
      return step satisfies never;
  }
};

export const line = (decision: Decision, stepError: Cause | undefined): string =>
  `${decision.rule}: ${describeStep(decision.step)}${stepError === undefined ? '' : ` -> ${stepError.reason}: ${stepError.message}`}`;

const formatConditions = (
  conditions: readonly { type: string; status: string; reason: string }[] | undefined,
): string => (conditions ?? []).map(({ type, status, reason }) => `${type}=${status}(${reason})`).join(' ');

/**
 * Runs the planner on the described cluster and formats the rule, the step, any invariant violation and the resulting
 * status.
 */
const planFromNotation = (notation: string): string => {
  const decision = plan(parseObserved(notation));
  const { clusterState } = decision;
  const violation = findViolation(clusterState, decision.step);
  const quorum = quorumStatus(decision)?.status ?? clusterState.quorum?.status;
  return [
    decision.sketch,
    line(decision, undefined),
    ...(violation === undefined ? [] : [`veto: ${violation}`]),
    ...(clusterState.quorum === undefined
      ? []
      : [`quorum ${quorum?.phase} ${quorum?.members} ${formatConditions(quorum?.conditions)}`]),
    ...clusterState.slots.map((slot) => {
      const { phase, reason, message } = memberReport(clusterState, slot);
      return `${slot.member.name} ${phase} ${reason}: ${message}${memberStatus(clusterState, slot) === undefined ? ' (no status write)' : ''}`;
    }),
  ].join('\n');
};

/** Summarizes the simulated cluster in a few lines. */
const show = (sim: Simulation): string => {
  const quorum = sim.quorum?.status;
  return [
    plan(observe(sim)).sketch,
    sim.quorum === undefined
      ? 'no EtcdQuorum'
      : `quorum ${quorum?.phase ?? 'without status'} ${quorum?.members ?? ''} voters=${quorum?.voters?.join(',') ?? '?'} leader=${quorum?.leader ?? '?'}`,
    ...(quorum?.conditions ?? []).map(
      ({ type, status, reason, message }) => `  ${type}=${status} ${reason}: ${message}`,
    ),
    ...sim.members.map(({ name, status, deleting }) => {
      const ready = status.conditions?.find(({ type }) => type === 'Ready');
      return `${name}${deleting ? ' (deleting)' : ''} ${status.phase ?? '-'} ${ready?.status ?? ''} ${ready?.reason ?? ''}: ${ready?.message ?? ''}`;
    }),
    ...sim.pods.map((pod) => {
      const disk = diskOf(sim, pod);
      return `pod ${pod.name}${pod.deleting ? ' (deleting)' : ''} ${pod.container.running ? 'running' : 'not running'}${disk === undefined ? '' : ` as ${disk.clusterID}/${disk.memberID}`}${pod.voterRole ? ', open to clients' : ''}`;
    }),
    ...sim.volumes.map(
      (volume) =>
        `volume ${volume.name}${volume.deleting ? ' (deleting)' : ''}${volume.disk === undefined ? ' empty' : ''}`,
    ),
    ...sim.retained.map((volume) => `retained volume ${volume.name}`),
    ...sim.restores.map(({ name, phase }) => `restore ${name} ${phase ?? '-'}`),
    ...(sim.budget === undefined ? [] : [`budget ${sim.budget.minAvailable}`]),
    ...(quorum?.survivors ?? []).map(
      ({ member, revision, source }) => `survivor ${member} at ${revision} by ${source}`,
    ),
    ...(quorum?.snapshots ?? []).map(({ name, revision }) => `snapshot ${name} at ${revision}`),
    ...(quorum?.furthest === undefined || (quorum.snapshots ?? quorum.archive) === undefined
      ? []
      : [`furthest ${quorum.furthest.kind} ${quorum.furthest.name}`]),
    ...(quorum?.recovered ?? []).map(
      ({ survivor, etcdSnapshot, uri, lostClusterID, clusterID, revisionBefore, revisionAfter, lost }) =>
        `recovered from ${survivor ?? etcdSnapshot ?? uri}: ${lostClusterID} at ${revisionBefore} became ${clusterID} at ${revisionAfter}; ${lost?.message.replace(/^[^;]*; /, '')}`,
    ),
  ].join('\n');
};

const parseShape = (fields: ReadonlyMap<string, string>): Partial<Shape> => ({
  ...(fields.has('memory') ? { medium: 'Memory' } : {}),
  ...(fields.has('volumes') ? { medium: '' } : {}),
  ...(fields.has('retain') ? { retention: 'Retain' } : {}),
  ...(fields.has('retainFor') ? { retainFor: fields.get('retainFor') ?? '' } : {}),
  ...(fields.has('version') ? { version: fields.get('version') ?? '' } : {}),
  ...(fields.has('template') ? { template: fields.get('template') ?? '' } : {}),
  ...omitUndefined({ storageClassName: fields.get('class') }),
  ...(fields.has('replaceVolumes') ? { replaceVolumes: fields.get('replaceVolumes') !== 'off' } : {}),
  ...(fields.has('rebalance') ? { rebalance: fields.get('rebalance') !== 'off' } : {}),
  ...(fields.has('tls') ? { missingSecret: fields.get('tls') === 'missing' } : {}),
  ...(fields.has('label') ? { label: fields.get('label') ?? '' } : {}),
  ...(fields.has('snapshotCount') ? { options: { snapshotCount: Number(fields.get('snapshotCount')) } } : {}),
});

/** Objects named the way cozystack/etcd-operator names them. */
const FOREIGN_OBJECTS: ObservedForeign[] = ['bq7zk', 'x7k2p'].flatMap((token) => {
  const common = { slot: undefined };
  return [
    { kind: 'Pod', name: `${CLUSTER}-${token}`, serving: true, ...common },
    { kind: 'volume', name: `data-${CLUSTER}-${token}`, serving: false, ...common },
  ];
});

/** Objects that this operator created and whose EtcdMember is gone. */
const leftoverObjects = (slot: string): ObservedForeign[] =>
  (['Pod', 'volume'] as const).map((kind) => ({ kind, name: `${slot}-aaaaa`, slot, serving: true }));

const MAX_RUN_STEPS = 400;

/** Runs one command against the simulated cluster and returns its output. */
export const runCommand = (sim: Simulation, directive: string): string => {
  const [head = '', ...input] = directive.split('\n');
  const parts = head.match(/(?:[^\s"]|"[^"]*")+/g) ?? [];
  const [command, first = '', second = ''] = parts.map((part) => part.replaceAll('"', ''));
  const fields = new Map(
    parts.slice(1).map((part): [string, string] => {
      const at = part.indexOf('=');
      return at < 0 ? [part, ''] : [part.slice(0, at), part.slice(at + 1).replaceAll('"', '')];
    }),
  );
  const member = first;
  switch (command) {
    case 'begin':
      Object.assign(sim, emptySimulation());
      return 'ok';
    case 'see':
      return planFromNotation(input.join('\n'));
    case 'claim': {
      const edited = sim.etcdCluster !== undefined;
      applyCluster(sim, Number(fields.get('replicas') ?? sim.etcdCluster?.replicas ?? 3), parseShape(fields));
      if (sim.etcdCluster !== undefined && fields.has('backup')) {
        const ifExists = (['Restore', 'Wait', 'Ignore'] as const).find((choice) => choice === fields.get('backup'));
        sim.etcdCluster.backup = { destination: { pvc: { claimName: 'backups' } }, ...omitUndefined({ ifExists }) };
      }
      // Crossplane applies an edit immediately, because the scenarios do not test its latency.
      if (edited) turnCrossplane(sim);
      return 'ok';
    }
    case 'pass': {
      if (first === 'late') {
        const { decision, stepError } = reconcile(sim, undefined, sim.view);
        return line(decision, stepError);
      }
      const lines: string[] = [];
      for (let i = 0; i < Number(first || 1); i += 1) {
        const { decision, stepError } = reconcile(sim);
        lines.push(line(decision, stepError));
      }
      return lines.join('\n');
    }
    case 'die': {
      const { decision, crashed: died } = reconcile(sim, Number(fields.get('after')));
      return `${line(decision, undefined)}${died ? ' (the controller crashes)' : ''}`;
    }
    case 'remember':
      sim.view = structuredClone(observe(sim));
      // A later `pass late` acts on this stale state, as a second controller process would.
      sim.slow = true;
      return 'ok';
    case 'forget':
      sim.view = undefined;
      return 'ok';
    case 'run': {
      const lines: string[] = [];
      const last = run(sim, {
        passes: MAX_RUN_STEPS,
        until: (step) => step.do === fields.get('until'),
        each: ({ rule, step, stepError }) => {
          const text = `${rule}: ${describeStep(step)}${stepError === undefined ? '' : ` -> ${stepError.reason}: ${stepError.message}`}`;
          // `run changes` lists only the membership changes and the requests for manual action.
          const isShown = !fields.has('changes') || /BeginOperation|RecordSurge|MoveLeader|AskHuman/.test(text);
          if (isShown && text !== lines.at(-1)) lines.push(text);
        },
      });
      return [...lines, last.sketch].join('\n');
    }
    case 'turn': {
      const moves: Record<string, (simulation: Simulation) => void> = {
        kubelet: turnKubelet,
        collector: turnCollector,
        crossplane: turnCrossplane,
        etcd: turnEtcd,
        archiver: turnArchiver,
        restores: turnRestores,
      };
      const move = moves[first];
      if (move !== undefined) move(sim);
      else turn(sim, first === '' ? undefined : Number(first));
      return 'ok';
    }
    case 'write':
      turnEtcd(sim, BigInt(first));
      return 'ok';
    case 'show':
      return show(sim);
    case 'delete':
      return deleteObject(sim, first, second);
    case 'restart':
      restartContainer(sim, member);
      return 'ok';
    case 'wipe': {
      const volume = volumeOf(sim, member);
      if (volume !== undefined) volume.disk = undefined;
      if (fields.has('ended')) stopContainerOnVolume(sim, member);
      return 'ok';
    }
    case 'foreign':
      if (fields.has('ended')) stopContainerOnVolume(sim, member);
      injectForeignDisk(sim, member);
      return 'ok';
    case 'older': {
      const disk = volumeOf(sim, member)?.disk;
      if (disk !== undefined) disk.revision -= BigInt(fields.get('by') ?? '1');
      return 'ok';
    }
    case 'fail': {
      const pod = podOf(sim, member);
      restartContainer(sim, member);
      if (pod !== undefined) pod.phase = 'Failed';
      return 'ok';
    }
    case 'lose': {
      const pod = podOf(sim, member);
      if (pod !== undefined) Object.assign(pod, { lost: true, ready: false, deleting: fields.has('evicted') });
      if (pod !== undefined && fields.has('noticed')) pod.noticed = true;
      return 'ok';
    }
    case 'gone':
      sim.pods = sim.pods.filter((pod) => pod.member !== member);
      return 'ok';
    case 'cut':
    case 'lag': {
      const pod = podOf(sim, member);
      if (pod !== undefined) pod[command === 'cut' ? 'cut' : 'lagging'] = !fields.has('off');
      return 'ok';
    }
    case 'recover':
      for (const pod of sim.pods) if (pod.member === member) Object.assign(pod, { lost: false, noticed: undefined });
      return 'ok';
    case 'retry': {
      const slot = sim.members.find(({ name }) => name === member);
      if (slot !== undefined) slot.retry = true;
      return 'ok';
    }
    case 'etcdctl': {
      const [etcd] = sim.etcd;
      if (etcd === undefined) return 'no etcd';
      if (first === 'answers') sim.respondingName = second;
      if (first === 'remove')
        etcd.members = etcd.members.filter(({ name }) => name !== second && !name.startsWith(`${second}-`));
      if (first === 'add') {
        etcd.members = [
          ...etcd.members,
          {
            id: 'dead',
            name: fields.has('started') ? (second ?? '') : '',
            peerURLs: [
              parseOrdinal(CLUSTER, second?.slice(0, -6) ?? '') === undefined
                ? 'http://elsewhere:2380'
                : peerURL(CLUSTER, NAMESPACE, second ?? ''),
            ],
            clientURLs: [],
            isLearner: fields.has('learner'),
          },
        ];
      }
      return 'ok';
    }
    case 'trouble': {
      const message = fields.has('off') ? undefined : second;
      if (first === 'refused') sim.podRejection = message;
      else if (first === 'unschedulable') sim.unschedulable = message;
      else if (first === 'unprovisioned') sim.unprovisioned = message;
      else if (first === 'image') sim.imagePullError = message;
      else throw new Error(`scenario: unknown kind of trouble "${first}"`);
      return 'ok';
    }
    case 'blind':
      sim.unreadable = {
        etcdCluster: fields.has('claim'),
        namespace: fields.has('namespace'),
        etcd: fields.has('etcd'),
      };
      return 'ok';
    case 'consent': {
      if (sim.etcdCluster === undefined) return 'no EtcdCluster';
      const clusterID = fields.get('cluster') ?? sim.quorum?.status.clusterID ?? '';
      const named =
        first === 'snapshot'
          ? { snapshot: second }
          : first === 'archive'
            ? { source: { archive: { latest: true } } }
            : { survivor: first };
      sim.etcdCluster.recovery = first === 'off' ? undefined : { ...named, clusterID, acceptDataLoss: true };
      turnCrossplane(sim);
      return 'ok';
    }
    case 'others':
      sim.foreign = fields.has('off')
        ? []
        : fields.has('slot')
          ? leftoverObjects(fields.get('slot') ?? '')
          : FOREIGN_OBJECTS;
      if (sim.etcdCluster !== undefined && fields.has('known')) sim.etcdCluster.clusterID = fields.get('known');
      return 'ok';
    case 'old':
      if (first === 'stops' || first === 'starts') {
        const targets = second === '' ? sim.old : [second];
        for (const pod of sim.pods) if (targets.includes(pod.name)) pod.lost = first === 'stops';
      } else if (first === 'deleted') sim.pods = sim.pods.filter(({ name }) => !sim.old.includes(name));
      else startOldCluster(sim, Number(first), fields.get('version') ?? '3.6.16');
      return 'ok';
    case 'takeover': {
      if (sim.etcdCluster === undefined) return 'no EtcdCluster';
      const clusterID = fields.get('consent') || (fields.has('consent') ? sim.etcd[0]?.id : undefined);
      sim.etcdCluster.takeover = fields.has('off')
        ? undefined
        : {
            service: 'mydb',
            ...omitUndefined({
              clusterID,
              keepOldMembers: fields.has('keep') ? true : undefined,
              snapshotFirst: fields.has('backup') ? true : undefined,
            }),
          };
      turnCrossplane(sim);
      return 'ok';
    }
    case 'first-snapshot':
      sim.firstSnapshot = first === 'deleted' ? undefined : { phase: first === 'fails' ? 'Failed' : 'Complete' };
      return 'ok';
    case 'nodes':
      if (fields.has('open')) sim.nodes = fields.get('open')?.split(',') ?? [];
      if (fields.has('forced')) sim.forcedNode = fields.get('forced') || undefined;
      return (
        sim.pods
          .map((pod) => `${pod.member}@${pod.node}`)
          .toSorted()
          .join(' ') || 'ok'
      );
    case 'quiet':
      sim.quiet = !fields.has('off');
      return 'ok';
    case 'restore':
      if (first === '') sim.restoring = true;
      else requestRestore(sim, first, fields.get('from') ?? '');
      return 'ok';
    case 'snapshot':
      if (fields.has('off')) sim.stored = sim.stored.filter(({ name }) => name !== first);
      else storeSnapshot(sim, first);
      return 'ok';
    case 'archive':
      storeArchive(sim);
      return 'ok';
    case 'recreate':
      recreateVolumes(sim, BigInt(fields.get('missing') ?? '0'));
      return 'ok';
    case 'seeding':
      sim.seedError = fields.has('off') ? undefined : first;
      return 'ok';
    case 'crossplane':
      sim.composing = first === 'on';
      return 'ok';
    default:
      throw new Error(`scenario: unknown command "${command}"`);
  }
};

const deleteObject = (sim: Simulation, what: string, which: string): string => {
  const markDeleted = (thing: { deleting: boolean } | undefined): string => {
    if (thing === undefined) return `no ${what} ${which}`;
    thing.deleting = true;
    return 'ok';
  };
  switch (what) {
    case 'claim':
      deleteEtcdCluster(sim, which as 'background' | 'foreground' | 'orphan' | 'swept');
      return 'ok';
    case 'namespace':
      sim.namespaceTerminating = true;
      return 'ok';
    case 'restore':
      sim.restores = sim.restores.filter(({ name }) => name !== which);
      return 'ok';
    case 'quorum':
      sim.quorum = undefined;
      return 'ok';
    case 'member': {
      const member = sim.members.find(({ name }) => name === which);
      if (member?.hasFinalizer === false) sim.members = sim.members.filter((other) => other !== member);
      return member?.hasFinalizer === false ? 'ok' : markDeleted(member);
    }
    case 'pod':
      return markDeleted(podOf(sim, which));
    case 'pods':
      for (const pod of sim.pods) pod.deleting = true;
      return 'ok';
    case 'volume':
      return markDeleted(volumeOf(sim, which));
    default:
      throw new Error(`scenario: cannot delete unknown kind "${what}"`);
  }
};

/** Runs an entire scenario file. `actual` is the file's text with the current results. */
export const runScenarioFile = (
  text: string,
): { readonly actual: string; readonly entries: readonly (ScenarioEntry & { readonly actual: string })[] } => {
  const sim = emptySimulation();
  const { entries: chapters, after } = parseEntries(text);
  const played = chapters.map((chapter) => ({ ...chapter, actual: runCommand(sim, chapter.directive) }));
  const actual = played.map((chapter) => `${chapter.before}${chapter.directive}\n----\n${chapter.actual}\n`).join('');
  return { actual: `${actual}${after}`, entries: played };
};

/** Returns the planner's decision after each command in a file, for testing code that consumes decisions. */
export const decisionsIn = (text: string): { readonly directive: string; readonly decision: Decision }[] => {
  const sim = emptySimulation();
  return parseEntries(text).entries.map(({ directive }) => {
    const [command, ...input] = directive.split('\n');
    runCommand(sim, directive);
    return {
      directive,
      decision: plan(command === 'see' ? parseObserved(input.join('\n')) : structuredClone(observe(sim))),
    };
  });
};
