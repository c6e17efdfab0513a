/**
 * The supported kinds of store, and functions common to all of them. To add a kind, add its fields to
 * `scripts/store-schema.ts` and run `npm run generate`. The compiler then flags the table below and all other code that
 * must handle it.
 */

import { STORE_KINDS, type StoreKind } from '../../../api/backup/stores.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { azure } from './azure.ts';
import { withCredentials } from './bucket.ts';
import { gcs } from './gcs.ts';
import type { Installation } from './installation.ts';
import type { LocationOf, Store, StoreAccess, StoreFields, StoreLocation } from './location.ts';
import { proxyEnv } from './proxy.ts';
import { pvc } from './pvc.ts';
import { CREDENTIAL_KEYS, s3 } from './s3.ts';

const STORES: { readonly [Kind in StoreKind]: (location: LocationOf<Kind>) => Store } = { s3, azure, gcs, pvc };

export const storeOf = <Kind extends StoreKind>(location: LocationOf<Kind>): Store => STORES[location.kind](location);

/** The result if the fields specify zero or several stores. */
export type InvalidLocation = {
  readonly kind: 'unclear';
  /** The problem, worded to follow the field name in a message. */
  readonly why: string;
};

/**
 * Determines the store from the API fields. The API server rejects new objects with ambiguous fields but does not
 * revalidate stored ones, and a newer CRD may have a kind of store that this controller does not support.
 */
export const readLocation = (fields: StoreFields): StoreLocation | InvalidLocation => {
  const [kind, ...others] = STORE_KINDS.filter((storeKind) => fields[storeKind] !== undefined);
  if (kind === undefined || others.length > 0) {
    const kinds = `${STORE_KINDS.slice(0, -1).join(', ')} and ${STORE_KINDS.at(-1)}`;
    const why = `must have exactly one of ${kinds}; set the one you want and remove the others`;
    return { kind: 'unclear', why };
  }
  const { encryption, skipHashCheck, archive } = fields;
  return { kind, ...fields[kind], ...omitUndefined({ encryption, skipHashCheck, archive }) } as StoreLocation;
};

/** The inverse of {@link readLocation}. */
export const toStoreFields = ({
  kind,
  encryption,
  skipHashCheck,
  archive,
  ...settings
}: StoreLocation): StoreFields => ({
  [kind]: settings,
  ...omitUndefined({ encryption, skipHashCheck, archive }),
});

/** The display form of a location: `s3://bucket/key` or `pvc://CLAIM_NAME/path`. */
export const locationName = (location: StoreLocation): string => {
  const { uri, key = '' } = storeOf(location);
  return `${uri}/${key}`;
};

/** Directory with the encryption keys, one file per Secret entry. */
export const KEYS_MOUNT = '/etc/etcd-operator/snapshot-keys';
/** The entry with the key for new snapshots. */
export const CURRENT_KEY = 'key';

/**
 * What a Pod needs to access the store, including the encryption keys, with the S3 credentials of the time when a
 * container starts. Member Pods use this, because another volume would change their rendering.
 */
export const fixedStoreAccess = (
  location: StoreLocation,
  readOnly: boolean,
  { nodeIdentity, storeProxy }: Pick<Installation, 'nodeIdentity' | 'storeProxy'>,
): StoreAccess => {
  const store = storeOf(location);
  const { mounts, volumes, ...access } = store.access;
  const keys = location.encryption?.keySecretRef.name;
  return {
    ...access,
    env: [
      ...access.env,
      ...store.identityEnv(nodeIdentity),
      ...(location.kind !== 'pvc' && storeProxy !== undefined ? proxyEnv(storeProxy) : []),
    ],
    mounts: [
      ...(readOnly ? mounts.map((mount) => ({ ...mount, readOnly })) : mounts),
      ...(keys === undefined ? [] : [{ name: 'snapshot-keys', mountPath: KEYS_MOUNT, readOnly: true }]),
    ],
    volumes: [
      ...volumes,
      // Optional, as in bucket.ts, so that the agent can report which Secret is missing.
      ...(keys === undefined ? [] : [{ name: 'snapshot-keys', secret: { secretName: keys, optional: true } }]),
    ],
  };
};

/**
 * Like {@link fixedStoreAccess}, but also mounts S3 credentials, so that a running agent follows their rotation. The
 * variables remain, because they make the kubelet name a missing Secret or key.
 */
export const storeAccess: typeof fixedStoreAccess = (location, readOnly, installation) => {
  const access = fixedStoreAccess(location, readOnly, installation);
  return location.kind === 's3' ? withCredentials(access, location, CREDENTIAL_KEYS) : access;
};
