/** The archiver's view of what is in the store: the last listing, and its own changes since. */
import type { ArchiveObject } from '../../core/archive/layout.ts';
import type { ArchiveState } from '../../core/archive/maintenance.ts';
import { condense } from '../../core/archive/windows.ts';
import type { ArchiveStore, Listing } from '../archive/archive-store.ts';
import { findMissingKey, readKeyIDs } from '../archive/object-keys.ts';

type Partition = Pick<ArchiveState, 'usable' | 'damaged'>;

type Summary = Partition & {
  /** Objects whose encryption key is not in the Secret. */
  readonly locked: readonly ArchiveObject[];
};

export class Catalog {
  readonly archive: ArchiveStore;
  readonly #objects = new Map<string, ArchiveObject>();
  readonly #damaged: Set<string>;
  #summary: Summary | undefined;
  /** The IDs of the keys that a restore would find in the Secret. Undefined without encryption. */
  #availableKeys: readonly string[] | undefined;

  constructor(archive: ArchiveStore, damaged: readonly string[] = []) {
    this.archive = archive;
    this.#damaged = new Set(damaged);
  }

  get all(): readonly ArchiveObject[] {
    return [...this.#objects.values()];
  }

  /** Objects whose key is missing count as usable here, so that they are kept in case the key is put back. */
  partition(): Partition {
    const { usable = [], damaged = [] } = Object.groupBy(this.#objects.values(), ({ name }) =>
      this.#damaged.has(name) ? 'damaged' : 'usable',
    );
    return { usable, damaged };
  }

  /** What can be restored now, in far fewer objects. A busy week has hundreds of thousands. */
  summary(): Summary {
    if (this.#summary === undefined) {
      const { usable, damaged } = this.partition();
      const { open = [], locked = [] } = Object.groupBy(usable, (object) =>
        this.isLocked(object) ? 'locked' : 'open',
      );
      this.#summary = { usable: condense(open), locked: condense(locked), damaged };
    }
    return this.#summary;
  }

  /** Whether what is stored now could be restored. */
  get hasUsableKeys(): boolean {
    return this.#availableKeys?.length !== 0;
  }

  isLocked(object: ArchiveObject): boolean {
    return this.#availableKeys !== undefined && findMissingKey(this.archive, object, this.#availableKeys) !== undefined;
  }

  /** The IDs of the keys that the objects need, by whether the Secret has them. */
  describeKeys(): { readonly keyIDs?: readonly string[]; readonly missingKeyIDs?: readonly string[] } {
    const needed = [...new Set(this.archive.keyIDs.values())].filter((id) => id !== undefined).toSorted();
    return Object.groupBy(needed, (id) => (this.#availableKeys?.includes(id) ? 'keyIDs' : 'missingKeyIDs'));
  }

  setAvailableKeys(ids: readonly string[] | undefined): void {
    if (ids?.join() !== this.#availableKeys?.join()) this.#summary = undefined;
    this.#availableKeys = ids;
  }

  /** Reads the headers of objects that another process has stored. */
  async identifyKeys(signal: AbortSignal): Promise<void> {
    const { keyIDs } = this.archive;
    const objects = this.#availableKeys === undefined ? [] : this.all.filter(({ name }) => !keyIDs.has(name));
    if (objects.length === 0) return;
    try {
      await readKeyIDs(this.archive, objects, signal);
    } finally {
      for (const object of objects) if (!this.has(object)) keyIDs.delete(object.name);
      this.#summary = undefined;
    }
  }

  /** Lists the store, keeping objects that are added meanwhile. */
  async refresh(): Promise<Omit<Listing, 'objects'>> {
    const gone = new Set(this.#objects.keys());
    const { objects, ...rest } = await this.archive.list(this.#objects);
    for (const object of objects) if (!gone.delete(object.name)) this.#objects.set(object.name, object);
    for (const name of gone) this.#forget(name);
    for (const name of rest.rejected) this.#damaged.add(name);
    this.#summary = undefined;
    return rest;
  }

  has({ name }: ArchiveObject): boolean {
    return this.#objects.has(name);
  }

  /** Records an upload. A pack that is written again replaces a damaged one of the same name. */
  add(object: ArchiveObject): void {
    if (this.#damaged.delete(object.name) || this.isLocked(object)) this.#summary = undefined;
    this.#summary &&= { ...this.#summary, usable: condense([...this.#summary.usable, object]) };
    this.#objects.set(object.name, object);
  }

  markDamaged({ name }: ArchiveObject): void {
    this.#summary = undefined;
    this.#damaged.add(name);
  }

  async remove(object: ArchiveObject): Promise<void> {
    await this.archive.remove(object);
    this.#summary = undefined;
    this.#forget(object.name);
    this.#damaged.delete(object.name);
  }

  #forget(name: string): void {
    this.#objects.delete(name);
    this.archive.keyIDs.delete(name);
  }
}
