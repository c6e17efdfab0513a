/** Implements each fault and change. An action first selects its target without side effects, and is then injected. */

import { rm } from 'node:fs/promises';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, API_VERSION, LABELS } from '../../../api/names.ts';
import { MAX_REPAIRS } from '../../../runtime/core/repair/repair-budget.ts';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import { functionName, systemNamespace } from '../../../scripts/release/names.ts';
import { getCluster } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { delayFsync, HUNG_MS } from '../../e2e/support/slow-disk.ts';
import { breakDatabase, killAfter, processOf, volumeUsedBy } from '../../e2e/support/volume.ts';
import { CommandFailed } from '../../tools/cluster/cluster.ts';
import { localFaults } from '../../tools/cluster/faults.ts';
import { type NodeName, nodeNames } from '../../tools/cluster/layout.ts';
import { bootNode } from '../../tools/cluster/node.ts';
import type { Clients } from './clients.ts';
import { findDataRisk } from './data-guard.ts';
import { now } from './journal.ts';
import type { MemberSample, Target } from './records.ts';
import { runsEtcd, type Sampler } from './sampler.ts';
import type { Action, ActionKind } from './schedule.ts';
import { CLUSTER, type Subject } from './subject.ts';

export const CROSSPLANE_NAMESPACE = 'crossplane-system';
/** The test cluster's S3 server would lose its data, and its DNS servers would end up on one node. */
const DRAINED_PODS = 'app!=s3,k8s-app!=kube-dns';

export type Injection = Target & {
  /** Actions that share a lock cannot overlap, because undoing one would undo the other. */
  readonly locks?: readonly string[];
  /** Runs synchronously before `inject`, and throws if the action must not begin. */
  guard?(): void;
  /** Whether `inject` may be repeated after an error. */
  readonly idempotent?: true;
  inject(): Promise<unknown>;
  undo?(): Promise<unknown>;
};

/** Throws if there is no suitable target at the moment. */
export type Prepare = (action: Action) => Injection | Promise<Injection>;

const pick = <T>(targets: readonly T[], { choice }: Action): T =>
  targets[Math.floor(choice * targets.length)] ?? notYet('there is no target');

const deleteOrFail = async (deleting: Promise<string>): Promise<void> => {
  if ((await deleting) !== 'deleted') throw new Error('the target was already gone');
};

