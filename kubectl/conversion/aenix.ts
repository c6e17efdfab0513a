/**
 * Converts the spec of an `etcd.aenix.io/v1alpha1` EtcdCluster. That operator ran a StatefulSet and set some etcd flags
 * implicitly, which become explicit spec fields here.
 */
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { quantityToNumber } from '../../api/util/quantity.ts';
import {
  type Fields,
  isBoolean,
  isList,
  isNumber,
  isQuantity,
  isRecord,
  isString,
  trackFields,
} from '../util/fields.ts';
import { convertFlags, type Flag, type FlagFields, readEnvironment } from './flags.ts';
import { convertImageReference } from './image.ts';
import { convertQuantity, DROPPED, limitReplicas, type Reject, takeFields, type Warn } from './manifest.ts';
import { OLDEST_VERSION } from './members.ts';
import { convertPodMetadata, whyDropped } from './pod-settings.ts';
import { createReader } from './reader.ts';

export type Subject = {
  readonly fields: Fields;
  /** The names of the old and the new cluster. */
  readonly from: string;
  readonly to: string;
  readonly namespace: string;
  readonly warn: Warn;
  readonly reject: Reject;
  /** Whether the new cluster takes over the running one. Otherwise it starts empty. */
  readonly takesOver: boolean;
};

/** More specific warnings for some of the dropped fields. */
const NOTES: Readonly<Record<string, string>> = {
  'spec.headlessServiceTemplate': `${DROPPED}; members discover each other through a Service that the operator creates`,
  'spec.podDisruptionBudgetTemplate': `${DROPPED}; the operator always keeps a majority of the members running during drains`,
  'spec.serviceTemplate': `${DROPPED}; clients use the Service that the operator creates. For a LoadBalancer or NodePort, set spec.externalService`,
  'spec.storage.volumeClaimTemplate': 'had no effect together with emptyDir and was dropped',
  'spec.storage.volumeClaimTemplate.metadata': `${DROPPED}; use spec.additionalMetadata to set labels and annotations on all objects`,
};

export const warnUnconverted = (fields: Fields, warn: Warn, prefix = ''): void => {
  for (const path of fields.rest()) {
    const type = fields.expected(path);
    const note = Object.hasOwn(NOTES, path) ? NOTES[path] : undefined;
    warn(
      `${prefix}${path}`,
      type === undefined ? (note ?? whyDropped(`${prefix}${path}`)) : `was dropped, because it must be ${type}`,
    );
  }
};

/** A snapshot location, which has the same fields in both APIs. */
export const convertStore = (fields: Fields, at: string) => {
  const names = ['endpoint', 'bucket', 'key', 'region', 'forcePathStyle', 'credentialsSecretRef'];
  return omitUndefined({
    s3: takeFields(fields, `${at}.s3`, names),
    pvc: takeFields(fields, `${at}.pvc`, ['claimName', 'subPath']),
  });
};

const DEFAULT_VERSION = '3.5.12';
const DEFAULT_REPOSITORY = 'quay.io/coreos/etcd';
const DEFAULT_SIZE = '4Gi';

const convertImage = (container: Fields, at: string, warn: Warn): Pick<EtcdClusterSpec, 'version' | 'image'> => {
  const image = container.take('image', isString);
  if (image === undefined) {
    const why = `is not set and defaulted to etcd ${DEFAULT_VERSION}. If a different version is running, set it in spec.version`;
    warn(`${at}image`, why);
    return { version: DEFAULT_VERSION };
  }
  const [, repository = '', tag = ''] = /^(.+?)(?::([^:/@]+))?(?:@.*)?$/.exec(image) ?? [];
  const found = /^v?(\d+\.\d+\.\d+)(?![\d.])/.exec(tag)?.[1];
  const isTooOld = /^3\.[0-4]\./.test(found ?? '');
  if (isTooOld)
    warn(
      `${at}image`,
      `specifies etcd ${found}, but the operator requires 3.5 or later, so the new cluster runs ${OLDEST_VERSION}`,
    );
  const version = isTooOld ? OLDEST_VERSION : (found ?? DEFAULT_VERSION);
  const same = convertImageReference(image, version, `${at}image`, warn);
  if (same !== undefined) return { version, ...same };
  const sure =
    found === undefined ? `. Its tag is not an etcd version, so set the running version in spec.version` : '';
  warn(`${at}image`, `was ${image} and is now ${repository}:v${version}${sure}`);
  return { version, ...(repository === DEFAULT_REPOSITORY ? {} : { image: { repository } }) };
};

