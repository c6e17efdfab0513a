/**
 * Every object of a cluster is named after it, and Kubernetes limits the length of these names. A name that is too long would show only
 * when the object is made: for the Job of a snapshot, that may be weeks after the cluster.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { API_VERSION, incarnationName, MAX_CLUSTER_NAME_LENGTH, memberName } from '../../../api/names.ts';
import { asRecord } from '../../../functions/composing/cluster.ts';
import { INPUT_API_VERSION } from '../../../functions/composing/step-input.ts';
import { compose } from '../../../functions/steps.ts';
import { seedPodName } from '../../../runtime/core/restore/seeding.ts';
import { proofJobName } from '../../../runtime/core/snapshots/proof-job.ts';
import { scheduledName } from '../../../runtime/core/snapshots/schedule-plan.ts';
import { snapshotJobName } from '../../../runtime/core/snapshots/snapshot-job.ts';
import { fc } from '../../tools/property.ts';

const LABEL_VALUE = /^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$/;
const HOST_NAME = /^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$/;
const OBJECT_NAME = /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?$/;

const nameOf = (longest: number, shortest = 1): fc.Arbitrary<string> =>
  fc
    .tuple(fc.stringMatching(/^[a-z][-a-z0-9]{54}$/), fc.integer({ min: shortest, max: longest }))
    .map(([text, length]) => text.slice(0, length).replace(/-$/, 'x'));
const longest = nameOf(MAX_CLUSTER_NAME_LENGTH, MAX_CLUSTER_NAME_LENGTH);
const ordinal = fc.nat({ max: 9 });
const token = fc.stringMatching(/^[a-z0-9]{5}$/);
const due = fc.integer({ min: 1_700_000_000, max: 9_999_999_999 }).map((seconds) => seconds * 1_000);

/** What the runtime names by a cluster. */
const runtimeNames = (cluster: string, number: number, mark: string, at: number) => {
  const member = memberName(cluster, number);
  const snapshot = scheduledName(cluster, at);
  return {
    member: incarnationName(member, mark),
    seed: seedPodName(member, mark),
    snapshot,
    snapshotJob: snapshotJobName(snapshot),
    proofJob: proofJobName(snapshot),
  };
};

const issuer = { name: 'shared', kind: 'ClusterIssuer' };
/** Each part of this claim makes objects of its own. */
const spec = {
  version: '3.6.16',
  replicas: 9,
  tls: {
    client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: issuer, consumer: {} } },
    peer: { certManager: { issuerRef: issuer } },
  },
  auth: { enabled: true, rootCredentialsSecretRef: { name: 'root' } },
  networkPolicy: {},
  backup: { schedule: '0 3 * * *', destination: { pvc: { claimName: 'backups' } } },
};

const rendered = (cluster: string): { readonly [key: string]: unknown }[] =>
  (['Members', 'Network', 'Tls', 'Backup'] as const).flatMap((kind) => {
    const metadata = { name: cluster, namespace: 'team-a' };
    const { desired, results = [] } = compose({
      input: { apiVersion: INPUT_API_VERSION, kind },
      observed: { composite: { resource: { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec } } },
    });
    assert.deepEqual(results, []);
    return Object.values(desired?.resources ?? {}).map(({ resource }) => asRecord(resource));
  });

/** Calls `check` with each field of this name, however deep it is. */
const eachField = (value: unknown, name: string, check: (found: unknown) => void): void => {
  if (typeof value !== 'object' || value === null) return;
  for (const [key, inner] of Object.entries(value)) {
    if (key === name) check(inner);
    eachField(inner, name, check);
  }
};

describe('names that are made from the name of a cluster', () => {
  test('fit into host names and labels, also those of the longest cluster', async () => {
    await fc.assert(
      fc.property(longest, ordinal, token, due, (cluster, number, mark, at) => {
        for (const [what, name] of Object.entries(runtimeNames(cluster, number, mark, at))) {
          assert.match(name, HOST_NAME, what);
        }
      }),
    );
  });

  test('fit in all objects that the function renders', async () => {
    await fc.assert(
      fc.property(longest, (cluster) => {
        const objects = rendered(cluster);
        assert.ok(objects.length >= 16, 'the claim makes objects of every kind');
        for (const object of objects) {
          const { name } = asRecord(object.metadata);
          assert.match(String(name), object.kind === 'Service' ? HOST_NAME : OBJECT_NAME, String(object.kind));
          for (const labels of ['labels', 'matchLabels']) {
            eachField(object, labels, (found) => {
              for (const [key, value] of Object.entries(asRecord(found))) assert.match(String(value), LABEL_VALUE, key);
            });
          }
          eachField(object, 'commonName', (found) => assert.ok(String(found).length <= 64, String(found)));
        }
      }),
      { numRuns: 20 },
    );
  });

  test('stay as they were for clusters of up to 45 characters, since these names are in use', async () => {
    await fc.assert(
      fc.property(nameOf(45), ordinal, token, due, (cluster, number, mark, at) => {
        assert.deepEqual(runtimeNames(cluster, number, mark, at), {
          member: `${cluster}-${number}-${mark}`,
          seed: `${cluster}-${number}-${mark}-seed`,
          snapshot: `${cluster}-${at / 1_000}`,
          snapshotJob: `${cluster}-${at / 1_000}-snap`,
          proofJob: `${cluster}-${at / 1_000}-test`,
        });
      }),
    );
  });

  test('differ between clusters and members whose names begin alike', () => {
    const start = 'tenant-with-a-very-long-name-in-a-very-long-department';
    const names = ['a', 'b'].flatMap((end) =>
      [0, 1].flatMap((number) => Object.values(runtimeNames(`${start}${end}`, number, 'abcde', 1_766_000_000_000))),
    );
    // Both members of a cluster have the same snapshots.
    assert.equal(new Set(names).size, names.length - 2 * 3);
  });
});
