/**
 * Runs a kubeconfig's exec credential plugin, such as a cloud provider's. client-node can do so too, but it hides the
 * plugin's prompts and sets no KUBERNETES_EXEC_INFO, so a login with a device code would hang.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { exportCluster, type User } from '@kubernetes/client-node/dist/config_types.js';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { KubeconfigError, type Login } from './kubeconfig.ts';

type ExecPlugin = {
  readonly apiVersion?: string;
  readonly command?: string | null;
  readonly args?: readonly string[] | null;
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null;
  readonly installHint?: string;
  readonly interactiveMode?: string;
  readonly provideClusterInfo?: boolean;
};

const toBase64 = (pem: string | undefined): string | undefined => (pem ? btoa(pem) : undefined);

/** `canPrompt` is whether there is a terminal on which the plugin may prompt. */
export const runCredentialPlugin = async (
  { cluster, user: { exec, directory = '' } }: Pick<Login, 'cluster' | 'user'>,
  canPrompt: boolean,
): Promise<Pick<User, 'token' | 'certData' | 'keyData'>> => {
  const { apiVersion, command, args, env, installHint, interactiveMode, provideClusterInfo }: ExecPlugin = exec;
  if (!command) throw new KubeconfigError('The credential plugin in your kubeconfig has no command.');
  const failure = (problem: string): KubeconfigError =>
    new KubeconfigError(`The credential plugin ${command} in your kubeconfig ${problem}. ${installHint ?? ''}`.trim());
  const interactive = canPrompt && interactiveMode !== 'Never';
  const spec = { interactive, cluster: provideClusterInfo ? exportCluster(cluster).cluster : undefined };
  const child = spawn(command.includes('/') ? resolve(directory, command) : command, args ?? [], {
    env: {
      ...process.env,
      ...Object.fromEntries((env ?? []).map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion, kind: 'ExecCredential', spec }),
    },
    // The user sees the plugin's stderr. Its stdout contains the credentials, so it is captured.
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  const [[code], output] = await Promise.all([once(child, 'close'), text(child.stdout)]).catch(
    (error: NodeJS.ErrnoException) => Promise.reject(failure(`could not be run: ${error.code}`)),
  );
  if (code !== 0) throw failure(`exited with code ${code}`);
  try {
    const { token, clientCertificateData, clientKeyData } = JSON.parse(output).status;
    return omitUndefined({ token, certData: toBase64(clientCertificateData), keyData: toBase64(clientKeyData) });
  } catch {
    // The parser's error would quote the output, which contains the credentials.
    throw failure('did not print an ExecCredential');
  }
};
