/** Prints manifests for the user to apply or commit. */
import type { CommandContext } from './command.ts';

/** Prints YAML documents or a JSON List, both of which `kubectl apply -f -` accepts. */
export const printManifests = async ({ print, output }: CommandContext, objects: readonly object[]): Promise<void> => {
  if (output === 'json') {
    print(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }, undefined, 2));
    return;
  }
  const { stringify } = await import('yaml');
  print(objects.map((one) => stringify(one, { aliasDuplicateObjects: false }).trimEnd()).join('\n---\n'));
};
