/** Mounts the Secrets with which the agent connects to the members. */
import type { StoreAccess } from '../store/location.ts';
import type { MemberAccess } from './snapshot-plan.ts';

export const mountMemberSecrets = (
  parent: string,
  { caSecret, clientSecret, rootSecret }: MemberAccess,
): Pick<StoreAccess, 'mounts' | 'volumes'> => {
  const secrets = [
    { directory: 'server', secretName: caSecret, keys: ['ca.crt'] },
    { directory: 'client', secretName: clientSecret, keys: ['tls.crt', 'tls.key'] },
    { directory: 'root', secretName: rootSecret, keys: ['password'], optional: true },
  ].flatMap(({ secretName, ...rest }) => (secretName === undefined ? [] : [{ secretName, ...rest }]));
  return {
    mounts: secrets.map(({ directory }) => ({
      name: `members-${directory}`,
      mountPath: `${parent}/${directory}`,
      readOnly: true,
    })),
    volumes: secrets.map(({ directory, keys, ...secret }) => ({
      name: `members-${directory}`,
      secret: { ...secret, items: keys.map((key) => ({ key, path: key })) },
    })),
  };
};
