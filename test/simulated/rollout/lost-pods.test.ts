/** Whatever is wrong with the spec or a Secret, a lost Pod comes back as it last ran. */

import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { describe } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, JWT_VOLUME } from '../../../api/names.ts';
import { findCondition } from '../../../functions/composing/conditions.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { Cases } from '../../tools/cases.ts';
import { testEach } from '../../tools/cases.ts';
import { StatusError } from '../../tools/fakes/fake-kube-store.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';

const condition = ({ etcdCluster }: Harness, type: Parameters<typeof findCondition>[1]) => {
  const { status, reason } = findCondition(etcdCluster, type) ?? {};
  return `${status} ${reason}`;
};

const uids = ({ pods }: Harness) => pods.map(({ metadata }) => metadata.uid);

const deleteAllPods = (harness: Harness) => {
  const lost = uids(harness);
  for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
  return lost;
};

const untilServing = (harness: Harness, lost: readonly string[]) =>
  harness.until(
    (now) =>
      now.pods.length === lost.length &&
      uids(now).every((uid) => !lost.includes(uid)) &&
      now.members.every(({ status }) => status?.phase === 'Voter' && uids(now).includes(status.podUID ?? '')) &&
      condition(now, 'Available').startsWith('True'),
    'all members serve from new Pods',
    60_000,
  );

const untilStalled = async (harness: Harness, reason: string, limitMs = 45_000) => {
  await harness.until((now) => condition(now, 'Stalled') === `True ${reason}`, `it is stalled with ${reason}`, limitMs);
  assert.match(condition(harness, 'Ready'), /^False/);
};

/** The mistake stalls the cluster and restarts nobody, all Pods come back, and its revert restarts nobody either. */
const survives = async (harness: Harness, reason: string, mistake: () => void, revert: () => void) => {
  const before = uids(harness);
  mistake();
  await untilStalled(harness, reason);
  assert.deepEqual(uids(harness), before);
  await untilServing(harness, deleteAllPods(harness));
  await untilStalled(harness, reason, 90_000);
  await assertCanary(harness);
  const after = uids(harness);
  revert();
  await harness.settled();
  assert.deepEqual(uids(harness), after);
};

const survivesEdit = (harness: Harness, reason: string, mistake: object, revert: object) =>
  survives(
    harness,
    reason,
    () => harness.edit({ ...mistake }),
    () => harness.edit({ ...revert }),
  );

const rejectPods = (harness: Harness, isRejected: (pod: Pod) => boolean) =>
  harness.store.setAdmission((object) => {
    if (object.kind === 'Pod' && isRejected(object as never)) throw new StatusError(403, 'Forbidden', 'not allowed');
  });

const isNew = (harness: Harness, pod: Pod) => !uids(harness).includes(pod.metadata?.uid ?? '');
const COST = 'controller.kubernetes.io/pod-deletion-cost';
const BAD_ANNOTATION = { podMetadata: { annotations: { [COST]: 'high' } } };
const hasBadAnnotation = ({ metadata }: Pod) => metadata?.annotations?.[COST] === 'high';

