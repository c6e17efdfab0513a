/** Takes the archive's base snapshots. They are ordinary snapshots with a manifest, so they can be restored alone. */

import { hash, randomUUID } from 'node:crypto';
import { compareVersions, minorOf } from '../../../api/upgrade-path.ts';
import { baseName, parseObjectPath } from '../../core/archive/layout.ts';
import { type BaseCause, findBaseCause } from '../../core/archive/maintenance.ts';
import { findHead } from '../../core/archive/windows.ts';
import type { EtcdEndpoint, EtcdMemberStatus } from '../../ports/etcd.ts';
import type { EtcdWatchClient } from '../../ports/etcd-watch.ts';
import { assertTested } from '../archive/etcd-schema.ts';
import { storeSnapshot } from '../snapshot/take-snapshot.ts';
import type { ArchiverContext } from './context.ts';
import { firstSuccess } from './members.ts';
import { abortIfBlocked, SourceBlocked } from './yield-to-clients.ts';

const STATE_INTERVAL_MS = 10_000;

type Responder = { readonly client: EtcdWatchClient; readonly status: EtcdMemberStatus };

/** The members that have applied everything in the log, which a linearizable read waits for. Throws if there is none. */
const findUpToDate = async ({ members }: ArchiverContext): Promise<readonly [Responder, ...Responder[]]> => {
  const attempts = members.clients.map(async (client) => {
    await members.readRevision(client);
    return { client, status: await client.status() };
  });
  const first = await firstSuccess(attempts);
  const all = (await Promise.allSettled(attempts)).flatMap((attempt) =>
    attempt.status === 'fulfilled' ? [attempt.value] : [],
  );
  return [first, ...all.filter((member) => member !== first)];
};

/** Returns a function that computes the `state` of a base snapshot that is taken next. */
const createStateReader = (ctx: ArchiverContext): (() => Promise<string>) => {
  let auth = { enabled: false, revision: 0n };
  let checkedIndex = -1n;
  return async () => {
    const responders = await findUpToDate(ctx);
    const [{ client, status }] = responders;
    // AuthStatus appends one entry to the Raft log. If no other has been appended, the users cannot have changed, and
    // an idle cluster stays idle.
    if (status.raftIndex > checkedIndex) {
      auth = await client.authState();
      checkedIndex = status.raftIndex + 1n;
    }
    // The newest version changes only once in a rollout, and in a downgrade only when no member runs it any more.
    const version =
      responders
        .map((member) => member.status.version)
        .toSorted(compareVersions)
        .at(-1) ?? status.version;
    assertTested(version);
    const { clusterID, keys } = ctx.catalog.archive;
    const parts = [clusterID, auth.enabled, auth.revision, minorOf(version), keys?.current.id];
    return hash('sha256', parts.join(' ')).slice(0, 16);
  };
};

const takeBase = async (ctx: ArchiverContext, state: string, cause: BaseCause, aborts: number): Promise<void> => {
  const { catalog, members, clock } = ctx;
  const transfer = new AbortController();
  const signal = AbortSignal.any([ctx.signal, transfer.signal]);
  const { archive } = catalog;
  const head = findHead(catalog.all) ?? 0;
  const responders = await findUpToDate(ctx);
  const sources = responders.map(({ client: { url } }) => ({ member: url, url }));
  // Separate connections, so that the transfer delays no mark and a failed mark does not end the transfer.
  const clients = new Map<string, EtcdWatchClient>();
  const at = ({ url }: EtcdEndpoint): EtcdWatchClient => {
    const client = clients.get(url) ?? members.connect(url);
    clients.set(url, client);
    return client;
  };
  try {
    const { key, uri, manifest } = await storeSnapshot(
      { snapshot: { name: 'archive-base', uid: randomUUID() }, cluster: ctx.request.cluster, members: sources },
      {
        store: archive.store,
        etcd: { at },
        endpoint: (url) => members.endpoint(url),
        now: () => new Date(clock.now()),
        key: archive.keys?.current,
        signal,
      },
      ({ revision, memberId }) => {
        // Only a member's own address is certain to reach it, and those follow the Service's.
        const source = members.clients.findLast((candidate) =>
          responders.some(({ client, status }) => client === candidate && status.memberId === memberId),
        );
        if (source !== undefined) void abortIfBlocked(source, clock, transfer, aborts);
        if (revision < head) throw new Error(`the member is at revision ${revision}, but the archive is at ${head}`);
        return archive.key({ kind: 'base', name: baseName({ revision: Number(revision), time: clock.now(), state }) });
      },
    );
    const base = parseObjectPath(key.slice(archive.prefix.length), Number(manifest.sizeBytes));
    if (base !== undefined) {
      if (manifest.encryption !== undefined) archive.keyIDs.set(base.name, manifest.encryption.keyID);
      catalog.add(base);
    }
    ctx.log('stored a base snapshot', { uri, cause });
  } catch (error) {
    throw transfer.signal.aborted ? transfer.signal.reason : error;
  } finally {
    transfer.abort();
    for (const client of clients.values()) client.close();
  }
};

export type BaseTask = { takeIfDue(): Promise<void>; isTaking: boolean };

export const createBaseTask = (ctx: ArchiverContext): BaseTask => {
  const { catalog, clock, request } = ctx;
  const readState = createStateReader(ctx);
  let state = '';
  let readAt = Number.NEGATIVE_INFINITY;
  let aborts = 0;
  const takeIfDue = async (): Promise<void> => {
    if (clock.elapsed() - readAt >= STATE_INTERVAL_MS) {
      state = await readState();
      readAt = clock.elapsed();
    }
    const { usable, locked, damaged } = catalog.summary();
    const stored = { usable, damaged: [...damaged, ...locked] };
    const cause = findBaseCause({ ...stored, now: clock.now(), keepForMs: request.keepForMs }, state);
    if (cause === undefined) return;
    state = await readState();
    task.isTaking = true;
    try {
      await takeBase(ctx, state, cause, aborts);
      aborts = 0;
    } catch (error) {
      if (error instanceof SourceBlocked) aborts += 1;
      throw error;
    } finally {
      task.isTaking = false;
    }
  };
  const task = { takeIfDue, isTaking: false };
  return task;
};
