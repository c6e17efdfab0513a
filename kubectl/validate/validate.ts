/** Validates manifests and evaluates EtcdPolicies against them, without a Kubernetes cluster. */

import { parse } from 'yaml';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdUserSpec } from '../../api/generated/etcduser.gen.ts';
import type { Struct } from '../../functions/composing/protocol.ts';
import { displayName } from '../files/read.ts';
import { DEFINITIONS } from './definitions.ts';
import { type Files, type Manifest, readFiles } from './files.ts';
import { EMPTY_PREVIEW, previewCluster, previewObject, previewRollout } from './preview.ts';
import { type Line, type Report, summarize } from './report.ts';
import { findInvalidSchedules } from './schedules.ts';
import { createValidator } from './schema.ts';
import { createWarner, type Warner } from './warnings.ts';

export type Paths = { readonly claims: string; readonly policies?: string; readonly was?: string };

type Input = {
  readonly manifests: readonly Manifest[];
  readonly labels: Files['namespaces'];
  readonly policies: readonly EtcdPolicy[];
  readonly was: readonly EtcdPolicy[] | undefined;
  readonly steps: readonly Struct[];
  readonly warn: Warner;
};

const readInput = async ({ claims, policies, was }: Paths): Promise<Input> => {
  if ([claims, policies, was].filter((path) => path === '-').length > 1)
    throw new Error('Only one of -f, --policies and --was can read stdin. Pass the others as files.');
  const check = createValidator();
  const [clusterFiles, next, before] = await Promise.all([
    readFiles(claims, check),
    ...[policies, was].map((path) => (path === undefined ? undefined : readFiles(path, check))),
  ]);
  // The directory of manifests may also contain policies, such as the current ones. They are unused and may be invalid.
  const mistakes = new Set([
    ...clusterFiles.unreadable,
    ...[next, before].flatMap((files) => [...(files?.unreadable ?? []), ...(files?.policyErrors ?? [])]),
    ...[next, before].flatMap((files) => files?.unknown ?? []).flatMap(({ errors }) => errors),
  ]);
  // A failed export leaves an empty file, which must not be mistaken for a directory without violations.
  if (clusterFiles.manifests.length + clusterFiles.unreadable.length === 0) {
    mistakes.add(
      `${displayName(claims)}: no EtcdCluster or other object that policies limit, in any .yaml, .yml or .json file`,
    );
  }
  if (policies !== undefined && next?.policies.length === 0 && next.unreadable.length === 0)
    mistakes.add(`${displayName(policies)}: no EtcdPolicy found; pass the directory that contains your policies`);
  if (mistakes.size > 0) throw new AggregateError(mistakes);
  const composition = parse(DEFINITIONS['compositions/etcdcluster.yaml'] ?? '');
  return {
    manifests: clusterFiles.manifests,
    labels: new Map([...(next?.namespaces ?? []), ...clusterFiles.namespaces]),
    policies: next?.policies ?? [],
    was: before?.policies,
    steps: composition.spec.pipeline.map(({ input }: { input: Struct }) => input),
    warn: createWarner(),
  };
};

const previewManifest = ({ labels, policies, was, steps }: Input, manifest: Manifest): Line => {
  const { kind, name, namespace, file, errors: mistakes } = manifest;
  const line = { kind, namespace, name, file };
  if (mistakes.length > 0) return { ...line, ...EMPTY_PREVIEW, broken: mistakes };
  // The API server sets this label on every namespace.
  const namespaceLabels = { ...labels.get(namespace), 'kubernetes.io/metadata.name': namespace };
  if (kind !== 'EtcdCluster') return { ...line, ...previewObject(kind, { ...manifest, namespaceLabels }, policies) };
  const etcdCluster = { name, namespace, namespaceLabels, spec: manifest.spec as EtcdClusterSpec };
  return {
    ...line,
    ...previewCluster(steps, etcdCluster, policies),
    ...(was === undefined ? {} : previewRollout(steps, etcdCluster, was, policies)),
  };
};

const identityOf = ({ kind, namespace, name }: Pick<Manifest, 'kind' | 'namespace' | 'name'>): string =>
  `${kind} ${namespace}/${name}`;

/** Only warnings, because files without a namespace may be applied to different ones, and a policy may enable authentication. */
const warnAboutOthers = (manifest: Manifest, named: ReadonlyMap<string, readonly Manifest[]>): string[] => {
  const [first = manifest] = named.get(identityOf(manifest)) ?? [];
  const twice =
    first === manifest ? [] : [`${first.file} defines this object too, and the one that is applied last wins`];
  if (manifest.kind !== 'EtcdUser') return twice;
  const { name } = (manifest.spec as EtcdUserSpec).clusterRef;
  const [cluster] = named.get(identityOf({ ...manifest, kind: 'EtcdCluster', name })) ?? [];
  return cluster === undefined || (cluster.spec as EtcdClusterSpec).auth?.enabled === true
    ? twice
    : [...twice, `EtcdCluster ${name} does not set spec.auth.enabled, without which no user is created`];
};

const findBrokenSchedules = ({ kind, spec, file }: Manifest, now: number): string[] =>
  kind === 'EtcdCluster'
    ? findInvalidSchedules(spec as EtcdClusterSpec, now).map((problem) => `${file}: ${problem}`)
    : [];

/** Throws an AggregateError of messages if the input cannot be evaluated. */
export const validate = async (paths: Paths, now: number): Promise<Report> => {
  const input = await readInput(paths);
  const named = Map.groupBy(input.manifests, identityOf);
  const objects = input.manifests.map((manifest) => {
    const line = previewManifest(input, manifest);
    if (manifest.errors.length > 0) return line;
    const warnings = [...input.warn(manifest.kind, manifest.spec), ...warnAboutOthers(manifest, named)];
    const broken = [...line.broken, ...findBrokenSchedules(manifest, now)];
    return { ...line, broken, ...(warnings.length > 0 && { warnings }) };
  });
  const unknown = [...new Set(objects.map(({ namespace }) => namespace))].filter((name) => !input.labels.has(name));
  // Only policies select namespaces by their labels.
  const namespacesWithoutLabels = input.policies.length === 0 ? [] : unknown.sort();
  return { objects, namespacesWithoutLabels, summary: summarize(objects, input.policies.length) };
};
