/** Signs a pushed release with cosign: the images, the chart and the checksums, each with its provenance. */
import { join } from 'node:path';
import { run } from '../lib/command.ts';
import { root } from './bundle.ts';
import { project, release } from './names.ts';

export const PROVENANCE_FILE = 'provenance.json';

/** A SLSA v1 predicate. It has no time or run ID, so that a release stays reproducible. */
export async function provenance(prefix: string, env: NodeJS.ProcessEnv = process.env): Promise<string> {
  const git = async (...args: string[]): Promise<string> => (await run(['git', ...args], { cwd: root })).trim();
  const workflow = env.GITHUB_WORKFLOW_REF && `${env.GITHUB_SERVER_URL}/${env.GITHUB_WORKFLOW_REF}`;
  const predicate = {
    buildDefinition: {
      buildType: `${project}/blob/${release}/docs/development/releasing.md`,
      externalParameters: { release, prefix, hasUncommittedChanges: (await git('status', '--porcelain')) !== '' },
      resolvedDependencies: [{ uri: `git+${project}`, digest: { gitCommit: await git('rev-parse', 'HEAD') } }],
    },
    runDetails: { builder: { id: workflow ?? `${project}#local-build` } },
  };
  return `${JSON.stringify(predicate, undefined, 2)}\n`;
}

/**
 * @param references what was pushed, by digest, because a tag could be moved before it is signed
 * @param key a key reference for cosign. With one, the release is private and stays out of the public transparency
 * log. Without one, cosign signs with the identity of the CI job.
 */
export async function signRelease(directory: string, references: readonly string[], key?: string): Promise<void> {
  const signer = [
    '--yes',
    ...(key === undefined ? [] : ['--key', key, '--use-signing-config=false', '--tlog-upload=false']),
  ];
  const cosign = (command: string, ...args: string[]) =>
    run(['cosign', command, ...signer, ...args], { timeoutMs: 300_000 });
  for (const reference of references) {
    await cosign('sign', reference);
    await cosign('attest', '--type=slsaprovenance1', '--predicate', join(directory, PROVENANCE_FILE), reference);
  }
  const sums = join(directory, 'SHA256SUMS');
  await cosign('sign-blob', '--bundle', `${sums}.sigstore.json`, sums);
}
