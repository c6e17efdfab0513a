import { type Kube, KubeError } from '../../ports/kube.ts';

/**
 * Rejects writes once the Lease has expired. A process that was frozen resumes in the middle of its reconciles, and
 * could otherwise write before the timer that cancels them has fired.
 */
export const fenced = (kube: Kube, leads: () => boolean): Kube => {
  const ifLeading = <T>(write: () => Promise<T>): Promise<T> =>
    leads() ? write() : Promise.reject(new KubeError('Cancelled', 'this process no longer holds its Lease'));
  return {
    ...kube,
    create: (...call) => ifLeading(() => kube.create(...call)),
    apply: (...call) => ifLeading(() => kube.apply(...call)),
    mergePatch: (...call) => ifLeading(() => kube.mergePatch(...call)),
    jsonPatch: (...call) => ifLeading(() => kube.jsonPatch(...call)),
    delete: (...call) => ifLeading(() => kube.delete(...call)),
  };
};
