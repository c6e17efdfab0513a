/** Plans the migration of a StatefulSet, whether it came from etcd.aenix.io, Bitnami's chart or elsewhere. */
import { clientServiceName, withNameSuffix } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { KubeObject, Stored } from '../../../runtime/ports/kube.ts';
import { limitReplicas } from '../../conversion/manifest.ts';
import { convert } from '../../conversion/objects.ts';
import { applyMergePatch } from '../../util/merge-patch.ts';
import type { Found } from './discover.ts';
import { commandLine, type EtcdProcess, etcdContainer, imageVersion, readProcess } from './etcd-process.ts';
import { backupDependencies, planKeeping, podDependencies } from './keep.ts';
import type { Mode, Plan, Planning } from './migration.ts';
import { planClientAccess, planNetworkPolicies, planServices, selected, selectsOthers, servicesOf } from './network.ts';
import {
  all,
  find,
  type Id,
  idOf,
  isOwnedBy,
  type Json,
  type Kind,
  type Live,
  type Manifest,
  newestRevision,
  releaseRevisions,
  title,
} from './objects.ts';
import { planPreparation } from './preparation.ts';
import { serviceToReplace } from './same-name.ts';
import { planSecurity } from './security.ts';
import { aenixSpec, dataVolumes, statefulSetSpec, storageOf } from './spec.ts';

/** Refuses what would change the membership behind the operator's back, which it cannot see in etcd. */
const checkScripts = (p: Planning, { source, name }: Found, { pod, container }: EtcdProcess): void => {
  const preStop = container.lifecycle?.preStop?.exec?.command?.join(' ') ?? '';
  if (
    [preStop, ...[...pod.containers, ...(pod.initContainers ?? [])].map(commandLine)].some((script) =>
      /\bmember (add|remove)\b/.test(script),
    )
  ) {
    p.refuse(
      `A script in StatefulSet ${name} adds or removes members, which can cost the quorum. First change it to start etcd directly.`,
    );
  }
  const others = pod.containers.filter((other) => other !== container).map((other) => other.name);
  if (others.length === 0 || source === 'aenix') return;
  p.refuseUnlessNamed(`The other containers (${others.join(', ')}) stop for good when the old members are replaced.`);
};

/** Without a stored release, as under Argo CD, only the chart's version tells whether it may have the Job. */
const mayHavePreUpgradeJob = ({ objects, hookJobs }: Planning, { metadata }: Live<'statefulSet'>): boolean => {
  const release = metadata.annotations?.['meta.helm.sh/release-name'];
  const jobs = hookJobs(newestRevision(releaseRevisions(objects, release))?.data?.release ?? '', 'pre-upgrade');
  const major = /-(\d+)\.\d+\.\d+/.exec(metadata.labels?.['helm.sh/chart'] ?? '')?.[1];
  return jobs?.some((job) => job.startsWith(`${metadata.name}-`)) ?? (major === undefined || Number(major) >= 11);
};

const INSTALLER_KEYS = /^(meta\.helm\.sh|argocd\.argoproj\.io|\w+\.toolkit\.fluxcd\.io)\//;

const checkOwnership = (
  { objects, settings, refuse, refuseUnlessNamed }: Planning,
  set: Live<'statefulSet'>,
  aenix: Live<'aenixCluster'> | undefined,
): void => {
  const { metadata, spec, status } = set;
  const owner = metadata.ownerReferences?.find(({ uid }) => uid !== aenix?.metadata.uid);
  if (owner !== undefined)
    refuse(
      `The StatefulSet belongs to ${owner.kind} ${owner.name}. Stop its controller and delete it with --cascade=orphan first.`,
    );
  for (const { kind, name } of aenix?.metadata.ownerReferences ?? [])
    refuseUnlessNamed(
      `The old EtcdCluster belongs to ${kind} ${name}, which may recreate it, and an undo does not restore that owner.`,
    );
  const { labels, annotations } = (aenix ?? set).metadata;
  const isInstalled = Object.keys({ ...labels, ...annotations }).some((key) => INSTALLER_KEYS.test(key));
  // A platform's hook runs just before its tools apply the next chart.
  if (isInstalled && settings.allNamespaces && !settings.isDropIn)
    refuseUnlessNamed(
      'Helm, Argo CD or Flux installed this cluster, so a controller that is not suspended may revert the migration.',
    );
  if (status?.currentRevision !== status?.updateRevision && status?.updatedReplicas !== spec?.replicas)
    refuse('Not all Pods match the template of the StatefulSet. Complete its rollout first.');
  const rival = all(objects, 'cluster').find(
    (cluster) => cluster.spec.takeover !== undefined && cluster.spec.takeover.service === spec?.serviceName,
  );
  if (rival !== undefined)
    refuse(
      `EtcdCluster ${rival.metadata.name} already names this cluster in spec.takeover. Complete that takeover or roll it back.`,
    );
};

