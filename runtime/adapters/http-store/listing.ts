/**
 * Lists a bucket completely, or fails. A listing is the archive's index and the newest objects sort last, so a short
 * one would restore older data without any sign of it.
 */
import type { StoredObject } from '../../ports/snapshot-store.ts';
import { incompleteListing } from './errors.ts';

/** A page may be empty although others follow. */
export type Page = { readonly objects: readonly StoredObject[]; readonly next: string | undefined };

/** @param requestPage returns undefined for a response that is not a whole page */
export async function* listPages(
  action: string,
  requestPage: (token: string | undefined) => Promise<Page | undefined>,
): AsyncGenerator<StoredObject, void, undefined> {
  const tokens = new Set<string>();
  for (let token: string | undefined; ;) {
    const page: Page | undefined = await requestPage(token);
    if (page === undefined) throw incompleteListing(action, 'the response is not a list of objects');
    token = page.next;
    if (token !== undefined && tokens.has(token)) throw incompleteListing(action, 'the store repeats a page');
    yield* page.objects;
    if (token === undefined) return;
    tokens.add(token);
  }
}
