/**
 * CA rotation under write load. All certificates change at once, but members must receive them in an order that never
 * rejects a client.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EndpointSliceList } from 'kubernetes-types/discovery/v1.js';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { clientServiceName, inUseSecretName, PORTS } from '../../../api/names.ts';
import type { KubeObject, Resource } from '../../../runtime/ports/kube.ts';
import {
  conditionOf,
  etcdCluster,
  formatCondition,
  getCluster,
  getQuorum,
  membersOf,
  podsOf,
  ready,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { recordHistory } from '../support/history.ts';
import { issuedBy } from '../support/issuers.ts';
import { allKinds, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { applyIntermediateCertificates, applyOwnCertificates, ownTls, uniqueCa } from '../support/own-certificates.ts';
import { createIntermediateCa, tlsSecret } from '../support/own-secrets.ts';
import { readClientTls, secureTraffic, servedFingerprint } from '../support/secure-traffic.ts';

const NAME = 'demo';
const quorums = allKinds.etcdquorums as Resource<EtcdQuorum>;

/** Long enough for a busy machine. Delivering certificates in the wrong order would reject clients for minutes. */
const timeoutMs = 30_000;

type CertificateSource = {
  readonly tls: NonNullable<EtcdCluster['spec']['tls']>;
  /** Creates the certificates. The second call replaces all of them with certificates of intermediate CAs, without their roots. */
  readonly provide: (ns: TestNamespace, isSecond: boolean) => Promise<void>;
  /** The Secret with the client's own certificate. */
  readonly client: string;
  /** Maximum number of Pods created: the initial three, plus three per rolling restart. */
  readonly pods: number;
};

const own: CertificateSource = {
  tls: ownTls,
  provide: (ns, isSecond) => (isSecond ? applyIntermediateCertificates : applyOwnCertificates)(ns, NAME),
  client: inUseSecretName(NAME, 'operator-client'),
  pods: 9,
};

/**
 * Replaces the issuers' CAs and triggers a renewal of all certificates, which cert-manager would otherwise do later.
 */
const issued: CertificateSource = {
  tls: issuedBy('clients', 'peers'),
  provide: async (ns, isSecond) => {
    for (const name of ['clients', 'peers']) {
      const ca = isSecond ? createIntermediateCa(name) : uniqueCa(name);
      await ns.apply(tlsSecret(`${name}-ca`, ca, undefined), {
        apiVersion: 'cert-manager.io/v1',
        kind: 'Issuer',
        metadata: { name },
        spec: { ca: { secretName: `${name}-ca` } },
      } as KubeObject);
    }
    const condition = { type: 'Issuing', status: 'True', reason: 'ManuallyTriggered', message: 'the CA was replaced' };
    const lastTransitionTime = new Date().toISOString().replace(/\.\d+/, '');
    for (const name of (await ns.kubectl(['get', 'certificates', '-o', 'name'])).split('\n').filter(Boolean)) {
      const { status } = JSON.parse(await ns.kubectl(['get', name, '-o', 'json'])) as {
        status: { conditions: { type: string }[] };
      };
      const conditions = [
        ...status.conditions.filter(({ type }) => type !== 'Issuing'),
        { ...condition, lastTransitionTime },
      ];
      const patch = JSON.stringify({ status: { conditions } });
      await ns.kubectl(['patch', name, '--subresource=status', '--type=merge', '-p', patch]);
    }
  },
  client: inUseSecretName(NAME, 'consumer'),
  // cert-manager issues the certificates one by one, so an extra rolling restart may start between two of them.
  pods: 12,
};

const identities = async (ns: TestNamespace): Promise<string[]> =>
  (await membersOf(ns, NAME)).map(({ status }) => `${status?.incarnation} ${status?.memberID}`).toSorted();

/** Retries on errors, because handshakes are sometimes aborted on a busy machine. */
const servedCertificates = (ns: TestNamespace): Promise<string[]> =>
  eventually('every member presents its certificates', () => fetchServedCertificates(ns), { everyMs: 1_000 });

const fetchServedCertificates = async (ns: TestNamespace): Promise<string[]> => {
  const pods = await podsOf(ns, NAME);
  const all = await Promise.all(
    pods.flatMap(({ status }) =>
      [PORTS.client, PORTS.peer].map((port) => servedFingerprint(status?.podIP ?? '', port)),
    ),
  );
  return [...new Set(all)].toSorted();
};

