/**
 * Interprets a ResourceQuota's rejection of a dry run. The API server counts the new object in addition to those that
 * it will replace, so a quota that fits the cluster exactly rejects the dry run although it would admit the real
 * request.
 */
import type { Container, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { compare, sum } from '../../../api/util/quantity.ts';

/** The API server reports the amounts only in this text, and only for the resources that are exceeded. */
const EXCEEDED = /exceeded quota: [^,]+, requested: (\S+), used: (\S+), limited: (\S+)/;

export const isQuotaExceeded = (message: string): boolean => EXCEEDED.test(message);

const parseAmounts = (list: string): ReadonlyMap<string, string> =>
  new Map(list.split(',').map((pair) => pair.split('=') as [string, string]));

const total = (amounts: readonly string[]): string => amounts.reduce((a, b) => sum(a, b) ?? a, '0');

/** What a quota charges for a Pod: its containers and sidecars, or its most demanding init container if that is more. */
const podUsage = ({ spec, status }: Pod, resource: string): string => {
  if (spec === undefined || status?.phase === 'Succeeded' || status?.phase === 'Failed') return '0';
  if (resource === 'pods' || resource === 'count/pods') return '1';
  const name = resource.replace(/^(requests|limits)\./, '');
  const amount = ({ resources }: Container): string =>
    (resource.startsWith('limits.') ? resources?.limits : resources?.requests)?.[name] ?? '0';
  const { containers, initContainers = [], overhead } = spec;
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
  const running = total([...containers, ...sidecars].map(amount));
  const peak = [running, ...initContainers.map(amount)].toSorted(compare).at(-1) ?? running;
  return total([peak, overhead?.[name] ?? '0']);
};

/** A quota for one StorageClass puts the name of the class before the resource. */
const volumeUsage = ({ spec }: PersistentVolumeClaim, resource: string): string => {
  if (resource.endsWith('persistentvolumeclaims')) return '1';
  return resource.endsWith('requests.storage') ? (spec?.resources?.requests?.storage ?? '0') : '0';
};

export type Released = { readonly pods: readonly Pod[]; readonly volumes: readonly PersistentVolumeClaim[] };

/** Whether the quota that produced this rejection admits the request once the `released` objects are gone. */
export const fitsAfterRelease = (message: string, { pods, volumes }: Released): boolean => {
  const [requested, used, limited] = (EXCEEDED.exec(message) ?? []).slice(1).map(parseAmounts);
  if (requested === undefined) return false;
  return [...requested].every(([resource, amount]) => {
    const freed = [
      ...pods.map((pod) => podUsage(pod, resource)),
      ...volumes.map((volume) => volumeUsage(volume, resource)),
    ];
    return compare(total([amount, used?.get(resource) ?? '0']), total([limited?.get(resource) ?? '0', ...freed])) <= 0;
  });
};
