/**
 * Makes the spec of an EtcdCluster from one of `etcd.aenix.io/v1alpha1`. That operator ran a StatefulSet. It set some flags of etcd
 * itself, and here these are fields of the claim.
 */
import { bytes } from '../../../api/bytes.ts';
import { databaseLimitOfVolume } from '../../../api/default-quota.ts';
import { accepts, ETCD_OPTIONS, type EtcdOption, FIXED_FLAGS } from '../../../api/etcd-options.ts';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { present } from '../../../api/present.ts';
import { amountOf } from '../../../api/quantity.ts';
import { type Fields, fieldsOf, isBoolean, isList, isNumber, isQuantity, isRecord, isText } from '../../util/fields.ts';

/** Reports a field that has no place in the new object, or another meaning there. */
export type Warn = (path: string, why: string) => void;

export type Subject = {
  readonly fields: Fields;
  /** The name of the old cluster, and that of the new one. */
  readonly from: string;
  readonly to: string;
  readonly namespace: string;
  readonly warn: Warn;
  /** Whether the new cluster takes over the running one. Otherwise it begins empty. */
  readonly takesOver: boolean;
};

const NOWHERE = 'has no place in the new object, so it was left out';

/** For fields that were left out, when more can be said than that. */
const NOTES: Readonly<Record<string, string>> = {
  'spec.headlessServiceTemplate': `${NOWHERE}; members find each other by a Service that the operator makes`,
  'spec.podDisruptionBudgetTemplate': `${NOWHERE}; the operator always keeps a majority of the members running during drains`,
  'spec.podTemplate.spec.initContainers': `${NOWHERE}; etcd is the only container of a member`,
  'spec.serviceTemplate': `${NOWHERE}; clients use the Service that the operator makes. If you need another type, make a Service of your own`,
  'spec.storage.volumeClaimTemplate': 'had no effect beside emptyDir, and was left out',
  'spec.storage.volumeClaimTemplate.metadata': `${NOWHERE}; spec.additionalMetadata has labels and annotations for all objects`,
};

export const warnOfRest = (fields: Fields, warn: Warn, prefix = ''): void => {
  for (const path of fields.rest()) warn(`${prefix}${path}`, NOTES[path] ?? NOWHERE);
};

/** These fields of an object, or undefined if it has none of them. */
export const some = (fields: Fields, at: string, names: readonly string[]): Record<string, unknown> | undefined => {
  const isAny = (value: unknown): value is unknown => value !== undefined;
  const found = present(Object.fromEntries(names.map((name) => [name, fields.take(`${at}.${name}`, isAny)])));
  return Object.keys(found).length === 0 ? undefined : found;
};

/** Where a snapshot is. Both APIs have the same fields. */
export const storeOf = (fields: Fields, at: string) => {
  const names = ['endpoint', 'bucket', 'key', 'region', 'forcePathStyle', 'credentialsSecretRef'];
  return present({
    s3: some(fields, `${at}.s3`, names),
    pvc: some(fields, `${at}.pvc`, ['claimName', 'subPath']),
  });
};

const DEFAULT_VERSION = '3.5.12';
const DEFAULT_REPOSITORY = 'quay.io/coreos/etcd';
const DEFAULT_SIZE = '4Gi';

const imageOf = (container: Fields, at: string, warn: Warn): Pick<EtcdClusterSpec, 'version' | 'image'> => {
  const image = container.take('image', isText);
  if (image === undefined) {
    const why = `is absent, and the default was etcd ${DEFAULT_VERSION}. If another version runs, write that into spec.version`;
    warn(`${at}image`, why);
    return { version: DEFAULT_VERSION };
  }
  const [, repository = '', tag = ''] = /^(.+?)(?::([^:/@]+))?(?:@.*)?$/.exec(image) ?? [];
  const found = /^v?(\d+\.\d+\.\d+)(?![\d.])/.exec(tag)?.[1];
  const version = found ?? DEFAULT_VERSION;
  if (image !== `${repository}:v${version}`) {
    const sure =
      found === undefined ? `. Its tag names no version of etcd: write the one that runs into spec.version` : '';
    warn(`${at}image`, `was ${image}, and is ${repository}:v${version} now${sure}`);
  }
  if (/^3\.[0-4]\./.test(version)) warn(`${at}image`, `names etcd ${version}, but the operator needs 3.5 or later`);
  return { version, ...(repository === DEFAULT_REPOSITORY ? {} : { image: { repository } }) };
};

const quantities = (given: Readonly<Record<string, unknown>> | undefined): Record<string, string> | undefined =>
  given === undefined ? undefined : Object.fromEntries(Object.entries(given).map(([name, one]) => [name, String(one)]));

