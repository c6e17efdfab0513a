/** A cluster with `tls.managed` and a generated root password. */
import type { Secret } from 'kubernetes-types/core/v1.js';
import { certificateSecretName, clusterLabels, LABELS, MANAGED_CAS, managedCASecretName } from '../../../api/names.ts';
import type { CertificateAuthority, Identity } from '../../../functions/server/certificates.fixture.ts';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import { clientIdentity, createCa, peerIdentity, serverIdentity, tlsSecret } from '../../e2e/support/own-secrets.ts';
import { createFakeCertManager } from '../../tools/fakes/fake-cert-manager.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { installCertManager } from '../certificates/cert-manager.ts';
import { clusterIdentity, longValidity } from '../certificates/tls-secrets.ts';
import { withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { SHARED } from '../users/users.ts';

export const MANAGED = { replicas: 1, tls: { managed: true }, auth: { enabled: true, allowUsers: [SHARED] } };

/** Stands in for the Certificates of `tls.managed`. Like cert-manager, it issues a Secret only if that is missing, and none without a cluster. */
const runCertManager = (harness: Harness): void => {
  installCertManager(harness);
  const cas = { client: createCa('client'), peer: createCa('peer') };
  const forUsers = createFakeCertManager(harness.store, NAMESPACE, cas.client);
  const issue = (name: string, purpose: string, create: () => readonly [Identity, CertificateAuthority]): void => {
    if (harness.get(resources.secrets, name) !== undefined) return;
    const [identity, ca] = create();
    const labels = { ...clusterLabels(CLUSTER), [LABELS.certificate]: purpose };
    const annotations = { 'cert-manager.io/certificate-name': name.replace(/-tls$/, '') };
    const metadata = { name, namespace: NAMESPACE, labels, annotations };
    harness.store.put(resources.secrets, { ...tlsSecret(name, identity, ca.certificate), metadata } as unknown as Obj);
  };
  const work = (): void => {
    if (harness.etcdCluster === undefined) return;
    for (const role of MANAGED_CAS) {
      issue(managedCASecretName(CLUSTER, role), `${role}-ca`, () => {
        cas[role] = createCa(role);
        return [cas[role], cas[role]];
      });
    }
    const { client, peer } = cas;
    for (const [purpose, create] of [
      ['server', () => [serverIdentity(client, clusterIdentity, longValidity), client] as const],
      ['operator-client', () => [clientIdentity(client, longValidity), client] as const],
      ['peer', () => [peerIdentity(peer, clusterIdentity, longValidity), peer] as const],
    ] as const)
      issue(certificateSecretName(CLUSTER, purpose), purpose, create);
    forUsers.ca = client;
    forUsers.work();
  };
  harness.store.onChange(
    ({ type, object }) =>
      (type === 'DELETED' || ['Certificate', 'EtcdCluster'].includes(object.kind)) && queueMicrotask(work),
  );
};

export const secrets = (harness: Harness): Stored<Secret>[] =>
  harness.store.list(resources.secrets, NAMESPACE) as unknown as Stored<Secret>[];

export const withManaged = (test: (harness: Harness) => Promise<void>, spec: object = {}): (() => Promise<void>) =>
  withCluster({ ...MANAGED, ...spec }, test, runCertManager);
