/** Describes the recorded changes of the spec: who changed what, and how it ended. */

import type { EtcdClusterStatus } from '../../../api/generated/etcdcluster.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';

type SpecChange = NonNullable<EtcdClusterStatus['specChanges']>[number];

const TOOLS: readonly (readonly [manager: RegExp, tool: string])[] = [
  [/^kubectl-client-side-apply$/, 'kubectl apply'],
  [/^kubectl$/, 'kubectl apply --server-side'],
  [/^kubectl-(create|edit|etcd|patch|replace)$/, 'kubectl $1'],
  [/^argocd-(application-)?controller$/, 'Argo CD'],
  [/^(kustomize|helm)-controller$/, 'Flux'],
  [/^helm$/, 'Helm'],
  [/^(apiextensions\.crossplane\.io.*|crossplane)$/, 'Crossplane'],
];

/** The tool behind a field manager. An unrecognized manager keeps its name. */
export const toolName = (manager: string): string => {
  const match = TOOLS.find(([pattern]) => pattern.test(manager));
  return match === undefined ? manager : manager.replace(...match);
};

const describeField = ({ field, from, to }: NonNullable<SpecChange['fields']>[number]): string => {
  if (from === undefined) return `${field} set to ${to}`;
  return to === undefined ? `${field} removed (was ${from})` : `${field} from ${from} to ${to}`;
};

const OUTCOMES: Readonly<Record<string, string>> = {
  InProgress: 'in progress',
  Applied: 'took effect',
  Failed: 'failed',
  Superseded: 'the next change arrived before it had ended',
};

export const specChangeEntry = (change: SpecChange) => {
  const { time = '', endedAt, manager, fields = [], moreFields, outcome = 'InProgress', reason } = change;
  const changed = [...fields.map(describeField), ...(moreFields === undefined ? [] : [`and ${moreFields} more`])];
  return {
    at: time,
    ...omitUndefined({ until: endedAt }),
    what: manager === undefined ? 'Spec changed' : `Spec changed by ${toolName(manager)}`,
    why: `${changed.join(', ')}; ${OUTCOMES[outcome] ?? outcome}${reason === undefined ? '' : ` with ${reason}`}`,
    isTrouble: outcome === 'Failed',
  };
};
