/**
 * Hashes the parts of an EtcdMember's spec from which its Pod is built. The hashes are stored on the Pod to detect
 * later changes.
 */
import { createHash } from 'node:crypto';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import { restartRelevantSpec, withoutResources } from '../../api/restart-part.ts';
import { sortedJson } from '../../api/util/sorted-json.ts';

export const contentHash = (value: unknown): string =>
  createHash('sha256').update(sortedJson(value)).digest('hex').slice(0, 32);

type Hash = (spec: EtcdMember['spec']) => string;

/**
 * Memoized by spec object, because hashing dominates the cost of a steady-state reconcile. This is safe because cached
 * objects are replaced on a watch event and never mutated.
 */
const hashOf = (select: (spec: EtcdMember['spec']) => unknown): Hash => {
  const hashes = new WeakMap<EtcdMember['spec'], string>();
  return (spec) => {
    const hash = hashes.get(spec) ?? contentHash(select(spec));
    hashes.set(spec, hash);
    return hash;
  };
};

/**
 * Hashes everything that takes effect only in a new Pod or after etcd restarts. Never change the computation: running
 * Pods carry this hash, so upgrading the operator would restart the members of every cluster. Include a new field only
 * when it is set.
 */
export const templateHash: Hash = hashOf(({ template: { spec, metadata }, options, version, tls, jwt }) => ({
  spec,
  metadata,
  options,
  version,
  tls,
  ...(jwt && { jwt }),
}));

/**
 * Hashes what takes effect only in a new Pod. This hash identifies a revision, so another computation would start a
 * rollout in every cluster. test/unit/stored/frozen.test.ts guards it.
 */
export const restartHash: Hash = hashOf(restartRelevantSpec);

/** The same without the resources. If only `restartHash` differs, the Pod may be resized in place. */
export const fixedHash: Hash = hashOf((spec) => restartRelevantSpec(withoutResources(spec)));
