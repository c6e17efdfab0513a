/** Does what `kubectl etcd explain` suggests. */
import assert from 'node:assert/strict';
import type { Suggestion } from '../../../kubectl/advice/actions.ts';
import type { ClusterExplanation } from '../../../kubectl/advice/explain.ts';
import type { Fix } from '../../../kubectl/advice/fixes.ts';
import { SLOW } from '../../e2e/support/disaster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import type { Terminal } from './terminal.ts';

export const waitForSuggestion = (terminal: Terminal, cluster: string, fix: Fix): Promise<Suggestion> =>
  eventually(
    `explain suggests ${fix}`,
    async () => {
      const { output } = await terminal.run(`kubectl etcd explain ${cluster} -o json`);
      const { sentence, actions }: ClusterExplanation = JSON.parse(output);
      return actions.find(({ id }) => id === fix) ?? notYet(`${sentence} ${JSON.stringify(actions)}`);
    },
    { ...SLOW, everyMs: 4_000 },
  );

/** Runs the suggested `kubectl edit` with a sed script as the editor. The advice must name the field. */
export const editAsSuggested = async (
  terminal: Terminal,
  fix: Fix,
  { field, sed }: { readonly field: string; readonly sed: string },
): Promise<void> => {
  const { purpose, command } = await waitForSuggestion(terminal, 'demo', fix);
  assert.ok(purpose.includes(field), purpose);
  await terminal.type(`KUBE_EDITOR="sed -i '/^spec:/,/^status:/{${sed}}'" ${command}`, /edited/);
};