const convertContainer = ({
  fields,
  warn,
  reject,
}: Subject): Pick<EtcdClusterSpec, 'version' | 'resources'> & { readonly flags: readonly Flag[] } => {
  const path = 'spec.podTemplate.spec.containers';
  const containers = fields.take(path, isList)?.filter(isRecord) ?? [];
  for (const { name } of containers) {
    if (name !== 'etcd') warn(`${path}[${name}]`, whyDropped(`${path}[${name}]`));
  }
  const at = `${path}[etcd].`;
  const index = containers.findIndex(({ name }) => name === 'etcd');
  const etcd = trackFields(containers[index]);
  etcd.take('name', isString);
  const quantities = (kind: string): Record<string, string> | undefined => {
    const given = etcd.take(`resources.${kind}`, isRecord);
    const convertEntry = ([name, value]: [string, unknown]): [string, string] => [
      name,
      convertQuantity(value, [...path.split('.'), index, 'resources', kind, name], reject),
    ];
    return given && Object.fromEntries(Object.entries(given).map(convertEntry));
  };
  const resources = omitUndefined({ requests: quantities('requests'), limits: quantities('limits') });
  const image = convertImage(etcd, at, warn);
  const reader = createReader(containers[index], {
    fields: etcd,
    warn: (field, why) => warn(`${at}${field}`, why),
    reject: (field, why) => reject([...path.split('.'), index, ...field], why),
  });
  const flags = readEnvironment(reader, 'env').map((flag) => ({ ...flag, path: `${at}${flag.path}` }));
  warnUnconverted(etcd, warn, at);
  return { ...image, flags, ...(Object.keys(resources).length === 0 ? {} : { resources }) };
};

const INSTANCE = 'app.kubernetes.io/instance';

/** Scheduling rules select Pods by cluster name, so with the old name they would match no member of the new cluster. */
const renameSelectors = <T>(rules: T, { from, to }: Subject): T => {
  const renamed = (value: unknown): unknown => (value === from ? to : value);
  return JSON.parse(JSON.stringify(rules), (key, value) => {
    if (key === INSTANCE) return renamed(value);
    return isRecord(value) && value.key === INSTANCE && isList(value.values)
      ? { ...value, values: value.values.map(renamed) }
      : value;
  });
};

const convertPodSettings = (subject: Subject) => {
  const { fields, warn } = subject;
  const at = 'spec.podTemplate.spec';
  const scheduling = takeFields(fields, at, ['affinity', 'topologySpreadConstraints']);
  const same = takeFields(fields, at, ['nodeSelector', 'tolerations', 'priorityClassName', 'imagePullSecrets']);
  const podMetadata = convertPodMetadata(
    takeFields(fields, 'spec.podTemplate.metadata', ['labels', 'annotations']) ?? {},
    { labels: 'spec.podTemplate.metadata.labels', annotations: 'spec.podTemplate.metadata.annotations' },
    warn,
  );
  return { ...(scheduling && renameSelectors(scheduling, subject)), ...same, ...omitUndefined({ podMetadata }) };
};

type Storage = { readonly storage: NonNullable<EtcdClusterSpec['storage']>; readonly limited: boolean };

