/**
 * `npm run policy` evaluates EtcdPolicies offline against the manifests in a directory, for example before a merge. The
 * exit code is 0 if nothing is refused or broken, 1 if something is, and 2 for invalid arguments or files.
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { parse } from 'yaml';
import type { EtcdClusterSpec } from '../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../api/generated/etcdpolicy.gen.ts';
import type { Struct } from '../functions/composing/protocol.ts';
import { displayName } from '../kubectl/files/read.ts';
import { toJson } from '../kubectl/util/terminal.ts';
import { type Files, type Manifest, readFiles } from './policy-files.ts';
import { EMPTY_PREVIEW, previewCluster, previewObject, previewRollout } from './policy-preview.ts';
import { formatLines, formatReport, type Line, type Report, summarize } from './policy-report.ts';
import { createValidator } from './policy-schema.ts';
import { createWarner, type Warner } from './policy-warnings.ts';

const root = join(import.meta.dirname, '..');

const EXIT_INVALID_INPUT = 2;

const command = new Command('policy')
  .description(
    'Evaluate EtcdPolicies against manifests, without a cluster. Each path is a directory, a file or - for stdin.',
  )
  .requiredOption('--claims <path>', 'EtcdClusters, other objects that policies limit, and their Namespaces')
  .requiredOption('--policies <path>', 'the proposed EtcdPolicies')
  .option('--was <path>', 'the current EtcdPolicies, to also report changes to running clusters')
  .addOption(new Option('-o, --output <format>', 'output format').choices(['text', 'json']).default('text'))
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : EXIT_INVALID_INPUT));

type Options = { readonly claims: string; readonly policies: string; readonly was?: string; readonly output: string };

type Input = {
  readonly manifests: readonly Manifest[];
  readonly labels: Files['namespaces'];
  readonly policies: readonly EtcdPolicy[];
  readonly was: readonly EtcdPolicy[] | undefined;
  readonly steps: readonly Struct[];
  readonly warn: Warner;
};

const readInput = async ({ claims, policies, was }: Options): Promise<Input> => {
  if ([claims, policies, was].filter((path) => path === '-').length > 1)
    throw new Error('Only one of --claims, --policies and --was can read stdin. Pass the others as files.');
  const check = await createValidator(root);
  const [clusterFiles, next, before] = await Promise.all([
    readFiles(claims, check),
    readFiles(policies, check),
    was === undefined ? undefined : readFiles(was, check),
  ]);
  // The --claims directory may also contain policies, such as the current ones. They are unused and may be invalid.
  const mistakes = new Set([
    ...clusterFiles.unreadable,
    ...[next, before].flatMap((files) => [...(files?.unreadable ?? []), ...(files?.policyErrors ?? [])]),
    ...[...next.unknown, ...(before?.unknown ?? [])].flatMap(({ errors }) => errors),
  ]);
  // A failed export leaves an empty file, which must not be mistaken for a directory without violations.
  if (clusterFiles.manifests.length + clusterFiles.unreadable.length === 0) {
    mistakes.add(
      `${displayName(claims)}: no EtcdCluster or other object that policies limit, in any .yaml, .yml or .json file`,
    );
  }
  if (next.policies.length + next.unreadable.length === 0)
    mistakes.add(`${displayName(policies)}: no EtcdPolicy found; pass the directory that contains your policies`);
  if (mistakes.size > 0) throw new AggregateError(mistakes);
  const composition = parse(await readFile(join(root, 'compositions/etcdcluster.yaml'), 'utf8'));
  return {
    manifests: clusterFiles.manifests,
    labels: new Map([...next.namespaces, ...clusterFiles.namespaces]),
    policies: next.policies,
    was: before?.policies,
    steps: composition.spec.pipeline.map(({ input }: { input: Struct }) => input),
    warn: await createWarner(root),
  };
};

const previewManifest = ({ labels, policies, was, steps, warn }: Input, manifest: Manifest): Line => {
  const { kind, name, namespace, file, errors: mistakes } = manifest;
  const warnings = mistakes.length > 0 ? [] : warn(kind, manifest.spec);
  const line = { kind, namespace, name, file, ...(warnings.length > 0 && { warnings }) };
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

const run = async (options: Options): Promise<Report> => {
  const input = await readInput(options);
  const objects = input.manifests.map((manifest) => previewManifest(input, manifest));
  const unknown = [...new Set(objects.map(({ namespace }) => namespace))].filter((name) => !input.labels.has(name));
  return { objects, namespacesWithoutLabels: unknown.sort(), summary: summarize(objects, input.policies.length) };
};

const options = command.parse().opts<Options>();
try {
  const report = await run(options);
  process.stdout.write(options.output === 'json' ? `${toJson(report)}\n` : formatReport(report));
  process.exitCode = report.summary.refused + report.summary.broken === 0 ? 0 : 1;
} catch (error) {
  process.stderr.write(formatLines(error instanceof AggregateError ? error.errors : [(error as Error).message]));
  process.exitCode = EXIT_INVALID_INPUT;
}
