/** Metrics of the periodic comparison of the members' hashes. */
import { Counter, Gauge, type Registry } from 'prom-client';
import { type HashCheck, parseClusterKey } from '../context.ts';
import { HASH_METHODS, HASH_RESULTS, type HashMethod, type HashResult } from './rounds.ts';

/** Returns the function that counts a round. */
export const registerHashCounter = (registry: Registry): ((method: HashMethod, result: HashResult) => void) => {
  const counter = new Counter({
    name: 'etcd_operator_hash_comparisons_total',
    help: "Total number of periodic comparisons of the members' data hashes, by method and result.",
    labelNames: ['method', 'result'] as const,
    registers: [registry],
  });
  // increase() misses the first event of a series that appears with the value 1.
  for (const method of HASH_METHODS) for (const result of HASH_RESULTS) counter.inc({ method, result }, 0);
  return (method, result) => counter.inc({ method, result });
};

export const registerAgreementGauge = (
  registry: Registry,
  check: Pick<HashCheck, 'lastAgreed'>,
  quorums: { get(namespace: string, name: string): object | undefined },
): void => {
  new Gauge({
    name: 'etcd_operator_hash_agreement_timestamp_seconds',
    help: 'When all members of a cluster last had the same data hash, as a Unix timestamp. Absent until this process has seen them agree.',
    labelNames: ['namespace', 'cluster'] as const,
    registers: [registry],
    collect() {
      this.reset();
      for (const [key, at] of check.lastAgreed()) {
        const { namespace, name } = parseClusterKey(key);
        if (quorums.get(namespace, name) !== undefined) this.set({ namespace, cluster: name }, at / 1_000);
      }
    },
  });
};