const convertStorage = ({ fields, warn, reject }: Subject, needsVolume: boolean): Storage => {
  const takeSize = (path: string): string | undefined => {
    const value = fields.take(path, isQuantity);
    return value === undefined ? undefined : convertQuantity(value, path.split('.'), reject);
  };
  const claimed = 'spec.storage.volumeClaimTemplate.spec';
  const directory = 'spec.storage.emptyDir';
  if (!fields.has(directory)) {
    const size = takeSize(`${claimed}.resources.requests.storage`) ?? DEFAULT_SIZE;
    const isUsual = (value: unknown): value is unknown => JSON.stringify(value) === '["ReadWriteOnce"]';
    fields.take(`${claimed}.accessModes`, isUsual);
    const storageClassName = fields.take(`${claimed}.storageClassName`, isString);
    return { storage: omitUndefined({ size, storageClassName }), limited: true };
  }
  const limit = takeSize(`${directory}.sizeLimit`);
  const size = limit ?? DEFAULT_SIZE;
  const requested = fields.take(`${directory}.medium`, isString) === 'Memory';
  if (requested && !needsVolume) {
    if (limit === undefined) warn(directory, `has no sizeLimit; members get ${size} of memory for their data`);
    return { storage: { medium: 'Memory', size }, limited: limit !== undefined };
  }
  const why = requested
    ? 'in-memory storage cannot be restored or paused'
    : 'only volumes and in-memory storage are supported';
  warn(directory, `becomes a ${size} volume for each member, because ${why}`);
  return { storage: { size }, limited: limit !== undefined };
};

/** The old operator appended these flags after the user's, so they always took precedence. */
const ALWAYS_SET: Readonly<Record<string, string>> = { 'auto-compaction-retention': '5m', 'snapshot-count': '10000' };
/** The old operator's default quota, as a fraction of the volume size. */
const QUOTA = 0.95;

const convertOptions = (
  { fields, warn }: Subject,
  { storage, limited }: Storage,
  version: string,
  variables: readonly Flag[],
): FlagFields => {
  const given = fields.take('spec.options', isRecord) ?? {};
  const volumeBytes = limited ? quantityToNumber(storage.size ?? '') : undefined;
  if (limited && volumeBytes === undefined && given['quota-backend-bytes'] === undefined) {
    warn(
      'spec.options.quota-backend-bytes',
      `defaulted to 95% of ${storage.size}, which cannot be computed. Set spec.options.quotaBackendBytes so that the data fits`,
    );
  }
  const flags: Record<string, unknown> = {
    ...(volumeBytes === undefined ? {} : { 'quota-backend-bytes': Math.floor(volumeBytes * QUOTA) }),
    // In revision mode, etcd would interpret the five minutes as a number of revisions.
    ...(given['auto-compaction-mode'] === 'revision'
      ? { 'snapshot-count': '10000' }
      : { 'auto-compaction-mode': 'periodic', ...ALWAYS_SET }),
    ...given,
  };
  const written = Object.entries(flags).map(([name, value]) => ({
    name,
    text: String(value),
    path: `spec.options.${name}`,
  }));
  for (const { name, text, path } of written) {
    const before = ALWAYS_SET[name] ?? text;
    if (before !== text) warn(path, `is no longer ignored; the old operator used ${before}`);
  }
  const context = { version, size: String(storage.size), hasClientTls: fields.has('spec.security.tls.serverSecret') };
  return convertFlags([...written, ...variables], context, warn);
};

/** Handles a cluster that used peer-auto-tls. Returns the name of the peer Secret if the new members need one. */
const replaceAutoTls = ({ to, namespace, warn, takesOver }: Subject): string | undefined => {
  const secret = `${to}-peer`;
  const now = takesOver
    ? `New members need a certificate from any CA: create a Secret ${secret} for *.${to}.${namespace}.svc and ${to}.${namespace}.svc, or use spec.tls.peer.certManager`
    : 'They now get a generated certificate if clients use TLS or passwords, and otherwise replicate in plaintext unless you set spec.tls.peer';
  warn(
    'spec.security.tls.peerSecret',
    `is not set, so members used self-signed peer certificates (peer-auto-tls). ${now}`,
  );
  return takesOver ? secret : undefined;
};

