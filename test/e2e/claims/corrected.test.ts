/**
 * Claims that cannot start as they were written. One edit corrects each of them, and no person deletes anything. `refused.test.ts` has
 * the same for a version without an image, for a nodeSelector that fits no node, and for options that etcd refuses.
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
  /** A part of the message that names the mistake. */
  readonly words: RegExp;
  /** What has to exist before the claim. */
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
    what: 'a size that the quota of the namespace does not allow',
    wrong: { storage: { size: '900Gi' } },
    right: fits,
    reasons: ['PodRefused'],
    words: /quota/,
    given: (place) => place.kubectl(['create', 'quota', 'narrow', '--hard=requests.storage=2Gi']),
  },
  {
    topic: 'medium',
    what: 'memory where a volume is right',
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
    what: 'a Secret with certificates that does not exist',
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

describe('one edit brings a cluster up when its claim named', { concurrency: true }, () => {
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
        await eventually('only the volume of the right claim is left', async () => {
          const sizes = (await volumesOf(place, 'demo')).map(({ spec }) => spec?.resources?.requests?.storage);
          if (sizes.join() !== '1Gi') notYet(`the volumes have ${sizes.join()}`);
        });
      }),
    );
  }
});
