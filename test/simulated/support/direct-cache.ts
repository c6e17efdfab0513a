import type { KubeObject, Resource } from '../../../runtime/ports/kube.ts';
import type { FakeKube } from '../../tools/fakes/fake-kube.ts';

/** An informer cache that is never behind, because it reads the fake API server's store. */
export const directCache = <T extends KubeObject>({ state }: FakeKube, resource: Resource<T>) => ({
  get: (namespace: string, name: string) => state.get(resource, { namespace, name }),
  list: () => state.list(resource),
  observe: (): void => {},
  hasSynced: (): boolean => true,
});
