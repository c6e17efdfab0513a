/** Reads the input of `kubectl etcd validate`. */
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { GROUP } from '../../api/names.ts';
import { LIMITED_KINDS, type LimitedKind } from '../../functions/policy/limits.ts';
import { type LoadedObject, parseObjects } from '../files/parse.ts';
import { decodeText, displayName, FileError, listFiles, readBytes } from '../files/read.ts';
import type { Mistake } from '../files/spec-mistakes.ts';
import { isRecord, withoutNulls } from '../util/fields.ts';
import type { Validator } from './schema.ts';

/** An object to evaluate against the policies. */
export type Manifest = {
  readonly kind: Exclude<LimitedKind, 'Scale'>;
  readonly name: string;
  readonly namespace: string;
  readonly spec: object;
  readonly file: string;
  /** Schema validation errors, for which the API server would reject the object regardless of policies. */
  readonly errors: readonly string[];
};

export type Files = {
  readonly manifests: readonly Manifest[];
  readonly policies: readonly EtcdPolicy[];
  /** Objects in the operator's API group with an unknown kind, such as a misspelled EtcdCluster or EtcdPolicy. */
  readonly unknown: readonly Manifest[];
  /** The labels of each namespace that has a Namespace object. */
  readonly namespaces: ReadonlyMap<string, Record<string, string>>;
  /** Errors for unreadable files that may contain the operator's objects, and for invalid Namespace labels. */
  readonly unreadable: readonly string[];
  /** Validation errors in the policies. */
  readonly policyErrors: readonly string[];
};

const EVALUATED_KINDS: readonly unknown[] = LIMITED_KINDS.filter((kind) => kind !== 'Scale');

/** Other operators have an EtcdCluster too, but not in a group that resembles ours. */
const SIMILAR_GROUP = /cozy|etcd-?operator/i;

/** A manifest that has lost its apiVersion, or has a typo in it, must not pass unchecked. */
const isOurs = ({ apiVersion, kind }: LoadedObject['value'], check: Validator): boolean => {
  const [group = ''] = asText(apiVersion).split('/');
  return group.toLowerCase() === GROUP || ((group === '' || SIMILAR_GROUP.test(group)) && check.hasKind(kind));
};

/** The {@link Files} that have been read so far. */
type Collected = {
  readonly manifests: Manifest[];
  readonly policies: Map<string, EtcdPolicy>;
  readonly unknown: Manifest[];
  readonly namespaces: Map<string, Record<string, string>>;
  readonly unreadable: string[];
  readonly policyErrors: string[];
};

/** Reads a file, stdin, or all YAML and JSON files in a directory, recursively. Throws if the path cannot be read. */
export const readFiles = async (path: string, check: Validator): Promise<Files> => {
  const collected: Collected = {
    manifests: [],
    policies: new Map(),
    unknown: [],
    namespaces: new Map(),
    unreadable: [],
    policyErrors: [],
  };
  for (const file of await listFiles(path, true)) {
    const objects = await readObjects(file, file === path).catch((error: unknown) => {
      if (!(error instanceof FileError)) throw error;
      collected.unreadable.push(error.message);
      return [];
    });
    for (const loaded of objects) {
      const { kind, apiVersion } = loaded.value;
      if (kind === 'Namespace' && apiVersion === 'v1') addNamespace(collected, loaded);
      if (!isOurs(loaded.value, check)) continue;
      if (kind === 'EtcdPolicy') addPolicy(collected, loaded, check);
      else addManifest(collected, loaded, file, check);
    }
  }
  return { ...collected, policies: [...collected.policies.values()] };
};

const metadataOf = ({ value }: LoadedObject): Readonly<Record<string, unknown>> =>
  isRecord(value.metadata) ? withoutNulls(value.metadata) : {};

const located = ({ place }: LoadedObject, mistakes: readonly Mistake[], subject = ''): string[] =>
  mistakes.map((mistake) => `${place(mistake.path)}: ${subject}${mistake.message}`);

const addNamespace = ({ namespaces, unreadable }: Collected, loaded: LoadedObject): void => {
  const metadata = metadataOf(loaded);
  const name = asText(metadata.name);
  const labels = metadata.labels ?? {};
  namespaces.set(name, labels as Record<string, string>);
  unreadable.push(...located(loaded, labelMistakes(labels), `Namespace ${name}: `));
};

const addPolicy = ({ policies, policyErrors }: Collected, loaded: LoadedObject, check: Validator): void => {
  const name = asText(metadataOf(loaded).name);
  const mistakes = check('EtcdPolicy', loaded.value);
  if (policies.has(name))
    mistakes.push({ path: ['metadata', 'name'], message: 'another policy has the same name; keep only one of them' });
  policyErrors.push(...located(loaded, mistakes, `EtcdPolicy ${name}: `));
  policies.set(name, loaded.value as unknown as EtcdPolicy);
};

/** An object of a kind that no policy limits is only validated, and left out if it is valid. */
const addManifest = ({ manifests, unknown }: Collected, loaded: LoadedObject, file: string, check: Validator): void => {
  const kind = asText(loaded.value.kind);
  const isKnown = check.hasKind(kind);
  const errors = located(loaded, isKnown ? check(kind, loaded.value) : [unknownKind(kind)]);
  if (errors.length === 0 && !EVALUATED_KINDS.includes(kind)) return;
  const { name, namespace } = metadataOf(loaded);
  const manifest: Manifest = {
    kind: kind as Manifest['kind'],
    name: asText(name),
    namespace: asText(namespace) || 'default',
    spec: loaded.value.spec ?? {},
    file: displayName(file),
    errors,
  };
  manifests.push(manifest);
  if (!isKnown) unknown.push(manifest);
};

const asText = (value: unknown): string =>
  typeof value === 'string' ? value : (JSON.stringify(value ?? undefined) ?? '');

const unknownKind = (kind: string): Mistake => ({
  path: ['kind'],
  message: `${GROUP} has no kind ${JSON.stringify(kind)}; write a kind such as EtcdCluster or EtcdPolicy, with these capitals`,
});

/** An unquoted `yes` or `1` would match no selector, so the namespace would bypass its policies. */
const labelMistakes = (labels: unknown): Mistake[] =>
  isRecord(labels)
    ? Object.keys(labels)
        .filter((key) => typeof labels[key] !== 'string')
        .map((key) => ({
          path: ['metadata', 'labels', key],
          message: `the value of label ${JSON.stringify(key)} must be a string; put it in quotes`,
        }))
    : [{ path: ['metadata', 'labels'], message: 'metadata.labels must be a map; write "key: value" for each label' }];

/** Fits a JSON export of 10,000 clusters, and any unrelated file that a Git host accepts. */
const MAX_FILE_MIB = 128;

/** A directory may also hold templates, encrypted files and other tools' data, which need not be valid YAML. */
const readObjects = async (path: string, isRequired: boolean): Promise<LoadedObject[]> => {
  const bytes = await readBytes(path, MAX_FILE_MIB);
  // Keeps ASCII words intact in any encoding, even in one that cannot be decoded.
  const text = bytes.toString('latin1').replaceAll('\0', '');
  const mustParse =
    isRequired || text.includes(GROUP) || (/^kind: *["']?Namespace\b/m.test(text) && !text.includes('{{'));
  // Skipping unrelated files saves most of the time in a large repository. An escape or a tag could spell any name.
  if (!mustParse && !/[Ee]tcd|ETCD|Namespace|[\\!]/.test(text)) return [];
  try {
    return parseObjects(decodeText(displayName(path), bytes));
  } catch (error) {
    if (mustParse) throw error;
    return [];
  }
};
