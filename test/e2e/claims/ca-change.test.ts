/**
 * CA rotation under write load. All certificates change at once, but members must receive them in an order that never
 * rejects a client.
 */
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

/** Long enough for a busy machine. Delivering certificates in the wrong order would reject clients for minutes. */
const patienceMs = 30_000;

type Way = {
  readonly tls: NonNullable<EtcdCluster['spec']['tls']>;
  /** Creates the certificates. The second call replaces all of them with certificates of intermediate CAs, without their roots. */
  readonly bring: (place: Place, isSecond: boolean) => Promise<void>;
  /** The Secret with the client's own certificate. */
  readonly client: string;
  /** Maximum number of Pods created: the initial three, plus three per rolling restart. */
  readonly pods: number;
};

const own: Way = {
  tls: ownTls,
  bring: (place, isSecond) => (isSecond ? bringIntermediateCertificates : bringOwnCertificates)(place, NAME),
  client: inUseName(NAME, 'operator-client'),
  pods: 9,
};

/**
 * Replaces the issuers' CAs and triggers a renewal of all certificates, which cert-manager would otherwise do later.
 */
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
    const condition = { type: 'Issuing', status: 'True', reason: 'ManuallyTriggered', message: 'the CA was replaced' };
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
  // cert-manager issues the certificates one by one, so an extra rolling restart may start between two of them.
  pods: 12,
};

const identities = async (place: Place): Promise<string[]> =>
  (await membersOf(place, NAME)).map(({ status }) => `${status?.incarnation} ${status?.memberID}`).toSorted();

/** Retries on errors, because handshakes are sometimes aborted on a busy machine. */
const shown = (place: Place): Promise<string[]> =>
  eventually('every member presents its certificates', () => shownNow(place), { everyMs: 1_000 });

const shownNow = async (place: Place): Promise<string[]> => {
  const pods = await podsOf(place, NAME);
  const all = await Promise.all(
    pods.flatMap(({ status }) => [PORTS.client, PORTS.peer].map((port) => shownAt(status?.podIP ?? '', port))),
  );
  return [...new Set(all)].toSorted();
};

/** The UIDs of the client Service's ready endpoints. */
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
      'the CA rotation has started',
      async () => (await quorumIn(place, NAME)).status?.caChange ?? notYet('no phase is reported'),
      { deadlineMs: 60_000 },
    );
    await eventually(
      'the CA rotation has finished',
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
    assert.ok(made.size >= 9 && made.size <= pods, `${made.size} Pods were created`);
    assert.equal((await quorumIn(place, NAME)).status?.clusterID, before.clusterID);
    assert.deepEqual(await identities(place), before.identities);
    const after = await shown(place);
    assert.deepEqual(
      after.filter((one) => before.shown.includes(one)),
      [],
      'no member presents an old certificate',
    );
    assert.deepEqual(
      ['TrustingBoth', 'Delivering', 'DroppingOld'].filter((phase) => !phases.includes(phase)),
      [],
    );

    // Verifying a restarted member needs a new connection, and an unverified member stays out of the client Service.
    const [restarted] = await podsOf(place, NAME);
    await place.kubectl(['delete', 'pod', restarted?.metadata.name ?? '']);
    await eventually(
      'the restarted member is back in the client Service',
      async () => {
        const endpoints = await readyEndpoints(place);
        if (endpoints.length < 3 || endpoints.includes(restarted?.metadata.uid ?? '')) notYet(endpoints.join());
      },
      { deadlineMs: 120_000, everyMs: 1_000 },
    );
    await ready(place, NAME);
  });

describe('CA rotation under write load', { concurrency: 2 }, () => {
  test('takes two rolling restarts and rejects no client when the user replaces all Secrets at once', exchange(own));
  variant(
    "takes at most three rolling restarts and rejects no client when the CAs of cert-manager's issuers change",
    exchange(issued),
  );
});
