/**
 * Combines per-architecture images into a multi-platform image in the OCI layout, which skopeo, crane and containerd
 * read.
 */
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { extract } from 'tar-stream';
import { OciLayout } from './oci-layout.ts';

export type ImageIndex = {
  readonly archive: Buffer;
  /** The image's digest in a registry. */
  readonly digest: string;
};

type Config = {
  readonly architecture: string;
  readonly os: string;
  readonly config: { readonly Labels?: Readonly<Record<string, string>> };
};

const media = (kind: string): string => `application/vnd.oci.image.${kind}`;

/**
 * Crossplane's CLI identifies the metadata layer with a label, but Crossplane expects an annotation in the manifest.
 */
const XPKG_ANNOTATION = 'io.crossplane.xpkg';

/**
 * @param archives docker-archive tars or Crossplane packages, one per architecture
 * @param tag the image's tag in the archive
 */
export async function imageIndex(archives: readonly string[], tag: string): Promise<ImageIndex> {
  const layout = new OciLayout();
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
      const layer = layout.add(media('layer.v1.tar+gzip'), name.endsWith('.gz') ? file(name) : gzipSync(file(name)));
      const mark = config.Labels?.[`${XPKG_ANNOTATION}:${layer.digest}`];
      return mark === undefined ? layer : { ...layer, annotations: { [XPKG_ANNOTATION]: mark } };
    });
    const manifest = {
      schemaVersion: 2,
      mediaType: media('manifest.v1+json'),
      config: layout.add(media('config.v1+json'), file(image.Config)),
      layers,
    };
    const added = layout.add(manifest.mediaType, JSON.stringify(manifest));
    // A Configuration contains no binary, so it is valid for every architecture.
    return architecture === '' ? added : { ...added, platform: { architecture, os } };
  };
  const manifests = [];
  for (const archive of archives) manifests.push(await addImage(archive));
  const index = { schemaVersion: 2, mediaType: media('index.v1+json'), manifests };
  const all = layout.add(index.mediaType, JSON.stringify(index));
  return { archive: await layout.archive(all, tag), digest: all.digest };
}

async function filesOf(archive: string): Promise<Map<string, Buffer>> {
  const files = new Map<string, Buffer>();
  for await (const entry of createReadStream(archive).pipe(extract())) {
    files.set(entry.header.name, await buffer(entry));
  }
  return files;
}
