/**
 * `kubectl etcd convert`: converts other operators' manifests and Bitnami's chart values to this operator's API, without
 * contacting an API server.
 */
import { plainText } from '../../../api/util/plain-text.ts';
import type { Command } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { printManifests } from '../../cli/print-manifests.ts';
import type { LoadedObject } from '../../files/parse.ts';
import { displayName, FileError } from '../../files/read.ts';

/** Messages quote names and values from the file. */
const MAX_MESSAGE_LENGTH = 4_000;

/** The chart values to convert. Next to an operator's manifests, values belong to some other chart unless requested. */
const findValues = async (
  objects: readonly LoadedObject[],
  isRequested: boolean,
): Promise<LoadedObject | undefined> => {
  const { COREOS_VERSION, OLD_VERSION, looksLikeValues } = await import('../../lazy.ts');
  const hasManifests = objects.some(
    ({ value }) => value.apiVersion === OLD_VERSION || value.apiVersion === COREOS_VERSION,
  );
  if (hasManifests && isRequested)
    throw new CommandError(
      '--release applies only to chart values, as does --parent, but the input has manifests. Convert them separately.',
    );
  if (hasManifests) return undefined;
  const [first, second] = objects.filter(({ value }) => value.kind === undefined && value.apiVersion === undefined);
  if (first === undefined || !(isRequested || objects.some(({ value }) => looksLikeValues(value)))) return undefined;
  if (second === undefined) return first;
  throw new CommandError(
    `Both ${first.place()} and ${second.place()} may hold chart values. Pass one document, or the merged output of helm get values --all.`,
  );
};

export const convert: Command = {
  name: 'convert',
  summary: 'Convert etcd.aenix.io or CoreOS manifests, or Bitnami chart values',
  options: [
    { flags: '-f, --filename <file>', description: 'YAML or JSON file, directory, or - for stdin' },
    { flags: '--ending <text>', description: 'Suffix to append to cluster names (defaults to -new)' },
    { flags: '--release <name>', description: 'Helm release that the Bitnami chart values belong to' },
    {
      flags: '--parent <chart>',
      description: 'Chart that has etcd as a subchart: apisix, milvus or none (defaults to a guess)',
    },
    { flags: '--takeover', description: 'Configure the new clusters to take over the running ones and their data' },
  ],
  helpFooter: `
Prints the converted manifests without applying them, and warns about each field
that was dropped or has a different meaning.

Examples:
  kubectl etcd convert -f old.yaml > new.yaml
  helm get values mydb --all | kubectl etcd convert --release mydb -f -`,
  run: async (ctx, { options: { filename, ending = '-new', takeover, release, parent } }) => {
    if (filename === undefined) throw new CommandError('No input file. Usage: kubectl etcd convert -f FILE');
    if (parent !== undefined && parent !== 'apisix' && parent !== 'milvus' && parent !== 'none')
      throw new CommandError(
        '--parent must be apisix, milvus or none. For another chart, convert the output of helm get values --all.',
      );
    const { parseObjects, parseFirstDocument } = await import('../../files/parse.ts');
    const { COREOS_VERSION, OLD_VERSION, convertObjects, convertValues, normalizeHelmOutput } = await import(
      '../../lazy.ts'
    );
    const parseYaml = (text: string): unknown => {
      try {
        return parseFirstDocument({ name: '', text }).value;
      } catch (error) {
        if (error instanceof FileError) return undefined;
        throw error;
      }
    };
    const files = await ctx.readFiles(String(filename));
    const objects = files.flatMap(({ name, text }) => parseObjects({ name, text: normalizeHelmOutput(text) }));
    const values = await findValues(objects, (release ?? parent) !== undefined);
    const [suffix, takesOver] = [String(ending), takeover === true];
    const { manifests, warnings, errors } =
      values === undefined
        ? convertObjects(
            objects.map(({ value }) => value),
            suffix,
            takesOver,
          )
        : convertValues(values.value, { release: release?.toString(), parent, suffix, takesOver, parseYaml });
    const messages =
      errors.length === 0
        ? warnings
        : errors.map(({ object, path, message }) => `${(values ?? objects[object])?.place(path)}: ${message}`);
    for (const message of messages) ctx.printError(plainText(message, MAX_MESSAGE_LENGTH));
    if (errors.length > 0) return 1;
    if (manifests.length === 0) {
      throw new CommandError(
        `${displayName(String(filename))} contains no manifests to convert. Pass objects of ${OLD_VERSION} or ${COREOS_VERSION}, or the values of Bitnami's etcd chart with --release NAME.`,
      );
    }
    await printManifests(ctx, manifests);
    return 0;
  },
};