const containerOf = ({ fields, warn }: Subject): Pick<EtcdClusterSpec, 'version' | 'image' | 'resources'> => {
  const path = 'spec.podTemplate.spec.containers';
  const containers = fields.take(path, isList)?.filter(isRecord) ?? [];
  for (const { name } of containers) {
    if (name !== 'etcd') warn(`${path}[${name}]`, `${NOWHERE}; etcd is the only container of a member`);
  }
  const at = `${path}[etcd].`;
  const etcd = fieldsOf(containers.find(({ name }) => name === 'etcd'));
  etcd.take('name', isText);
  const resources = present({
    requests: quantities(etcd.take('resources.requests', isRecord)),
    limits: quantities(etcd.take('resources.limits', isRecord)),
  });
  const image = imageOf(etcd, at, warn);
  warnOfRest(etcd, warn, at);
  return { ...image, ...(Object.keys(resources).length === 0 ? {} : { resources }) };
};

const INSTANCE = 'app.kubernetes.io/instance';

/** Rules for placing Pods select them by the name of their cluster. With the old name they would select no member of the new one. */
const selecting = <T>(rules: T, { from, to }: Subject): T => {
  const renamed = (value: unknown): unknown => (value === from ? to : value);
  return JSON.parse(JSON.stringify(rules), (key, value) => {
    if (key === INSTANCE) return renamed(value);
    return isRecord(value) && value.key === INSTANCE && isList(value.values)
      ? { ...value, values: value.values.map(renamed) }
      : value;
  });
};

const podOf = (subject: Subject) => {
  const { fields } = subject;
  const at = 'spec.podTemplate.spec';
  const placing = some(fields, at, ['affinity', 'topologySpreadConstraints']);
  const same = some(fields, at, ['nodeSelector', 'tolerations', 'priorityClassName', 'imagePullSecrets']);
  const additionalMetadata = some(fields, 'spec.podTemplate.metadata', ['labels', 'annotations']);
  return { ...(placing && selecting(placing, subject)), ...same, ...present({ additionalMetadata }) };
};

type Storage = { readonly storage: NonNullable<EtcdClusterSpec['storage']>; readonly limited: boolean };

const storageOf = ({ fields, warn }: Subject, mustStay: boolean): Storage => {
  const claimed = 'spec.storage.volumeClaimTemplate.spec';
  const directory = 'spec.storage.emptyDir';
  if (!fields.has(directory)) {
    const size = String(fields.take(`${claimed}.resources.requests.storage`, isQuantity) ?? DEFAULT_SIZE);
    const isUsual = (value: unknown): value is unknown => JSON.stringify(value) === '["ReadWriteOnce"]';
    fields.take(`${claimed}.accessModes`, isUsual);
    const storageClassName = fields.take(`${claimed}.storageClassName`, isText);
    return { storage: present({ size, storageClassName }), limited: true };
  }
  const limit = fields.take(`${directory}.sizeLimit`, isQuantity);
  const size = String(limit ?? DEFAULT_SIZE);
  const asked = fields.take(`${directory}.medium`, isText) === 'Memory';
  if (asked && !mustStay) {
    if (limit === undefined) warn(directory, `has no sizeLimit; members get ${size} of memory for their data`);
    return { storage: { medium: 'Memory', size }, limited: limit !== undefined };
  }
  const why = asked ? 'data in memory can be neither restored nor paused' : 'data is on a volume or in memory';
  warn(directory, `becomes a volume of ${size} for each member, since here ${why}`);
  return { storage: { size }, limited: limit !== undefined };
};

/** That operator put these flags after those of the user, so they always won. */
const ALWAYS_SET: Readonly<Record<string, string>> = { 'auto-compaction-retention': '5m', 'snapshot-count': '10000' };
/** The share of the volume that the database could fill. */
const QUOTA = 0.95;

const OPTIONS = Object.entries<EtcdOption>(ETCD_OPTIONS);

const optionsOf = ({ fields, warn }: Subject, { storage, limited }: Storage): EtcdClusterSpec['options'] => {
  const given = fields.take('spec.options', isRecord) ?? {};
  const room = limited ? amountOf(storage.size ?? '') : undefined;
  const flags: Record<string, unknown> = {
    ...(room === undefined ? {} : { 'quota-backend-bytes': Math.floor(room * QUOTA) }),
    // In this mode etcd would read the five minutes as a number of revisions.
    ...(given['auto-compaction-mode'] === 'revision'
      ? { 'snapshot-count': '10000' }
      : { 'auto-compaction-mode': 'periodic', ...ALWAYS_SET }),
    ...given,
  };
  const options: Record<string, string | number> = {};
  for (const [flag, written] of Object.entries(flags)) {
    const text = String(written);
    const path = `spec.options.${flag}`;
    const [name, option] = OPTIONS.find(([, { key }]) => key === flag) ?? [];
    const value = option?.schema.type === 'integer' && /^\d+$/.test(text) ? Number(text) : text;
    const before = ALWAYS_SET[flag];
    if (FIXED_FLAGS[flag] === text) continue;
    if (name === undefined || option === undefined) {
      warn(path, `${NOWHERE}; these flags of etcd have one: kubectl explain etcdcluster.spec.options`);
    } else if (!accepts(option, value)) warn(path, `is ${text}, and was left out; give ${option.expected}`);
    else {
      options[name] = value;
      if (before !== undefined && before !== text)
        warn(path, `is used now. Before, it was ignored, and ${before} was used`);
    }
  }
  if (options.autoCompactionRetention === undefined) {
    warn('spec.options.auto-compaction-retention', 'has no value in the new object, so the cluster never compacts');
  }
  const quota = Number(options.quotaBackendBytes);
  if (room !== undefined && quota > databaseLimitOfVolume(room)) {
    const holds = `a volume of ${storage.size} holds a database of ${bytes(databaseLimitOfVolume(room))}`;
    warn(
      'spec.options.quota-backend-bytes',
      `is ${bytes(quota)} as before, but ${holds}. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first`,
    );
  }
  return options;
};

