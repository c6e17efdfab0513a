/**
 * A change that has not taken effect can be reverted, and one that has is undone only on request. The fake API server
 * has no validation rules, so these cases check the status that the real ones read (see test/contract/api/admission.test.ts).
 */

import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { ANNOTATIONS, connectionConfigMapName, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { findCondition } from '../../../functions/composing/conditions.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { Cases } from '../../tools/cases.ts';
import { testEach } from '../../tools/cases.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';

const uids = ({ pods }: Harness) => pods.map(({ metadata }) => metadata.uid);

const schemes = ({ pods }: Pick<Harness, 'pods'>, key = 'advertise-client-urls') =>
  pods
    .map(
      ({ metadata }) =>
        new RegExp(`^${key}: "(\\w+):`, 'm').exec(metadata.annotations?.[ANNOTATIONS.config] ?? '')?.[1],
    )
    .toSorted()
    .join();

const endpoints = (harness: Harness) =>
  harness.get(resources.configmaps, connectionConfigMapName(CLUSTER))?.data?.endpoints ?? '';

const untilStalled = async (harness: Harness, reason: string, message: RegExp) => {
  await harness.until((now) => findCondition(now.etcdCluster, 'Stalled')?.reason === reason, `it has ${reason}`);
  await harness.advance(10_000);
  assert.match(findCondition(harness.etcdCluster, 'Stalled')?.message ?? '', message);
  assert.equal(findCondition(harness.etcdCluster, 'Ready')?.status, 'False');
};

const PLAINTEXT = { tls: { client: null, plaintextClients: true } };

const untilPlaintext = async (harness: Harness) => {
  await harness.until(({ quorum }) => quorum?.spec.tls?.client === undefined, 'no member needs client certificates');
  await harness.settled();
  assert.match(schemes(harness), /^http(,http)*$/);
  assert.match(endpoints(harness), /^http:/);
  await assertCanary(harness);
};

const untilFirstPlaintextMember = (harness: Harness) =>
  harness.until((now) => schemes(now) === 'http,https,https', 'one member has restarted');

const withTls = (spec: object, test: (harness: Harness) => Promise<void>) =>
  withCluster({ tls: fullTls, ...spec }, test, putCertificates);

/** Not mutual, so that the controller depends on the password. */
const WITH_PASSWORD = { tls: { client: { serverSecretRef: fullTls.client.serverSecretRef } }, auth: { enabled: true } };

const staysLocked = (spec: object, edit: object) =>
  withTls({ replicas: 1, ...spec }, async (harness) => {
    harness.edit({ ...edit });
    await untilStalled(harness, 'AuthRequiredNotConfigured', /stays enabled.*set it to false/);
    assert.equal(harness.quorum?.status?.authEnabled, true);
    harness.edit({ auth: { enabled: false } });
    await harness.until(({ quorum }) => quorum?.status?.authEnabled === false, 'authentication is disabled');
    await harness.settled();
  });

const revertsClass = (spec: object, storageClassName: string | null) =>
  withCluster({ ...spec }, async (harness) => {
    const before = [uids(harness), harness.volumes.map(({ metadata }) => metadata.uid)];
    harness.kubelet.leaveUnbound(new RegExp(`^${CLUSTER}-${harness.size}-`));
    harness.edit({ storage: { storageClassName: 'fats', replaceVolumes: true } });
    await harness.until(({ volumes }) => volumes.length > harness.size, 'a stand-in has a volume');
    await harness.advance(15_000);
    assert.equal(harness.etcdCluster?.status?.pendingStorageClass, true);
    harness.edit({ storage: { storageClassName, replaceVolumes: null } });
    await harness.until(({ volumes }) => volumes.length === harness.size, 'that volume is deleted');
    await harness.settled();
    assert.deepEqual([uids(harness), harness.volumes.map(({ metadata }) => metadata.uid)], before);
    assert.equal(harness.member(0).spec.volumeClaimTemplate?.spec.storageClassName, storageClassName ?? undefined);
    assert.equal(harness.etcdCluster?.status?.pendingStorageClass, undefined);
  });

const all: Record<string, () => Promise<void>> = {
  'client TLS stays when it is dropped, and goes one member at a time as the refusal says': withTls(
    {},
    async (harness) => {
      const before = uids(harness);
      harness.edit({ tls: { client: null } });
      await untilStalled(harness, 'TlsRemovalRefused', /set spec\.tls\.plaintextClients/);
      assert.deepEqual(uids(harness), before);
      const [hadQuorum, security] = [new Set<boolean>(), new Set<string | undefined>()];
      harness.intercept(async (_, proceed) => {
        const result = await proceed();
        hadQuorum.add((await harness.membership()) !== undefined);
        security.add(findCondition(harness.quorum, 'SecurityEnforced')?.status);
        return result;
      });
      // The same commit may delete the Secrets.
      for (const name of ['server', 'operator']) harness.remove(resources.secrets, name);
      harness.edit(PLAINTEXT);
      await untilFirstPlaintextMember(harness);
      assert.match(endpoints(harness), /^https:/);
      await untilPlaintext(harness);
      assert.deepEqual([[...hadQuorum], [...security]], [[true], ['True']]);
      assert.equal(schemes(harness, 'initial-advertise-peer-urls'), 'https,https,https');
      const after = uids(harness);
      harness.edit({ tls: { plaintextClients: null } });
      await harness.advance(10_000);
      await harness.settled();
      assert.deepEqual(uids(harness), after);
    },
  ),

  'the return to plaintext survives the loss of the controller and of all Pods': withTls({}, async (harness) => {
    harness.edit(PLAINTEXT);
    await untilFirstPlaintextMember(harness);
    harness.crash();
    for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
    await untilPlaintext(harness);
  }),

  'authentication is disabled before the first member serves plaintext': withTls(WITH_PASSWORD, async (harness) => {
    harness.edit({ ...PLAINTEXT, auth: { enabled: false } });
    await untilFirstPlaintextMember(harness);
    assert.equal(harness.quorum?.status?.authEnabled, false);
    await untilPlaintext(harness);
  }),

  'passwords go without TLS only with allowPlaintext': withTls(WITH_PASSWORD, async (harness) => {
    harness.edit(PLAINTEXT);
    await untilStalled(harness, 'TlsRemovalRefused', /plaintextClients is ignored.*allowPlaintext/);
    assert.equal(schemes(harness), 'https,https,https');
    harness.edit({ auth: { allowPlaintext: true } });
    await untilPlaintext(harness);
    assert.equal(harness.quorum?.status?.authEnabled, true);
  }),

  'the return to plaintext can itself be reverted halfway': withTls(WITH_PASSWORD, async (harness) => {
    harness.edit({ ...PLAINTEXT, auth: { allowPlaintext: true } });
    await untilFirstPlaintextMember(harness);
    const isServing = ({ metadata }: Harness['pods'][number]) => metadata.labels?.[LABELS.role] === ROLE_VOTER;
    await harness.until(({ pods }) => schemes({ pods: pods.filter(isServing) }).startsWith('http,'), 'it serves');
    assert.equal(schemes(harness), 'http,https,https');
    harness.edit({ tls: { ...WITH_PASSWORD.tls, plaintextClients: null }, auth: { allowPlaintext: null } });
    await harness.until(({ quorum }) => quorum?.spec.tls?.plaintextClients === undefined, 'the revert is applied');
    assert.equal(harness.quorum?.spec.auth?.allowPlaintext, true, 'the controller can still log in to that member');
    await harness.until((now) => schemes(now) === 'https,https,https', 'all members have TLS again');
    await harness.settled();
    await assertCanary(harness);
  }),

  'authentication stays on without the block': staysLocked(WITH_PASSWORD, { auth: null }),
  'authentication stays on without the line': staysLocked(
    { tls: {}, auth: { enabled: true, allowPlaintext: true } },
    { auth: { enabled: null } },
  ),

  'authentication whose Secret is misspelt is not Ready, and can be reverted': withTls(
    { replicas: 1 },
    async (harness) => {
      harness.edit({ auth: { enabled: true, rootCredentialsSecretRef: { name: 'rot' } } });
      await untilStalled(harness, 'SecretMissing', /Secret rot does not exist/);
      harness.edit({ auth: null });
      await harness.settled();
    },
  ),

  'a misspelt storage class can be removed again': revertsClass({ replicas: 1 }, null),
  'a misspelt storage class can be set back': revertsClass({ storage: { storageClassName: 'slow' } }, 'slow'),

  'a storage class is no longer pending once a member has moved to it': withCluster({}, async (harness) => {
    harness.edit({ storage: { storageClassName: 'fast', replaceVolumes: true } });
    await harness.until(({ changes }) => changes.includes('AddMember joined'), 'the stand-in has joined');
    await harness.until(({ etcdCluster }) => etcdCluster?.status?.pendingStorageClass === undefined, 'it is reported');
    assert.ok(harness.volumes.some(({ spec }) => spec?.storageClassName === undefined));
  }),

  'a size for memory that no member got can be reverted': withCluster(
    { storage: { medium: 'Memory', size: '1Gi' } },
    async (harness) => {
      const [before, { options }] = [uids(harness), harness.member(0).spec];
      harness.kubelet.makeUnschedulable(new RegExp(`^${CLUSTER}-3-`));
      harness.edit({ storage: { size: '100Gi' } });
      await harness.advance(15_000);
      assert.equal(harness.etcdCluster?.status?.smallestVolumeSize, '1Gi');
      harness.edit({ storage: { size: '1Gi' } });
      await harness.advance(15_000);
      await harness.settled();
      assert.deepEqual([uids(harness), harness.member(0).spec.options], [before, options]);
    },
  ),

  'peer TLS that waits for a paused cluster can be reverted': withCluster({ replicas: 1 }, async (harness) => {
    harness.edit({ replicas: 0 });
    await harness.until(({ quorum }) => quorum?.status?.phase === 'Paused', 'it is paused');
    harness.edit({ tls: { peer: fullTls.peer } });
    await harness.advance(10_000);
    assert.deepEqual(harness.etcdCluster?.status?.pendingTLS, ['Peer']);
  }),
};

const cases: Cases = new Map(Object.entries(all));

describe('the way back from a change', () => testEach(cases));
