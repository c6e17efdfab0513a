/** The archiver's view of what is in the store: the last listing, and its own changes since. */
import type { ArchiveObject, Base } from '../../core/archive/layout.ts';
import type { ArchiveState } from '../../core/archive/maintenance.ts';
import type { ArchiveStore } from '../archive/archive-store.ts';

export class Catalog {
  readonly archive: ArchiveStore;
  readonly #objects = new Map<string, ArchiveObject>();
  readonly #damaged: Set<string>;

  constructor(archive: ArchiveStore, damaged: readonly string[] = []) {
    this.archive = archive;
    this.#damaged = new Set(damaged);
  }

  get all(): readonly ArchiveObject[] {
    return [...this.#objects.values()];
  }

  partition(): Pick<ArchiveState, 'usable' | 'damaged'> {
    const { usable = [], damaged = [] } = Object.groupBy(this.#objects.values(), ({ name }) =>
      this.#damaged.has(name) ? 'damaged' : 'usable',
    );
    return { usable, damaged };
  }

  /** Lists the store, keeping objects that are added meanwhile. Returns the incomplete base snapshots. */
  async refresh(): Promise<readonly Base[]> {
    const known = [...this.#objects.keys()];
    const { objects, incomplete } = await this.archive.list();
    for (const name of known) this.#objects.delete(name);
    for (const object of objects) this.#objects.set(object.name, object);
    return incomplete;
  }

  has({ name }: ArchiveObject): boolean {
    return this.#objects.has(name);
  }

  /** Records an upload. A pack that is written again replaces a damaged one of the same name. */
  add(object: ArchiveObject): void {
    this.#damaged.delete(object.name);
    this.#objects.set(object.name, object);
  }

  markDamaged({ name }: ArchiveObject): void {
    this.#damaged.add(name);
  }

  async remove(object: ArchiveObject): Promise<void> {
    await this.archive.remove(object);
    this.#objects.delete(object.name);
    this.#damaged.delete(object.name);
  }
}
