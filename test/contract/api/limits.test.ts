/** Tests that a real API server accepts every object that the operator derives from a spec at the limits of its schema. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parse } from 'yaml';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { API_VERSION, LABELS, memberName } from '../../../api/names.ts';
import { formatRetainedUntil } from '../../../api/retained-volume.ts';
import { userSecretName } from '../../../api/users.ts';
import { parseAgeMs } from '../../../api/util/age.ts';
import type { Struct } from '../../../functions/composing/protocol.ts';
import { render } from '../../../functions/policy/pipeline.ts';
import { archiverPod } from '../../../runtime/core/archiver/pod.ts';
import { keysJob } from '../../../runtime/core/key-restore/job.ts';
import { memberPod, memberVolume } from '../../../runtime/core/pods/member-pod.ts';
import { bootstrapSource, seedPod } from '../../../runtime/core/restore/seeding.ts';
import { proofJob } from '../../../runtime/core/snapshots/proof-job.ts';
import { snapshotJob } from '../../../runtime/core/snapshots/snapshot-job.ts';
import { DEFAULT_INSTALLATION } from '../../../runtime/core/store/installation.ts';
import type { StoreLocation } from '../../../runtime/core/store/location.ts';
import { readLocation } from '../../../runtime/core/store/stores.ts';
import { planSecretWrite } from '../../../runtime/core/users/secret.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { type ApiResponse, type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { EXTREMES, type Extreme } from './extreme-specs.ts';

const root = join(import.meta.dirname, '../../..');
const composition = parse(await readFile(join(root, 'compositions/etcdcluster.yaml'), 'utf8')) as {
  spec: { pipeline: { input: Struct }[] };
};
const STEPS = composition.spec.pipeline.map(({ input }) => input);

const UID = '00000000-0000-4000-8000-000000000001';
const HASH = 'f'.repeat(64);
/** The controller puts trusted CAs and etcd's configuration into annotations, which have a common limit. */
const [CA_BUNDLE, CONFIG] = ['c'.repeat(8_000), 'c'.repeat(4_000)];

let server: ApiServer;

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
});
after(() => server[Symbol.asyncDispose]());

const dryRun = ({ apiVersion, kind = '', ...object }: KubeObject, namespace: string): Promise<ApiResponse> => {
  const plural = `${kind.toLowerCase().replace(/y$/, 'ie')}s`;
  const path = `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${namespace}/${plural}`;
  return server.request('POST', `${path}?dryRun=All&fieldValidation=Strict`, { apiVersion, kind, ...object });
};

/** The object with the API server's defaults. */
const admit = async (kind: string, name: string, spec: object, namespace: string): Promise<ApiResponse['body']> => {
  const { code, body } = await dryRun({ apiVersion: API_VERSION, kind, metadata: { name }, ...{ spec } }, namespace);
  assert.equal(code, 201, body.message);
  return body;
};

/** The highest ordinal is that of the stand-in for one of nine members. */
const memberObjects = ({ namespace, cluster }: Extreme, { spec }: EtcdMember): KubeObject[] => {
  const incarnation = { namespace, member: memberName(cluster, 9), spec, token: 'abcde', clusterUID: UID };
  const hashes = { templateHash: HASH, restartHash: HASH, fixedHash: HASH };
  const volume = memberVolume(incarnation) ?? assert.fail('no volume');
  const until = formatRetainedUntil(Date.UTC(2030, 0) + (parseAgeMs(spec.storage.retainFor) ?? 0));
  const labels = { ...volume.metadata?.labels, [LABELS.retainedUntil]: until };
  return [
    memberPod({ ...incarnation, ...hashes, config: CONFIG, trust: { client: CA_BUNDLE, peer: CA_BUNDLE } }),
    { ...volume, metadata: { ...volume.metadata, labels } },
  ];
};

const backupObjects = (
  extreme: Extreme,
  { spec: member }: EtcdMember,
  schedule: EtcdSnapshotSchedule,
): KubeObject[] => {
  const { namespace, cluster, snapshot, restore } = extreme;
  const location = readLocation(schedule.spec.destination) as StoreLocation;
  const access = { caSecret: 'ca', clientSecret: 'client', rootSecret: 'root' };
  const ids = { namespace, cluster, uid: UID, clusterUID: UID, clusterID: 'c1', sha256: HASH };
  const common = { ...ids, access, member, agentImage: 'agent', installation: DEFAULT_INSTALLATION };
  const stored = { ...common, source: location, storageClasses: [] };
  const request = { cluster: { ...ids, name: cluster }, endpoints: [], location, flushIntervalMs: 1, keepForMs: 1 };
  const archiver = archiverPod({ ...common, schedule: schedule.metadata.name ?? '', request });
  return [
    snapshotJob({ ...common, name: snapshot, destination: location, sources: [] }),
    proofJob({ ...stored, name: snapshot, request: '1', sizeBytes: 1n, etcdVersion: member.version }),
    keysJob({
      ...stored,
      ...{ restore: { namespace, name: restore, uid: UID }, keys: { prefixes: ['/'], mode: 'Exact' } },
      ...{ endpoints: [], ownArchive: undefined },
    }),
    { ...archiver, apiVersion: 'v1', kind: 'Pod', metadata: { ...archiver.metadata, name: 'archiver' } },
    seedPod({
      ...common,
      ...{ member: memberName(cluster, 9), spec: member, token: 'abcde', clusterToken: UID },
      ...{ source: bootstrapSource(location), bump: 1n, credentials: 'root' },
    }),
  ];
};

const userSecret = async ({ namespace, cluster, user: { name, spec } }: Extreme): Promise<KubeObject> => {
  const user = await admit('EtcdUser', name, { clusterRef: { name: cluster }, ...spec }, namespace);
  const target = { name: userSecretName(user), present: undefined, isRefused: false };
  const write = planSecretWrite(user, target, { host: cluster, ca: CA_BUNDLE, password: HASH, certificate: {} });
  return write?.do === 'Create' ? write.secret : assert.fail('no Secret');
};

for (const [end, extreme] of Object.entries(EXTREMES)) {
  test(`with ${end}, the objects of a cluster, its backups and its user are valid`, async () => {
    const { namespace, cluster: name } = extreme;
    await server.request('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
    const { spec } = await admit('EtcdCluster', name, extreme.spec, namespace);
    const { objects, problems, refusal } = render(STEPS, { name, namespace, namespaceLabels: {}, spec }, []);
    assert.deepEqual([problems, refusal], [[], undefined]);
    const composed = Object.values(objects) as KubeObject[];
    const member = composed.findLast(({ kind }) => kind === 'EtcdMember') as EtcdMember;
    const schedules = composed.filter(({ kind }) => kind === 'EtcdSnapshotSchedule') as EtcdSnapshotSchedule[];
    assert.notDeepEqual(schedules, []);
    const rejected: string[] = [];
    for (const object of [
      ...composed,
      ...memberObjects(extreme, member),
      ...schedules.flatMap((schedule) => backupObjects(extreme, member, schedule)),
      await userSecret(extreme),
    ]) {
      const { code, body } = await dryRun(object, namespace);
      if (code !== 201)
        rejected.push(
          String(body.message ?? body)
            .replaceAll(/(.)\1{8,}/g, '$1…')
            .slice(0, 500),
        );
    }
    assert.deepEqual(rejected, []);
  });
}