const memberFaults = ({ ns }: Subject, sampler: Sampler) => {
  const { kube, namespace } = ns;
  const destroyed = new Set<string>();
  const repairs = new Map<string, number>();
  const pickMember = (action: Action): Pick<MemberSample, 'pod' | 'uid'> => {
    const running = (sampler.latest()?.members ?? []).filter(
      ({ etcd, stopping }) => etcd !== undefined && stopping === undefined,
    );
    const { pod, uid } = pick(
      running.sort((a, b) => a.pod.localeCompare(b.pod)),
      action,
    );
    return { pod, uid };
  };
  const deletePod =
    (gracePeriodSeconds?: number): Prepare =>
    async (action) => {
      const { pod, uid } = pickMember(action);
      const ref = { resource: resources.pods, namespace, name: pod };
      if ((await kube.get(ref)) === undefined) notYet('the Pod is gone');
      return { pod, uid, locks: [pod], inject: () => deleteOrFail(kube.delete(ref, { uid, gracePeriodSeconds })) };
    };
  const destroy =
    (inject: (pod: Stored<Pod>, slot: string) => Promise<unknown>): Prepare =>
    async (action) => {
      const target = pickMember(action);
      const pod = (await ns.get(resources.pods, target.pod)) ?? notYet('the Pod is gone');
      const slot = pod.metadata.labels?.[LABELS.member] ?? notYet('the member belongs to the StatefulSet');
      const guard = (): void => {
        const risk = findDataRisk(sampler.latest(), destroyed, now());
        if (risk !== undefined) notYet(risk);
        if (!sampler.latest()?.voters.includes(target.pod)) notYet('the member is not a voter');
        const repair = `${slot} ${action.kind}`;
        const count = (repairs.get(repair) ?? 0) + 1;
        // By design, the operator asks for a manual step when one slot keeps failing in the same way.
        if (count >= MAX_REPAIRS && action.kind !== 'delete-member') notYet("the slot's repair budget would run out");
        repairs.set(repair, count);
        destroyed.add(target.pod);
      };
      return { ...target, locks: [target.pod], guard, inject: () => inject(pod, slot) };
    };
  const changeFiles = (change: (data: string) => Promise<void>): Prepare =>
    destroy(async (pod) => {
      const { data } = await volumeUsedBy(ns, pod);
      await killAfter(pod.metadata, () => change(data));
    });
  const delayDisk =
    (delayMs: number): Prepare =>
    async (action) => {
      const target = pickMember(action);
      const pid = await processOf({ name: target.pod });
      let heal = async (): Promise<void> => {};
      const inject = async (): Promise<void> => {
        heal = await delayFsync(pid, delayMs);
      };
      return { ...target, locks: [target.pod], inject, undo: () => heal() };
    };
  return {
    'slow-disk': delayDisk(200),
    'hang-disk': delayDisk(HUNG_MS),
    'delete-pod': deletePod(),
    'force-delete-pod': deletePod(0),
    'kill-etcd': async (action) => {
      const target = pickMember(action);
      const pid = await processOf({ name: target.pod });
      return { ...target, locks: [target.pod], inject: async () => process.kill(pid, 'SIGKILL') };
    },
    'freeze-etcd': async (action) => {
      const target = pickMember(action);
      const pid = await processOf({ name: target.pod });
      const undo = async (): Promise<void> => {
        try {
          process.kill(pid, 'SIGCONT');
        } catch {
          // The kubelet or another fault has killed it meanwhile.
        }
      };
      return { ...target, locks: [target.pod], inject: async () => process.kill(pid, 'SIGSTOP'), undo };
    },
    'delete-member': destroy((_, name) =>
      deleteOrFail(kube.delete({ resource: resources.etcdmembers, namespace, name })),
    ),
    'delete-volume': destroy(({ metadata: { name } }) =>
      deleteOrFail(kube.delete({ resource: resources.persistentvolumeclaims, namespace, name })),
    ),
    'wipe-volume': changeFiles((data) => rm(data, { recursive: true })),
    'damage-volume': changeFiles(breakDatabase),
  } satisfies Record<string, Prepare>;
};

const nodeFaults = ({ ns }: Subject, clients: Clients) => {
  const onNode =
    (inject: (node: NodeName) => Promise<void>, undo: typeof inject): Prepare =>
    (action) => {
      const node = pick(nodeNames, action);
      return { nodes: [node], locks: [node], inject: () => inject(node), undo: () => undo(node) };
    };
  const cut =
    (links: number): Prepare =>
    (action) => {
      const node = pick(nodeNames, action);
      const others = [...nodeNames, ...nodeNames].slice(nodeNames.indexOf(node) + 1).slice(0, links);
      const nodes = [node, ...others];
      const onLinks = (change: typeof localFaults.cutLink) => () =>
        Promise.all(others.map((other) => change(node, other)));
      return { nodes, locks: nodes, inject: onLinks(localFaults.cutLink), undo: onLinks(localFaults.healLink) };
    };
  return {
    drain: async (action) => {
      const name = pick(nodeNames, action);
      const ref = { resource: resources.nodes, name };
      const cordon = (unschedulable: boolean) => ns.kube.mergePatch(ref, { spec: { unschedulable } });
      const inject = async (): Promise<void> => {
        await cordon(true);
        const flags = ['--force', '--delete-emptydir-data', `--pod-selector=${DRAINED_PODS}`];
        // The PodDisruptionBudget may rightly block the drain until its time is up.
        await ns.kubectl(['drain', name, ...flags], { timeoutMs: action.durationMs }).catch((error: unknown) => {
          if (!(error instanceof CommandFailed) || error.exitCode !== undefined) throw error;
        });
      };
      await ns.kube.get(ref);
      const undo = () => eventually(`${name} is uncordoned`, () => cordon(false), { deadlineMs: 180_000 });
      return { nodes: [name], locks: ['drain'], inject, undo };
    },
    'stop-kubelet': onNode((node) => localFaults.stopNode(node, 'programs'), localFaults.startNode),
    'power-off': onNode(
      async (node) => void (await Promise.all([localFaults.stopNode(node, 'power'), clients.stop(node)])),
      async (node) => {
        await bootNode(node);
        await Promise.all([localFaults.startNode(node), clients.start(node)]);
      },
    ),
    unplug: onNode(localFaults.cutLink, localFaults.healLink),
    partition: cut(2),
    'cut-link': cut(1),
  } satisfies Record<string, Prepare>;
};

