/**
 * `kubectl etcd convert`: converts etcd.aenix.io manifests to this operator's API, without contacting an API server.
 */
import { readFile } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import type { Command } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { printManifests } from '../../cli/print-manifests.ts';
import { convert as convertDocuments } from './model.ts';

const STDIN = '-';

const readDocuments = async (file: string): Promise<unknown[]> => {
  const { parseAllDocuments } = await import('yaml');
  const written = file === STDIN ? await text(process.stdin) : await readFile(file, 'utf8');
  return [...parseAllDocuments(written)].map((document) => {
    const [error] = document.errors;
    if (error !== undefined) {
      throw new CommandError(
        `${file} is not valid YAML: ${error.message}\nIf it is a template, render it first: helm template …`,
      );
    }
    return document.toJS();
  });
};

export const convert: Command = {
  name: 'convert',
  summary: "Convert etcd.aenix.io/v1alpha1 manifests to this operator's API",
  options: [
    { flags: '-f, --filename <file>', description: 'YAML file with one or more manifests, or - for stdin' },
    { flags: '--ending <text>', description: 'Suffix to append to cluster names (defaults to -new)' },
    { flags: '--takeover', description: 'Configure the new clusters to take over the running ones and their data' },
  ],
  helpFooter: `
Prints the converted manifests without applying them, and warns about each field
that was dropped or has a different meaning.`,
  run: async (ctx, { options: { filename, ending = '-new', takeover } }) => {
    if (filename === undefined) throw new CommandError('No input file. Usage: kubectl etcd convert -f FILE');
    const { manifests, warnings } = convertDocuments(
      await readDocuments(String(filename)),
      String(ending),
      takeover === true,
    );
    for (const warning of warnings) ctx.printError(warning);
    if (manifests.length === 0) throw new CommandError(`${filename} contains no manifests to convert.`);
    await printManifests(ctx, manifests);
    return 0;
  },
};
