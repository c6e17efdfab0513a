/** Builds etcd's configuration for each kind of start: bootstrapping a cluster, joining one, and restarting. */

import { supportsAllowedHostnames } from '../../../api/allowed-names.ts';
import {
  CLIENT_CA_FILE,
  CLIENT_TLS_MOUNT,
  CONFIG_MOUNT,
  clientURL,
  DATA_MOUNT,
  GATEWAY_TLS_MOUNT,
  generatedPeerSecretName,
  hasPeerURL,
  incarnationName,
  JWT_KEY_FILE,
  JWT_MOUNT,
  PEER_CA_FILE,
  PEER_TLS_MOUNT,
  PORTS,
  peerURL,
  type Scheme,
} from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { peersName, type Trust } from '../cluster/trust.ts';
import { skippedPeerChecks } from '../takeover/state/old-peers.ts';
import {
  type EtcdConfig,
  type EtcdMinor,
  type EtcdPeer,
  type EtcdTlsFiles,
  etcdConfigFile,
  etcdMinor,
  listenURL,
  lockedConfig,
} from './etcd-config.ts';
import { mountsGatewayCertificate } from './json-gateway.ts';

export type MemberConfig = {
  readonly text: string;
  readonly initialState: 'new' | 'existing';
  /** The CAs whose files the text references. */
  readonly trust: Trust | undefined;
};

const clientScheme = ({ member }: Slot): Scheme => (member.spec.tls?.client === undefined ? 'http' : 'https');

/**
 * An in-memory member gets new settings by being replaced, and a leader without a certificate cannot send a snapshot to an
 * https URL. Until all members have the certificate, new ones therefore use it only to connect to others.
 */
const uncheckedInPeers = (s: ClusterState, { wantsMemoryStorage }: Slot): Trust['unchecked'] =>
  wantsMemoryStorage && s.occupied.some(({ pod }) => pod?.config !== undefined && pod.trust?.peer === undefined)
    ? 'protocol'
    : skippedPeerChecks(s);

export const peerScheme = (s: ClusterState, slot: Slot): Scheme => {
  const unchecked = slot.pod === undefined ? uncheckedInPeers(s, slot) : slot.pod.trust?.unchecked;
  return slot.member.spec.tls?.peer === undefined || unchecked === 'protocol' ? 'http' : 'https';
};

/** The CAs that a member must trust if it starts now. */
export const desiredTrust = (s: ClusterState, slot: Slot): Trust | undefined => {
  const { client, peer } = slot.member.spec.tls ?? {};
  const gateway = mountsGatewayCertificate(s, slot) ? { gateway: true as const } : {};
  const trust = {
    ...(client?.mutual === true ? { client: s.trust.client, ...gateway } : {}),
    ...(peer === undefined ? {} : { peer: s.trust.peer, ...omitUndefined({ unchecked: uncheckedInPeers(s, slot) }) }),
  };
  return Object.keys(trust).length === 0 ? undefined : trust;
};

const keyPair = (mount: string): Pick<EtcdTlsFiles, 'certFile' | 'keyFile'> => ({
  certFile: `${mount}/tls.crt`,
  keyFile: `${mount}/tls.key`,
});

const transport = (mount: string, caFile: string | undefined): EtcdTlsFiles => ({
  ...keyPair(mount),
  ...(caFile === undefined ? {} : { trustedCAFile: `${CONFIG_MOUNT}/${caFile}` }),
  clientCertAuth: caFile !== undefined,
});

const clientTransport = (s: ClusterState, slot: Slot): EtcdTlsFiles =>
  slot.member.spec.tls?.client?.mutual === true
    ? {
        ...transport(CLIENT_TLS_MOUNT, CLIENT_CA_FILE),
        ...(mountsGatewayCertificate(s, slot) ? { asClient: keyPair(GATEWAY_TLS_MOUNT) } : {}),
      }
    : transport(CLIENT_TLS_MOUNT, undefined);

