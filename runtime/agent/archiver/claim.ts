/**
 * Lets only one EtcdCluster write to a history at a time. A copy of the volumes has the same cluster ID, and a log of
 * both would fold into data that never existed. It needs no conditional write: an archiver stores its marker first and
 * then looks for others, so of two that start together at least one sees the other. An empty marker claims nothing.
 */
import { type Marker, SILENCE_MS } from '../../core/archive/layout.ts';
import type { Clock } from '../../ports/clock.ts';
import type { ArchiveStore } from '../archive/archive-store.ts';

export const RENEW_MS = 30_000;
/** Less than {@link SILENCE_MS}, so that an upload has ended before another archiver takes over. */
const VALID_MS = 55_000;

class ArchiveInUse extends Error {
  override readonly name = 'ArchiveInUse';
}

export class Claim {
  readonly #archive: ArchiveStore;
  readonly #uid: string;
  readonly #clock: Clock;
  readonly #lost = new AbortController();
  #renewedAt = Number.NEGATIVE_INFINITY;
  /** The expired claims of others when this one was acquired. */
  #former: readonly Marker[] = [];

  /** @param uid the EtcdCluster's, whose archivers may overlap while one replaces the other */
  constructor(archive: ArchiveStore, uid: string, clock: Clock) {
    this.#archive = archive;
    this.#uid = uid;
    this.#clock = clock;
  }

  /** Aborted if another EtcdCluster took over while the store was unreachable. What is buffered must not be stored. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  get isValid(): boolean {
    return !this.lost.aborted && this.#clock.elapsed() - this.#renewedAt < VALID_MS;
  }

  /** Throws while another EtcdCluster holds the history. */
  async acquire(): Promise<void> {
    // Looking with an empty marker first keeps a waiting archiver from ever appearing as a writer.
    if (this.#others(await this.#archive.listMarkers('writers')).length > 0) await this.#tryWith(false);
    await this.#tryWith(true);
  }

  /** Must precede each upload. */
  async ensure(): Promise<void> {
    if (!this.isValid) await this.renew();
  }

  async renew(): Promise<void> {
    this.lost.throwIfAborted();
    const startedAt = this.#clock.elapsed();
    await this.#store(true);
    if (!this.isValid) {
      const isNew = ({ name, modified }: Marker): boolean =>
        !this.#former.some((marker) => marker.name === name && marker.modified === modified);
      const rival = this.#others(await this.#archive.listMarkers('writers')).find(isNew);
      if (rival !== undefined) {
        this.#lost.abort(this.#inUseBy(rival));
        await this.#store(false);
        this.lost.throwIfAborted();
      }
    }
    this.#renewedAt = startedAt;
  }

  async #tryWith(isClaiming: boolean): Promise<void> {
    const startedAt = this.#clock.elapsed();
    await this.#store(isClaiming);
    const markers = await this.#archive.listMarkers('writers');
    const now = markers.find(({ name }) => name === this.#uid)?.modified;
    if (now === undefined)
      throw new Error(`the store does not list the marker that was just stored in ${this.#archive.uri}`);
    const others = this.#others(markers);
    const closed = others.length === 0 ? [] : await this.#archive.listMarkers('closed');
    const rival = others.find(
      ({ modified }) => now - modified < SILENCE_MS && !closed.some((marker) => marker.modified >= modified),
    );
    if (rival !== undefined) {
      if (isClaiming) await this.#store(false);
      throw this.#inUseBy(rival);
    }
    this.#former = others;
    if (isClaiming) this.#renewedAt = startedAt;
  }

  #others(markers: readonly Marker[]): readonly Marker[] {
    return markers.filter(({ name, isEmpty }) => name !== this.#uid && !isEmpty);
  }

  #store(isClaiming: boolean): Promise<void> {
    const key = this.#archive.markerKey({ kind: 'writers', name: this.#uid });
    return this.#archive.store.putBytes(key, Buffer.from(isClaiming ? 'writing\n' : ''));
  }

  #inUseBy({ name }: Marker): ArchiveInUse {
    return new ArchiveInUse(
      `the EtcdCluster with UID ${name} has the same cluster ID and is writing to ${this.#archive.uri}`,
    );
  }
}
