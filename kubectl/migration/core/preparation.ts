/**
 * Turns off the scripts in Bitnami's image that change the membership. With more than one member, the start script adds
 * a removed member again, and before chart version 11 a preStop hook removes one that stops.
 */
import type { Container } from 'kubernetes-types/core/v1.js';
import { PREPARATION, startsEtcd, unsetsPassword } from '../../conversion/bitnami/preparation.ts';
import { type EtcdProcess, etcdContainer } from './etcd-process.ts';
import { type Planning, SCRIPTS, type Script } from './migration.ts';
import { find, type Live } from './objects.ts';
import { finish, first, type Observed, type Step, wait } from './step.ts';

const PRE_STOP = ['/opt/bitnami/scripts/etcd/prestop.sh'];
const COMMAND = ['env', '-u', 'ETCD_ROOT_PASSWORD', 'etcd'];

type Switch = {
  readonly name: string;
  /** The chart's value with the same effect as `off`. */
  readonly value: string;
  isOn(container: Container): boolean;
  off(container: Container): Container;
  on(container: Container): Container;
};

const SWITCHES: { readonly [Name in Script]: Switch } = {
  preStop: {
    name: 'preStop hook',
    value: 'removeMemberOnContainerTermination: false',
    isOn: ({ lifecycle }) => lifecycle?.preStop?.exec?.command?.join(' ').includes('prestop') === true,
    off: ({ lifecycle: { preStop: _, ...lifecycle } = {}, ...container }) =>
      Object.keys(lifecycle).length === 0 ? container : { ...container, lifecycle },
    on: (container) => ({
      ...container,
      lifecycle: { ...container.lifecycle, preStop: { exec: { command: PRE_STOP } } },
    }),
  },
  start: {
    name: 'start script',
    value: `command: [${COMMAND.join(', ')}]`,
    isOn: ({ command = [] }) => !startsEtcd(command),
    off: (container) => ({ ...container, command: COMMAND }),
    on: ({ command: _, ...container }) => container,
  },
};

export const describeTurningOff = (script: Script, statefulSet: string): string =>
  `Turn off the ${SWITCHES[script].name} of StatefulSet ${statefulSet}, which restarts its Pods one at a time${
    script === 'preStop' ? '. Each member discards its data and copies it from the others, before any snapshot' : ''
  }.`;

/** A rollout would then remove each member for good. */
const removesForGood = (container: Container): boolean =>
  SWITCHES.preStop.isOn(container) && !SWITCHES.start.isOn(container);
const HOOK_ALONE = 'the preStop hook removes a member that restarts, and no start script adds it again';

/** Why editing the StatefulSet would not have the same effect as the chart's values. */
const obstacle = (
  { spec }: Live<'statefulSet'>,
  { container, flags }: EtcdProcess,
  hasVolumes: boolean,
): string | undefined => {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {};
  const hook = container.lifecycle?.preStop?.exec?.command;
  if (removesForGood(container)) return HOOK_ALONE;
  if (!hasVolumes) return 'a member without a volume needs the start script to rejoin';
  if (type === 'OnDelete' || (rollingUpdate?.partition ?? 0) > 0) return 'the StatefulSet does not update all its Pods';
  if (Object.keys(flags).some((flag) => /^(config-file$|conf-file$|cfg-)/.test(flag)))
    return 'the start script passes a configuration file to etcd';
  if (SWITCHES.start.isOn(container) && (container.command ?? container.args) !== undefined)
    return 'the release sets its own command';
  return SWITCHES.preStop.isOn(container) && hook?.join() !== PRE_STOP.join()
    ? 'the release has its own preStop hook'
    : undefined;
};

/** The scripts to turn off. Each needs its own rollout, because only the start script adds what the hook removed. */
export const planPreparation = (
  p: Planning,
  set: Live<'statefulSet'>,
  etcd: EtcdProcess,
  hasVolumes: boolean,
): readonly Script[] => {
  const { container, flags } = etcd;
  const { command = [], env = [] } = container;
  const hasPassword = 'root-password' in flags || env.some((variable) => variable.name === 'ETCD_ROOT_PASSWORD');
  if (hasPassword && startsEtcd(command) && !unsetsPassword(command))
    p.refuse(`etcd writes ETCD_ROOT_PASSWORD to its log, so change that password. ${PREPARATION}.`);
  const isAlone = set.spec?.replicas === 1 && flags['initial-cluster']?.includes(',') !== true;
  if (isAlone && !SWITCHES.preStop.isOn(container)) return [];
  const scripts = SCRIPTS.filter((script) => SWITCHES[script].isOn(container));
  if (scripts.length === 0) return [];
  const values = scripts.map((script) => SWITCHES[script].value);
  const why = obstacle(set, etcd, hasVolumes);
  if (why === undefined)
    p.warn(`Before any further upgrade or GitOps sync of the release, set ${values.join(' and ')}.`);
  else
    p.refuse(
      `Bitnami's scripts change the membership, which can cost the quorum, and this command cannot turn them off because ${why}. ${PREPARATION}.`,
    );
  return scripts;
};

const editContainer = (set: Live<'statefulSet'>, change: (etcd: Container) => Container, says: string): Step => {
  const pod = set.spec?.template.spec;
  const etcd = etcdContainer(pod);
  const containers = pod?.containers.map((container) => (container === etcd ? change(container) : container));
  const patch = { spec: { template: { spec: { containers } } } };
  return { do: 'Patch', kind: 'statefulSet', name: set.metadata.name, patch, says };
};

const isRolledOut = ({ metadata, spec, status }: Live<'statefulSet'>): boolean =>
  status?.observedGeneration === metadata.generation &&
  status?.currentRevision === status?.updateRevision &&
  status?.readyReplicas === spec?.replicas;

export const nextPreparationStep = ({ objects, migration: { plan } }: Observed): Step | undefined => {
  const set = find(objects, 'statefulSet', plan.name);
  const etcd = etcdContainer(set?.spec?.template.spec);
  if (plan.scripts === undefined || set === undefined || etcd === undefined) return undefined;
  if (removesForGood(etcd))
    return finish(
      'Failed',
      `StatefulSet ${plan.name} was changed, so ${HOOK_ALONE}. Remove its command, and run this one again.`,
    );
  if (!isRolledOut(set)) {
    const { updatedReplicas = 0, readyReplicas = 0 } = set.status ?? {};
    return wait(`Waiting for StatefulSet ${plan.name}: ${updatedReplicas} Pods updated, ${readyReplicas} ready`);
  }
  return first(plan.scripts, (script) => {
    const { isOn, off, name } = SWITCHES[script];
    return isOn(etcd) ? editContainer(set, off, `Turning off the ${name} of StatefulSet ${plan.name}`) : undefined;
  });
};

/** One rollout restores both scripts, because the outgoing Pods have no hook. */
export const undoPreparation = ({ objects, migration: { plan } }: Observed): Step | undefined => {
  const set = find(objects, 'statefulSet', plan.name);
  const etcd = etcdContainer(set?.spec?.template.spec);
  const off = (plan.scripts ?? [])
    .map((script) => SWITCHES[script])
    .filter(({ isOn }) => etcd !== undefined && !isOn(etcd));
  return set === undefined || off.length === 0
    ? undefined
    : editContainer(
        set,
        (container) => off.reduce((result, { on }) => on(result), container),
        `Restoring the scripts of StatefulSet ${plan.name}, which restarts its Pods`,
      );
};
