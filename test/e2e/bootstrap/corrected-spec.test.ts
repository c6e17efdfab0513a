/**
 * Specs that cannot start as written. A single edit must fix each of them, without deleting anything. Missing images,
 * nodeSelectors that match no node and options that etcd rejects are covered by the tests of invalid specs.
 */
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import { cases } from '../../tools/variants.ts';
import { condition, etcdCluster, getCluster, inMemory, ready, volumesOf } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster } from '../support/identity.ts';
import { issuers } from '../support/issuers.ts';
import { inNamespace, type TestNamespace } from '../support/namespace.ts';

type Spec = Partial<EtcdClusterSpec>;

type Correction = {
  readonly topic: string;
  readonly what: string;
  readonly wrong: Spec;
  readonly right: Spec;
  readonly reasons: readonly Reason[];
  /** The part of the message that identifies the mistake. */
  readonly pattern: RegExp;
  /** Creates what must exist before the EtcdCluster. */
  readonly given?: (ns: TestNamespace) => Promise<unknown>;
};

const fits = { storage: { size: '1Gi' } } as const;
const nowhere = { nodeSelector: { 'example.com/disk': 'none-such' } };
const issuedBy = (name: string): Spec => ({ tls: { peer: { certManager: { issuerRef: { name } } } } });

const corrections: readonly Correction[] = [
  {
    topic: 'class',
    what: 'a StorageClass that does not exist',
    wrong: { storage: { size: '1Gi', storageClassName: 'none-such' } },
    right: fits,
    reasons: ['VolumeNotProvisioned'],
    pattern: /none-such/,
  },
  {
    topic: 'size',
    what: "a size that exceeds the namespace's quota",
    wrong: { storage: { size: '900Gi' } },
    right: fits,
    reasons: ['PodRefused'],
    pattern: /quota/,
    given: (ns) => ns.kubectl(['create', 'quota', 'narrow', '--hard=requests.storage=2Gi']),
  },
  {
    topic: 'medium',
    what: 'in-memory storage instead of a volume',
    wrong: { storage: inMemory, ...nowhere },
    right: fits,
    reasons: ['Unschedulable'],
    pattern: /node/,
  },
  {
    topic: 'repository',
    what: 'a repository without the image',
    wrong: { image: { repository: 'registry.invalid/none-such' } },
    right: {},
    reasons: ['ImagePullFailed'],
    pattern: /none-such/,
  },
  {
    topic: 'request',
    what: 'more memory than any node has',
    wrong: { resources: { requests: { memory: '900Gi' } } },
    right: {},
    reasons: ['Unschedulable'],
    pattern: /memory/,
  },
  {
    topic: 'secret',
    what: 'a certificate Secret that does not exist',
    wrong: { tls: { peer: { secretRef: { name: 'none-such' } } } },
    right: {},
    reasons: ['SecretMissing'],
    pattern: /none-such/,
  },
  {
    topic: 'issuer',
    what: 'an issuer that does not exist',
    wrong: issuedBy('none-such'),
    right: issuedBy('peers'),
    reasons: ['CertificateNotIssued', 'SecretMissing'],
    pattern: /peer/,
    given: (ns) => ns.apply(...issuers('peers')),
  },
  {
    topic: 'source',
    what: 'a snapshot on a volume that does not exist',
    wrong: { bootstrap: { restore: { source: { pvc: { claimName: 'none-such', subPath: 'last.db' } } } } },
    right: {},
    reasons: ['StoreMissing'],
    pattern: /none-such/,
  },
];

describe('one edit starts a cluster whose spec had', { concurrency: true }, () => {
  for (const { topic, what, wrong, right, reasons, pattern, given } of cases(
    corrections.slice(0, 2),
    corrections.slice(2),
  )) {
    test(
      what,
      inNamespace(`corrected-${topic}`, async (ns, t) => {
        await given?.(ns);
        await ns.apply(etcdCluster('demo', { replicas: 1, ...wrong }));
        const { reason, message } = await condition(() => getCluster(ns, 'demo'), 'Available', {
          status: 'False',
          reason: reasons,
          pattern,
        });
        t.diagnostic(`Available=False ${reason}: ${message}`);
        await ns.apply(etcdCluster('demo', { replicas: 1, ...right }));
        await ready(ns, 'demo', { deadlineMs: 120_000 });
        await assertSingleCluster(ns, 'demo', 1);
        await eventually('only the volume for the corrected spec remains', async () => {
          const sizes = (await volumesOf(ns, 'demo')).map(({ spec }) => spec?.resources?.requests?.storage);
          if (sizes.join() !== '1Gi') notYet(`volume sizes: ${sizes.join()}`);
        });
      }),
    );
  }
});
