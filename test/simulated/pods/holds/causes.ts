/** Faults that several cases share. */
import { mock } from 'node:test';
import { ANNOTATIONS } from '../../../../api/names.ts';
import { EtcdError, type EtcdErrorReason, type EtcdMemberStatus } from '../../../../runtime/ports/etcd.ts';
import { KubeError, type Resource, resources } from '../../../../runtime/ports/kube.ts';
import { type Call, CLUSTER, type Harness } from '../../support/harness.ts';

export const podName = (harness: Harness, ordinal: number): string => harness.podOf(ordinal).metadata.name;
export const clientURL = (harness: Harness, ordinal: number): string =>
  harness.kubelet.clientURL(podName(harness, ordinal));
export const memberID = (harness: Harness, ordinal: number): string => harness.member(ordinal).status?.memberID ?? '';

export const forbidden = (): KubeError => new KubeError('Forbidden', 'not allowed', { status: 403 });
export const unavailable = (): KubeError => new KubeError('Unavailable', 'try again later', { status: 503 });
export const etcdError = (reason: EtcdErrorReason): EtcdError =>
  new EtcdError({ reason, operation: 'call', url: 'a member', detail: reason, mayHaveHappened: false });

/** Fails all of the controller's calls that match. */
export const failCalls = (harness: Harness, what: RegExp | ((call: Call) => boolean), error: () => Error): void =>
  harness.intercept((call, proceed) =>
    (typeof what === 'function' ? what(call) : what.test(call.what)) ? Promise.reject(error()) : proceed(),
  );

/** Changes the status that the controller receives from these members. */
export const alterStatus = (
  harness: Harness,
  ordinals: readonly number[],
  alter: (status: EtcdMemberStatus) => EtcdMemberStatus,
): void => {
  const ids = ordinals.map((ordinal) => memberID(harness, ordinal));
  harness.intercept(async <T>({ what }: Call, proceed: () => Promise<T>) => {
    const response = await proceed();
    const status = response as EtcdMemberStatus;
    return what === 'status' && ids.includes(status.memberId) ? (alter(status) as T) : response;
  });
};

/** These members vote, but the controller cannot reach them, so it does not count on them for the quorum. */
export const hideFromController = (harness: Harness, ...ordinals: readonly number[]): void =>
  alterStatus(harness, ordinals, () => {
    throw etcdError('Timeout');
  });

/** Secrets are read through watches of their own, which the harness does not intercept. */
export const forbidReadingSecret = ({ server: { kube } }: Harness, name: string): void => {
  const { list } = kube;
  mock.method(kube, 'list', (...[resource, options]: Parameters<typeof list>) =>
    options?.fieldSelector === `metadata.name=${name}` ? Promise.reject(forbidden()) : list(resource, options),
  );
};

/** Another controller's finalizer keeps the object from disappearing once it is deleted. */
export const addFinalizer = (harness: Harness, resource: Resource, name: string): void =>
  harness.change(resource, name, ({ metadata }) => {
    metadata.finalizers = [...(metadata.finalizers ?? []), 'example.com/keep'];
  });

export const annotateVolume = (harness: Harness, name: string, key: keyof typeof ANNOTATIONS, value: string): void =>
  harness.change(resources.persistentvolumeclaims, name, ({ metadata }) => {
    metadata.annotations = { ...metadata.annotations, [ANNOTATIONS[key]]: value };
  });

export const loseVolume = (harness: Harness, ordinal: number): void => {
  const name = podName(harness, ordinal);
  harness.remove(resources.pods, name);
  harness.remove(resources.persistentvolumeclaims, name);
};

/** Deletes the member's Pod, and runs `change` before the controller can recreate it. */
export const whileStopped = async (harness: Harness, ordinal: number, change: (name: string) => unknown) => {
  const name = podName(harness, ordinal);
  harness.remove(resources.pods, name);
  harness.crashFor(2_000);
  await harness.advance(1_000);
  await change(name);
};

export const deleteCluster = async (harness: Harness): Promise<void> => {
  harness.remove(resources.etcdclusters, CLUSTER);
  await harness.until(({ members, pods }) => members.length + pods.length === 0, 'only the volumes remain');
};
