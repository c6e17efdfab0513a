/** Prints manifests for the user to apply or commit. */
import { toJson } from '../util/terminal.ts';
import type { CommandContext } from './command.ts';

/** Prints YAML documents or a JSON List, both of which `kubectl apply -f -` accepts. */
export const printManifests = async ({ print, output }: CommandContext, objects: readonly object[]): Promise<void> => {
  if (output === 'json') {
    print(toJson({ apiVersion: 'v1', kind: 'List', items: objects }));
    return;
  }
  const { toYaml } = await import('../files/print.ts');
  print(objects.map(toYaml).join('---\n').replace(/\n$/, ''));
};
