/** A hostile tenant's image: Node, with a script in place of etcd. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { build } from 'esbuild';
import type { Progress } from '../../../scripts/lib/progress.ts';
import { nodeRuntimeFiles } from '../../../scripts/release/image-archive.ts';
import type { Cluster } from '../../tools/cluster/cluster.ts';
import { ensureImages } from '../../tools/cluster/images.ts';
import { loadOrPushImage } from '../../tools/cluster/install.ts';
import { VERSION } from './etcd-cluster.ts';

const bundleScript = async (): Promise<string> => {
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, 'hostile-etcd.ts')],
    bundle: true,
    write: false,
    platform: 'node',
    target: 'node26',
    // Node treats a file without an extension as CommonJS.
    format: 'cjs',
    banner: { js: '#!/usr/local/bin/node' },
  });
  return outputFiles[0]?.text ?? '';
};

/** Makes the image available to the nodes, and returns its repository for `spec.image.repository`. */
export const hostileRepository = async (cluster: Cluster, progress: Progress): Promise<string> => {
  const content = await bundleScript();
  const digest = createHash('sha256').update(content).digest('hex').slice(0, 12);
  // The tag must be the etcd version, so the digest goes into the name. Nodes that already have this script need not
  // load it again.
  const name = `${cluster.local ? 'localhost' : cluster.registry}/hostile-etcd-${digest}`;
  const tag = `v${VERSION}`;
  const image = {
    name: 'hostile-etcd',
    builds: [],
    content: async () => ({
      names: [`${name}:${tag}`],
      // The controller's image has the same layer, so the nodes store it once.
      below: [{ files: await nodeRuntimeFiles(process.execPath) }],
      files: [{ path: '/usr/local/bin/etcd', content, mode: 0o755 }],
    }),
  };
  const [archive = ''] = await ensureImages([image], progress);
  await loadOrPushImage(cluster, { name, tag, archive }, progress);
  return name;
};