/** The UIDs of the client Service's ready endpoints. */
const readyEndpoints = async (ns: TestNamespace): Promise<string[]> => {
  const selector = `kubernetes.io/service-name=${clientServiceName(NAME)}`;
  const { items } = JSON.parse(
    await ns.kubectl(['get', 'endpointslices', '-l', selector, '-o', 'json']),
  ) as EndpointSliceList;
  return items
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ conditions, targetRef }) => (conditions?.ready === true ? (targetRef?.uid ?? []) : []));
};

const rotateCa = ({ tls, provide, client, pods }: CertificateSource) =>
  inNamespace('ca-change', async (ns) => {
    await provide(ns, false);
    await ns.apply(etcdCluster(NAME, { tls }));
    await ready(ns, NAME, { deadlineMs: 150_000 });
    const before = {
      clusterID: (await getQuorum(ns, NAME)).status?.clusterID,
      identities: await identities(ns),
      shown: await servedCertificates(ns),
    };
    const created = new Set<string>();
    const phases: string[] = [];
    await using _pods = await recordHistory(ns.kube, allKinds.pods, ns, ({ object }) => {
      if (object.metadata.name.startsWith(`${NAME}-`)) created.add(object.metadata.uid);
    });
    await using _quorums = await recordHistory(ns.kube, quorums, ns, ({ object }) => {
      const phase = object.status?.caChange?.phase ?? '';
      if (phases.at(-1) !== phase) phases.push(phase);
    });
    const transports = async () => [await readClientTls(ns, NAME, client)];
    await using writer = await secureTraffic(ns, NAME, {
      transports,
      everyMs: 50,
      fresh: false,
      prefix: 'kept',
      timeoutMs,
    });
    await using fresh = await secureTraffic(ns, NAME, {
      transports,
      everyMs: 1_000,
      fresh: true,
      prefix: 'fresh',
      timeoutMs,
    });

    await provide(ns, true);
    await eventually(
      'the CA rotation has started',
      async () => (await getQuorum(ns, NAME)).status?.caChange ?? notYet('no phase is reported'),
      { deadlineMs: 60_000 },
    );
    await eventually(
      'the CA rotation has finished',
      async () => {
        const { status } = await getQuorum(ns, NAME);
        const now = await getCluster(ns, NAME);
        if (status?.caChange !== undefined || conditionOf(now, 'CertificatesValid')?.reason !== 'CertificatesValid') {
          notYet(`${status?.caChange?.phase}: ${formatCondition(now, 'CertificatesValid')}`);
        }
      },
      { deadlineMs: 800_000, everyMs: 1_000 },
    );
    await ready(ns, NAME);
    const written = { writer: await writer.stop(), fresh: await fresh.stop() };
    console.log(JSON.stringify({ phases, made: created.size, written }));
    for (const { failed, lost, lastError } of Object.values(written)) {
      assert.equal(failed, 0, lastError);
      assert.deepEqual(lost, []);
    }
    assert.ok(created.size >= 9 && created.size <= pods, `${created.size} Pods were created`);
    assert.equal((await getQuorum(ns, NAME)).status?.clusterID, before.clusterID);
    assert.deepEqual(await identities(ns), before.identities);
    const after = await servedCertificates(ns);
    assert.deepEqual(
      after.filter((certificate) => before.shown.includes(certificate)),
      [],
      'no member presents an old certificate',
    );
    assert.deepEqual(
      ['TrustingBoth', 'Delivering', 'DroppingOld'].filter((phase) => !phases.includes(phase)),
      [],
    );

    // Verifying a restarted member needs a new connection, and an unverified member stays out of the client Service.
    const [restarted] = await podsOf(ns, NAME);
    await ns.kubectl(['delete', 'pod', restarted?.metadata.name ?? '']);
    await eventually(
      'the restarted member is back in the client Service',
      async () => {
        const endpoints = await readyEndpoints(ns);
        if (endpoints.length < 3 || endpoints.includes(restarted?.metadata.uid ?? '')) notYet(endpoints.join());
      },
      { deadlineMs: 120_000, everyMs: 1_000 },
    );
    await ready(ns, NAME);
  });

describe('CA rotation under write load', { concurrency: 2 }, () => {
  test('takes two rolling restarts and rejects no client when the user replaces all Secrets at once', rotateCa(own));
  test(
    "takes at most three rolling restarts and rejects no client when the CAs of cert-manager's issuers change",
    rotateCa(issued),
  );
});
