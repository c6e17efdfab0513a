/** Prints objects that a person applies or puts into Git. */
import type { CommandContext } from './command.ts';

/** As documents of YAML, or as one list in JSON. `kubectl apply -f -` reads both. */
export const printManifests = async ({ print, output }: CommandContext, objects: readonly object[]): Promise<void> => {
  if (output === 'json') {
    print(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }, undefined, 2));
    return;
  }
  const { stringify } = await import('yaml');
  print(objects.map((one) => stringify(one, { aliasDuplicateObjects: false }).trimEnd()).join('\n---\n'));
};