const keyPair = (namedCurve = 'prime256v1') =>
  generateKeyPairSync('ec', {
    namedCurve,
    privateKeyEncoding: { type: 'sec1', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
const KEYS = keyPair();
const jwtWith = (jwt: object) => ({ auth: { enabled: true, allowPlaintext: true, jwt } });
const JWT = jwtWith({ signMethod: 'ES256', secretRef: { name: 'jwt', key: 'key.pem' } });

const putKey = (harness: Harness, pem: string) =>
  void harness.store.put(resources.secrets, {
    metadata: { name: 'jwt', namespace: NAMESPACE },
    data: { 'key.pem': btoa(pem) },
  } as never);

const secretData = (harness: Harness, name = '') =>
  (harness.store.get({ resource: resources.secrets, namespace: NAMESPACE, name })?.data ?? {}) as Record<
    string,
    string
  >;

/** The keys that the members' etcd would read if it started now. */
const mountedKeys = (harness: Harness) =>
  harness.pods.map(({ spec }) => {
    const { secretName, items } = spec?.volumes?.find(({ name }) => name === JWT_VOLUME)?.secret ?? {};
    return atob(secretData(harness, secretName)[items?.[0]?.key ?? ''] ?? '');
  });

const withJwt = (test: (harness: Harness) => Promise<void>) =>
  withCluster({ replicas: 1, ...JWT }, test, (harness) => putKey(harness, KEYS.privateKey));

const MISSPELT = { serverSecretRef: { name: 'sevrer' } };

const all: Record<string, () => Promise<void>> = {
  'comes back without client TLS whose Secret is misspelt, which can be reverted': withCluster({}, async (harness) => {
    const revert = () => {
      assert.deepEqual(harness.etcdCluster?.status?.pendingTLS, ['Client', 'Peer']);
      harness.edit({ tls: null });
    };
    await survives(harness, 'SecretMissing', () => harness.edit({ tls: { client: MISSPELT } }), revert);
  }),

  'comes back without peer TLS whose Secret is misspelt': withCluster({ replicas: 1 }, (harness) =>
    survivesEdit(harness, 'SecretMissing', { tls: { peer: { secretRef: { name: 'pere' } } } }, { tls: null }),
  ),

  'comes back without mutual TLS whose Secret is misspelt': withCluster(
    { tls: { client: { serverSecretRef: fullTls.client.serverSecretRef } } },
    (harness) =>
      survivesEdit(
        harness,
        'SecretMissing',
        { tls: { client: { operatorClientSecretRef: { name: 'opreator' } } } },
        { tls: { client: { operatorClientSecretRef: null } } },
      ),
    putCertificates,
  ),

  'gets TLS once the Secret exists, and no password is required before': withCluster({}, async (harness) => {
    harness.edit({ tls: fullTls, auth: { enabled: true } });
    await untilStalled(harness, 'SecretMissing');
    assert.notEqual(harness.quorum?.status?.authEnabled, true);
    putCertificates(harness);
    await harness.settled();
    assert.deepEqual([harness.quorum?.status?.authEnabled, harness.quorum?.status?.pendingTLS], [true, undefined]);
  }),

  'is replaced although a new Secret is missing': withCluster({}, async (harness) => {
    harness.edit({ tls: { client: MISSPELT } });
    await untilStalled(harness, 'SecretMissing');
    const { name } = harness.podOf(1).metadata;
    harness.remove(resources.persistentvolumeclaims, name);
    harness.remove(resources.pods, name);
    await harness.until(
      (now) => now.changes.includes('AddMember joined') && now.quorum?.status?.members === '3/3',
      'a new member serves',
    );
    await assertCanary(harness);
  }),

  'does not start without the mutual TLS that it had, if its certificate is lost': withCluster(
    { replicas: 1, tls: { client: { serverSecretRef: fullTls.client.serverSecretRef } } },
    async (harness) => {
      harness.edit({ tls: { client: fullTls.client } });
      await harness.until((now) => now.pods[0]?.metadata.annotations?.[ANNOTATIONS.clientCA] !== undefined, 'it is on');
      await harness.settled();
      await harness.advance(10_000);
      for (const name of ['operator', `${CLUSTER}-operator-client-in-use`]) harness.remove(resources.secrets, name);
      deleteAllPods(harness);
      await untilStalled(harness, 'SecretMissing');
      assert.deepEqual(harness.pods, []);
      putCertificates(harness);
      await harness.settled();
    },
    putCertificates,
  ),

  'comes back without an annotation that the API server rejects': withCluster({}, async (harness) => {
    rejectPods(harness, hasBadAnnotation);
    await survivesEdit(harness, 'PodRefused', BAD_ANNOTATION, { podMetadata: null });
  }),

  'comes back without an annotation that is rejected only on new Pods': withCluster({}, async (harness) => {
    rejectPods(harness, (pod) => hasBadAnnotation(pod) && isNew(harness, pod));
    await survivesEdit(harness, 'PodRefused', BAD_ANNOTATION, { podMetadata: null });
  }),

  'is created with the labels that the Pods have accepted': withCluster({}, async (harness) => {
    const annotations = { description: 'two\nlines' };
    harness.edit({ podMetadata: { labels: { team: 'blue' }, annotations } });
    await harness.advance(45_000);
    rejectPods(
      harness,
      ({ metadata }) =>
        metadata?.labels?.team !== 'blue' || metadata.annotations?.description !== annotations.description,
    );
    harness.edit({ podMetadata: { labels: { team: 'red' } } });
    await untilStalled(harness, 'PodRefused');
    await untilServing(harness, deleteAllPods(harness));
  }),

  'gets a label that the API server has begun to require': withCluster({}, async (harness) => {
    const lost = deleteAllPods(harness);
    rejectPods(harness, (pod) => isNew(harness, pod) && pod.metadata?.labels?.team === undefined);
    await untilStalled(harness, 'PodRefused', 90_000);
    harness.edit({ podMetadata: { labels: { team: 'blue' } } });
    await untilServing(harness, lost);
    await harness.settled();
  }),

  'gets the limits that the API server has begun to require': withCluster({}, async (harness) => {
    const lost = deleteAllPods(harness);
    rejectPods(harness, (pod) => isNew(harness, pod) && pod.spec?.containers[0]?.resources?.limits === undefined);
    await untilStalled(harness, 'PodRefused', 90_000);
    harness.edit({ resources: { limits: { memory: '1Gi' } } });
    await untilServing(harness, lost);
    await harness.settled();
  }),

  'is reported as an outage that needs the user, but no recovery, while a quota refuses it': withCluster(
    {},
    async (harness) => {
      const lost = deleteAllPods(harness);
      rejectPods(harness, (pod) => isNew(harness, pod));
      await untilStalled(harness, 'PodRefused', 90_000);
      await harness.advance(300_000);
      assert.equal(harness.etcdCluster?.status?.phase, 'QuorumLost');
      assert.deepEqual(
        [condition(harness, 'Available'), condition(harness, 'Stalled')],
        ['False QuorumLost', 'True PodRefused'],
      );
      assert.match(findCondition(harness.etcdCluster, 'Available')?.message ?? '', /no recovery is needed/);
      harness.store.setAdmission(undefined);
      await untilServing(harness, lost);
    },
  ),

  'comes back with the last usable key after the JWT Secret got a public key': withJwt((harness) =>
    survives(
      harness,
      'KeyMismatch',
      () => putKey(harness, KEYS.publicKey),
      () => {
        assert.deepEqual(mountedKeys(harness), [KEYS.privateKey]);
        putKey(harness, KEYS.privateKey);
      },
    ),
  ),

  'comes back after the JWT Secret was deleted': withJwt((harness) =>
    survives(
      harness,
      'SecretMissing',
      () => harness.remove(resources.secrets, 'jwt'),
      () => putKey(harness, KEYS.privateKey),
    ),
  ),

  'comes back with its algorithm if the key does not fit a new one': withJwt((harness) =>
    survivesEdit(harness, 'KeyMismatch', jwtWith({ signMethod: 'RS256' }), JWT),
  ),

  'does not get a JWT key back that was replaced': withJwt(async (harness) => {
    const { privateKey } = keyPair();
    putKey(harness, privateKey);
    await untilServing(harness, deleteAllPods(harness));
    assert.deepEqual(mountedKeys(harness), [privateKey]);
  }),

  'leaves no copy of a JWT key that a rollout has replaced': withJwt(async (harness) => {
    const { privateKey } = keyPair('secp384r1');
    putKey(harness, privateKey);
    harness.edit(jwtWith({ signMethod: 'ES384' }));
    await harness.until(
      (now) => JSON.stringify(now.quorum?.status?.servedSettings?.jwt).includes('ES384'),
      'it has rolled out',
    );
    await harness.settled();
    assert.deepEqual(Object.values(secretData(harness, `${CLUSTER}-jwt-in-use`)), [btoa(privateKey)]);
    assert.deepEqual(mountedKeys(harness), [privateKey]);
  }),

  'comes back in a cluster that a release without recorded metadata has stalled': withCluster({}, async (harness) => {
    rejectPods(harness, hasBadAnnotation);
    harness.crashFor(20_000);
    harness.change(resources.etcdquorums, CLUSTER, ({ status }) => delete status?.servedSettings?.metadata);
    const before = uids(harness);
    harness.edit(BAD_ANNOTATION);
    await untilStalled(harness, 'PodRefused');
    assert.deepEqual(uids(harness), before);
    await untilServing(harness, deleteAllPods(harness));
  }),
};

const cases: Cases = new Map(Object.entries(all));

describe('a Pod that is lost after a mistake', () => testEach(cases));