const checkNames = ({ objects, target, refuse }: Planning, retired: readonly Id[]): void => {
  const composed: Id[] = [
    { kind: 'service', name: target },
    { kind: 'service', name: clientServiceName(target) },
    { kind: 'budget', name: target },
  ];
  for (const id of composed.filter((candidate) => !retired.map(title).includes(title(candidate))))
    if (find(objects, id.kind, id.name)) refuse(`${title(id)} already exists. Choose another --name.`);
};

const chooseMode = ({ settings, refuse, warn }: Planning, obstacle: string | undefined): Mode => {
  if (obstacle === undefined || settings.mode === 'Join') return settings.mode ?? 'InPlace';
  if (settings.mode === 'InPlace')
    refuse(`The members cannot be adopted in place, because ${obstacle}. Use --mode join.`);
  else warn(`New members join instead of adopting the old ones in place, because ${obstacle}.`);
  return 'Join';
};

const retire = (
  kind: Kind,
  {
    metadata: { name, uid, labels, annotations },
    spec,
    status,
  }: Stored<KubeObject> & { spec?: unknown; status?: unknown },
): Plan['retired'][number] => ({
  kind,
  name,
  uid,
  // The old operator reads from its status whether the cluster has been bootstrapped.
  body: { metadata: omitUndefined({ labels, annotations }), spec, ...(kind === 'aenixCluster' && { status }) },
});

/** Its cluster IP may belong to another Service by the time of an undo. */
const retireService = ({ metadata, spec: { selector, ports } = {} }: Live<'service'>): Plan['retired'][number] =>
  retire('service', { metadata, spec: { selector, ports } } as Live<'service'>);

/** The first schedule becomes spec.backup, unless a flag decides about the snapshot. */
const convertSchedules = (
  p: Planning,
  old: readonly Live<'aenixSchedule'>[],
): { readonly inline: Json; readonly schedules: Manifest[] } => {
  const { manifests, warnings } = convert(old, '');
  warnings.forEach(p.warn);
  const first = p.settings.skipBackup || p.settings.backup !== undefined ? undefined : manifests[0];
  return {
    inline: first === undefined ? {} : { backup: applyMergePatch(first.spec, { clusterRef: null }) },
    schedules: manifests
      .filter((manifest) => manifest !== first)
      .map(({ metadata: { name }, spec }) => ({
        kind: 'schedule',
        // spec.backup has a schedule with the cluster's name.
        name: name === p.target ? withNameSuffix(name, '-old') : name,
        body: { spec: { ...spec, clusterRef: { name: p.target } } },
      })),
  };
};

