/**
 * A local Git repository and an Argo CD Application that syncs it, so that a test can change the cluster with commits
 * alone.
 */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { KubeObject, Resource } from '../../../runtime/ports/kube.ts';
import { run } from '../../../scripts/lib/command.ts';
import { eventually, notYet, type WaitOptions } from '../../e2e/support/eventually.ts';
import type { TestNamespace } from '../../e2e/support/namespace.ts';
import { argocdNamespace } from '../../tools/cluster/argocd.ts';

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
export type ApplicationState = {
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
  observed(): Promise<ApplicationState>;
  /** Waits until Argo CD reports that it has synced this commit. */
  synced(commit: string, waitOptions?: WaitOptions): Promise<ApplicationState>;
  /** Waits until Argo CD reports that it failed to sync this commit, and returns its messages. */
  syncFailed(commit: string, waitOptions?: WaitOptions): Promise<string>;
  /** Creates the Application again, in a Kubernetes cluster that was rebuilt. */
  register(rebuilt: TestNamespace): Promise<void>;
  /** Deletes the repository and the Application, but not the objects in the cluster. */
  remove(): Promise<void>;
};

/** Creates an empty repository and an Application with this name that syncs it to the test namespace. */
export const openRepository = async (first: TestNamespace, name: string): Promise<Repository> => {
  let ns = first;
  const files = await createGitRepository(name);
  const register = async (current: TestNamespace): Promise<void> => {
    ns = current;
    // An Application with this name may be left over from an interrupted run.
    const options = { fieldManager: 'test', force: true };
    await ns.kube.apply(applications, buildApplication(name, files.url, ns.namespace), options);
  };
  await register(first);

  const ref = { resource: applications, namespace: argocdNamespace, name };
  const read = async (): Promise<Status> => (await ns.kube.get(ref))?.status ?? {};
  /** Without a refresh, Argo CD would notice the commit only at its next poll. */
  const refresh = async (commit: string): Promise<string> => {
    await ns.kube.mergePatch(ref, { metadata: { annotations: { 'argocd.argoproj.io/refresh': 'normal' } } });
    return commit;
  };
  return {
    register,
    commit: async (changed, message) => refresh(await files.commit(changed, message)),
    revert: async () => refresh(await files.revert()),
    observed: async () => toApplicationState(await read()),
    synced: (commit, waitOptions) =>
      eventually(`Argo CD has applied commit ${commit}`, async () => requireSynced(commit, await read()), waitOptions),
    syncFailed: (commit, waitOptions) =>
      eventually(
        `Argo CD could not apply commit ${commit}`,
        async () => requireSyncFailure(commit, await read()),
        waitOptions,
      ),
    remove: async () => {
      await ns.kube.delete(ref);
      await files.remove();
    },
  };
};

type GitRepository = Pick<Repository, 'commit' | 'revert' | 'remove'> & { readonly url: string };

/** Creates a bare repository and a working copy of its `main` branch. */
const createGitRepository = async (name: string): Promise<GitRepository> => {
  const directory = await mkdtemp(join(tmpdir(), `${name}-`));
  const [bare, work] = [join(directory, 'repository.git'), join(directory, 'work')];
  const push = async (): Promise<string> => {
    await git(work, 'push', '--quiet', 'origin', 'main');
    return (await git(work, 'rev-parse', 'HEAD')).trim();
  };
  await git(directory, 'init', '--quiet', '--bare', '--initial-branch=main', bare);
  await git(directory, 'clone', '--quiet', bare, work);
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
    remove: () => rm(directory, { recursive: true, force: true }),
  };
};

// Ignore the user's Git configuration, which may require signed commits.
const git = (directory: string, ...args: readonly string[]): Promise<string> =>
  run(['git', '-c', 'user.name=Test', '-c', 'user.email=test@example.com', ...args], {
    cwd: directory,
    env: { ...process.env, GIT_CONFIG_GLOBAL: '/dev/null', GIT_CONFIG_NOSYSTEM: '1' },
  });

const write = async (path: string, text: string | undefined): Promise<void> => {
  if (text === undefined) return rm(path);
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, text);
};

const buildApplication = (name: string, repoURL: string, namespace: string): Application => ({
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

const toApplicationState = ({ sync, health, resources = [] }: Status): ApplicationState => ({
  commit: sync?.revision,
  sync: sync?.status,
  health: health?.status,
  message: resources
    .flatMap((object) => (object.health?.status === health?.status ? (object.health?.message ?? []) : []))
    .join('; '),
});

const requireSynced = (commit: string, status: Status): ApplicationState => {
  const observed = toApplicationState(status);
  return observed.commit === commit && observed.sync === 'Synced' ? observed : notYet(describeSync(status));
};

const requireSyncFailure = (commit: string, status: Status): string => {
  const { phase, finishedAt, syncResult } = status.operationState ?? {};
  // The phase stays Running after a failed attempt, until the last retry has failed.
  const failed = finishedAt !== undefined && phase !== 'Succeeded' && syncResult?.revision === commit;
  return failed ? describeSync(status) : notYet(describeSync(status));
};

/** Formats everything that Argo CD reports about a sync. */
const describeSync = ({ sync, health, conditions = [], operationState }: Status): string =>
  [
    `${sync?.status} at ${sync?.revision}, ${health?.status}`,
    ...conditions.map(({ type, message }) => `${type}: ${message}`),
    `${operationState?.phase}: ${operationState?.message}`,
    ...(operationState?.syncResult?.resources ?? []).map(({ message }) => message),
  ].join('\n');