const controlPlaneFaults = ({ ns }: Subject) => {
  const { kube } = ns;
  const deletePods =
    (namespace: string, matches: (pod: Stored<Pod>) => boolean): Prepare =>
    async () => {
      const names = (await kube.list(resources.pods, { namespace })).items
        .filter(
          (pod) => pod.status?.phase === 'Running' && pod.metadata.deletionTimestamp === undefined && matches(pod),
        )
        .map(({ metadata }) => metadata.name);
      if (names.length === 0) notYet('there is no target');
      const inject = () =>
        Promise.all(names.map((name) => deleteOrFail(kube.delete({ resource: resources.pods, namespace, name }))));
      return { detail: names.join(' '), inject };
    };
  return {
    'kill-runtime': async (action) => {
      const { items } = await kube.list(resources.leases, { namespace: systemNamespace });
      const pod = pick(
        items.flatMap(({ spec }) => spec?.holderIdentity || []),
        action,
      );
      const pid = await processOf({ name: pod }, 'node');
      return { pod, inject: async () => process.kill(pid, 'SIGKILL') };
    },
    'delete-runtime': deletePods(systemNamespace, () => true),
    'delete-crossplane': deletePods(CROSSPLANE_NAMESPACE, ({ metadata }) => metadata.labels?.app === 'crossplane'),
    'delete-function': deletePods(
      CROSSPLANE_NAMESPACE,
      ({ metadata }) => metadata.labels?.['pkg.crossplane.io/function'] === functionName,
    ),
    'delete-backup-pod': deletePods(
      ns.namespace,
      (pod) => !runsEtcd(pod) && pod.metadata.labels?.[LABELS.member] === undefined,
    ),
    'stop-api-server': () => ({
      locks: ['the API server'],
      inject: localFaults.stopApiServer,
      undo: localFaults.startApiServer,
    }),
  } satisfies Record<string, Prepare>;
};

/** The two StorageClasses between which the members move. */
export const storageClassNames = (namespace: string): string[] => [`${namespace}-a`, `${namespace}-b`];

const changes = ({ ns, destination }: Subject) => {
  const { kube, namespace } = ns;
  const patch = (change: Record<string, unknown>, detail = ''): Injection => ({
    detail,
    idempotent: true,
    inject: () => kube.mergePatch({ resource: resources.etcdclusters, namespace, name: CLUSTER }, change),
  });
  return {
    scale: async () => {
      const replicas = (await getCluster(ns, CLUSTER)).spec.replicas === 3 ? 5 : 3;
      return patch({ spec: { replicas } }, `to ${replicas}`);
    },
    rollout: () => patch({ metadata: { annotations: { [ANNOTATIONS.restartedAt]: new Date().toISOString() } } }),
    'move-storage': async () => {
      const current = (await getCluster(ns, CLUSTER)).spec.storage?.storageClassName;
      const storageClassName = storageClassNames(namespace).find((name) => name !== current);
      return patch({ spec: { storage: { storageClassName } } }, `to ${storageClassName}`);
    },
    'take-over': () => patch({ spec: { takeover: { mode: 'Join' } } }),
    snapshot: ({ id }) => {
      const name = `chaos-${id}`;
      const snapshot = {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: { name },
        spec: { clusterRef: { name: CLUSTER }, destination },
      };
      return { detail: name, idempotent: true, inject: () => ns.apply(snapshot) };
    },
  } satisfies Record<string, Prepare>;
};

export const createActions = (subject: Subject, sampler: Sampler, clients: Clients): Record<ActionKind, Prepare> => ({
  ...memberFaults(subject, sampler),
  ...nodeFaults(subject, clients),
  ...controlPlaneFaults(subject),
  ...changes(subject),
});
