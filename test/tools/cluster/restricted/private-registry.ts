/** A registry that requires a login, with copies of images that the nodes have. */
import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../../scripts/lib/command.ts';
import { eventually } from '../../../e2e/support/eventually.ts';
import { serveRegistry } from '../addons.ts';
import { configDirectory, containerdSocket } from '../layout.ts';
import { allowPlainHttp } from '../node.ts';
import { mirrored, privateRegistry } from './settings.ts';

const login = 'puller:pull-secret';
/** The same login. The registry accepts only bcrypt, which Node.js cannot compute. */
const htpasswd = 'puller:$2y$04$etcdoperatortestclustu3dWR3gs1izcYDqGTuQVE3nB1GodM6Ky\n';
const auth = Buffer.from(login).toString('base64');

/** The content of a pull Secret for the registry. */
export const dockerConfig = JSON.stringify({ auths: { [privateRegistry]: { auth } } });

const MANIFEST_TYPE = 'application/vnd.docker.distribution.manifest.v2+json';

export async function startPrivateRegistry(images: readonly string[]): Promise<void> {
  const path = join(configDirectory, 'private-registry.htpasswd');
  await writeFile(path, htpasswd);
  await allowPlainHttp(privateRegistry);
  await serveRegistry('private-registry', privateRegistry, { auth: { htpasswd: { realm: 'private', path } } });
  await eventually('the private registry accepts the login', () => request('/v2/'), { everyMs: 50 });
  await Promise.all(images.map(mirror));
}

async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(new URL(path, `http://${privateRegistry}`), {
    ...init,
    headers: { authorization: `Basic ${auth}`, accept: MANIFEST_TYPE, ...init.headers },
  });
  if (!response.ok) throw new Error(`${init.method ?? 'GET'} ${path}: ${response.status} ${await response.text()}`);
  return response;
}

/**
 * Copies an image from a node, and adds a label so that the copy has its own image ID. Once a kubelet (1.35 or later)
 * has pulled an ID with credentials, it requires them for that ID under any name, which would break all later tests.
 */
async function mirror(image: string): Promise<void> {
  const target = mirrored(image);
  const ctr = ['ctr', '-a', containerdSocket('n1'), '-n', 'k8s.io'];
  await run([...ctr, 'images', 'push', '--plain-http', '--user', login, target, image]);

  const [name, tag] = target.slice(privateRegistry.length + 1).split(':');
  const manifestPath = `/v2/${name}/manifests/${tag}`;
  const manifest = (await (await request(manifestPath)).json()) as { mediaType: string; config: { digest: string } };
  const original = (await (await request(`/v2/${name}/blobs/${manifest.config.digest}`)).json()) as { config?: object };
  const body = Buffer.from(JSON.stringify({ ...original, config: { ...original.config, Labels: { mirror: image } } }));
  const digest = `sha256:${createHash('sha256').update(body).digest('hex')}`;
  const upload = await request(`/v2/${name}/blobs/uploads/`, { method: 'POST' });
  await request(`${upload.headers.get('location')}&digest=${digest}`, { method: 'PUT', body });
  await request(manifestPath, {
    method: 'PUT',
    headers: { 'content-type': manifest.mediaType },
    body: JSON.stringify({ ...manifest, config: { ...manifest.config, digest, size: body.length } }),
  });
}
