/**
 * Authentication scenarios: enabling, disabling and rotating the root password, which must never leak into an object or
 * a log.
 */
import assert from 'node:assert/strict';
import { inUseName, LABELS, ROLE_VOTER } from '../../api/names.ts';
import { resources } from '../../runtime/ports/kube.ts';
import type { Scenario } from './scenario.ts';
import { CLUSTER, NAMESPACE, type Stage } from './stage.ts';
import { condition } from './tls-scenarios.ts';
import { bootstrappedWithTls as bootstrapped, both, bringCertificates } from './tls-secrets.ts';

export const base64 = (text: string): string => Buffer.from(text).toString('base64');

const bring = (stage: Stage, data: Readonly<Record<string, string>>, type = 'kubernetes.io/basic-auth'): void => {
  stage.store.put(resources.secrets, { metadata: { name: 'root', namespace: NAMESPACE }, type, data } as never);
};

export const password = (stage: Stage, text: string): void =>
  bring(stage, { username: base64('root'), password: base64(text) });

export const forget = (stage: Stage, name: string): void => {
  stage.store.delete({ resource: resources.secrets, namespace: NAMESPACE, name });
};

export const authOn = { auth: { enabled: true, rootCredentialsSecretRef: { name: 'root' } } };
const authOff = { auth: { enabled: false, rootCredentialsSecretRef: { name: 'root' } } };

