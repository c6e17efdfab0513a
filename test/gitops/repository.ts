/**
 * A local Git repository and an Argo CD Application that syncs it, so that a test can change the cluster with commits
 * alone.
 */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { KubeObject, Resource } from '../../runtime/ports/kube.ts';
import { run } from '../../scripts/lib/command.ts';
import { argocdNamespace } from '../cluster/argocd.ts';
import { eventually, notYet, type Patience } from '../e2e/eventually.ts';
import type { Place } from '../e2e/place.ts';

type Health = { readonly status?: string; readonly message?: string };

type Status = {
  readonly sync?: { readonly status: string; readonly revision?: string };
  readonly health?: Health;
  readonly resources?: readonly { readonly health?: Health }[];
  readonly conditions?: readonly { readonly type: string; readonly message: string }[];
  readonly operationState?: {
    readonly phase: string;
    readonly message?: string;
    readonly finishedAt?: string;
    readonly syncResult?: {
      readonly revision?: string;
      readonly resources?: readonly { readonly message?: string }[];
    };
  };
};

type Application = KubeObject & { readonly spec: object; readonly status?: Status };

const applications: Resource<Application> = {
  group: 'argoproj.io',
  version: 'v1alpha1',
  plural: 'applications',
  kind: 'Application',
  namespaced: true,
};

/** The state of the Application as reported by Argo CD. */
export type Seen = {
  /** The commit with which Argo CD last compared the cluster. */
  readonly commit: string | undefined;
  readonly sync: string | undefined;
  readonly health: string | undefined;
  /** The health messages of the resources whose status equals that of the Application. */
  readonly message: string;
};

export type Repository = {
  /**
   * Writes the files and pushes them as one commit, removing those whose content is undefined. Returns the commit ID.
   */
  commit(files: Readonly<Record<string, string | undefined>>, message: string): Promise<string>;
  /** Reverts the last commit and returns the ID of the revert commit. */
  revert(): Promise<string>;
  observed(): Promise<Seen>;
  /** Waits until Argo CD reports that it has synced this commit. */
  synced(commit: string, patience?: Patience): Promise<Seen>;
  /** Waits until Argo CD reports that it failed to sync this commit, and returns its messages. */
  refused(commit: string, patience?: Patience): Promise<string>;
  /** Deletes the repository and the Application, but not the objects in the cluster. */
  remove(): Promise<void>;
};

/** Creates an empty repository and an Application with this name that syncs it to the test namespace. */
export const openRepository = async (place: Place, name: string): Promise<Repository> => {
  const files = await gitFolder(name);
  // An Application with this name may be left over from an interrupted run.
  const options = { fieldManager: 'test', force: true };
  await place.kube.apply(applications, applicationOf(name, files.url, place.namespace), options);

  const ref = { resource: applications, namespace: argocdNamespace, name };
  const read = async (): Promise<Status> => (await place.kube.get(ref))?.status ?? {};
  /** Without a refresh, Argo CD would notice the commit only at its next poll. */
  const refresh = async (commit: string): Promise<string> => {
    await place.kube.mergePatch(ref, { metadata: { annotations: { 'argocd.argoproj.io/refresh': 'normal' } } });
    return commit;
  };
  return {
    commit: async (changed, message) => refresh(await files.commit(changed, message)),
    revert: async () => refresh(await files.revert()),
    observed: async () => seenIn(await read()),
    synced: (commit, patience) =>
      eventually(`Argo CD has applied commit ${commit}`, async () => syncedTo(commit, await read()), patience),
    refused: (commit, patience) =>
      eventually(`Argo CD could not apply commit ${commit}`, async () => refusedAt(commit, await read()), patience),
    remove: async () => {
      await place.kube.delete(ref);
      await files.remove();
    },
  };
};

type GitFolder = Pick<Repository, 'commit' | 'revert' | 'remove'> & { readonly url: string };

/** Creates a bare repository and a working copy of its `main` branch. */
const gitFolder = async (name: string): Promise<GitFolder> => {
  const folder = await mkdtemp(join(tmpdir(), `${name}-`));
  const [bare, work] = [join(folder, 'repository.git'), join(folder, 'work')];
  const push = async (): Promise<string> => {
    await git(work, 'push', '--quiet', 'origin', 'main');
    return (await git(work, 'rev-parse', 'HEAD')).trim();
  };
  await git(folder, 'init', '--quiet', '--bare', '--initial-branch=main', bare);
  await git(folder, 'clone', '--quiet', bare, work);
  // Argo CD finds no branch in an empty repository.
  await git(work, 'commit', '--quiet', '--allow-empty', '--message=Initial commit');
  await push();
  return {
    url: `file://${bare}`,
    commit: async (files, message) => {
      for (const [path, text] of Object.entries(files)) await write(join(work, path), text);
      await git(work, 'add', '--all');
      await git(work, 'commit', '--quiet', `--message=${message}`);
      return push();
    },
    revert: async () => {
      await git(work, 'revert', '--no-edit', 'HEAD');
      return push();
    },
    remove: () => rm(folder, { recursive: true, force: true }),
  };
};

// Ignore the user's Git configuration, which may require signed commits.
const git = (folder: string, ...args: readonly string[]): Promise<string> =>
  run(['git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args], {
    cwd: folder,
    env: { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' },
  });

const write = async (path: string, text: string | undefined): Promise<void> => {
  if (text === undefined) return rm(path);
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, text);
};

const applicationOf = (name: string, repoURL: string, namespace: string): Application => ({
  apiVersion: 'argoproj.io/v1alpha1',
  kind: 'Application',
  metadata: { name, namespace: argocdNamespace },
  spec: {
    project: 'default',
    source: { repoURL, targetRevision: 'main', path: '.', directory: { recurse: true } },
    destination: { server: 'https://kubernetes.default.svc', namespace },
    syncPolicy: {
      // Without allowEmpty, Argo CD does not apply a commit that removes the last object.
      automated: { prune: true, selfHeal: true, allowEmpty: true },
      // By default, Argo CD retries a failed sync for five minutes and applies no newer commit in the meantime.
      retry: { limit: 5, refresh: true, backoff: { duration: '2s', maxDuration: '5s' } },
    },
  },
});

const seenIn = ({ sync, health, resources = [] }: Status): Seen => ({
  commit: sync?.revision,
  sync: sync?.status,
  health: health?.status,
  message: resources
    .flatMap((object) => (object.health?.status === health?.status ? (object.health?.message ?? []) : []))
    .join('; '),
});

const syncedTo = (commit: string, status: Status): Seen => {
  const observed = seenIn(status);
  return observed.commit === commit && observed.sync === 'Synced' ? observed : notYet(told(status));
};

const refusedAt = (commit: string, status: Status): string => {
  const { phase, finishedAt, syncResult } = status.operationState ?? {};
  // The phase stays Running after a failed attempt, until the last retry has failed.
  const failed = finishedAt !== undefined && phase !== 'Succeeded' && syncResult?.revision === commit;
  return failed ? told(status) : notYet(told(status));
};

/** Formats everything that Argo CD reports about a sync. */
const told = ({ sync, health, conditions = [], operationState }: Status): string =>
  [
    `${sync?.status} at ${sync?.revision}, ${health?.status}`,
    ...conditions.map(({ type, message }) => `${type}: ${message}`),
    `${operationState?.phase}: ${operationState?.message}`,
    ...(operationState?.syncResult?.resources ?? []).map(({ message }) => message),
  ].join('\n');
