/**
 * `kubectl etcd convert`: converts etcd.aenix.io manifests to this operator's API, without contacting an API server.
 */
import { plainText } from '../../../api/plain-text.ts';
import type { Command } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { printManifests } from '../../cli/print-manifests.ts';
import { displayName } from '../../files/read.ts';
import { convert as convertObjects, OLD_VERSION } from './model.ts';

/** Messages quote names and values from the file. */
const MAX_MESSAGE_LENGTH = 4_000;

export const convert: Command = {
  name: 'convert',
  summary: "Convert etcd.aenix.io/v1alpha1 manifests to this operator's API",
  options: [
    { flags: '-f, --filename <file>', description: 'YAML or JSON file, directory, or - for stdin' },
    { flags: '--ending <text>', description: 'Suffix to append to cluster names (defaults to -new)' },
    { flags: '--takeover', description: 'Configure the new clusters to take over the running ones and their data' },
  ],
  helpFooter: `
Prints the converted manifests without applying them, and warns about each field
that was dropped or has a different meaning.`,
  run: async (ctx, { options: { filename, ending = '-new', takeover } }) => {
    if (filename === undefined) throw new CommandError('No input file. Usage: kubectl etcd convert -f FILE');
    const { parseObjects } = await import('../../files/parse.ts');
    const objects = (await ctx.readFiles(String(filename))).flatMap(parseObjects);
    const values = objects.map(({ value }) => value);
    const { manifests, warnings, errors } = convertObjects(values, String(ending), takeover === true);
    const messages =
      errors.length === 0
        ? warnings
        : errors.map(({ object, path, message }) => `${objects[object]?.place(path)}: ${message}`);
    for (const message of messages) ctx.printError(plainText(message, MAX_MESSAGE_LENGTH));
    if (errors.length > 0) return 1;
    if (manifests.length === 0) {
      throw new CommandError(
        `${displayName(String(filename))} contains no manifests to convert. Pass EtcdClusters, EtcdBackups or EtcdBackupSchedules of ${OLD_VERSION}.`,
      );
    }
    await printManifests(ctx, manifests);
    return 0;
  },
};
