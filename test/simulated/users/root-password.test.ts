/** The root password outlives a deleted cluster with its volumes, and can be reset when a backup is restored. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Container } from 'kubernetes-types/core/v1.js';
import { inUseSecretName, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { activeSeedPod, KEY, untilSeeding } from '../restore/seeding.crashes.ts';
import { withCluster } from '../support/canary.ts';
import { CLUSTER, createHarness, type Harness } from '../support/harness.ts';
import { accepts, authOn, deleteSecret, setRootPassword, storedPasswords } from './auth.crashes.ts';

const DAY = 86_400_000;
const IN_USE = inUseSecretName(CLUSTER, 'root');
const SPEC = { replicas: 1, tls: fullTls, ...authOn };
const MEMORY = { storage: { medium: 'Memory', size: '256Mi' } };

const withAuth = (test: (harness: Harness) => Promise<void>, spec: object = {}): (() => Promise<void>) =>
  withCluster({ ...SPEC, ...spec }, test, (harness) => {
    putCertificates(harness);
    setRootPassword(harness, 'first');
  });

const uninstall = async (harness: Harness, policy?: 'Background' | 'Foreground'): Promise<void> => {
  deleteSecret(harness, 'root');
  harness.remove(resources.etcdclusters, CLUSTER, policy);
  await harness.until(
    ({ etcdCluster, quorum, members, pods }) => !etcdCluster && !quorum && members.length + pods.length === 0,
    'only the volumes remain',
  );
};

const assertReinstalls = async (harness: Harness): Promise<void> => {
  setRootPassword(harness, 'second');
  harness.apply(SPEC);
  await harness.settled();
  assert.deepEqual(await accepts(harness, 'second', 'first'), [true, false]);
  assert.equal(await harness.read('canary'), 'alive');
};

describe('the root password of retained volumes', () => {
  for (const policy of ['Background', 'Foreground'] as const) {
    it(
      `survives a ${policy} deletion, so that the cluster resumes with a new one`,
      withAuth(async (harness) => {
        await uninstall(harness, policy);
        await assertReinstalls(harness);
        await uninstall(harness, policy);
        assert.ok(storedPasswords(harness), 'and the next deletion');
      }),
    );
  }

  it(
    'is kept for a cluster that an earlier release created',
    withAuth(async (harness) => {
      harness.change(resources.secrets, IN_USE, ({ metadata }) => {
        metadata.ownerReferences = (metadata.ownerReferences ?? []).filter(({ kind }) => kind.startsWith('Etcd'));
      });
      harness.crash();
      await harness.settled();
      await uninstall(harness);
      await assertReinstalls(harness);
    }),
  );

  it(
    'is deleted when they expire',
    withAuth(
      async (harness) => {
        await uninstall(harness);
        await harness.advance(3 * DAY - 60_000);
        assert.ok(storedPasswords(harness));
        await harness.advance(120_000);
        assert.deepEqual([harness.volumes, storedPasswords(harness)], [[], undefined]);
      },
      { storage: { size: '1Gi', retention: 'Delete', retainFor: '3d' } },
    ),
  );

  it(
    'is deleted with a cluster that retains none',
    withAuth(
      async (harness) => {
        await uninstall(harness);
        assert.deepEqual([harness.volumes, storedPasswords(harness)], [[], undefined]);
      },
      { storage: { size: '1Gi', retainFor: '0m' } },
    ),
  );

  it(
    'stays with an in-memory successor after they are gone',
    withAuth(async (harness) => {
      await uninstall(harness);
      setRootPassword(harness, 'first');
      harness.apply({ ...SPEC, ...MEMORY });
      await harness.settled();
      const uid = harness.get(resources.secrets, IN_USE)?.metadata.uid;
      for (const { metadata } of harness.volumes) harness.remove(resources.persistentvolumeclaims, metadata.name);
      await harness.advance(60_000);
      assert.equal(harness.get(resources.secrets, IN_USE)?.metadata.uid, uid);
    }),
  );
});

describe('a seed Pod', () => {
  const checkStep = async (harness: Harness): Promise<Container | undefined> => {
    harness.kubelet.holdSeedPods(/-seed$/);
    await untilSeeding(harness);
    return activeSeedPod(harness)?.spec?.initContainers?.find(({ name }) => name === 'check');
  };
  const passwordSecret = (step: Container | undefined): string | undefined =>
    step?.env?.find(({ name }) => name === 'ETCD_PASSWORD')?.valueFrom?.secretKeyRef?.name;
  const resets = (step: Container | undefined): boolean => step?.command?.includes('--reset-root-password') === true;
  const reset = { auth: { ...authOn.auth, resetRootPasswordOnRestore: true } };
  const source = { pvc: { claimName: 'backups', subPath: KEY } };

  for (const [title, spec, expected] of [
    ['resets the password for an EtcdRestore on request', reset, true],
    ['does not reset the password by default', {}, false],
  ] as const) {
    it(
      title,
      withAuth(async (harness) => {
        harness.restore('back', KEY);
        const step = await checkStep(harness);
        assert.deepEqual([resets(step), passwordSecret(step)], [expected, IN_USE]);
      }, spec),
    );
  }

  it(
    'starts over if the reset is allowed after a new cluster was locked out',
    withAuth(
      async (harness) => {
        harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), `pvc://backups/${KEY}`);
        await uninstall(harness);
        await harness.until((now) => now.volumes.length === 0 && !storedPasswords(now), 'nothing remains');
        setRootPassword(harness, 'second');
        harness.apply({ ...SPEC, bootstrap: { restore: { source } } });
        await harness.until(
          ({ quorum }) =>
            quorum?.status?.conditions?.some(({ reason }) => reason === 'AuthCredentialsRejected') === true,
          'it is locked out',
        );
        assert.doesNotMatch(JSON.stringify(harness.quorum?.status?.conditions), /does not require clients to log in/);
        harness.edit(reset);
        assert.equal(resets(await checkStep(harness)), true);
      },
      { storage: { size: '1Gi', retainFor: '0h' } },
    ),
  );

  it(
    'does not reset the password for an in-memory member, whose own Pod restores the old one again',
    withAuth(async (harness) => {
      await uninstall(harness);
      setRootPassword(harness, 'second');
      harness.apply({ ...SPEC, ...MEMORY, ...reset, bootstrap: { restore: { source } } });
      assert.equal(resets(await checkStep(harness)), false);
    }),
  );

  it(
    "of a new cluster resets the password to the user's, even if a deleted cluster has left its own",
    withAuth(async (harness) => {
      await uninstall(harness);
      // The volume now is one that no cluster can resume from.
      harness.change(resources.persistentvolumeclaims, harness.volumes[0]?.metadata.name ?? '', ({ metadata }) => {
        metadata.annotations = {};
      });
      setRootPassword(harness, 'second');
      harness.apply({ ...SPEC, ...reset, bootstrap: { restore: { source } } });
      const step = await checkStep(harness);
      assert.deepEqual([resets(step), passwordSecret(step)], [true, 'root']);
    }),
  );
});

it('a new cluster requires the password before any member joins the client Service', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  putCertificates(harness);
  setRootPassword(harness, 'first');
  const whenOpened = new Set<boolean | undefined>();
  harness.store.onChange(({ object }) => {
    if (object.metadata.labels?.[LABELS.role] === ROLE_VOTER) whenOpened.add(harness.quorum?.status?.authEnabled);
  });
  harness.apply({ ...SPEC, replicas: 3 });
  await harness.settled();
  assert.deepEqual([...whenOpened], [true]);
  assert.deepEqual(await accepts(harness, 'first', 'other'), [true, false]);
});
