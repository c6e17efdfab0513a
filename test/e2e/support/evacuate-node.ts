/** Prepares a node that a test can stop without affecting system Pods. */

import type { Node } from 'kubernetes-types/core/v1.js';
import { resources } from '../../../runtime/ports/kube.ts';
import { systemNamespace } from '../../../scripts/release/names.ts';
import type { NodeName } from '../../tools/cluster/cluster.ts';
import { whileCordoned } from './cordon.ts';
import { eventually, notYet } from './eventually.ts';
import type { Connection } from './namespace.ts';

const SYSTEM = ['kube-system', 'crossplane-system', systemNamespace];

/**
 * Moves DNS, the controller, Crossplane and the function off one node, and returns that node. If the function were lost
 * with its node, calls from Crossplane would hang for two minutes on the stale connection.
 * @param beside nodes that have no system Pods and must stay that way
 */
export const evacuateNode = async (
  { cluster, kube }: Connection,
  ...alreadyEvacuated: readonly NodeName[]
): Promise<NodeName> => {
  const nodes = async () => (await kube.list(resources.nodes)).items;
  const system = async () =>
    (await kube.list(resources.pods)).items.filter(({ metadata }) => SYSTEM.includes(metadata.namespace ?? ''));
  const counts = new Map((await nodes()).map(({ metadata }) => [metadata.name, 0]));
  for (const { spec } of await system()) counts.set(spec?.nodeName ?? '', (counts.get(spec?.nodeName ?? '') ?? 0) + 1);
  for (const name of alreadyEvacuated) counts.delete(name);
  const [[node] = ['']] = [...counts].sort(([, few], [, many]) => few - many);
  await whileCordoned(cluster, [node, ...alreadyEvacuated], async () => {
    for (const { metadata, spec } of await system()) {
      if (spec?.nodeName !== node) continue;
      await kube.delete({ resource: resources.pods, namespace: metadata.namespace ?? '', name: metadata.name });
    }
    await eventually(
      `all system Pods are ready on nodes other than ${node}`,
      async () => {
        const pending = (await system()).filter(
          ({ spec, status }) =>
            spec?.nodeName === node || status?.conditions?.find(({ type }) => type === 'Ready')?.status !== 'True',
        );
        if (pending.length > 0) notYet(pending.map(({ metadata }) => metadata.name).join(', '));
      },
      { deadlineMs: 120_000 },
    );
  });
  return node as NodeName;
};

export const waitForNode = ({ kube }: Connection, name: string): Promise<void> =>
  eventually(
    `node ${name} is ready again`,
    async () => {
      const node: Node | undefined = await kube.get({ resource: resources.nodes, name });
      const ready = node?.status?.conditions?.find(({ type }) => type === 'Ready')?.status;
      if (ready !== 'True') notYet(`Ready is ${ready}`);
    },
    { deadlineMs: 120_000 },
  );
