/**
 * Splits the manifests between the Crossplane Configuration package and the file that installs it
 * (docs/design/packaging.md).
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import type { RunCrossplane } from './build.ts';
import { configurationName, functionName, release } from './names.ts';

const PACKAGES = 'pkg.crossplane.io/v1';
const SEPARATOR = '---\n';

const ownFile = (name: string): Promise<string> =>
  readFile(join(import.meta.dirname, '../../deploy/configuration', name), 'utf8');

/**
 * The name that Crossplane gives a package when it installs it as a dependency: its path in the registry, as a DNS label.
 * @throws if Crossplane would truncate the name
 */
export function dependencyName(prefix: string, name: string): string {
  const [, ...path] = prefix.split('/');
  const label = [...path, name].join('-').replaceAll('.', '-').replaceAll('_', '');
  if (label.length > 63) throw new Error(`Crossplane would truncate the name ${label}: choose a shorter --prefix`);
  return label;
}

/** Crossplane treats a tag before a digest as part of the package name, and would wait for the dependency forever. */
const asDependency = (manifest: string, name: string): string =>
  manifest.replace(`\n  name: ${functionName}\n`, `\n  name: ${name}\n`).replace(`:${release}@`, '@');

/** Operates on kustomize's output as text, because re-serializing the YAML could drop quotes that Kubernetes needs. */
function divided(manifests: string, prefix: string): { inside: string[]; beside: string[] } {
  const name = dependencyName(prefix, functionName);
  const inside: string[] = [];
  const beside: string[] = [];
  for (const text of manifests.split(/^---\n/m)) {
    const kind = /^kind: (\w+)$/m.exec(text)?.[1];
    if (kind === 'CompositeResourceDefinition') inside.push(text);
    else if (kind === 'Composition') inside.push(text.replaceAll(` name: ${functionName}\n`, ` name: ${name}\n`));
    else if (kind === 'Function') beside.push(asDependency(text, name));
    else beside.push(text);
  }
  return { inside, beside };
}

type Source = {
  /** All manifests of the operator, as kustomize prints them. */
  readonly manifests: string;
  /** Registry and path of the packages. */
  readonly prefix: string;
};

/**
 * Builds the package in the directory `out`.
 * @returns its path
 */
export async function buildConfiguration(
  crossplane: RunCrossplane,
  { manifests, prefix }: Source,
  functionDigest: string,
  out: string,
): Promise<string> {
  const metadata = parse(await ownFile('crossplane.yaml')) as { spec: object };
  const dependsOn = [
    { apiVersion: PACKAGES, kind: 'Function', package: `${prefix}/${functionName}`, version: functionDigest },
  ];
  const directory = join(out, configurationName);
  await mkdir(directory, { recursive: true });
  await writeFile(
    join(directory, 'crossplane.yaml'),
    stringify({ ...metadata, spec: { ...metadata.spec, dependsOn } }),
  );
  await writeFile(join(directory, 'objects.yaml'), divided(manifests, prefix).inside.join(SEPARATOR));
  const archive = `${directory}.xpkg`;
  await crossplane([
    ...['xpkg', 'build', '--package-root', directory],
    ...['--examples-root', join(directory, 'examples'), '--package-file', archive],
  ]);
  return archive;
}

/** Returns the manifests that install the package with this digest, plus the objects that a package cannot contain. */
export async function configurationManifests({ manifests, prefix }: Source, digest: string): Promise<string> {
  const configuration = {
    apiVersion: PACKAGES,
    kind: 'Configuration',
    metadata: {
      name: dependencyName(prefix, configurationName),
      labels: { 'app.kubernetes.io/part-of': 'etcd-operator' },
    },
    spec: { package: `${prefix}/${configurationName}@${digest}` },
  };
  const { beside } = divided(manifests, prefix);
  return [...beside, await ownFile('deletion-policy.yaml'), stringify(configuration)].join(SEPARATOR);
}