export const planStatefulSet = (p: Planning, found: Found, overrides: Json): Omit<Plan, 'warnings'> | undefined => {
  const { objects, settings, target } = p;
  const { name } = found;
  const [set, aenix] = [find(objects, 'statefulSet', name), find(objects, 'aenixCluster', name)];
  const etcd = readProcess(objects, set?.spec?.template.spec);
  const pods = all(objects, 'pod').filter((pod) => isOwnedBy(pod, set));
  if (set?.spec === undefined || etcd === undefined || pods.length === 0)
    return void p.refuse(`No Pod of a StatefulSet ${name} runs etcd. Start the cluster first.`);
  const { serviceName: service, replicas = 1, selector } = set.spec;
  if (pods.length !== replicas)
    p.refuse(`The StatefulSet has ${pods.length} of ${replicas} Pods. Wait until it is complete.`);
  checkOwnership(p, set, aenix);
  checkScripts(p, found, etcd);
  const volumes = dataVolumes(p, etcd, pods);
  const scripts = found.source === 'bitnami' ? planPreparation(p, set, etcd, volumes.length > 0) : [];
  if (found.source === 'bitnami' && mayHavePreUpgradeJob(p, set))
    p.warn(
      "Set preUpgradeJob.enabled=false before any further upgrade, because the chart's Job removes the new members.",
    );

  const running = imageVersion(etcdContainer(pods[0]?.spec));
  const version = settings.version ?? running;
  if (version === undefined)
    p.refuse(`The image ${etcd.container.image} does not show the etcd version. Pass it with --version.`);
  else if (/^3\.[0-4]\./.test(version))
    p.refuse(`New members cannot run etcd ${version}. From 3.4, pass a 3.5 release with --version.`);
  const security = planSecurity(p, etcd, aenix);
  const oldSchedules = all(objects, 'aenixSchedule').filter(({ spec }) => aenix && spec.clusterRef?.name === name);
  const { inline, schedules } = convertSchedules(p, oldSchedules);
  const size = limitReplicas(replicas, 'replicas', (path, why) => p.warn(`${path} ${why}.`));
  const patches = [{ replicas: size, version, storage: storageOf(volumes) }, security.spec, inline, overrides];
  const patched = (base: Json): Json => patches.reduce(applyMergePatch, base);
  const spec = patched(aenix === undefined ? statefulSetSpec(p, set, etcd, pods, patched({})) : aenixSpec(p, aenix));
  const isChanged = spec.replicas !== replicas || (running !== undefined && spec.version !== running);
  const mode = chooseMode(
    p,
    volumes.length === 0
      ? 'their data is not on PersistentVolumeClaims'
      : isChanged
        ? 'the version or the number of members changes'
        : undefined,
  );

  const budgets = all(objects, 'budget').filter((budget) => selected(pods, budget.spec?.selector).length > 0);
  for (const { metadata } of budgets.filter((budget) => selectsOthers(p, pods, budget.spec?.selector)))
    p.refuse(
      `PodDisruptionBudget ${metadata.name} also covers other Pods, and a Pod with two budgets cannot be evicted. Exclude the etcd Pods from it first.`,
    );
  const replaced = serviceToReplace(p, aenix, service);
  const services = planServices(p, etcd, pods, service).filter((edit) => edit.name !== replaced?.metadata.name);
  const retired = [
    ...(replaced === undefined ? [] : [retireService(replaced)]),
    ...budgets.map((budget) => retire('budget', budget)),
    ...(aenix === undefined ? [] : [retire('aenixCluster', aenix)]),
    ...oldSchedules.map((schedule) => retire('aenixSchedule', schedule)),
  ];
  checkNames(p, retired);
  const policies = planNetworkPolicies(p, etcd, pods, selector);
  const needed: Id[] = [
    idOf('statefulSet', set),
    { kind: 'service', name: service },
    ...servicesOf(p, pods).map((service) => idOf('service', service)),
    ...policies.used,
    ...volumes.map((volume) => idOf('volume', volume)),
    ...[spec.backup, ...schedules.map(({ body }) => body.spec)].flatMap(backupDependencies),
    ...podDependencies(etcd.pod),
    ...security.secrets.map((secret): Id => ({ kind: 'secret', name: secret.name })),
  ];
  return {
    ...found,
    target,
    mode,
    pods: pods.map(({ metadata }) => metadata.name),
    cluster: {
      kind: 'cluster',
      name: target,
      body: {
        spec: applyMergePatch(spec, {
          ...planClientAccess(p, pods, spec),
          takeover: { mode, statefulSet: name, service },
        }),
      },
    },
    prerequisites: [...policies.manifests, ...security.secrets.flatMap(({ manifests }) => manifests)],
    ...planKeeping(p, needed, aenix, retired),
    ...(scripts.length === 0 ? {} : { scripts }),
    services,
    retired,
    schedules,
    detached: [],
    leftovers: [{ kind: 'statefulSet', name, uid: set.metadata.uid }],
    volumes: volumes.map(({ metadata }) => metadata.name),
  };
};
