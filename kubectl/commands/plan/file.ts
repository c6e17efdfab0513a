/** Finds the EtcdCluster in the input of `kubectl etcd plan -f`. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { API_VERSION, GROUP } from '../../../api/names.ts';
import type { CommandContext } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import type { LoadedObject } from '../../files/parse.ts';
import { displayName } from '../../files/read.ts';
import { findSpecMistakes } from '../../files/spec-mistakes.ts';
import { isRecord, isString } from '../../util/fields.ts';

export type ClusterFile = {
  readonly name: string;
  readonly etcdCluster: EtcdCluster;
  /** Values that the schema rejects, each with its line and what to write instead. */
  readonly mistakes: readonly string[];
};

const groupOf = ({ value }: LoadedObject): string | undefined => String(value.apiVersion).split('/')[0];

const isCluster = (object: LoadedObject): boolean => object.value.kind === 'EtcdCluster' && groupOf(object) === GROUP;

/** Points to an object that was probably meant to be the EtcdCluster. */
const hintAt = (objects: readonly LoadedObject[]): string => {
  const similar = objects.find(({ value }) => /^etcdclusters?$/i.test(String(value.kind)));
  if (similar === undefined) return `Pass a manifest with apiVersion ${API_VERSION} and kind EtcdCluster.`;
  if (groupOf(similar) === 'etcd.aenix.io') return `Convert the one at ${similar.place()} first: kubectl etcd convert`;
  return `At ${similar.place()}, write apiVersion ${API_VERSION} and kind EtcdCluster.`;
};

export const readClusterFile = async (ctx: Pick<CommandContext, 'readFiles'>, path: string): Promise<ClusterFile> => {
  const { parseObjects } = await import('../../files/parse.ts');
  const objects = (await ctx.readFiles(path)).flatMap(parseObjects);
  const [found, second] = objects.filter(isCluster);
  if (found === undefined)
    throw new CommandError(`${displayName(path)} contains no EtcdCluster with a name. ${hintAt(objects)}`);
  if (second !== undefined) {
    throw new CommandError(
      `${displayName(path)} contains more than one EtcdCluster, at ${found.place()} and ${second.place()}. Pass one at a time.`,
    );
  }
  const { metadata, spec } = found.value;
  const { name, namespace } = isRecord(metadata) ? metadata : {};
  const notAString = (field: string): CommandError =>
    new CommandError(
      `${found.place(['metadata', field])}: set metadata.${field}, in quotes if it looks like a number or a boolean.`,
    );
  if (!isString(name) || name === '') throw notAString('name');
  if (!isString(namespace ?? '')) throw notAString('namespace');
  const mistakes = findSpecMistakes(spec).map(({ path: field, message }) => `${found.place(field)}: ${message}`);
  return { name, etcdCluster: found.value as unknown as EtcdCluster, mistakes };
};
