/** Reads the recipes as users get them: the manifests in examples/ and the settings in the guide. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { root } from '../../../tools/runner/suites.ts';

export const examplePath = (name: string): string => join(root, `examples/applications/${name}.yaml`);

/** The YAML blocks below a heading of the guide. Of a Pod's spec, only the container is returned. */
export const readSettings = async (heading: string): Promise<Record<string, unknown>[]> => {
  const sections = (await readFile(join(root, 'docs/guides/applications.md'), 'utf8')).split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`the guide has no recipe for ${heading}`);
  return [...section.matchAll(/^```yaml\n(.*?)^```/gms)]
    .map(([, block = '']) => parse(block))
    .map((settings) => settings.spec?.containers[0] ?? settings);
};
