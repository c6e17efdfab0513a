/** Changes of CA while clients write. All certificates change at once, but members get them in an order in which no client is refused. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EndpointSliceList } from 'kubernetes-types/discovery/v1.js';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { clientServiceName, inUseName, PORTS } from '../../../api/names.ts';
import type { KubeObject, Resource } from '../../../runtime/ports/kube.ts';
import { clusterIn, conditionOf, etcdCluster, membersOf, podsOf, quorumIn, ready, said } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { follow } from '../history.ts';
import { issuedBy } from '../issuers.ts';
import { anotherAuthority, bringIntermediateCertificates, bringOwnCertificates, ownTls } from '../own-certificates.ts';
import { intermediateAuthority, tlsSecret } from '../own-secrets.ts';
import { allKinds, inNamespace, type Place } from '../place.ts';
import { secureTraffic, shownAt, wayOf } from '../secure-traffic.ts';
import { variant } from '../variants.ts';

const NAME = 'demo';
const quorums = allKinds.etcdquorums as Resource<EtcdQuorum>;

/** A busy machine answers within this time. A wrong order of certificates would refuse clients for minutes. */
const patienceMs = 30_000;

type Way = {
  readonly tls: NonNullable<EtcdCluster['spec']['tls']>;
  /** Creates the certificates. The second call replaces all of them with certificates of intermediate CAs, without their roots. */
  readonly bring: (place: Place, isSecond: boolean) => Promise<void>;
  /** The Secret with the client's own certificate. */
  readonly client: string;
  /** The most Pods that may be made: the first three, and three for each round of restarts. */
  readonly pods: number;
};

const own: Way = {
  tls: ownTls,
  bring: (place, isSecond) => (isSecond ? bringIntermediateCertificates : bringOwnCertificates)(place, NAME),
  client: inUseName(NAME, 'operator-client'),
  pods: 9,
};

/** Replaces the CAs of the issuers, and asks cert-manager to renew all certificates. It would renew them later in any case. */
const issued: Way = {
  tls: issuedBy('clients', 'peers'),
  bring: async (place, isSecond) => {
    for (const name of ['clients', 'peers']) {
      const ca = isSecond ? intermediateAuthority(name) : anotherAuthority(name);
      await place.apply(tlsSecret(`${name}-ca`, ca, undefined), {
        apiVersion: 'cert-manager.io/v1',
        kind: 'Issuer',
        metadata: { name },
        spec: { ca: { secretName: `${name}-ca` } },
      } as KubeObject);
    }
    const condition = { type: 'Issuing', status: 'True', reason: 'ManuallyTriggered', message: 'the CA was exchanged' };
    const lastTransitionTime = new Date().toISOString().replace(/\.\d+/, '');
    for (const name of (await place.kubectl(['get', 'certificates', '-o', 'name'])).split('\n').filter(Boolean)) {
      const { status } = JSON.parse(await place.kubectl(['get', name, '-o', 'json'])) as {
        status: { conditions: { type: string }[] };
      };
      const conditions = [
        ...status.conditions.filter(({ type }) => type !== 'Issuing'),
        { ...condition, lastTransitionTime },
      ];
      const patch = JSON.stringify({ status: { conditions } });
      await place.kubectl(['patch', name, '--subresource=status', '--type=merge', '-p', patch]);
    }
  },
  client: inUseName(NAME, 'consumer'),
  // cert-manager issues one certificate after the other, and a round of restarts may begin between two of them.
  pods: 12,
};

const identities = async (place: Place): Promise<string[]> =>
  (await membersOf(place, NAME)).map(({ status }) => `${status?.incarnation} ${status?.memberID}`).toSorted();

/** Tries again after an error, because a busy machine sometimes breaks off a handshake. */
const shown = (place: Place): Promise<string[]> =>
  eventually('every member shows its certificates', () => shownNow(place), { everyMs: 1_000 });

const shownNow = async (place: Place): Promise<string[]> => {
  const pods = await podsOf(place, NAME);
  const all = await Promise.all(
    pods.flatMap(({ status }) => [PORTS.client, PORTS.peer].map((port) => shownAt(status?.podIP ?? '', port))),
  );
  return [...new Set(all)].toSorted();
};