/**
 * The CA of a ClusterIssuer also signs certificates for other clusters, so a member accepts only those that include its
 * own cluster's name. The controller never hands out a peer certificate without that name.
 */
const peerTransport = (s: ClusterState, { member }: Slot): Pick<EtcdConfig, 'peerTls' | 'trustsAnyPeer'> => {
  const unchecked = skippedPeerChecks(s);
  if (unchecked === 'everything') return { peerTls: transport(PEER_TLS_MOUNT, undefined), trustsAnyPeer: true };
  const hasExclusiveCA = member.spec.tls?.peer?.secretName === generatedPeerSecretName(s.observed.cluster);
  const peerTls = { ...transport(PEER_TLS_MOUNT, PEER_CA_FILE), hasExclusiveCA };
  if (unchecked === 'name' || !supportsAllowedHostnames(member.spec.version)) return { peerTls };
  return { peerTls: { ...peerTls, allowedName: peersName(s.observed.cluster, s.observed.namespace) } };
};

const baseConfig = (s: ClusterState, slot: Slot, incarnation: string, minor: EtcdMinor): EtcdConfig => {
  const { namespace, cluster } = s.observed;
  const name = incarnationName(slot.member.name, incarnation);
  const { tls, jwt } = slot.member.spec;
  return {
    minor,
    name,
    // Naming the directory after the incarnation ensures that etcd never starts on another member's data.
    dataDir: `${DATA_MOUNT}/${name}`,
    peerURL: peerURL(cluster, namespace, name, peerScheme(s, slot)),
    clientURL: clientURL(cluster, namespace, name, clientScheme(slot)),
    listen: {
      peer: listenURL(PORTS.peer, peerScheme(s, slot)),
      client: listenURL(PORTS.client, clientScheme(slot)),
      metrics: listenURL(PORTS.metrics),
    },
    initialCluster: [],
    initialClusterState: 'existing',
    // etcd only reads the token during bootstrap. Afterwards it merely has to be stable, so use the cluster ID, which
    // unlike the attempt record is never lost.
    initialClusterToken: s.clusterID ?? s.quorum?.status.bootstrap?.token ?? '',
    ...(tls?.client === undefined ? {} : { clientTls: clientTransport(s, slot) }),
    ...(tls?.peer === undefined ? {} : peerTransport(s, slot)),
    ...(jwt && { jwt: { ...jwt, keyFile: `${JWT_MOUNT}/${JWT_KEY_FILE}` } }),
    ...omitUndefined({ options: slot.member.spec.options }),
  };
};

/** The configuration with its trusted CAs, or undefined if the etcd version is not supported. */
const forMinor = (s: ClusterState, slot: Slot, build: (minor: EtcdMinor) => EtcdConfig): MemberConfig | undefined => {
  const minor = etcdMinor(slot.member.spec.version);
  if (minor === undefined) return undefined;
  const config = build(minor);
  return { text: etcdConfigFile(config), initialState: config.initialClusterState, trust: desiredTrust(s, slot) };
};

/** The configuration for the first start of a new cluster: `new`, with the members of the recorded attempt. */
export const bootstrapConfig = (s: ClusterState, slot: Slot, incarnation: string): MemberConfig | undefined =>
  forMinor(s, slot, (minor) => ({
    ...baseConfig(s, slot, incarnation, minor),
    initialClusterState: 'new',
    initialCluster: (s.quorum?.status.bootstrap?.members ?? []).map((member): EtcdPeer => {
      const name = incarnationName(member.name, member.incarnation);
      const peer = s.slots.find((other) => other.member.name === member.name) ?? slot;
      return { name, peerURL: peerURL(s.observed.cluster, s.observed.namespace, name, peerScheme(s, peer)) };
    }),
  }));

/** The configuration for every start after the first. */
export const restartConfig = (s: ClusterState, slot: Slot, incarnation: string): MemberConfig | undefined =>
  forMinor(s, slot, (minor) => lockedConfig(baseConfig(s, slot, incarnation, minor)));

