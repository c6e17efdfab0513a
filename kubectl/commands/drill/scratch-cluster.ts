/** The cluster of a drill: creates, observes and removes it and everything that belongs to it. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { DrillCause, DrillSample } from '../../../api/drill.ts';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { CONTAINER, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { isKubeError, type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { Connection } from '../../cli/command.ts';
import { archiverSelector } from '../../cluster/archive.ts';
import {
  DRILL_CONTAINER,
  DRILL_MEMBERS,
  drillCluster,
  drillPod,
  type PodModel,
  withCrashContainer,
} from './objects.ts';

export class DrillFailure extends Error {
  readonly reason: string;

  constructor({ reason, message }: DrillCause) {
    super(message);
    this.reason = reason;
  }
}

export type Timing = {
  readonly timeoutMs: number;
  now(): number;
  pause(ms: number): Promise<unknown>;
};

const POLL_INTERVAL_MS = 500;
const INTERRUPTED = { reason: 'Interrupted', message: 'The drill was interrupted.' };

/** The conditions that can explain a timeout, most telling first. */
const PROBLEMS = { Degraded: 'True', Available: 'False', Progressing: 'True', BackupHealthy: 'False' };

const parseLines = <T>(text: string): T[] =>
  text.split('\n').flatMap((line) => (/^\{.*\}$/.test(line) ? (JSON.parse(line) as T) : []));

export class ScratchCluster {
  readonly name: string;
  readonly namespace: string;
  readonly connection: Connection;
  readonly #timing: Timing;
  /** Ends every wait. Unset during the clean-up. */
  signal: AbortSignal | undefined;
  /** One for each store. They are kept, because the backups are deleted after the archivers have stopped. */
  readonly #models = new Map<string | undefined, PodModel>();
  #pods = 0;

  constructor(name: string, namespace: string, connection: Connection, timing: Timing) {
    [this.name, this.namespace, this.connection, this.#timing] = [name, namespace, connection, timing];
  }

  ref<T extends KubeObject>(resource: Resource<T>, name = this.name) {
    return { resource, namespace: this.namespace, name };
  }

  async #list<T extends KubeObject>(resource: Resource<T>, labelSelector: string): Promise<Stored<T>[]> {
    return (await this.connection.kube.list(resource, { namespace: this.namespace, labelSelector })).items;
  }

  async condition(type: string): Promise<(DrillCause & { readonly status: string }) | undefined> {
    const { status } = (await this.connection.kube.get(this.ref(resources.etcdclusters))) ?? {};
    const found = status?.conditions?.find((condition) => condition.type === type);
    return found && { message: '', ...found };
  }

  /** Polls until there is a result. After the timeout, it fails with the cluster's own account of its state. */
  async waitFor<T>(what: string, check: () => Promise<T | false | undefined>): Promise<T> {
    const { now, pause, timeoutMs } = this.#timing;
    for (const end = now() + timeoutMs; now() < end; await pause(POLL_INTERVAL_MS)) {
      if (this.signal?.aborted) throw new DrillFailure(INTERRUPTED);
      const found = await check().catch((error: unknown) => {
        if (!isKubeError(error, 'Unavailable', 'Timeout')) throw error;
      });
      if (found) return found;
    }
    const problems = await Promise.all(
      Object.entries(PROBLEMS).map(async ([type, status]) =>
        [await this.condition(type)].filter((condition) => condition?.status === status),
      ),
    );
    const { reason = 'Timeout', message = '' } = problems.flat()[0] ?? {};
    throw new DrillFailure({ reason, message: `Timed out waiting for ${what}. ${message}`.trim() });
  }

