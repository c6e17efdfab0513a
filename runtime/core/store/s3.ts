/** Stores snapshots in a bucket on an S3-compatible server. */
import type { EnvVar } from 'kubernetes-types/core/v1.js';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { LocationOf, Store } from './location.ts';

const CA_MOUNT = '/etc/etcd-operator/store-ca';
/** The file with additional CAs to trust for the server's certificate. */
export const STORE_CA = `${CA_MOUNT}/ca.crt`;

export const CREDENTIALS_VOLUME = 'store-credentials';
/** Directory with the store's credentials, one file per entry of {@link CREDENTIAL_KEYS}. */
export const CREDENTIALS_MOUNT = '/etc/etcd-operator/store-credentials';
export const CREDENTIAL_KEYS = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'] as const;

/**
 * Without these variables, the SDK falls back to the node's cloud identity when it finds no credentials, and that
 * identity may have access to other tenants' buckets. A configuration file could have the same effect.
 */
export const WITHOUT_NODE_IDENTITY: readonly EnvVar[] = [
  { name: 'AWS_EC2_METADATA_DISABLED', value: 'true' },
  { name: 'AWS_CONFIG_FILE', value: '/dev/null' },
  { name: 'AWS_SHARED_CREDENTIALS_FILE', value: '/dev/null' },
];

const credential = (secret: string, key: string, optional?: true): EnvVar => ({
  name: key,
  valueFrom: { secretKeyRef: { name: secret, key, ...omitUndefined({ optional }) } },
});

export const s3 = (location: LocationOf<'s3'>): Store => {
  const { bucket, key, serviceAccountName } = location;
  const secret = location.credentialsSecretRef?.name;
  const ca = location.caBundleSecretRef?.name;
  return {
    uri: `s3://${bucket}`,
    key,
    withKey: (other) => ({ ...location, key: other }),
    access: {
      serviceAccountName,
      env: [
        ...(secret === undefined
          ? []
          : [
              credential(secret, 'AWS_ACCESS_KEY_ID'),
              credential(secret, 'AWS_SECRET_ACCESS_KEY'),
              credential(secret, 'AWS_SESSION_TOKEN', true),
            ]),
        ...(ca === undefined ? [] : [{ name: 'NODE_EXTRA_CA_CERTS', value: STORE_CA }]),
      ],
      mounts: ca === undefined ? [] : [{ name: 'store-ca', mountPath: CA_MOUNT, readOnly: true }],
      // The Secret is optional so that the Pod starts and the agent can report that it is missing. Otherwise only an
      // Event would show the cause.
      volumes:
        ca === undefined
          ? []
          : [
              {
                name: 'store-ca',
                secret: { secretName: ca, optional: true, items: [{ key: 'ca.crt', path: 'ca.crt' }] },
              },
            ],
    },
  };
};