/** The old operator created root without a password, and etcd cannot add one later. */
const convertAuth = ({ to, warn, takesOver }: Subject): NonNullable<EtcdClusterSpec['auth']> => {
  if (takesOver) return { enabled: true, rootWithoutPassword: true };
  const name = `${to}-root`;
  warn('spec.security.enableAuth', `now requires a root password: create a Secret ${name} with the key password`);
  return { enabled: true, rootCredentialsSecretRef: { name } };
};

const convertSecurity = (subject: Subject): Pick<EtcdClusterSpec, 'tls' | 'auth'> => {
  const { fields, to, namespace, warn } = subject;
  const at = 'spec.security.tls';
  const secret = (field: string): string | undefined => fields.take(`${at}.${field}`, isString);
  const [server, peer, operator] = [secret('serverSecret'), secret('peerSecret'), secret('clientSecret')];
  const checkNames = (field: string, names: string): void =>
    warn(
      `${at}.${field}`,
      `needs a certificate for the names of the new cluster: *.${to}.${namespace}.svc and ${names}`,
    );
  const checkCA = (field: string, holder: string | undefined): void => {
    const name = secret(field);
    if (name !== undefined && holder !== undefined) {
      warn(
        `${at}.${field}`,
        `${DROPPED}; the ca.crt of Secret ${holder} is used instead, so it must contain the CA from ${name}`,
      );
    }
  };
  if (server !== undefined) checkNames('serverSecret', `${to}-client.${namespace}.svc`);
  if (peer !== undefined) checkNames('peerSecret', `${to}.${namespace}.svc`);
  const peerSecret = peer ?? replaceAutoTls(subject);
  checkCA('serverTrustedCASecret', server);
  checkCA('clientTrustedCASecret', server);
  checkCA('peerTrustedCASecret', peer);
  if (server === undefined && operator !== undefined)
    warn(`${at}.clientSecret`, `has no effect without a serverSecret and was dropped`);
  const ref = (name: string) => ({ name });
  const client = server && {
    serverSecretRef: ref(server),
    ...(operator && { operatorClientSecretRef: ref(operator) }),
  };
  const tls = { ...(client && { client }), ...(peerSecret && { peer: { secretRef: ref(peerSecret) } }) };
  const wantsAuth = fields.take('spec.security.enableAuth', isBoolean) === true;
  const auth = wantsAuth && client !== undefined;
  if (wantsAuth && !auth) {
    warn(
      'spec.security.enableAuth',
      `was dropped, so the new cluster accepts any client. Authentication requires TLS: set ${at}.serverSecret and convert again`,
    );
  }
  return { ...(Object.keys(tls).length === 0 ? {} : { tls }), ...(auth ? { auth: convertAuth(subject) } : {}) };
};

const buildTakeover = ({ fields, from }: Subject): EtcdClusterSpec['takeover'] => ({
  service: fields.take('spec.headlessServiceTemplate.metadata.name', isString) ?? `${from}-headless`,
  ...(fields.has('spec.security.tls.peerSecret') ? {} : { peerAutoTLS: true }),
});

/** Values are copied from the old manifest unchanged. The API server validates them when the new one is applied. */
export const convertClusterSpec = (subject: Subject): Readonly<Record<string, unknown>> => {
  const { fields, warn } = subject;
  const replicas = limitReplicas(fields.take('spec.replicas', isNumber) ?? 3, 'spec.replicas', warn);
  const restore = 'spec.bootstrap.restore.source';
  const source = subject.takesOver ? {} : convertStore(fields, restore);
  const restores = Object.keys(source).length > 0;
  if (restores) warn(restore, 'makes the new cluster start from this snapshot, not from the current data');
  const stored = convertStorage(subject, restores || replicas === 0);
  const { version, resources, flags, ...image } = convertContainer(subject);
  return {
    replicas,
    version,
    ...image,
    storage: stored.storage,
    ...omitUndefined({ resources }),
    ...convertOptions(subject, stored, version, flags),
    ...convertPodSettings(subject),
    ...convertSecurity(subject),
    ...(subject.takesOver ? { takeover: buildTakeover(subject) } : {}),
    ...(restores ? { bootstrap: { restore: { source } } } : {}),
  };
};
