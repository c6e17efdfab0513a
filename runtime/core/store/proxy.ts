/**
 * The HTTP proxy through which Pods reach buckets. It is a setting of the installation, because a proxy chosen in an
 * EtcdCluster would receive all requests and so bypass a policy's limit on endpoints.
 */
import type { EnvVar } from 'kubernetes-types/core/v1.js';

/** Contains no password, so it may appear in Pod specs and statuses. */
export type StoreProxy = {
  readonly url: string;
  /** The hosts that are reached directly, in the syntax of `NO_PROXY`. */
  readonly noProxy?: string;
  /** A Secret in the Pod's namespace with the keys `username` and `password`. */
  readonly secretName?: string;
};

export const DEFAULT_NO_PROXY = 'localhost,.svc,.cluster.local';

/** The proxy's credentials are separate from its URL, where they would have to be percent-encoded. */
export const PROXY_LOGIN_ENV = {
  username: 'ETCD_OPERATOR_PROXY_USERNAME',
  password: 'ETCD_OPERATOR_PROXY_PASSWORD',
} as const;

export const proxyEnv = ({ url, noProxy, secretName }: StoreProxy): readonly EnvVar[] => [
  { name: 'HTTP_PROXY', value: url },
  { name: 'HTTPS_PROXY', value: url },
  ...(noProxy === undefined ? [] : [{ name: 'NO_PROXY', value: noProxy }]),
  // Optional, because a namespace whose bucket is reached directly does not need the Secret.
  ...(secretName === undefined
    ? []
    : Object.entries(PROXY_LOGIN_ENV).map(([key, name]) => ({
        name,
        valueFrom: { secretKeyRef: { name: secretName, key, optional: true } },
      }))),
];