/** The name of the Secret for members, if they need one. */
const insteadOfAutoTls = ({ to, namespace, warn, takesOver }: Subject): string | undefined => {
  const secret = `${to}-peer`;
  const now = takesOver
    ? `New members need one of any CA: make a Secret ${secret} for *.${to}.${namespace}.svc and ${to}.${namespace}.svc, or use spec.tls.peer.certManager`
    : 'Now they replicate unencrypted, unless you set spec.tls.peer';
  warn(
    'spec.security.tls.peerSecret',
    `is absent, and members made certificates for each other (peer-auto-tls). ${now}`,
  );
  return takesOver ? secret : undefined;
};

/** That operator made root without a password, and etcd cannot give it one later. */
const authOf = ({ to, warn, takesOver }: Subject): NonNullable<EtcdClusterSpec['auth']> => {
  if (takesOver) return { enabled: true, rootWithoutPassword: true };
  const name = `${to}-root`;
  warn('spec.security.enableAuth', `needs a password for root now: make a Secret ${name} with the key password`);
  return { enabled: true, rootCredentialsSecretRef: { name } };
};

const securityOf = (subject: Subject): Pick<EtcdClusterSpec, 'tls' | 'auth'> => {
  const { fields, to, namespace, warn } = subject;
  const at = 'spec.security.tls';
  const secret = (field: string): string | undefined => fields.take(`${at}.${field}`, isText);
  const [server, peer, operator] = [secret('serverSecret'), secret('peerSecret'), secret('clientSecret')];
  const checkNames = (field: string, names: string): void =>
    warn(
      `${at}.${field}`,
      `needs a certificate for the names of the new cluster: *.${to}.${namespace}.svc and ${names}`,
    );
  const checkCA = (field: string, holder: string | undefined): void => {
    const name = secret(field);
    if (name !== undefined && holder !== undefined) {
      warn(`${at}.${field}`, `${NOWHERE}; the ca.crt of Secret ${holder} is used, so it must have the CA of ${name}`);
    }
  };
  if (server !== undefined) checkNames('serverSecret', `${to}-client.${namespace}.svc`);
  if (peer !== undefined) checkNames('peerSecret', `${to}.${namespace}.svc`);
  const ofPeers = peer ?? insteadOfAutoTls(subject);
  checkCA('serverTrustedCASecret', server);
  checkCA('clientTrustedCASecret', server);
  checkCA('peerTrustedCASecret', peer);
  if (server === undefined && operator !== undefined) warn(`${at}.clientSecret`, `${NOWHERE} without a serverSecret`);
  const ref = (name: string) => ({ name });
  const client = server && {
    serverSecretRef: ref(server),
    ...(operator && { operatorClientSecretRef: ref(operator) }),
  };
  const tls = { ...(client && { client }), ...(ofPeers && { peer: { secretRef: ref(ofPeers) } }) };
  const auth = fields.take('spec.security.enableAuth', isBoolean) === true && client !== undefined;
  return { ...(Object.keys(tls).length === 0 ? {} : { tls }), ...(auth ? { auth: authOf(subject) } : {}) };
};

const takeoverOf = ({ fields, from }: Subject): EtcdClusterSpec['takeover'] => ({
  service: fields.take('spec.headlessServiceTemplate.metadata.name', isText) ?? `${from}-headless`,
  ...(fields.has('spec.security.tls.peerSecret') ? {} : { peerAutoTLS: true }),
});

const MAX_MEMBERS = 9;

/** Values of the old manifest are copied as they are. The API server checks them when a person applies the new one. */
export const clusterSpec = (subject: Subject): Readonly<Record<string, unknown>> => {
  const { fields, warn } = subject;
  const asked = fields.take('spec.replicas', isNumber) ?? 3;
  const replicas = Math.min(asked, MAX_MEMBERS);
  if (asked > replicas) warn('spec.replicas', `is ${asked}, and a cluster has at most ${MAX_MEMBERS} members`);
  const restore = 'spec.bootstrap.restore.source';
  const source = subject.takesOver ? {} : storeOf(fields, restore);
  const restores = Object.keys(source).length > 0;
  if (restores) warn(restore, 'makes the new cluster begin with this snapshot, not with the data of today');
  const stored = storageOf(subject, restores || replicas === 0);
  const { version, image, resources } = containerOf(subject);
  return {
    replicas,
    version,
    ...present({ image }),
    storage: stored.storage,
    ...present({ resources, options: optionsOf(subject, stored) }),
    ...podOf(subject),
    ...securityOf(subject),
    ...(subject.takesOver ? { takeover: takeoverOf(subject) } : {}),
    ...(restores ? { bootstrap: { restore: { source } } } : {}),
  };
};