  async #is(type: 'Ready' | 'Available'): Promise<boolean> {
    const stalled = await this.condition('Stalled');
    if (stalled?.status === 'True') throw new DrillFailure(stalled);
    return (await this.condition(type))?.status === 'True';
  }

  /** Returns the Pods of the members once all are serving, and none is one of `replaced`. */
  waitForMembers(replaced: readonly Stored<Pod>[] = []): Promise<Stored<Pod>[]> {
    return this.waitFor('all members to be ready', async () => {
      const voters = await this.#list(resources.pods, `${LABELS.cluster}=${this.name},${LABELS.role}=${ROLE_VOTER}`);
      const isOld = ({ metadata }: Stored<Pod>): boolean => replaced.some((pod) => pod.metadata.uid === metadata.uid);
      const isComplete = voters.length === DRILL_MEMBERS && !voters.some(isOld);
      return (await this.#is('Ready')) && isComplete && voters;
    });
  }

  async create(spec: EtcdClusterSpec): Promise<void> {
    await this.connection.kube.create(resources.etcdclusters, drillCluster(this.name, this.namespace, spec));
    await this.waitFor('the cluster to serve', () => this.#is('Available'));
  }

  /** The cluster's annotation skips the last snapshot and the closing of the archive, so the members stop at once. */
  async destroy(): Promise<void> {
    const { kube } = this.connection;
    await kube.delete(this.ref(resources.etcdclusters), { propagationPolicy: 'Foreground' });
    await this.waitFor('the cluster to be deleted', async () => {
      const left = await Promise.all([
        this.#list(resources.persistentvolumeclaims, `${LABELS.cluster}=${this.name}`),
        this.#list(resources.pods, archiverSelector(this.name)),
      ]);
      return left.flat().length === 0 && (await kube.get(this.ref(resources.etcdclusters))) === undefined;
    });
  }

  async #findModels(): Promise<PodModel[]> {
    const [member] = await this.#list(resources.etcdmembers, `${LABELS.cluster}=${this.name}`);
    for (const archiver of await this.#list(resources.pods, archiverSelector(this.name)))
      if (member) this.#models.set(archiver.metadata.labels?.[LABELS.archiver], { archiver, member: member.spec });
    return [...this.#models.values()];
  }

  async startPod(args: Parameters<typeof drillPod>[2], from?: PodModel): Promise<string> {
    const model = from ?? (await this.waitFor('the archiver', async () => (await this.#findModels())[0]));
    const name = `${this.name}-agent-${++this.#pods}`;
    await this.connection.kube.create(resources.pods, drillPod(model, name, args));
    return name;
  }

  async crash(pod: Stored<Pod>): Promise<void> {
    const { name } = pod.metadata;
    const { archiver } = await this.waitFor('the archiver', async () => (await this.#findModels())[0]);
    const path = `/api/v1/namespaces/${this.namespace}/pods/${name}/ephemeralcontainers`;
    const body = JSON.stringify(withCrashContainer(pod, archiver));
    const { stderr } = await this.connection
      .ask(['replace', `--raw=${path}`, '--filename=-'], body)
      .catch(({ message }: Error) => {
        throw new DrillFailure(this.signal?.aborted ? INTERRUPTED : { reason: 'KubectlFailed', message });
      });
    const restarts = (of?: Pod) =>
      of?.status?.containerStatuses?.find((container) => container.name === CONTAINER)?.restartCount;
    await this.waitFor(`etcd in ${name} to restart`, async () => {
      const now = await this.connection.kube.get(this.ref(resources.pods, name));
      if (restarts(now) !== restarts(pod)) return true;
      if (now?.spec?.ephemeralContainers === undefined)
        throw new DrillFailure({ reason: 'PodRefused', message: stderr });
      const { exitCode, message = '' } = now.status?.ephemeralContainerStatuses?.[0]?.state?.terminated ?? {};
      if (exitCode === 1) throw new DrillFailure({ reason: 'PodFailed', message: `cannot signal etcd: ${message}` });
      return false;
    });
  }

  async readSamples(pod: string): Promise<DrillSample[]> {
    const args = ['logs', pod, `--container=${DRILL_CONTAINER}`, `--namespace=${this.namespace}`];
    return parseLines((await this.connection.read(args)) ?? '');
  }

  async deleteFromStore(what: 'one object' | 'all backups', model?: PodModel): Promise<void> {
    const pod = await this.startPod(what === 'all backups' ? ['drill-store', '--all'] : ['drill-store'], model);
    const { exitCode, message = '' } = await this.waitFor(`Pod ${pod} to delete ${what}`, async () => {
      const { status } = (await this.connection.kube.get(this.ref(resources.pods, pod))) ?? {};
      return status?.containerStatuses?.find(({ name }) => name === DRILL_CONTAINER)?.state?.terminated;
    });
    await this.deletePod(pod);
    if (exitCode !== 0) throw new DrillFailure(parseLines<DrillCause>(message)[0] ?? { reason: 'PodFailed', message });
  }

  async deletePod(name: string): Promise<void> {
    await this.connection.kube.delete(this.ref(resources.pods, name), { gracePeriodSeconds: 0 });
  }

  /** Deletes the cluster, and then the EtcdSnapshots and backups that outlive it. False if no store was reached. */
  async remove(): Promise<boolean> {
    const { kube } = this.connection;
    const models = await this.#findModels();
    try {
      await this.destroy();
      for (const { metadata } of await this.#list(resources.etcdsnapshots, `${LABELS.cluster}=${this.name}`))
        await kube.delete(this.ref(resources.etcdsnapshots, metadata.name), { propagationPolicy: 'Background' });
      for (const model of models) await this.deleteFromStore('all backups', model);
      return models.length > 0;
    } finally {
      for (let n = 1; n <= this.#pods; n++) await this.deletePod(`${this.name}-agent-${n}`);
    }
  }
}
