/** The archiver's view of what is in the store: the last listing, and its own changes since. */
import type { ArchiveObject } from '../../core/archive/layout.ts';
import type { ArchiveState } from '../../core/archive/maintenance.ts';
import { condense } from '../../core/archive/windows.ts';
import type { ArchiveStore, Listing } from '../archive/archive-store.ts';

type Partition = Pick<ArchiveState, 'usable' | 'damaged'>;

export class Catalog {
  readonly archive: ArchiveStore;
  readonly #objects = new Map<string, ArchiveObject>();
  readonly #damaged: Set<string>;
  #summary: Partition | undefined;

  constructor(archive: ArchiveStore, damaged: readonly string[] = []) {
    this.archive = archive;
    this.#damaged = new Set(damaged);
  }

  get all(): readonly ArchiveObject[] {
    return [...this.#objects.values()];
  }

  partition(): Partition {
    const { usable = [], damaged = [] } = Object.groupBy(this.#objects.values(), ({ name }) =>
      this.#damaged.has(name) ? 'damaged' : 'usable',
    );
    return { usable, damaged };
  }

  /** The same windows and size as `partition`, from far fewer objects. A busy week has hundreds of thousands. */
  summary(): Partition {
    if (this.#summary === undefined) {
      const { usable, damaged } = this.partition();
      this.#summary = { usable: condense(usable), damaged };
    }
    return this.#summary;
  }

  /** Lists the store, keeping objects that are added meanwhile. */
  async refresh(): Promise<Omit<Listing, 'objects'>> {
    const gone = new Set(this.#objects.keys());
    const { objects, ...rest } = await this.archive.list(this.#objects);
    for (const object of objects) if (!gone.delete(object.name)) this.#objects.set(object.name, object);
    for (const name of gone) this.#objects.delete(name);
    for (const name of rest.rejected) this.#damaged.add(name);
    this.#summary = undefined;
    return rest;
  }

  has({ name }: ArchiveObject): boolean {
    return this.#objects.has(name);
  }

  /** Records an upload. A pack that is written again replaces a damaged one of the same name. */
  add(object: ArchiveObject): void {
    if (this.#damaged.delete(object.name)) this.#summary = undefined;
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
    this.#objects.delete(object.name);
    this.#damaged.delete(object.name);
  }
}
