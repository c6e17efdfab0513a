/** `kubectl etcd convert`: manifests of the predecessor of this API, as manifests for this operator. It asks no API server. */
import { readFile } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import type { Command } from '../../cli/command.ts';
import { printManifests } from '../../cli/print-manifests.ts';
import { Problem } from '../../cli/problem.ts';
import { convert as convertDocuments } from './model.ts';

const STDIN = '-';

const documentsIn = async (file: string): Promise<unknown[]> => {
  const { parseAllDocuments } = await import('yaml');
  const written = file === STDIN ? await text(process.stdin) : await readFile(file, 'utf8');
  return [...parseAllDocuments(written)].map((document) => {
    const [error] = document.errors;
    if (error !== undefined) {
      throw new Problem(`${file} is not YAML: ${error.message}\nA template has to be rendered first: helm template …`);
    }
    return document.toJS();
  });
};

export const convert: Command = {
  name: 'convert',
  summary: 'manifests of etcd.aenix.io/v1alpha1, converted for this operator',
  options: [
    { flags: '-f, --filename <file>', what: 'YAML with one or more manifests; - reads the standard input' },
    { flags: '--ending <text>', what: 'what to add to the names of clusters; absent: -new' },
    { flags: '--takeover', what: 'let the new clusters take over the running ones, with their data' },
  ],
  more: `
The manifests are printed, and nothing is applied. A warning names each field that was left out or means something else now.`,
  run: async (around, { options: { filename, ending = '-new', takeover } }) => {
    if (filename === undefined) throw new Problem('Name the file with the manifests: kubectl etcd convert -f FILE');
    const { manifests, warnings } = convertDocuments(
      await documentsIn(String(filename)),
      String(ending),
      takeover === true,
    );
    for (const warning of warnings) around.complain(warning);
    if (manifests.length === 0) throw new Problem(`${filename} has nothing to convert.`);
    await printManifests(around, manifests);
    return 0;
  },
};
