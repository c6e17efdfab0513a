/** Checks that the store still has the base snapshot that a restore starts from, and keeps the history's record there. */
import { isBase } from '../../core/archive/layout.ts';
import { findWindows } from '../../core/archive/windows.ts';
import { isFromCorruptMember } from '../../core/store/manifest.ts';
import { tryReadManifest } from '../lineage/read-snapshots.ts';
import { recordLineage } from '../lineage/record-lineage.ts';
import type { ArchiverContext } from './context.ts';

type Context = Pick<ArchiverContext, 'catalog' | 'request' | 'log'>;

/** Values have no checksum, so a member's snapshot has whatever was wrong with the member, since some unknown time. */
const rejectCorruptBases = async ({ catalog, request, log }: Context): Promise<void> => {
  const { archive } = catalog;
  const { corruptMembers } = request.cluster;
  for (const base of corruptMembers === undefined ? [] : catalog.partition().usable.filter(isBase)) {
    const manifest = await tryReadManifest(archive.store, archive.key(base));
    if (manifest instanceof Error || !isFromCorruptMember(manifest, corruptMembers)) continue;
    await archive.store.putBytes(archive.rejectionKey(base), Buffer.alloc(0));
    catalog.markDamaged(base);
    log('rejected the base snapshot of a corrupt member', { base: base.name, member: manifest.memberID });
  }
};

export const createHeartbeatTask = (ctx: Context): (() => Promise<void>) => {
  const { catalog, request, log } = ctx;
  const { archive } = catalog;
  // The record is renewed with each base snapshot, so that it is never much older than the archive.
  let recorded: { readonly base: string | undefined } | undefined;
  return async () => {
    const base = findWindows(catalog.summary().usable).at(-1)?.bases.at(-1);
    if (base !== undefined && (await archive.store.find(archive.key(base))) === undefined) {
      log('the newest base snapshot has disappeared', { base: base.name });
      recorded = undefined;
      await catalog.refresh();
    }
    if (recorded !== undefined && recorded.base === base?.name) return;
    await rejectCorruptBases(ctx);
    await recordLineage(archive.store, archive.location, request.cluster);
    recorded = { base: base?.name };
  };
};
