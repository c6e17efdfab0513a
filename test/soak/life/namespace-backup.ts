/**
 * Simulates a backup tool such as Velero, set up as docs/guides/velero.md says. Objects come back without their UID,
 * owners and status, and volumes as copies of their files.
 */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { run } from '../../../scripts/lib/command.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { allKinds, type TestNamespace } from '../../e2e/support/namespace.ts';
import type { NodeName } from '../../tools/cluster/layout.ts';
import { requireInit } from '../../tools/cluster/node.ts';

/** In the order in which Velero restores them, after the volumes. */
const KINDS = [
  'secrets,configmaps,certificates,etcdclusters,etcddefragpolicies,etcddefrags',
  'etcdrestores,etcdsnapshots,etcdsnapshotschedules,etcdusers,issuers,networkpolicies,poddisruptionbudgets',
].join();

const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
const SET_ON_BINDING = /^(pv|volume)\..*kubernetes\.io\/(?!selected-node)/;

type SavedVolume = { readonly claim: PersistentVolumeClaim; readonly archive: string };
export type NamespaceBackup = { readonly volumes: readonly SavedVolume[]; readonly objects: readonly KubeObject[] };

const strip = <T extends KubeObject>({ status: _, ...object }: T & { status?: unknown }): T => {
  const { name, labels, annotations = {}, finalizers } = object.metadata ?? {};
  const metadata = {
    name,
    finalizers,
    labels: { ...labels, 'velero.io/restore-name': 'restore' },
    annotations: Object.fromEntries(Object.entries(annotations).filter(([key]) => !SET_ON_BINDING.test(key))),
  };
  return { ...object, metadata } as unknown as T;
};

/** The volume is mounted only inside its node. */
const pathOf = async (ns: TestNamespace, { metadata, spec }: PersistentVolumeClaim): Promise<string> => {
  const volume = await ns.kube.get({ resource: allKinds.persistentvolumes, name: spec?.volumeName ?? '' });
  const init = await requireInit(metadata?.annotations?.[SELECTED_NODE] as NodeName);
  return join(`/proc/${init}/root`, volume?.spec?.hostPath?.path ?? notYet(`${metadata?.name} has no volume`));
};

const saveVolume = async (ns: TestNamespace, claim: PersistentVolumeClaim, directory: string): Promise<SavedVolume> => {
  const archive = join(directory, `${randomUUID()}.tar`);
  // By name, the database comes before the write-ahead log, so the log has everything that the database has.
  await run([
    'tar',
    '--create',
    '--sparse',
    '--sort=name',
    '--file',
    archive,
    '--directory',
    await pathOf(ns, claim),
    '.',
  ]);
  const { volumeName: _, ...spec } = claim.spec ?? {};
  return { claim: strip({ ...claim, spec }), archive };
};

const isBackedUp = ({ metadata }: KubeObject): boolean =>
  metadata?.deletionTimestamp === undefined &&
  metadata?.name !== 'kube-root-ca.crt' &&
  !metadata?.ownerReferences?.some(({ kind }) => kind === 'Pod' || kind === 'Job');

/** Starts again if a file changes or a volume disappears while it is read. */
export const saveNamespace = (ns: TestNamespace, directory: string): Promise<NamespaceBackup> =>
  eventually('the namespace is saved', async () => {
    const { items }: { items: KubeObject[] } = JSON.parse(await ns.kubectl(['get', KINDS, '-o', 'json']));
    const claims = (await ns.list(allKinds.persistentvolumeclaims)).filter(({ status }) => status?.phase === 'Bound');
    return {
      volumes: await Promise.all(claims.filter(isBackedUp).map((claim) => saveVolume(ns, claim, directory))),
      objects: items.filter(isBackedUp).map(strip),
    };
  });

export const restoreNamespace = async (ns: TestNamespace, { volumes, objects }: NamespaceBackup): Promise<void> => {
  const create = (object: KubeObject): Promise<string> =>
    ns.kubectl(['create', '-f', '-'], { input: JSON.stringify(object) });
  for (const { claim, archive } of volumes) {
    await create({ ...claim, apiVersion: 'v1', kind: 'PersistentVolumeClaim' });
    const path = await eventually(`volume ${claim.metadata?.name} is bound`, async () => {
      const found = await ns.get(allKinds.persistentvolumeclaims, claim.metadata?.name ?? '');
      return found?.status?.phase === 'Bound' ? pathOf(ns, found) : notYet(`it is ${found?.status?.phase}`);
    });
    await run(['tar', '--extract', '--file', archive, '--directory', path]);
  }
  await create({ apiVersion: 'v1', kind: 'List', items: objects } as KubeObject).catch((error: { stderr: string }) => {
    // The tool skips what the operator has recreated in the meantime.
    if (error.stderr.split('\n').some((line) => /^error/i.test(line) && !line.includes('AlreadyExists'))) throw error;
  });
};
