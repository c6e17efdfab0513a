/**
 * CA rotation scenarios: members move to another CA all at once or one certificate at a time, or revert to the previous
 * CA.
 */
import assert from 'node:assert/strict';
import { ANNOTATIONS, certificateSecretName, inUseName, PORTS } from '../../api/names.ts';
import type { Authority } from '../../functions/server/certificates.fixture.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { authority, clientIdentity, serverIdentity } from '../e2e/own-secrets.ts';
import type { Scenario } from './scenario.ts';
import { fingerprintOf } from './shown-certificates.ts';
import { CLUSTER, NAMESPACE, type Stage } from './stage.ts';
import { bootstrappedWithTls, both, bring, bringAll, ca, lasting, of, peerCA } from './tls-secrets.ts';

const nextClients = authority('clients-next');
const nextPeers = authority('peers-next');

/** Writes the Secrets that cert-manager would issue. */
const issueAll = (stage: Stage, clients: Authority): void => {
  const by = clients.certificate;
  bring(stage, certificateSecretName(CLUSTER, 'server'), serverIdentity(clients, of, lasting), by);
  bring(stage, certificateSecretName(CLUSTER, 'operator-client'), clientIdentity(clients, lasting), by);
  bring(stage, certificateSecretName(CLUSTER, 'consumer'), clientIdentity(clients, lasting), by);
};
const issued = {
  client: {
    certManager: { serverIssuerRef: { name: 'ca' }, operatorClientIssuerRef: { name: 'ca' }, consumer: {} },
  },
};

const uids = (stage: Stage): string[] => stage.pods.map(({ metadata }) => metadata.uid).toSorted();

const trusted = (stage: Stage, annotation: string): string[] =>
  stage.pods.map(({ metadata }) => metadata.annotations?.[annotation] ?? '');
const names = (of: readonly Authority[], text: string): string[] =>
  of.flatMap(({ certificate, subject }) => (text.includes(certificate.split('\n')[1] ?? '?') ? [subject] : []));

/** Whether all members trust exactly these peer CAs. */
const allTrust = (stage: Stage, ...subjects: readonly string[]): boolean =>
  trusted(stage, ANNOTATIONS.peerCA).every((text) => names([peerCA, nextPeers], text).join() === [...subjects].join());

const shown = (stage: Stage, port: number): Set<string> =>
  new Set(stage.pods.map(({ status }) => fingerprintOf(stage.kubelet.shown(status?.podIP ?? '', port))));

const phase = (stage: Stage) => stage.quorum?.status?.caChange?.phase;
const isOver = (stage: Stage): boolean =>
  phase(stage) === undefined && stage.last?.decision.step.do === 'Settled' && stage.pods.length === 3;

/** Collects the UIDs of all current and future Pods. */
const collectPods = (stage: Stage): Set<string> => {
  const observed = new Set(uids(stage));
  stage.store.onChange(({ object }) => {
    if (object.kind === 'Pod') observed.add(object.metadata.uid);
  });
  return observed;
};

