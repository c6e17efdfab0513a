/** Joins images for several kinds of processors into one, in the OCI layout, which skopeo, crane and containerd read. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { extract, pack } from 'tar-stream';

export type ImageIndex = {
  readonly archive: Buffer;
  /** The digest by which a registry knows the image after a push. */
  readonly digest: string;
};

type Descriptor = { readonly mediaType: string; readonly digest: string; readonly size: number };
type Config = {
  readonly architecture: string;
  readonly os: string;
  readonly config: { readonly Labels?: Readonly<Record<string, string>> };
};

const media = (kind: string): string => `application/vnd.oci.image.${kind}`;

/** Crossplane's CLI marks the layer with the metadata by a label. Crossplane wants to find the mark in the manifest. */
const MARK = 'io.crossplane.xpkg';

/**
 * @param archives docker-archive tars or Crossplane packages, one for each kind of processor
 * @param tag stands beside the image in the archive
 */
export async function imageIndex(archives: readonly string[], tag: string): Promise<ImageIndex> {
  const blobs = new Map<string, Buffer>();
  const add = (mediaType: string, content: Buffer | string): Descriptor => {
    const bytes = Buffer.from(content);
    const hex = createHash('sha256').update(bytes).digest('hex');
    blobs.set(`blobs/sha256/${hex}`, bytes);
    return { mediaType, digest: `sha256:${hex}`, size: bytes.length };
  };
  const addImage = async (archive: string) => {
    const files = await filesOf(archive);
    const file = (name: string): Buffer => {
      const content = files.get(name);
      if (content === undefined) throw new Error(`${archive} has no ${name}`);
      return content;
    };
    const [image] = JSON.parse(file('manifest.json').toString()) as { Config: string; Layers: string[] }[];
    if (image === undefined) throw new Error(`${archive} has no image`);
    const { architecture, os, config } = JSON.parse(file(image.Config).toString()) as Config;
    const layers = image.Layers.map((name) => {
      const layer = add(media('layer.v1.tar+gzip'), name.endsWith('.gz') ? file(name) : gzipSync(file(name)));
      const mark = config.Labels?.[`${MARK}:${layer.digest}`];
      return mark === undefined ? layer : { ...layer, annotations: { [MARK]: mark } };
    });
    const manifest = {
      schemaVersion: 2,
      mediaType: media('manifest.v1+json'),
      config: add(media('config.v1+json'), file(image.Config)),
      layers,
    };
    const added = add(manifest.mediaType, JSON.stringify(manifest));
    // A Configuration has no program, so it fits every processor.
    return architecture === '' ? added : { ...added, platform: { architecture, os } };
  };
  const manifests = [];
  for (const archive of archives) manifests.push(await addImage(archive));
  const index = { schemaVersion: 2, mediaType: media('index.v1+json'), manifests };
  const all = add(index.mediaType, JSON.stringify(index));
  const named = { ...all, annotations: { 'org.opencontainers.image.ref.name': tag } };
  const tar = pack();
  const entry = (name: string, content: string | Buffer): void => void tar.entry({ name, mtime: new Date(0) }, content);
  entry('oci-layout', JSON.stringify({ imageLayoutVersion: '1.0.0' }));
  entry('index.json', JSON.stringify({ schemaVersion: 2, manifests: [named] }));
  for (const [name, content] of blobs) entry(name, content);
  tar.finalize();
  return { archive: await buffer(tar), digest: all.digest };
}

async function filesOf(archive: string): Promise<Map<string, Buffer>> {
  const files = new Map<string, Buffer>();
  for await (const entry of createReadStream(archive).pipe(extract())) {
    files.set(entry.header.name, await buffer(entry));
  }
  return files;
}
