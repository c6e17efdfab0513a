/** Hashes of the part of an EtcdMember's spec that its Pod was made from. They are written on the Pod, to find later changes. */
import { createHash } from 'node:crypto';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import { restartPart } from '../../api/restart-part.ts';
import { sortedJson } from '../../api/sorted-json.ts';

const contentHash = (value: unknown): string =>
  createHash('sha256').update(sortedJson(value)).digest('hex').slice(0, 32);

/**
 * Computed hashes, by the spec object. Hashing is most of what a pass over a settled cluster costs. A cached object never
 * changes, because the watch replaces it.
 */
const templateHashes = new WeakMap<EtcdMember['spec'], string>();

/**
 * A hash of everything that takes effect only in a new Pod or after a restart of etcd. Never change how it is computed: running
 * Pods have it, so an upgrade of the runtime would restart the members of every cluster. Add a new field only where it is set.
 */
export const templateHash = (spec: EtcdMember['spec']): string => {
  const { template, options, version, tls } = spec;
  const known = templateHashes.get(spec);
  if (known !== undefined) return known;
  const hash = contentHash({ spec: template.spec, metadata: template.metadata, options, version, tls });
  templateHashes.set(spec, hash);
  return hash;
};

const restartHashes = new WeakMap<EtcdMember['spec'], string>();

/**
 * A hash of what takes effect only in a new Pod. It may be computed differently in a later version. The runtime compares it only
 * where `templateHash` differs, to see whether the change needs a restart.
 */
export const restartHash = (spec: EtcdMember['spec']): string => {
  const known = restartHashes.get(spec);
  if (known !== undefined) return known;
  const hash = contentHash(restartPart(spec));
  restartHashes.set(spec, hash);
  return hash;
};
