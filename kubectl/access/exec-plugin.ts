/** Runs a kubeconfig's exec credential plugin, such as a cloud provider's. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type ExecPlugin, KubeconfigError } from './kubeconfig.ts';

export type PluginCredentials = { readonly token?: string; readonly certificate?: string; readonly key?: string };

const text = (value: unknown): string | undefined => (typeof value === 'string' && value !== '' ? value : undefined);

/** `canPrompt` is whether there is a terminal on which the plugin may prompt. */
export const runCredentialPlugin = async (plugin: ExecPlugin, canPrompt: boolean): Promise<PluginCredentials> => {
  const { apiVersion, command, args, env, installHint, interactive, cluster } = plugin;
  const isInteractive = interactive && canPrompt;
  const info = {
    apiVersion,
    kind: 'ExecCredential',
    spec: { interactive: isInteractive, ...(cluster && { cluster }) },
  };
  const child = spawn(command, args, {
    env: { ...process.env, ...env, KUBERNETES_EXEC_INFO: JSON.stringify(info) },
    // The user sees the plugin's stderr. Its stdout contains the credentials, so it is captured.
    stdio: [isInteractive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  const chunks: Buffer[] = [];
  child.stdout?.on('data', (chunk: Buffer) => chunks.push(chunk));
  const hint = installHint === undefined ? '' : ` ${installHint}`;
  let code: unknown;
  try {
    [code] = await once(child, 'close');
  } catch (error) {
    const why = error instanceof Error && 'code' in error ? String(error.code) : 'failed to start';
    throw new KubeconfigError(`The credential plugin ${command} in your kubeconfig could not be run: ${why}.${hint}`);
  }
  if (code !== 0)
    throw new KubeconfigError(`The credential plugin ${command} in your kubeconfig exited with code ${code}.${hint}`);
  try {
    const { status } = JSON.parse(Buffer.concat(chunks).toString('utf8')) as { status?: Record<string, unknown> };
    const login = {
      token: text(status?.token),
      certificate: text(status?.clientCertificateData),
      key: text(status?.clientKeyData),
    };
    return Object.fromEntries(Object.entries(login).filter(([, value]) => value !== undefined));
  } catch {
    // The parser's error would quote the output, which contains the credentials.
    throw new KubeconfigError(`The credential plugin ${command} in your kubeconfig did not print an ExecCredential.`);
  }
};
