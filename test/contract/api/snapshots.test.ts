/** Tests the validation of snapshots, schedules and restores against a real API server. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { type ApiResponse, type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { withOfflineCheck } from './offline-check.ts';

const API = '/apis/etcd-operator.cozystack.io/v1alpha2/namespaces/default';
let server: ApiServer;
let counter = 0;

before(async () => {
  server = withOfflineCheck(await startApiServer());
  await server.define(...(await definitions(join(import.meta.dirname, '../../..'))));
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

type Kind = 'EtcdRestore' | 'EtcdSnapshot' | 'EtcdSnapshotSchedule' | 'EtcdCluster';
const plural = (kind: Kind): string => `${kind.toLowerCase()}s`;

const create = (kind: Kind, spec: object, name = `o${++counter}`): Promise<ApiResponse> =>
  server.request('POST', `${API}/${plural(kind)}?fieldValidation=Strict`, {
    apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
    kind,
    metadata: { name },
    spec,
  });

const change = async (kind: Kind, from: object, to: object): Promise<ApiResponse> => {
  const created = await create(kind, from);
  assert.equal(created.code, 201, created.body.message);
  const path = `${API}/${plural(kind)}/${created.body.metadata.name}`;
  const { body } =
    kind === 'EtcdCluster'
      ? await server.request('PATCH', `${path}/status`, { status: { clusterID: 'cdf818194e3a8c32' } })
      : created;
  return server.request('PUT', path, {
    ...body,
    spec: { ...body.spec, ...to },
  });
};

const assertRejected = (response: ApiResponse, expected: RegExp): void => {
  assert.equal(response.code, 422, `${response.code} ${response.body.message}`);
  assert.match(response.body.message, expected);
};
const assertAccepted = (response: ApiResponse): void =>
  assert.ok(response.code === 200 || response.code === 201, response.body.message);

const s3 = { endpoint: 'https://s3.example.org', bucket: 'b', credentialsSecretRef: { name: 's3' } };
const pvc = { claimName: 'backups' };

describe('EtcdSnapshot', () => {
  const spec = { clusterRef: { name: 'demo' }, destination: { s3 } };

  it('accepts a bucket or a volume, in the same format as cozystack/etcd-operator', async () => {
    assertAccepted(await create('EtcdSnapshot', spec));
    assertAccepted(await create('EtcdSnapshot', { ...spec, destination: { pvc } }));
    assertAccepted(
      await create('EtcdSnapshot', {
        ...spec,
        destination: { s3: { ...s3, key: 'prefix/', region: 'eu', forcePathStyle: true } },
      }),
    );
  });

  it('requires exactly one destination', async () => {
    assertRejected(await create('EtcdSnapshot', { ...spec, destination: {} }), /exactly one of s3, azure, gcs and pvc/);
    assertRejected(
      await create('EtcdSnapshot', { ...spec, destination: { s3, pvc } }),
      /exactly one of s3, azure, gcs and pvc/,
    );
  });

  it('requires a valid cluster, endpoint and name', async () => {
    assertRejected(await create('EtcdSnapshot', { ...spec, clusterRef: { name: '' } }), /clusterRef.name/);
    assertRejected(
      await create('EtcdSnapshot', { ...spec, destination: { s3: { ...s3, endpoint: 's3.example.org' } } }),
      /must be a URL/,
    );
    assertRejected(
      await create('EtcdSnapshot', {
        ...spec,
        destination: { s3: { ...s3, endpoint: 'https://me:word@s3.example.org' } },
      }),
      /endpoint must be a URL .*, without a username or password; .* credentialsSecretRef/,
    );
    const to = (destination: object) => create('EtcdSnapshot', { ...spec, destination });
    assertAccepted(await to({ gcs: { bucket: 'etcd' } }));
    assertRejected(await to({ gcs: { bucket: 'etcd', endpoint: 'storage.googleapis.com' } }), /must be a URL/);
    assertAccepted(await to({ azure: { container: 'etcd', endpoint: 'https://a.example' } }));
    assertRejected(
      await to({ azure: { container: 'etcd', endpoint: 'https://a.example?sig=x' } }),
      /password or query/,
    );
    assertRejected(await create('EtcdSnapshot', spec, 'x'.repeat(59)), /at most 58 characters/);
  });

  it("accepts a workload identity provider only by Google's name for it, and with a ServiceAccount alone", async () => {
    const workloadIdentityProvider = 'projects/123/locations/global/workloadIdentityPools/clusters/providers/prod-1';
    const gcs = { bucket: 'etcd', serviceAccountName: 'backup', workloadIdentityProvider };
    const to = (fields: object) => create('EtcdSnapshot', { ...spec, destination: { gcs: { ...gcs, ...fields } } });
    assertAccepted(await to({}));
    for (const fields of [
      { serviceAccountName: undefined },
      { serviceAccountName: '' },
      { credentialsSecretRef: { name: 'key' } },
    ])
      assertRejected(await to(fields), /set serviceAccountName and remove credentialsSecretRef/);
    for (const name of [`//iam.googleapis.com/${workloadIdentityProvider}`, `${workloadIdentityProvider}/..`])
      assertRejected(await to({ workloadIdentityProvider: name }), /workloadIdentityProvider.*should match/);
  });

  it('accepts encryption by the operator or by the store, and kmsKeyID only with mode aws:kms', async () => {
    const encryption = { keySecretRef: { name: 'backup-keys' } };
    const by = (serverSideEncryption: object): object => ({ s3: { ...s3, serverSideEncryption } });
    assertAccepted(await create('EtcdSnapshot', { ...spec, destination: { s3, encryption } }));
    assertAccepted(await create('EtcdSnapshot', { ...spec, destination: { pvc, encryption } }));
    assertRejected(
      await create('EtcdSnapshot', { ...spec, destination: { s3, encryption: {} } }),
      /encryption.keySecretRef/,
    );
    assertAccepted(
      await create('EtcdSnapshot', { ...spec, destination: by({ mode: 'aws:kms', kmsKeyID: 'alias/etcd' }) }),
    );
    assertRejected(
      await create('EtcdSnapshot', { ...spec, destination: by({ mode: 'AES256', kmsKeyID: 'alias/etcd' }) }),
      /kmsKeyID requires mode aws:kms/,
    );
  });

  it('is immutable', async () => {
    assertRejected(
      await change('EtcdSnapshot', spec, { destination: { pvc } }),
      /the spec of an EtcdSnapshot is immutable/,
    );
  });
});

describe('EtcdRestore', () => {
  const consent = { clusterID: '2f2d20ae9ae2fdb6', acceptDataLoss: true };
  const spec = { clusterRef: { name: 'demo' }, source: { snapshotRef: { name: 'last' } }, ...consent };

  it('accepts the name of an EtcdSnapshot, or a file in a bucket or on a volume', async () => {
    assertAccepted(await create('EtcdRestore', spec));
    assertAccepted(await create('EtcdRestore', { ...spec, source: { s3: { ...s3, key: 'demo/last.db' } } }));
    assertAccepted(await create('EtcdRestore', { ...spec, source: { pvc: { ...pvc, subPath: 'last.db' } } }));
  });

  it('requires exactly one source, and the object key for a store', async () => {
    assertRejected(
      await create('EtcdRestore', { ...spec, source: {} }),
      /exactly one of snapshotRef, s3, azure, gcs and pvc/,
    );
    assertRejected(
      await create('EtcdRestore', { ...spec, source: { ...spec.source, pvc: { ...pvc, subPath: 'x' } } }),
      /exactly one of snapshotRef, s3, azure, gcs and pvc/,
    );
    assertRejected(await create('EtcdRestore', { ...spec, source: { s3 } }), /key/);
    assertRejected(
      await create('EtcdRestore', { ...spec, source: { s3: { ...s3, endpoint: 'x', key: 'k' } } }),
      /must be a URL/,
    );
  });

  it('accepts one target in an archive, alone or with one store', async () => {
    const from = (source: object) => create('EtcdRestore', { ...spec, source });
    const stores = { s3: { ...s3, key: 'demo_archive' }, pvc: { ...pvc, subPath: 'demo_archive' } };
    const archive = { latest: true };
    assertAccepted(await from({ archive }));
    assertAccepted(await from({ archive: { closed: true } }));
    assertAccepted(await from({ archive: { time: '2026-12-24T09:14:00Z' }, s3: stores.s3 }));
    assertAccepted(await from({ archive: { revision: '42', clusterID: 'c1' }, pvc: stores.pvc, skipHashCheck: false }));
    assertRejected(await from({ archive, ...stores }), /exactly one of snapshotRef, s3, azure, gcs and pvc/);
    assertRejected(await from({ archive, ...spec.source }), /snapshotRef applies only to snapshots/);
    assertRejected(await from({ archive, skipHashCheck: true }), /skipHashCheck applies only to snapshots/);
    for (const target of [{}, { latest: false }, { latest: true, revision: '42' }, { latest: true, closed: true }])
      assertRejected(await from({ archive: target }), /exactly one of time, revision, latest: true and closed: true/);
  });

  it('accepts a time with a space for its T, and says what a time must look like', async () => {
    const at = (time: string) => create('EtcdRestore', { ...spec, source: { archive: { time } } });
    for (const time of ['2026-12-24 09:14:00Z', '2026-12-24 09:14:00.123456789+02:00', '2028-02-29t09:14:00z'])
      assertAccepted(await at(time));
    const days = ['2027-02-29', '2026-04-31', '2026-13-01', '2026-12-00', '0000-12-24'].map(
      (day) => `${day} 09:14:00Z`,
    );
    const hours = ['09:14:00', '24:00:00Z', '09:60:00Z', '09:14:60Z', '09:14:00+25:00'].map(
      (hour) => `2026-12-24T${hour}`,
    );
    for (const time of [...days, ...hours, '2026-12-24', '5m'])
      assertRejected(await at(time), /archive\.time must be an existing date and time with its zone/);
  });

  it('accepts the point-in-time example, whose time is immutable', async () => {
    const file = join(import.meta.dirname, '../../../examples/restore-point-in-time.yaml');
    const example = parse(await readFile(file, 'utf8')).spec;
    assert.equal((await change('EtcdRestore', example, {})).code, 200);
    const source = { archive: { time: '2026-12-24T09:15:00Z' } };
    assertRejected(await change('EtcdRestore', example, { source }), /immutable/);
  });

  it('accepts a restore of keys only without the fields that confirm replacing all data', async () => {
    const file = join(import.meta.dirname, '../../../examples/restore-keys.yaml');
    const example = parse(await readFile(file, 'utf8')).spec;
    assertAccepted(await create('EtcdRestore', example));
    assertAccepted(await create('EtcdRestore', { ...example, keys: { names: ['a'] } }));
    for (const [field, value] of Object.entries(consent))
      assertRejected(await create('EtcdRestore', { ...example, [field]: value }), /use spec.keys.confirm/);
    assertRejected(await create('EtcdRestore', { ...example, keys: { mode: 'Exact' } }), /selects no key/);
  });

  it('requires acceptDataLoss and the ID of the running cluster', async () => {
    assertRejected(await create('EtcdRestore', { ...spec, acceptDataLoss: false }), /acceptDataLoss must be true/);
    assertRejected(await create('EtcdRestore', { ...spec, acceptDataLoss: undefined }), /acceptDataLoss/);
    assertRejected(await create('EtcdRestore', { ...spec, clusterID: undefined }), /clusterID/);
    assertRejected(
      await create('EtcdRestore', { ...spec, clusterID: 'demo' }),
      /must be the ID of the running cluster/,
    );
  });

  it('is immutable', async () => {
    assertRejected(
      await change('EtcdRestore', spec, { clusterRef: { name: 'other' } }),
      /the spec of an EtcdRestore is immutable/,
    );
  });
});

describe('EtcdSnapshotSchedule', () => {
  const spec = { clusterRef: { name: 'demo' }, schedule: '*/30 * * * *', destination: { s3 } };

  it('accepts a half-hourly schedule that keeps three snapshots, as in cozystack/etcd-operator', async () => {
    assertAccepted(await create('EtcdSnapshotSchedule', { ...spec, retention: { keepLast: 3 } }));
  });

  it('can be changed, except for its cluster', async () => {
    assertAccepted(
      await change('EtcdSnapshotSchedule', spec, { schedule: '0 3 * * *', timeZone: 'Europe/Berlin', suspend: true }),
    );
    assertRejected(
      await change('EtcdSnapshotSchedule', spec, { clusterRef: { name: 'other' } }),
      /cluster of a schedule is immutable/,
    );
  });

  it('requires a unit for maxAge, and rejects a negative size', async () => {
    assertAccepted(
      await create('EtcdSnapshotSchedule', { ...spec, retention: { maxAge: '90d', maxTotalSize: '100Gi' } }),
    );
    assertRejected(await create('EtcdSnapshotSchedule', { ...spec, retention: { maxAge: '90' } }), /retention.maxAge/);
    assertRejected(
      await create('EtcdSnapshotSchedule', { ...spec, retention: { maxTotalSize: '-1' } }),
      /retention.maxTotalSize/,
    );
  });
});

