/** Reads causes that Kubernetes reports only in Events. The controller does not watch Events, so it lists them. */
import type { Event } from 'kubernetes-types/core/v1.js';
import { type Kube, resources } from '../../ports/kube.ts';

const timeOf = ({ lastTimestamp, series, eventTime }: Event): number =>
  Date.parse(lastTimestamp ?? series?.lastObservedTime ?? eventTime ?? '') || 0;

/** Returns the message of the object's latest Warning, or undefined if there is none or Events cannot be read. */
export const fetchLatestWarning = async (
  kube: Pick<Kube, 'list'>,
  { namespace, uid }: { readonly namespace?: string | undefined; readonly uid: string },
  signal: AbortSignal,
  isRelevant: (reason: string | undefined, at: number) => boolean = () => true,
): Promise<string | undefined> => {
  const { items } = await kube
    .list(resources.events, { namespace, fieldSelector: `involvedObject.uid=${uid}`, signal })
    .catch(() => ({ items: [] }));
  return items
    .filter((event) => event.type === 'Warning' && isRelevant(event.reason, timeOf(event)))
    .toSorted((a, b) => timeOf(a) - timeOf(b))
    .at(-1)
    ?.message?.replace('(combined from similar events): ', '');
};
