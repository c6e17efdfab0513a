import assert from 'node:assert/strict';
import { basename, dirname } from 'node:path';
import { it } from 'node:test';
import { runCredentialPlugin } from './exec-plugin.ts';

const run = (script: string, command = `./${basename(process.execPath)}`): ReturnType<typeof runCredentialPlugin> => {
  const exec = {
    command,
    args: ['-e', script],
    env: [{ name: 'WHO', value: 'me' }],
    installHint: 'Install it by x.',
    provideClusterInfo: true,
  };
  const cluster = { name: 'x', server: 'https://api', skipTLSVerify: false };
  return runCredentialPlugin({ cluster, user: { name: 'x', exec, directory: dirname(process.execPath) } }, false);
};

it('a credential plugin next to the kubeconfig is told the cluster and whether it may prompt', async () => {
  const script = `const { spec } = JSON.parse(process.env.KUBERNETES_EXEC_INFO);
    const token = [process.env.WHO, spec.interactive, spec.cluster.server].join();
    console.log(JSON.stringify({ status: { token, clientCertificateData: 'C', clientKeyData: 'K' } }))`;
  assert.deepEqual(await run(script), { token: 'me,false,https://api', certData: btoa('C'), keyData: btoa('K') });
});

it('a credential plugin is named on failure, with its install hint and without its output', async () => {
  await assert.rejects(run('process.exit(3)'), /exited with code 3\. Install it by x\.$/);
  await assert.rejects(run('console.log("geheim")'), /config did not print an ExecCredential\. Install it by x\.$/);
  await assert.rejects(run('', '/nix/login'), /\/nix\/login in your kubeconfig could not be run: ENOENT\. Install/);
});