describe('an EtcdCluster with a restore or a backup', () => {
  const version = { version: '3.6.16' };
  const source = { s3: { ...s3, key: 'demo/last.db' } };

  it('requires the key or path of the snapshot', async () => {
    assertAccepted(await create('EtcdCluster', { ...version, bootstrap: { restore: { source } } }));
    assertRejected(await create('EtcdCluster', { ...version, bootstrap: { restore: { source: { s3 } } } }), /key/);
    assertRejected(await create('EtcdCluster', { ...version, bootstrap: { restore: { source: { pvc } } } }), /subPath/);
    const encryption = { keySecretRef: { name: 'backup-keys' } };
    assertAccepted(
      await create('EtcdCluster', {
        ...version,
        bootstrap: { restore: { source: { ...source, encryption } } },
        backup: { schedule: '0 3 * * *', destination: { s3, encryption } },
      }),
    );
  });

  it('cannot add or change a restore after bootstrap, because the operator would ignore it', async () => {
    const begun = { ...version, bootstrap: { restore: { source } } };
    assertRejected(await change('EtcdCluster', version, begun), /spec.bootstrap.restore cannot be added or changed/);
    assertRejected(
      await change('EtcdCluster', begun, { bootstrap: { restore: { source: { s3: { ...s3, key: 'x' } } } } }),
      /spec.bootstrap.restore cannot be added or changed/,
    );
  });

  it('can remove a restore after bootstrap', async () => {
    const begun = { ...version, bootstrap: { restore: { source } } };
    assert.equal((await change('EtcdCluster', begun, { bootstrap: undefined })).code, 200);
  });

  it('requires a persistent volume for a restore', async () => {
    assertRejected(
      await create('EtcdCluster', {
        ...version,
        storage: { medium: 'Memory', size: '64Mi' },
        bootstrap: { restore: { source } },
      }),
      /requires a persistent volume/,
    );
  });

  it('rejects a second store that is the first one', async () => {
    const both = (destination: object, other: object) =>
      create('EtcdCluster', { ...version, backup: { destination, second: { destination: other } } });
    assertRejected(await both({ s3 }, { s3 }), /name another store/);
    assertRejected(await both({ pvc }, { pvc }), /name another store/);
    assertAccepted(await both({ s3 }, { s3: { ...s3, bucket: 'another' } }));
    assertAccepted(await both({ pvc }, { pvc: { ...pvc, subPath: 'copies' } }));
    assertAccepted(await both({ s3 }, { pvc }));
  });

  it('can enable backups later', async () => {
    assertAccepted(await change('EtcdCluster', version, { backup: { schedule: '0 3 * * *', destination: { s3 } } }));
  });
});