/** Whether root can authenticate with each of these passwords. `undefined` tries without credentials. */
export const accepts = (stage: Stage, ...passwords: readonly (string | undefined)[]): Promise<boolean[]> => {
  const [url = ''] = stage.pods.map(({ metadata }) => stage.kubelet.clientURL(metadata.name));
  return Promise.all(
    passwords.map((text) =>
      stage.etcd.clients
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

const inForce = (stage: Stage, text: string): Promise<void> =>
  stage.until(
    async (s) => (await accepts(s, text, undefined)).join() === 'true,false' && s.last?.decision.step.do === 'Settled',
    `password ${text} is in effect`,
  );

export const untilStalled = (stage: Stage, reason: string): Promise<void> =>
  stage.until((s) => condition(s, 'Stalled')?.reason === reason, `Stalled has reason ${reason}`);

export const keptPasswords = (stage: Stage): Record<string, string> | undefined =>
  stage.get(resources.secrets, inUseName(CLUSTER, 'root'))?.data;

/** Deletes a Pod and waits until all three members are serving again. */
const deletePodAndWait = async (stage: Stage): Promise<void> => {
  const { name, uid } = stage.podOf(1).metadata;
  stage.remove(resources.pods, name);
  await stage.until(
    ({ pods, quorum }) =>
      pods.length === 3 && pods.every(({ metadata }) => metadata.uid !== uid) && quorum?.status?.readyMembers === 3,
    'all three members are serving again',
  );
};

const bootstrappedWithPasswords = async (stage: Stage): Promise<void> => {
  await bootstrapped(stage);
  password(stage, 'first');
  stage.edit(authOn);
  await stage.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
  await stage.settled();
};

const assertSecret = (stage: Stage, ...passwords: readonly string[]): void => {
  const { quorum, etcdCluster, members, pods, announced, diary, writes } = stage;
  const all = JSON.stringify([quorum, etcdCluster, members, pods, announced, diary, writes]);
  for (const text of passwords)
    assert.ok(!all.includes(text) && !all.includes(base64(text)), `${text} leaked into an object or a log`);
};

export const authScenarios: readonly Scenario[] = [
  {
    name: 'enables authentication once all members are serving, rotates the password with the Secret, and disables it',
    before: bootstrapped,
    play: async (stage) => {
      password(stage, 'sesame-one');
      stage.edit(authOn);
      await inForce(stage, 'sesame-one');
      password(stage, 'sesame-two');
      await inForce(stage, 'sesame-two');
      assert.deepEqual(keptPasswords(stage), { password: base64('sesame-two'), former: base64('["sesame-one"]') });
      stage.edit(authOff);
      await stage.until(({ quorum }) => quorum?.status?.authEnabled === false, 'authentication is disabled');
      await stage.settled();
    },
    ends: async (stage) => {
      assert.deepEqual(await accepts(stage, undefined), [true]);
      assertSecret(stage, 'sesame-one', 'sesame-two');
    },
  },
  {
    name: 'adds and removes members while authentication is enabled',
    before: bootstrappedWithPasswords,
    play: async (stage) => {
      stage.edit({ replicas: 4 });
      await stage.settled();
      stage.edit({ replicas: 3 });
      await stage.settled();
    },
    ends: async (stage) => assert.deepEqual(await accepts(stage, 'first', undefined), [true, false]),
  },
  {
    name: 'opens a restarted voter to clients while a learner is pending, because authenticating to a learner needs a voter',
    before: async (stage) => {
      bringCertificates(stage);
      password(stage, 'first');
      stage.apply({ replicas: 1, tls: both, ...authOn });
      await stage.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
      await stage.settled();
    },
    play: async (stage) => {
      stage.kubelet.refuse(/^demo-1-/);
      stage.edit({ replicas: 3 });
      await stage.until(({ pods }) => pods.length === 2, 'a learner is waiting to be scheduled');
      stage.kubelet.kill(stage.podOf(0).metadata.name);
      await stage.until(
        (now) =>
          now.podOf(0).status?.containerStatuses?.[0]?.restartCount === 1 &&
          now.podOf(0).metadata.labels?.[LABELS.role] === ROLE_VOTER,
        'the voter serves clients again',
      );
      stage.kubelet.refuse(undefined);
      await stage.settled();
    },
    ends: async (stage) => assert.equal((await stage.membership())?.members.length, 3),
  },
  {
    name: 'applies a password that changed while it was down, even after a crash between updating etcd and its own Secret',
    before: bootstrappedWithPasswords,
    play: async (stage) => {
      stage.away(5_000);
      password(stage, 'second');
      await inForce(stage, 'second');
      stage.between(async (call, happen) => {
        const answer = await happen();
        if (call.what !== 'userChangePassword') return answer;
        stage.between(undefined);
        stage.away(5_000);
        password(stage, 'fourth');
        return answer;
      });
      password(stage, 'third');
      await inForce(stage, 'fourth');
    },
    // A restored snapshot may use any earlier password, so the controller keeps them all.
    ends: async (stage) =>
      assert.deepEqual(keptPasswords(stage), {
        password: base64('fourth'),
        former: base64('["third","second","first"]'),
      }),
    // The scenario injects its own crashes.
    immortal: true,
  },
  {
    name: 'reports an invalid Secret, keeps repairing members, and continues once the Secret is fixed',
    before: bootstrappedWithPasswords,
    play: async (stage) => {
      bring(stage, { username: base64('root') });
      await untilStalled(stage, 'SecretIncomplete');
      bring(stage, { username: base64('root'), password: '' });
      await untilStalled(stage, 'SecretIncomplete');
      bring(stage, { password: base64('second') }, 'kubernetes.io/tls');
      await untilStalled(stage, 'SecretWrongType');
      forget(stage, 'root');
      await untilStalled(stage, 'SecretMissing');
      // The controller still has the last password, so it can repair members.
      await deletePodAndWait(stage);
      password(stage, 'second');
      await inForce(stage, 'second');
    },
    ends: async (stage) => assert.deepEqual(await accepts(stage, 'first'), [false]),
  },
  {
    name: 'reports that etcd rejects all known passwords, leaves the members alone, and continues with the correct one',
    before: bootstrappedWithPasswords,
    play: async (stage) => {
      forget(stage, inUseName(CLUSTER, 'root'));
      password(stage, 'unheard-of');
      stage.away(5_000);
      await untilStalled(stage, 'AuthCredentialsRejected');
      assert.notEqual(stage.quorum?.status?.phase, 'QuorumLost');
      assert.equal(stage.pods.length, 3);
      password(stage, 'first');
      await stage.settled();
      assert.deepEqual(keptPasswords(stage), { password: base64('first') });
    },
    ends: async (stage) => assert.deepEqual(await accepts(stage, 'first'), [true]),
    // A process that still has the password in memory could recreate its Secret, so nothing would be lost.
    immortal: true,
  },
  {
    name: 'reports that etcd requires authentication that the spec does not configure, and continues once it does',
    before: bootstrapped,
    play: async (stage) => {
      const [url] = stage.pods.map(({ metadata }) => stage.kubelet.clientURL(metadata.name));
      stage.etcd.enableAuth(url ?? '', { root: 'theirs' });
      await untilStalled(stage, 'AuthRequiredNotConfigured');
      password(stage, 'theirs');
      stage.edit(authOn);
      await stage.until(({ quorum }) => quorum?.status?.authEnabled === true, 'the controller can authenticate');
      await stage.settled();
    },
    ends: async (stage) => assert.deepEqual(keptPasswords(stage), { password: base64('theirs') }),
  },
  {
    name: 'requires manual action when auth is removed from the spec, and keeps repairing members',
    before: bootstrappedWithPasswords,
    play: async (stage) => {
      stage.edit({ auth: null });
      forget(stage, 'root');
      await untilStalled(stage, 'AuthRequiredNotConfigured');
      await deletePodAndWait(stage);
      stage.edit({ auth: { enabled: false } });
      await stage.until(({ quorum }) => quorum?.status?.authEnabled === false, 'authentication is disabled');
      await stage.settled();
    },
    ends: async (stage) => assert.deepEqual(await accepts(stage, undefined), [true]),
  },
  {
    name: 're-enables authentication after it was disabled with etcdctl, and reports this',
    before: bootstrappedWithPasswords,
    play: async (stage) => {
      const [url] = stage.pods.map(({ metadata }) => stage.kubelet.clientURL(metadata.name));
      stage.etcd.disableAuth(url ?? '');
      await inForce(stage, 'first');
    },
    ends: async (stage) => {
      const event = stage.announced.find(({ message }) => message.includes('disabled outside the operator'));
      assert.equal(event?.type, 'Warning');
    },
  },
  {
    name: 'never sends a password without TLS, and explains how to disable authentication',
    before: async (stage) => {
      stage.apply({ replicas: 3 });
      await stage.settled();
    },
    play: async (stage) => {
      const [url] = stage.pods.map(({ metadata }) => stage.kubelet.clientURL(metadata.name));
      stage.etcd.enableAuth(url ?? '', { root: 'theirs' });
      await untilStalled(stage, 'AuthRequiredNotConfigured');
      assert.match(condition(stage, 'Stalled')?.message ?? '', /etcdctl auth disable/);
      stage.etcd.disableAuth(url ?? '');
      await stage.settled();
    },
  },
];
