/**
 * Specs that cannot start as written. A single edit must fix each of them, without deleting anything. Missing images,
 * nodeSelectors that match no node and options that etcd rejects are covered by the tests of invalid specs.
 */
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import { clusterIn, condition, etcdCluster, inMemory, ready, volumesOf } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { oneCluster } from '../identity.ts';
import { issuers } from '../issuers.ts';
import { inNamespace, type Place } from '../place.ts';
import { cases } from '../variants.ts';

type Spec = Partial<EtcdClusterSpec>;

type Correction = {
  readonly topic: string;
  readonly what: string;
  readonly wrong: Spec;
  readonly right: Spec;
  readonly reasons: readonly Reason[];
  /** The part of the message that identifies the mistake. */
  readonly words: RegExp;
  /** Creates what must exist before the EtcdCluster. */
  readonly given?: (place: Place) => Promise<unknown>;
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
    words: /none-such/,
  },
  {
    topic: 'size',
    what: "a size that exceeds the namespace's quota",
    wrong: { storage: { size: '900Gi' } },
    right: fits,
    reasons: ['PodRefused'],
    words: /quota/,
    given: (place) => place.kubectl(['create', 'quota', 'narrow', '--hard=requests.storage=2Gi']),
  },
  {
    topic: 'medium',
    what: 'in-memory storage instead of a volume',
    wrong: { storage: inMemory, ...nowhere },
    right: fits,
    reasons: ['Unschedulable'],
    words: /node/,
  },
  {
    topic: 'repository',
    what: 'a repository without the image',
    wrong: { image: { repository: 'registry.invalid/none-such' } },
    right: {},
    reasons: ['ImagePullFailed'],
    words: /none-such/,
  },
  {
    topic: 'request',
    what: 'more memory than any node has',
    wrong: { resources: { requests: { memory: '900Gi' } } },
    right: {},
    reasons: ['Unschedulable'],
    words: /memory/,
  },
  {
    topic: 'secret',
    what: 'a certificate Secret that does not exist',
    wrong: { tls: { peer: { secretRef: { name: 'none-such' } } } },
    right: {},
    reasons: ['SecretMissing'],
    words: /none-such/,
  },
  {
    topic: 'issuer',
    what: 'an issuer that does not exist',
    wrong: issuedBy('none-such'),
    right: issuedBy('peers'),
    reasons: ['CertificateNotIssued', 'SecretMissing'],
    words: /peer/,
    given: (place) => place.apply(...issuers('peers')),
  },
  {
    topic: 'source',
    what: 'a snapshot on a volume that does not exist',
    wrong: { bootstrap: { restore: { source: { pvc: { claimName: 'none-such', subPath: 'last.db' } } } } },
    right: {},
    reasons: ['StoreMissing'],
    words: /none-such/,
  },
];

describe('one edit starts a cluster whose spec had', { concurrency: true }, () => {
  for (const { topic, what, wrong, right, reasons, words, given } of cases(
    corrections.slice(0, 2),
    corrections.slice(2),
  )) {
    test(
      what,
      inNamespace(`corrected-${topic}`, async (place, t) => {
        await given?.(place);
        await place.apply(etcdCluster('demo', { replicas: 1, ...wrong }));
        const { reason, message } = await condition(() => clusterIn(place, 'demo'), 'Available', {
          status: 'False',
          reason: reasons,
          words,
        });
        t.diagnostic(`Available=False ${reason}: ${message}`);
        await place.apply(etcdCluster('demo', { replicas: 1, ...right }));
        await ready(place, 'demo', { deadlineMs: 120_000 });
        await oneCluster(place, 'demo', 1);
        await eventually('only the volume for the corrected spec remains', async () => {
          const sizes = (await volumesOf(place, 'demo')).map(({ spec }) => spec?.resources?.requests?.storage);
          if (sizes.join() !== '1Gi') notYet(`volume sizes: ${sizes.join()}`);
        });
      }),
    );
  }
});
