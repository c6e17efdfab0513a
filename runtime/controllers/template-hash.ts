/**
 * Hashes the parts of an EtcdMember's spec from which its Pod is built. The hashes are stored on the Pod to detect
 * later changes.
 */
import { createHash } from 'node:crypto';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import { restartRelevantSpec } from '../../api/restart-part.ts';
import { sortedJson } from '../../api/util/sorted-json.ts';

export const contentHash = (value: unknown): string =>
  createHash('sha256').update(sortedJson(value)).digest('hex').slice(0, 32);

/**
 * Memoized by spec object, because hashing dominates the cost of a steady-state reconcile. This is safe because cached
 * objects are replaced on a watch event and never mutated.
 */
const templateHashes = new WeakMap<EtcdMember['spec'], string>();

/**
 * Hashes everything that takes effect only in a new Pod or after etcd restarts. Never change the computation: running
 * Pods carry this hash, so upgrading the operator would restart the members of every cluster. Include a new field only
 * when it is set.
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
 * Hashes what takes effect only in a new Pod. The computation may change between versions, because this hash is
 * compared only when `templateHash` differs, to decide whether the change requires a restart.
 */
export const restartHash = (spec: EtcdMember['spec']): string => {
  const known = restartHashes.get(spec);
  if (known !== undefined) return known;
  const hash = contentHash(restartRelevantSpec(spec));
  restartHashes.set(spec, hash);
  return hash;
};
