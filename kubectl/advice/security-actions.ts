/** Suggested commands for TLS and authentication, where a wrong edit locks clients out. */

import { type ActionBuilder, editField, editSpec, inspect } from './actions.ts';

export const showSecretRefs: ActionBuilder = ({ cluster }, kubectl) => [
  inspect('check which Secrets the EtcdCluster references', kubectl(`get etcdcluster ${cluster} -o yaml`)),
];

export const describeCertificates: ActionBuilder = (_, kubectl) => [
  inspect('check the status of the cert-manager resources', kubectl('describe certificates,certificaterequests')),
];

/** Without cert-manager, kubectl does not even know these kinds. */
export const checkCertManager: ActionBuilder = (situation, kubectl) =>
  situation.usesCertManager === false ? [] : describeCertificates(situation, kubectl);

export const installCertManager: ActionBuilder = (situation, kubectl) => [
  inspect(
    'install cert-manager, and the cluster continues. To check whether it is installed',
    kubectl('get crd certificates.cert-manager.io', null),
  ),
  ...editField('correctField', 'spec.tls to your own Secrets', 'or change')(situation, kubectl),
];

/** A change of TLS would replace members that a migration has only just adopted. */
const whenMigrated = ({ hasOldMembers }: Parameters<ActionBuilder>[0]): string =>
  hasOldMembers === true ? 'only once the old members have been replaced (spec.takeover.mode: Join), ' : '';

/** Deliberately not a patch, because pasting it before the clients are ready causes an outage. */
export const encryptClients: ActionBuilder = (situation, kubectl) =>
  editSpec(
    'encryptClients',
    `${whenMigrated(situation)}to encrypt the passwords, plan an outage of a few minutes, and follow the steps in the docs, which also switch the clients. The step that starts the outage is to replace auth.allowPlaintext, and tls.plaintextClients if it is set, with tls.managed or tls.client`,
  )(situation, kubectl);

export const decideAboutAuth: ActionBuilder = (situation, kubectl) => [
  ...editField(
    'keepAuth',
    'spec.auth.enabled to true, with the rest of spec.auth as it was,',
    'to keep authentication, set',
  )(situation, kubectl),
  ...editField('disableAuth', 'spec.auth.enabled to false', 'only to disable it, set')(situation, kubectl),
];
