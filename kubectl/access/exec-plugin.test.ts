import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runCredentialPlugin } from './exec-plugin.ts';
import type { ExecPlugin } from './kubeconfig.ts';

const plugin = (script: string): ExecPlugin => ({
  apiVersion: 'client.authentication.k8s.io/v1',
  command: process.execPath,
  args: ['-e', script],
  env: { WHO: 'me' },
  installHint: 'Install it by x.',
  interactive: true,
  directory: '/',
});

describe('a credential plugin', () => {
  it('is informed whether it may prompt, and its token is used', async () => {
    const script = `const { apiVersion, kind, spec } = JSON.parse(process.env.KUBERNETES_EXEC_INFO);
      console.log(JSON.stringify({ apiVersion, kind, status: { token: process.env.WHO + '/' + spec.interactive } }))`;
    assert.deepEqual(await runCredentialPlugin(plugin(script), false), { token: 'me/false' });
  });

  it('is named on failure, with its install hint and without its output', async () => {
    const cases: readonly [ExecPlugin, RegExp][] = [
      [plugin('process.exit(3)'), /exited with code 3\. Install it by x\.$/],
      [plugin('console.log("geheim")'), /did not print an ExecCredential\.$/],
      [
        { ...plugin(''), command: '/nix/login' },
        /\/nix\/login in your kubeconfig could not be run: ENOENT\. Install it by x\.$/,
      ],
    ];
    for (const [plugin, expected] of cases) {
      await assert.rejects(
        runCredentialPlugin(plugin, false),
        (error: Error) => expected.test(error.message) && !/geheim/.test(error.message),
      );
    }
  });
});