/** The same without the initial corruption check, for the first start in a new Pod. Later starts get it again. */
export const uncheckedConfig = (s: ClusterState, slot: Slot, incarnation: string): MemberConfig | undefined =>
  forMinor(s, slot, (minor) => ({
    ...lockedConfig(baseConfig(s, slot, incarnation, minor)),
    initialCorruptCheck: false,
  }));

/**
 * The configuration for a member that joins a cluster: `existing`, with the current member list. Undefined without a
 * confirmed list, and while another member in it has no name yet, because etcd would not start with such a list.
 */
export const joiningConfig = (s: ClusterState, slot: Slot, incarnation: string): MemberConfig | undefined => {
  const { membership, cluster, namespace } = s.observed;
  if (!membership.known) return undefined;
  const own = incarnationName(slot.member.name, incarnation);
  const peers: EtcdPeer[] = [];
  for (const { name, peerURLs } of membership.value.members) {
    for (const url of peerURLs) {
      const peer = hasPeerURL([url], cluster, namespace, own) ? own : name;
      if (peer === '') return undefined;
      peers.push({ name: peer, peerURL: url });
    }
  }
  return forMinor(s, slot, (minor) => ({ ...baseConfig(s, slot, incarnation, minor), initialCluster: peers }));
};

/**
 * The configuration for a member's next start. One that has never started gets the current member list, because it
 * could not discover the cluster with a locked configuration. A member has started if etcd lists its client URLs or its
 * identity was recorded.
 */
export const nextConfig = (s: ClusterState, slot: Slot, incarnation: string): MemberConfig | undefined => {
  const { volume, pod, entry, member } = slot;
  const started =
    volume?.memberID !== undefined ||
    (member.status.incarnation === incarnation && member.status.memberID !== undefined) ||
    pod?.container.state === 'running';
  if (!started && entry.known && entry.value !== undefined && entry.value.clientURLs.length === 0) {
    return joiningConfig(s, slot, incarnation);
  }
  return restartConfig(s, slot, incarnation);
};

const line = (key: string): RegExp => new RegExp(`^${key}: .*$`, 'm');

/** The same configuration, except that clients cannot connect from outside the Pod. */
export const withoutClients = (config: MemberConfig): MemberConfig => ({
  ...config,
  text: config.text.replace(line('listen-client-urls'), (urls) => urls.replace('0.0.0.0', '127.0.0.1')),
});

export const isUnreachable = (text = ''): boolean => /^listen-client-urls: .*127\.0\.0\.1/m.test(text);

/** The peer URL that a member with this configuration advertises. */
export const advertisedPeerURL = (text: string): string | undefined =>
  /^initial-advertise-peer-urls: "(.*)"$/m.exec(text)?.[1];

/**
 * Locks an existing configuration without changing anything else. This is for a Pod whose spec has changed: its etcd
 * may run another minor version than the spec, and invalid new options must not leave the member unlocked.
 */
export const lockConfigText = (s: ClusterState, text: string, name: string): string => {
  const list = `${name}=${advertisedPeerURL(text) ?? peerURL(s.observed.cluster, s.observed.namespace, name)}`;
  return text
    .replace(line('initial-cluster'), () => `initial-cluster: ${JSON.stringify(list)}`)
    .replace(line('initial-cluster-state'), () => 'initial-cluster-state: "existing"');
};

/** Whether this configuration allows etcd to start only on its own existing data. */
export const isLocked = (text: string): boolean => {
  const value = (key: string): string | undefined => new RegExp(`^${key}: "(.*)"$`, 'm').exec(text)?.[1];
  const list = value('initial-cluster');
  return (
    value('initial-cluster-state') === 'existing' &&
    list !== undefined &&
    list !== '' &&
    list.split('=')[0] === value('name') &&
    !list.includes(',')
  );
};
