/**
 * Authentication tests: enabling, disabling and rotating the root password, which must never leak into an object or
 * a log.
 */
import assert from 'node:assert/strict';
import { generatedRootSecretName, inUseSecretName, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { bootstrappedWithTls as bootstrapped, fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { condition } from '../support/observe.ts';

export const base64 = (text: string): string => Buffer.from(text).toString('base64');

const putRootSecret = (
  harness: Harness,
  data: Readonly<Record<string, string>>,
  type = 'kubernetes.io/basic-auth',
): void => {
  harness.store.put(resources.secrets, { metadata: { name: 'root', namespace: NAMESPACE }, type, data } as never);
};

export const setRootPassword = (harness: Harness, text: string): void =>
  putRootSecret(harness, { username: base64('root'), password: base64(text) });

export const deleteSecret = (harness: Harness, name: string): void => {
  harness.store.delete({ resource: resources.secrets, namespace: NAMESPACE, name });
};

export const authOn = { auth: { enabled: true, rootCredentialsSecretRef: { name: 'root' } } };
const authOff = { auth: { enabled: false, rootCredentialsSecretRef: { name: 'root' } } };

/** Whether root can authenticate with each of these passwords. `undefined` tries without credentials. */
export const accepts = (harness: Harness, ...passwords: readonly (string | undefined)[]): Promise<boolean[]> => {
  const [url = ''] = harness.pods.map(({ metadata }) => harness.kubelet.clientURL(metadata.name));
  return Promise.all(
    passwords.map((text) =>
      harness.etcd.clients
        .dial({
          url,
          tls: { ca: new Uint8Array(), certificate: new Uint8Array(), key: new Uint8Array() },
          ...(text === undefined ? {} : { auth: { username: 'root', password: text } }),
        })
        .authStatus()
        .then(
          (status) => status !== 'onForOthers',
          () => false,
        ),
    ),
  );
};

const untilPasswordApplied = (harness: Harness, text: string): Promise<void> =>
  harness.until(
    async (s) => (await accepts(s, text, undefined)).join() === 'true,false' && s.last?.decision.step.do === 'Settled',
    `password ${text} is in effect`,
  );

export const untilStalled = (harness: Harness, reason: string): Promise<void> =>
  harness.until((s) => condition(s, 'Stalled')?.reason === reason, `Stalled has reason ${reason}`);

export const storedPasswords = (harness: Harness): Record<string, string> | undefined =>
  harness.get(resources.secrets, inUseSecretName(CLUSTER, 'root'))?.data;

/** Deletes a Pod and waits until all three members are serving again. */
const deletePodAndWait = async (harness: Harness): Promise<void> => {
  const { name, uid } = harness.podOf(1).metadata;
  harness.remove(resources.pods, name);
  await harness.until(
    ({ pods, quorum }) =>
      pods.length === 3 && pods.every(({ metadata }) => metadata.uid !== uid) && quorum?.status?.readyMembers === 3,
    'all three members are serving again',
  );
};

const bootstrappedWithAuth = async (harness: Harness): Promise<void> => {
  await bootstrapped(harness);
  setRootPassword(harness, 'first');
  harness.edit(authOn);
  await harness.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
  await harness.settled();
};

const assertNotLeaked = (harness: Harness, ...passwords: readonly string[]): void => {
  const { quorum, etcdCluster, members, pods, events, reconcileLog, writes } = harness;
  const all = JSON.stringify([quorum, etcdCluster, members, pods, events, reconcileLog, writes]);
  for (const text of passwords)
    assert.ok(!all.includes(text) && !all.includes(base64(text)), `${text} leaked into an object or a log`);
};

export const crashTests: readonly CrashTest[] = [
  {
    name: 'generates the root password, and another one if its Secret is deleted',
    run: async (harness) => {
      const generated = (): string =>
        atob(harness.get(resources.secrets, generatedRootSecretName(CLUSTER))?.data?.password ?? '');
      putCertificates(harness);
      harness.apply({ replicas: 3, tls: fullTls, auth: { enabled: true } });
      await harness.settled();
      const first = generated();
      await untilPasswordApplied(harness, first);
      deleteSecret(harness, generatedRootSecretName(CLUSTER));
      await harness.until(() => !['', first].includes(generated()), 'there is a new password');
      await untilPasswordApplied(harness, generated());
      assertNotLeaked(harness, first, generated());
    },
    verify: (harness) => assert.equal(harness.quorum?.status?.authEnabled, true),
  },
  {
    name: 'does not use an unrelated Secret that has the name of the generated one',
    skipCrashes: true,
    run: async (harness) => {
      const metadata = { name: generatedRootSecretName(CLUSTER), namespace: NAMESPACE };
      harness.store.put(resources.secrets, { metadata, data: { password: base64('theirs') } } as never);
      putCertificates(harness);
      harness.apply({ replicas: 1, tls: fullTls, auth: { enabled: true } });
      await untilStalled(harness, 'SecretWrongType');
      assert.deepEqual(harness.pods, []);
      deleteSecret(harness, metadata.name);
      await harness.settled();
    },
    verify: async (harness) => assert.deepEqual(await accepts(harness, 'theirs'), [false]),
  },
  {
    name: 'enables authentication once all members are serving, rotates the password with the Secret, and disables it',
    setup: bootstrapped,
    run: async (harness) => {
      setRootPassword(harness, 'sesame-one');
      harness.edit(authOn);
      await untilPasswordApplied(harness, 'sesame-one');
      setRootPassword(harness, 'sesame-two');
      await untilPasswordApplied(harness, 'sesame-two');
      assert.deepEqual(storedPasswords(harness), { password: base64('sesame-two'), former: base64('["sesame-one"]') });
      harness.edit(authOff);
      await harness.until(({ quorum }) => quorum?.status?.authEnabled === false, 'authentication is disabled');
      await harness.settled();
    },
    verify: async (harness) => {
      assert.deepEqual(await accepts(harness, undefined), [true]);
      assertNotLeaked(harness, 'sesame-one', 'sesame-two');
    },
  },
  {
    name: 'adds and removes members while authentication is enabled',
    setup: bootstrappedWithAuth,
    run: async (harness) => {
      harness.edit({ replicas: 4 });
      await harness.settled();
      harness.edit({ replicas: 3 });
      await harness.settled();
    },
    verify: async (harness) => assert.deepEqual(await accepts(harness, 'first', undefined), [true, false]),
  },
  {
    name: 'opens a restarted voter to clients while a learner is pending, because authenticating to a learner needs a voter',
    setup: async (harness) => {
      putCertificates(harness);
      setRootPassword(harness, 'first');
      harness.apply({ replicas: 1, tls: fullTls, ...authOn });
      await harness.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
      await harness.settled();
    },
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/^demo-1-/);
      harness.edit({ replicas: 3 });
      await harness.until(({ pods }) => pods.length === 2, 'a learner is waiting to be scheduled');
      harness.kubelet.kill(harness.podOf(0).metadata.name);
      await harness.until(
        (now) =>
          now.podOf(0).status?.containerStatuses?.[0]?.restartCount === 1 &&
          now.podOf(0).metadata.labels?.[LABELS.role] === ROLE_VOTER,
        'the voter serves clients again',
      );
      harness.kubelet.makeUnschedulable(undefined);
      await harness.settled();
    },
    verify: async (harness) => assert.equal((await harness.membership())?.members.length, 3),
  },
  {
    name: 'applies a password that changed while it was down, even after a crash between updating etcd and its own Secret',
    setup: bootstrappedWithAuth,
    run: async (harness) => {
      harness.crashFor(5_000);
      setRootPassword(harness, 'second');
      await untilPasswordApplied(harness, 'second');
      harness.intercept(async (call, proceed) => {
        const response = await proceed();
        if (call.what !== 'userChangePassword') return response;
        harness.intercept(undefined);
        harness.crashFor(5_000);
        setRootPassword(harness, 'fourth');
        return response;
      });
      setRootPassword(harness, 'third');
      await untilPasswordApplied(harness, 'fourth');
    },
    // A restored snapshot may use any earlier password, so the controller keeps them all.
    verify: async (harness) =>
      assert.deepEqual(storedPasswords(harness), {
        password: base64('fourth'),
        former: base64('["third","second","first"]'),
      }),
    // The test injects its own crashes.
    skipCrashes: true,
  },
  {
    name: 'reports an invalid Secret, keeps repairing members, and continues once the Secret is fixed',
    setup: bootstrappedWithAuth,
    run: async (harness) => {
      putRootSecret(harness, { username: base64('root') });
      await untilStalled(harness, 'SecretIncomplete');
      putRootSecret(harness, { username: base64('root'), password: '' });
      await untilStalled(harness, 'SecretIncomplete');
      putRootSecret(harness, { password: base64('second') }, 'kubernetes.io/tls');
      await untilStalled(harness, 'SecretWrongType');
      deleteSecret(harness, 'root');
      await untilStalled(harness, 'SecretMissing');
      // The controller still has the last password, so it can repair members.
      await deletePodAndWait(harness);
      setRootPassword(harness, 'second');
      await untilPasswordApplied(harness, 'second');
    },
    verify: async (harness) => assert.deepEqual(await accepts(harness, 'first'), [false]),
  },
  {
    name: 'reports that etcd rejects all known passwords, leaves the members alone, and continues with the correct one',
    setup: bootstrappedWithAuth,
    run: async (harness) => {
      deleteSecret(harness, inUseSecretName(CLUSTER, 'root'));
      setRootPassword(harness, 'unheard-of');
      harness.crashFor(5_000);
      await untilStalled(harness, 'AuthCredentialsRejected');
      assert.notEqual(harness.quorum?.status?.phase, 'QuorumLost');
      assert.equal(harness.pods.length, 3);
      setRootPassword(harness, 'first');
      await harness.settled();
      assert.deepEqual(storedPasswords(harness), { password: base64('first') });
    },
    verify: async (harness) => assert.deepEqual(await accepts(harness, 'first'), [true]),
    // A process that still has the password in memory could recreate its Secret, so nothing would be lost.
    skipCrashes: true,
  },
  {
    name: 'reports that etcd requires authentication that the spec does not configure, and continues once it does',
    setup: bootstrapped,
    run: async (harness) => {
      const [url] = harness.pods.map(({ metadata }) => harness.kubelet.clientURL(metadata.name));
      harness.etcd.enableAuth(url ?? '', { root: 'theirs' });
      await untilStalled(harness, 'AuthRequiredNotConfigured');
      setRootPassword(harness, 'theirs');
      harness.edit(authOn);
      await harness.until(({ quorum }) => quorum?.status?.authEnabled === true, 'the controller can authenticate');
      await harness.settled();
    },
    verify: async (harness) => assert.deepEqual(storedPasswords(harness), { password: base64('theirs') }),
  },
  {
    name: 'requires manual action when auth is removed from the spec, and keeps repairing members',
    setup: bootstrappedWithAuth,
    run: async (harness) => {
      harness.edit({ auth: null });
      deleteSecret(harness, 'root');
      await untilStalled(harness, 'AuthRequiredNotConfigured');
      await deletePodAndWait(harness);
      harness.edit({ auth: { enabled: false } });
      await harness.until(({ quorum }) => quorum?.status?.authEnabled === false, 'authentication is disabled');
      await harness.settled();
    },
    verify: async (harness) => assert.deepEqual(await accepts(harness, undefined), [true]),
  },
  {
    name: 're-enables authentication after it was disabled with etcdctl, and reports this',
    setup: bootstrappedWithAuth,
    run: async (harness) => {
      const [url] = harness.pods.map(({ metadata }) => harness.kubelet.clientURL(metadata.name));
      harness.etcd.disableAuth(url ?? '');
      await untilPasswordApplied(harness, 'first');
    },
    verify: async (harness) => {
      const event = harness.events.find(({ message }) => message.includes('disabled outside the operator'));
      assert.equal(event?.type, 'Warning');
    },
  },
  {
    name: 'never sends a password without TLS, and explains how to disable authentication',
    setup: async (harness) => {
      harness.apply({ replicas: 3 });
      await harness.settled();
    },
    run: async (harness) => {
      const [url] = harness.pods.map(({ metadata }) => harness.kubelet.clientURL(metadata.name));
      harness.etcd.enableAuth(url ?? '', { root: 'theirs' });
      await untilStalled(harness, 'AuthRequiredNotConfigured');
      assert.match(condition(harness, 'Stalled')?.message ?? '', /etcdctl auth disable/);
      harness.etcd.disableAuth(url ?? '');
      await harness.settled();
    },
  },
];