/** The UIDs of the Pods to which the client Service sends clients. */
const readyEndpoints = async (place: Place): Promise<string[]> => {
  const selector = `kubernetes.io/service-name=${clientServiceName(NAME)}`;
  const { items } = JSON.parse(
    await place.kubectl(['get', 'endpointslices', '-l', selector, '-o', 'json']),
  ) as EndpointSliceList;
  return items
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ conditions, targetRef }) => (conditions?.ready === true ? (targetRef?.uid ?? []) : []));
};

const exchange = ({ tls, bring, client, pods }: Way) =>
  inNamespace('ca-change', async (place) => {
    await bring(place, false);
    await place.apply(etcdCluster(NAME, { tls }));
    await ready(place, NAME, { deadlineMs: 150_000 });
    const before = {
      clusterID: (await quorumIn(place, NAME)).status?.clusterID,
      identities: await identities(place),
      shown: await shown(place),
    };
    const made = new Set<string>();
    const phases: string[] = [];
    await using _pods = await follow(place.kube, allKinds.pods, place, ({ object }) => {
      if (object.metadata.name.startsWith(`${NAME}-`)) made.add(object.metadata.uid);
    });
    await using _quorums = await follow(place.kube, quorums, place, ({ object }) => {
      const phase = object.status?.caChange?.phase ?? '';
      if (phases.at(-1) !== phase) phases.push(phase);
    });
    const ways = async () => [await wayOf(place, NAME, client)];
    await using writer = await secureTraffic(place, NAME, {
      ways,
      everyMs: 50,
      fresh: false,
      prefix: 'kept',
      patienceMs,
    });
    await using fresh = await secureTraffic(place, NAME, {
      ways,
      everyMs: 1_000,
      fresh: true,
      prefix: 'fresh',
      patienceMs,
    });

    await bring(place, true);
    await eventually(
      'the change has begun',
      async () => (await quorumIn(place, NAME)).status?.caChange ?? notYet('no phase is told'),
      { deadlineMs: 60_000 },
    );
    await eventually(
      'the change is over',
      async () => {
        const { status } = await quorumIn(place, NAME);
        const now = await clusterIn(place, NAME);
        if (status?.caChange !== undefined || conditionOf(now, 'CertificatesValid')?.reason !== 'CertificatesValid') {
          notYet(`${status?.caChange?.phase}: ${said(now, 'CertificatesValid')}`);
        }
      },
      { deadlineMs: 800_000, everyMs: 1_000 },
    );
    await ready(place, NAME);
    const written = { writer: await writer.stop(), fresh: await fresh.stop() };
    console.log(JSON.stringify({ phases, made: made.size, written }));
    for (const { failed, lost, lastError } of Object.values(written)) {
      assert.equal(failed, 0, lastError);
      assert.deepEqual(lost, []);
    }
    assert.ok(made.size >= 9 && made.size <= pods, `${made.size} Pods were made`);
    assert.equal((await quorumIn(place, NAME)).status?.clusterID, before.clusterID);
    assert.deepEqual(await identities(place), before.identities);
    const after = await shown(place);
    assert.deepEqual(
      after.filter((one) => before.shown.includes(one)),
      [],
      'nobody shows a former certificate',
    );
    assert.deepEqual(
      ['TrustingBoth', 'Delivering', 'DroppingOld'].filter((phase) => !phases.includes(phase)),
      [],
    );

    // The runtime can verify a restarted member only on a new connection. Otherwise the member stays out of the client Service.
    const [restarted] = await podsOf(place, NAME);
    await place.kubectl(['delete', 'pod', restarted?.metadata.name ?? '']);
    await eventually(
      'the client Service has the restarted member again',
      async () => {
        const endpoints = await readyEndpoints(place);
        if (endpoints.length < 3 || endpoints.includes(restarted?.metadata.uid ?? '')) notYet(endpoints.join());
      },
      { deadlineMs: 120_000, everyMs: 1_000 },
    );
    await ready(place, NAME);
  });

describe('a change of CA while clients write', { concurrency: 2 }, () => {
  test('takes two rounds of restarts and refuses no client when a person replaces all Secrets at once', exchange(own));
  variant(
    'takes at most three rounds of restarts and refuses no client when the issuers of cert-manager get other CAs',
    exchange(issued),
  );
});