export const caScenarios: readonly Scenario[] = [
  {
    name: 'rotates all CAs at once with two restarts per member, and never presents an untrusted certificate to a member',
    before: bootstrappedWithTls,
    play: async (stage) => {
      const pods = collectPods(stage);
      const phases = new Set<string>();
      stage.store.onChange(() => phases.add(phase(stage) ?? ''));
      bringAll(stage, nextClients, nextPeers);
      await stage.until((s) => phase(s) === 'TrustingBoth', 'the CA rotation has started');
      await stage.until(isOver, 'the CA rotation is complete');
      assert.equal(pods.size, 9, 'three members were restarted twice');
      assert.deepEqual([...phases].filter((one) => one !== '').toSorted(), [
        'Announcing',
        'Delivering',
        'DroppingOld',
        'TrustingBoth',
      ]);
    },
    immortal: true,
    ends: async (stage) => {
      assert.equal(await stage.read('canary'), 'alive');
      const warned = stage.announced.filter(({ type, reason }) => type === 'Warning' && reason === 'CaChanging');
      assert.deepEqual(warned, [], 'a planned rotation emits no warning');
      assert.ok(allTrust(stage, 'peers-next'));
      const { data } = stage.get(resources.secrets, inUseName(CLUSTER, 'peer')) ?? {};
      const leaf = Buffer.from(data?.['tls.crt'] ?? '', 'base64').toString();
      assert.deepEqual(shown(stage, PORTS.peer), new Set([fingerprintOf(leaf)]));
      assert.deepEqual(names([ca, nextClients], stage.quorum?.status?.clientCA ?? ''), ['clients-next']);
    },
  },
  {
    name: 'rotates the peer CA when the certificate and CA change at once',
    before: bootstrappedWithTls,
    play: async (stage) => {
      bringAll(stage, ca, nextPeers);
      await stage.until((s) => isOver(s) && allTrust(s, 'peers-next'), 'the CA rotation is complete');
    },
    ends: async (stage) => assert.equal(await stage.read('canary'), 'alive'),
  },
  {
    name: 'publishes both CAs to clients from before the first new certificate until after the last old one',
    before: bootstrappedWithTls,
    play: async (stage) => {
      const before = shown(stage, PORTS.client);
      bringAll(stage, nextClients, nextPeers);
      await stage.until(
        ({ quorum }) => names([ca, nextClients], quorum?.status?.clientCA ?? '').length === 2,
        'both CAs are published',
      );
      const published = stage.clock.elapsed();
      assert.deepEqual(shown(stage, PORTS.client), before);
      await stage.until(
        (s) => shown(s, PORTS.client).size > 1 || !before.has([...shown(s, PORTS.client)][0] ?? ''),
        'a member presents the new certificate',
      );
      assert.ok(stage.clock.elapsed() - published >= 100_000, 'clients had time to read the new CA');
      assert.equal(names([ca, nextClients], stage.quorum?.status?.clientCA ?? '').length, 2);
      await stage.until(isOver, 'the CA rotation is complete');
    },
    immortal: true,
  },
  {
    name: 'gives applications a certificate from a new CA only after every member trusts that CA',
    before: async (stage) => {
      issueAll(stage, ca);
      stage.apply({ replicas: 3, tls: issued });
      await stage.settled();
      await stage.put('canary', 'alive');
    },
    play: async (stage) => {
      const given = (): string => stage.get(resources.secrets, inUseName(CLUSTER, 'consumer'))?.data?.['tls.crt'] ?? '';
      const before = given();
      const pods = collectPods(stage);
      const trustNext = (): boolean =>
        trusted(stage, ANNOTATIONS.clientCA).every((text) => names([nextClients], text).length === 1);
      stage.store.onChange(() => {
        if (given() !== before && !trustNext())
          stage.wrongs.push('applications have a certificate that a member does not trust');
      });
      bring(
        stage,
        certificateSecretName(CLUSTER, 'consumer'),
        clientIdentity(nextClients, lasting),
        nextClients.certificate,
      );
      await stage.until((s) => phase(s) === 'TrustingBoth', 'the CA rotation has started');
      assert.equal(given(), before);
      issueAll(stage, nextClients);
      await stage.until(isOver, 'the CA rotation is complete');
      assert.notEqual(given(), before);
      assert.equal(pods.size, 9, 'three members were restarted twice');
    },
    ends: async (stage) => assert.equal(await stage.read('canary'), 'alive'),
    immortal: true,
  },
  {
    name: 'rolls back a CA rotation that is reverted before any member presents the new certificate',
    before: bootstrappedWithTls,
    play: async (stage) => {
      const before = shown(stage, PORTS.peer);
      bringAll(stage, ca, nextPeers);
      await stage.until((s) => phase(s) === 'TrustingBoth', 'the CA rotation has started');
      bringAll(stage, ca, peerCA);
      await stage.until(isOver, 'the rollback is complete');
      assert.ok(allTrust(stage, 'peers'));
      assert.equal(before.size, 1);
    },
    immortal: true,
  },
  {
    name: 'continues a CA rotation while its Secret is missing, and completes it once the Secret is back',
    before: bootstrappedWithTls,
    play: async (stage) => {
      bringAll(stage, ca, nextPeers);
      await stage.until((s) => phase(s) === 'TrustingBoth', 'the CA rotation has started');
      stage.store.delete({ resource: resources.secrets, namespace: NAMESPACE, name: 'peer' });
      await stage.until(
        (s) => allTrust(s, 'peers', 'peers-next') && s.pods.every((pod) => pod.status?.phase === 'Running'),
        'all members trust both CAs',
      );
      await stage.pass(60_000);
      assert.ok(allTrust(stage, 'peers', 'peers-next'), 'no member restarts while the Secret is missing');
      bringAll(stage, ca, nextPeers);
      await stage.until(isOver, 'the CA rotation is complete');
      assert.ok(allTrust(stage, 'peers-next'));
    },
    immortal: true,
  },
  {
    name: 'requires manual action when the certificate in use is lost during a CA rotation, and continues once it is restored',
    before: bootstrappedWithTls,
    play: async (stage) => {
      const former = stage.get(resources.secrets, inUseName(CLUSTER, 'peer'))?.data;
      bringAll(stage, ca, nextPeers);
      stage.store.delete({ resource: resources.secrets, namespace: NAMESPACE, name: inUseName(CLUSTER, 'peer') });
      await stage.until(
        (s) => s.quorum?.status?.conditions?.find(({ type }) => type === 'Stalled')?.reason === 'CaChangedAtOnce',
        'Stalled has reason CaChangedAtOnce',
      );
      const before = uids(stage);
      await stage.pass(60_000);
      assert.deepEqual(uids(stage), before);
      stage.store.put(resources.secrets, {
        metadata: { name: 'peer', namespace: NAMESPACE },
        type: 'kubernetes.io/tls',
        data: {
          ...former,
          'ca.crt': Buffer.from(peerCA.certificate + nextPeers.certificate).toString('base64'),
        },
      } as never);
      await stage.until((s) => allTrust(s, 'peers', 'peers-next') && isOver(s), 'all members trust both CAs');
    },
    immortal: true,
  },
  {
    name: "does not overwrite a user's Secret whose name collides with one of its own",
    before: async (stage) => {
      stage.store.put(resources.secrets, {
        metadata: { name: inUseName(CLUSTER, 'peer'), namespace: NAMESPACE },
        type: 'Opaque',
        data: { mine: 'YQ==' },
      } as never);
      bringAll(stage, ca, peerCA);
    },
    play: async (stage) => {
      stage.apply({ replicas: 3, tls: both });
      await stage.until(
        (s) => s.quorum?.status?.conditions?.find(({ type }) => type === 'Stalled')?.reason === 'SecretTaken',
        'Stalled has reason SecretTaken',
      );
      assert.deepEqual(stage.get(resources.secrets, inUseName(CLUSTER, 'peer'))?.data, { mine: 'YQ==' });
      assert.equal(stage.pods.length, 0);
      stage.store.delete({ resource: resources.secrets, namespace: NAMESPACE, name: inUseName(CLUSTER, 'peer') });
      await stage.settled();
    },
    immortal: true,
  },
];
