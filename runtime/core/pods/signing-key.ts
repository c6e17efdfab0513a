/** Identifies the key with which a member signs JWTs, and mounts the controller's copy of it. */

import type { Volume } from 'kubernetes-types/core/v1.js';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { inUseSecretName, JWT_KEY_FILE, JWT_VOLUME } from '../../../api/names.ts';
import { fingerprint } from '../../../api/util/fingerprint.ts';
import type { ObservedSigningKeys } from '../cluster/observed.ts';

export type SigningKey = {
  /** Its name in the copy. Revisions with another Secret or algorithm have their own key there. */
  readonly id: string;
  readonly secretName: string;
  readonly key: string;
  readonly signMethod: string;
};

export const signingKeyOf = ({ jwt, template }: EtcdMemberSpec): SigningKey | undefined => {
  const { secretName, items } = template.spec.volumes?.find(({ name }) => name === JWT_VOLUME)?.secret ?? {};
  const key = items?.[0]?.key;
  if (jwt === undefined || secretName === undefined || key === undefined) return undefined;
  return { id: fingerprint([secretName, key, jwt.signMethod]), secretName, key, signMethod: jwt.signMethod };
};

/** Not part of the template, so that a member does not restart for the copy. */
export const mountSigningKeyCopy =
  (spec: EtcdMemberSpec, signingKeys: ObservedSigningKeys | undefined) =>
  (volume: Volume): Volume => {
    const id = volume.name === JWT_VOLUME ? signingKeyOf(spec)?.id : undefined;
    if (id === undefined || !signingKeys?.keys.some((key) => key.id === id && key.copy !== 'missing')) return volume;
    const secretName = inUseSecretName(spec.clusterName, 'jwt');
    return { ...volume, secret: { ...volume.secret, secretName, items: [{ key: id, path: JWT_KEY_FILE }] } };
  };
