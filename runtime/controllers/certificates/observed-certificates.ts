/** Reads a cluster's issued and in-use certificates from its Secrets. */

import type { Secret } from 'kubernetes-types/core/v1.js';
import type { EtcdQuorumSpec } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, IN_USE_TYPE, inUseSecretName } from '../../../api/names.ts';
import { PURPOSES } from '../../core/certificates/ca-change.ts';
import { known, unknown } from '../../core/cluster/fact.ts';
import type { ObservedCertificate, ObservedSecret } from '../../core/cluster/trust.ts';
import type { Stored } from '../../ports/kube.ts';
import type { SecretView } from '../../ports/secrets.ts';
import { issuedSecretNames, isUnrelated } from './issued-secrets.ts';

/** Parses a TLS Secret, whose certificate must be signed by a CA in the `ca.crt` of the second argument. */
export type ReadSecret = (secret: Secret, caSecret: Secret) => ObservedSecret;

const observedInUse = (view: SecretView | undefined, read: ReadSecret): ObservedCertificate['inUse'] => {
  if (view === undefined || view.is === 'unread') return unknown(view?.why ?? 'the API server has not responded yet');
  if (view.is === 'absent') return known(undefined);
  const { metadata, type } = view.secret;
  const changedAt = Date.parse(metadata.annotations?.[ANNOTATIONS.changedAt] ?? '');
  return known({
    name: metadata.name,
    version: metadata.resourceVersion,
    ours: type === IN_USE_TYPE,
    createdAt: metadata.creationTimestamp === undefined ? undefined : Date.parse(metadata.creationTimestamp),
    changedAt: Number.isNaN(changedAt) ? undefined : changedAt,
    secret: read(view.secret, view.secret),
  });
};

export const observedCertificates = (
  cluster: string,
  tls: EtcdQuorumSpec['tls'],
  views: ReadonlyMap<string, SecretView>,
  read: ReadSecret,
): readonly ObservedCertificate[] => {
  const issued = issuedSecretNames(cluster, tls);
  const generated = tls?.peer?.source === 'Generated' ? tls.peer.secretName : undefined;
  const readSource = (secret: Stored<Secret>, caSecret: Secret): ObservedSecret => {
    const { name } = secret.metadata;
    // The controller may write only Secrets of its own type, which is otherwise no valid source.
    if (name === generated && secret.type === IN_USE_TYPE) return { ...read(secret, caSecret), type: 'Opaque' };
    return name === generated || (issued.includes(name) && isUnrelated(secret))
      ? { ...read(secret, caSecret), isUnrelated: true }
      : read(secret, caSecret);
  };
  const observed = (
    role: ObservedCertificate['role'],
    secretName: string,
    caSecret = secretName,
  ): ObservedCertificate => {
    const [view, from] = [views.get(secretName), views.get(caSecret)];
    const unread = view?.is === 'unread' ? view : from?.is === 'unread' ? from : undefined;
    const secret: ObservedCertificate['secret'] =
      view === undefined || unread !== undefined
        ? unknown(unread?.why ?? 'the API server has not responded yet')
        : known(
            view.is === 'there' ? readSource(view.secret, from?.is === 'there' ? from.secret : view.secret) : undefined,
          );
    const inUse = observedInUse(views.get(inUseSecretName(cluster, PURPOSES[role])), read);
    // The CAs may be in another Secret. Record both resource versions so that a later change to either is detected.
    const version = [view, from]
      .map((secretView) => (secretView?.is === 'there' ? secretView.secret.metadata.resourceVersion : ''))
      .join();
    return { role, secretName, secret, version, inUse };
  };
  const { client, peer } = tls ?? {};
  return [
    ...(client === undefined ? [] : [observed('server', client.serverSecretName)]),
    ...(client?.operatorClientSecretName === undefined
      ? []
      : [observed('client', client.operatorClientSecretName, client.clientCASecretName)]),
    ...(peer === undefined ? [] : [observed('peer', peer.secretName)]),
    ...(client?.consumerSecretName === undefined ? [] : [observed('consumer', client.consumerSecretName)]),
    ...(client?.gatewayClientSecretName === undefined
      ? []
      : // Each of cert-manager's Secrets has the CA that signed it, and they are renewed at different times.
        [
          observed(
            'gateway',
            client.gatewayClientSecretName,
            client.source === 'Secret' ? client.clientCASecretName : undefined,
          ),
        ]),
  ];
};
