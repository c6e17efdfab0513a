/** Closes the history once the controller has blocked writes and the log has all of them; see core/lineage/closing.ts. */
import { findWindows } from '../../core/archive/windows.ts';
import { EtcdError } from '../../ports/etcd.ts';
import type { EtcdWatchClient } from '../../ports/etcd-watch.ts';
import type { ArchiverContext } from './context.ts';

export class Closing {
  readonly #ctx: ArchiverContext;
  #finalRevision: number | undefined;
  /** Writes that are blocked from the start belong to a cluster that is resuming. */
  #hasSeenWritable = false;
  #turn = 0;

  constructor(ctx: ArchiverContext) {
    this.#ctx = ctx;
  }

  get finalRevision(): number | undefined {
    return this.#finalRevision;
  }

  async reopen(): Promise<void> {
    const { archive } = this.#ctx.catalog;
    for (const marker of await archive.listMarkers('closed')) await archive.store.remove(archive.markerKey(marker));
    this.#finalRevision = undefined;
  }

  /** @param isFollowing whether the cluster is known to have the archive's history */
  async check(isFollowing: boolean): Promise<void> {
    const { members, catalog, log } = this.#ctx;
    const client = members.clients[this.#turn++ % members.clients.length];
    const frozenAt = client && (await this.#readFrozenRevision(client));
    if (frozenAt === 'writable') {
      this.#hasSeenWritable = true;
      if (this.#finalRevision !== undefined) await this.reopen();
    } else if (frozenAt !== undefined && this.#hasSeenWritable && isFollowing && this.#finalRevision === undefined) {
      if (findWindows(catalog.summary().usable).at(-1)?.to.revision !== frozenAt) return;
      const { archive } = catalog;
      await archive.store.putBytes(archive.markerKey({ kind: 'closed', name: String(frozenAt) }), Buffer.alloc(0));
      this.#finalRevision = frozenAt;
      log('closed the history', { revision: frozenAt });
    }
  }

  /** Undefined if the member does not respond, which the watch reports. */
  async #readFrozenRevision(client: EtcdWatchClient): Promise<number | 'writable' | undefined> {
    const { members } = this.#ctx;
    const isBlocked = async (): Promise<boolean> => (await client.status()).writesBlocked === true;
    try {
      if (this.#finalRevision === undefined && !(await isBlocked())) return 'writable';
      // The linearizable read brings the member up to date, so that its status is the cluster's.
      const revision = await members.readRevision(client);
      return (await isBlocked()) ? revision : 'writable';
    } catch (error) {
      if (error instanceof EtcdError) return undefined;
      throw error;
    }
  }
}
