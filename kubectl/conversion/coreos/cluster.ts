/** Converts the spec of the CoreOS operator's EtcdCluster. Defaults are those of its last release, 0.9.4. */

import { DEFAULT_IMAGE_REPOSITORY } from '../../../api/names.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { isBoolean, isRecord, isString } from '../../util/fields.ts';
import { convertFlags, readEnvironment } from '../flags.ts';
import { limitReplicas } from '../manifest.ts';
import {
  buildMemberAffinity,
  checkNewName,
  convertResources,
  convertRules,
  convertTolerations,
  convertVersion,
  DEFAULT_SIZE,
  type OldCluster,
  requestCertificate,
  type SecretRef,
} from '../members.ts';
import { convertPodMetadata } from '../pod-settings.ts';
import { type Json, nonEmpty } from '../reader.ts';

const DEFAULT_VERSION = '3.2.13';

const convertStorage = ({ peek, take, takeQuantity, ignore, warn }: OldCluster): Json & { readonly size: string } => {
  const at = 'spec.pod.persistentVolumeClaimSpec';
  const size = takeQuantity(`${at}.resources.requests.storage`);
  if (size === undefined)
    warn(at, `requests no storage. Instead of an emptyDir, each member now gets a volume of ${DEFAULT_SIZE}`);
  if (equalJson(peek(`${at}.accessModes`), ['ReadWriteOnce'])) ignore(`${at}.accessModes`);
  if (peek(`${at}.volumeMode`) === 'Filesystem') ignore(`${at}.volumeMode`);
  // An empty class turns dynamic provisioning off.
  const storageClassName = peek(`${at}.storageClassName`) === '' ? '' : take(`${at}.storageClassName`, isString);
  return omitUndefined({ size: size ?? DEFAULT_SIZE, storageClassName });
};

const convertPod = (old: OldCluster): Json => {
  const { take, takeStrings, from, to } = old;
  const labels = takeStrings('spec.pod.labels');
  const affinity = convertRules(old, 'spec.pod.affinity', isRecord, {
    old: { app: 'etcd', etcd_cluster: from },
    kept: labels,
  });
  const spreads = take('spec.pod.antiAffinity', isBoolean);
  return {
    affinity: affinity ?? (spreads ? { podAntiAffinity: buildMemberAffinity(to, true) } : undefined),
    nodeSelector: takeStrings('spec.pod.nodeSelector'),
    tolerations: convertTolerations(old, 'spec.pod.tolerations'),
    priorityClassName: take('spec.pod.priorityClassName', isString),
    podMetadata: convertPodMetadata(
      { labels, annotations: takeStrings('spec.pod.annotations') },
      { labels: 'spec.pod.labels', annotations: 'spec.pod.annotations' },
      old.warn,
    ),
  };
};

/** Client TLS was always mutual. */
const convertTls = (old: OldCluster): Json | undefined => {
  const replace = (role: 'server' | 'peer' | 'operator', field: string, file: string): SecretRef | undefined => {
    const path = `spec.TLS.static.${field}`;
    if (old.take(path, isString) === undefined) return undefined;
    const reason = `cannot be reused, because its keys are ${file}.crt, ${file}.key and ${file}-ca.crt`;
    return requestCertificate(old, role, { path, reason, oldNames: role === 'server' ? [`${old.from}-client`] : [] });
  };
  const serverSecretRef = replace('server', 'member.serverSecret', 'server');
  const operatorClientSecretRef = replace('operator', 'operatorSecret', 'etcd-client');
  const secretRef = replace('peer', 'member.peerSecret', 'peer');
  if ((serverSecretRef === undefined) !== (operatorClientSecretRef === undefined))
    old.reject(['spec', 'TLS', 'static'], 'must have both member.serverSecret and operatorSecret, or neither');
  return nonEmpty({ client: nonEmpty({ serverSecretRef, operatorClientSecretRef }), peer: nonEmpty({ secretRef }) });
};

export const convertClusterSpec = (old: OldCluster): Json => {
  const { take, peek, warn, reject, takesOver, from } = old;
  checkNewName(old, 'metadata.name');
  if (!peek('spec.size')) reject(['spec', 'size'], 'must be set to the number of members');
  const replicas = limitReplicas(old.takeCount('spec.size') ?? 0, 'spec.size', warn);
  const version = convertVersion(old, 'spec.version', take('spec.version', isString) ?? DEFAULT_VERSION);
  // Early releases called the field baseImage.
  const repository = take('spec.repository', isString) ?? take('spec.baseImage', isString) ?? DEFAULT_IMAGE_REPOSITORY;
  const storage = convertStorage(old);
  const tls = convertTls(old);
  const suspend = take('spec.paused', isBoolean) || undefined;
  if (suspend)
    warn(
      'spec.paused',
      `became spec.suspend, so the ${takesOver ? 'takeover' : 'new cluster'} does not start until you remove that`,
    );
  if (takesOver && !suspend)
    warn(
      'spec',
      'must be paused, or the CoreOS operator stopped, before you confirm the takeover. That operator removes members that it does not know, and the preflight checks do not detect it',
    );
  const context = { version, size: storage.size, hasClientTls: tls?.client !== undefined };
  return omitUndefined({
    replicas,
    version,
    image: repository === DEFAULT_IMAGE_REPOSITORY ? undefined : { repository },
    suspend,
    storage,
    resources: convertResources(old, 'spec.pod.resources'),
    ...convertFlags(readEnvironment(old, 'spec.pod.etcdEnv'), context, warn),
    ...convertPod(old),
    tls,
    takeover: takesOver ? { service: from } : undefined,
  });
};
