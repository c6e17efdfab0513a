/** The files and variables that the kubelet gives to a Pod. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { type KubeAccess, podAccess } from '../../../runtime/adapters/kube/kube-access.ts';
import type { Clock } from '../../../runtime/ports/clock.ts';
import { withEnv } from '../with-env.ts';

type Pod = { readonly host: string; readonly port: number | string; readonly token: string; readonly ca: string };

/** Returns the controller's access in a Pod of the namespace `etcd-system`, and the directory of the account's files. */
export const accessInPod = async (
  t: TestContext,
  { host, port, token, ca }: Pod,
  clock?: Clock,
): Promise<{ access: KubeAccess; directory: string; root: string }> => {
  const root = await mkdtemp(join(tmpdir(), 'pod-'));
  t.after(() => rm(root, { recursive: true }));
  const directory = join(root, 'var/run/secrets/kubernetes.io/serviceaccount');
  await mkdir(directory, { recursive: true });
  const files = { token, 'ca.crt': ca, namespace: 'etcd-system\n' };
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
  const variables = { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: String(port) };
  const access = await withEnv(variables, () => podAccess(root, clock));
  t.after(() => access.close());
  return { access, directory, root };
};
