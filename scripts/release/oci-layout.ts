/** Writes a reproducible archive in the OCI layout. */
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';

export type Descriptor = { readonly mediaType: string; readonly digest: string; readonly size: number };

export class OciLayout {
  readonly #blobs = new Map<string, Buffer>();

  add(mediaType: string, content: Buffer | string): Descriptor {
    const bytes = Buffer.from(content);
    const hex = createHash('sha256').update(bytes).digest('hex');
    this.#blobs.set(`blobs/sha256/${hex}`, bytes);
    return { mediaType, digest: `sha256:${hex}`, size: bytes.length };
  }

  /** The tar of all blobs, in which `tag` names the manifest or index `top`. */
  archive(top: Descriptor, tag: string): Promise<Buffer> {
    const named = { ...top, annotations: { 'org.opencontainers.image.ref.name': tag } };
    const tar = pack();
    const entry = (name: string, content: string | Buffer): void =>
      void tar.entry({ name, mtime: new Date(0) }, content);
    entry('oci-layout', JSON.stringify({ imageLayoutVersion: '1.0.0' }));
    entry('index.json', JSON.stringify({ schemaVersion: 2, manifests: [named] }));
    // skopeo gives a directory without an entry to root, and so fails for every other user.
    for (const name of ['blobs/', 'blobs/sha256/']) tar.entry({ name, type: 'directory', mtime: new Date(0) });
    for (const [name, content] of this.#blobs) entry(name, content);
    tar.finalize();
    return buffer(tar);
  }
}
