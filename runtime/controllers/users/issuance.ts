/**
 * Creates, updates and deletes the cert-manager Certificates of one cluster's EtcdUsers. The Certificates and their
 * Secrets are watched by label, so that any number of users needs two watches and no polling.
 */
import { createHash } from 'node:crypto';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { sortedJson } from '../../../api/util/sorted-json.ts';
import { startWatchCache, type WatchCache } from '../../adapters/kube/watch-cache.ts';
import type { WatchIncident } from '../../adapters/kube/watch-loop.ts';
import { CERTIFICATE_NAME, certificateOwner, clusterOwners, isOwnedBy } from '../../core/certificates/secret-owners.ts';
import {
  type Certificate,
  type CertificateRequest,
  issuanceFailure,
  issuedSecretName,
  matchesRequest,
  userCertificate,
  userCertificateLabels,
} from '../../core/users/certificate-request.ts';
import type { CertificateCause } from '../../core/users/certificates.ts';
import type { Clock } from '../../ports/clock.ts';
import {
  isKubeError,
  type Kube,
  KubeError,
  type KubeObject,
  REJECTION_REASONS,
  type Resource,
  resources,
  type Stored,
} from '../../ports/kube.ts';
import { type ClusterName, FIELD_MANAGER } from '../context.ts';

const certificateKind = resources.certificates as Resource<Certificate>;

/** Limits one reconcile, so that hundreds of new Certificates do not delay the passwords of other users. */
const MAX_WRITES = 20;
const RETRY_MS = 15_000;

/** The hash is cryptographic because tenants choose the names, and a collision would deny one of them its certificate. */
export const userCertificateName = (cluster: string, commonName: string | undefined): string =>
  commonName === undefined
    ? `${cluster}-users`
    : `${cluster}-user-${createHash('sha256').update(commonName).digest('hex').slice(0, 20)}`;

export type IssuanceOptions = {
  readonly kube: Kube;
  readonly clock: Clock;
  readonly random?: (() => number) | undefined;
  readonly onIncident?: ((incident: WatchIncident) => void) | undefined;
};

export type Issuance = {
  /** Makes the Certificates match the requests. Returns the delay after which it must be called again, if any. */
  apply(
    kube: Kube,
    quorum: CertificateRequest['quorum'],
    requests: readonly CertificateRequest[],
    signal: AbortSignal,
  ): Promise<number | undefined>;
  /** The Secret that cert-manager wrote for one of the controller's Certificates. Its contents are not verified. */
  issued(name: string): Stored<Secret> | undefined;
  failure(name: string): CertificateCause | undefined;
  /** Whether the cluster is known to have no such Certificates or Secrets. */
  isEmpty(): boolean;
  stop(): Promise<void>;
};

const causeOf = (error: KubeError): CertificateCause =>
  error.reason === 'NotServed'
    ? { reason: 'CertManagerNotInstalled', message: 'the cluster uses cert-manager, which is not installed' }
    : { reason: 'CertificateNotIssued', message: error.message };

export const startIssuance = (options: IssuanceOptions, cluster: ClusterName, onChange: () => void): Issuance => {
  const { clock } = options;
  const { namespace } = cluster;
  const labels = Object.entries(userCertificateLabels(cluster.name));
  const watchErrors = new Map<Resource, KubeError>();
  /** Failed writes by Certificate name. The empty name stands for a failure that would affect any write. */
  const failures = new Map<string, { readonly cause: CertificateCause; readonly retryAt: number }>();
  /** The last write to each Certificate and its result. If a webhook changed it, writing it again would never end. */
  const written = new Map<string, string>();
  const outcomeOf = (wanted: Certificate, { metadata, spec }: Stored<Certificate>): string =>
    sortedJson([wanted, metadata.uid, metadata.ownerReferences ?? [], spec ?? {}]);

  /** Settles once both caches are filled or a list has failed. Before that, every certificate would seem missing. */
  const started = Promise.withResolvers<void>();

  const watch = <T extends KubeObject>(resource: Resource<T>): WatchCache<T> => {
    const cache = startWatchCache<T>({
      ...options,
      resource,
      namespace,
      labelSelector: labels.map((label) => label.join('=')).join(),
      sharesConnection: true,
      onIncident: (incident) => {
        const before = watchErrors.get(resource)?.reason;
        if (incident.what === 'listed' || incident.what === 'connected') watchErrors.delete(resource);
        // After the first list, other errors are routine and the cache remains usable.
        if (incident.what === 'failed' && (!cache.hasSynced() || isKubeError(incident.error, 'NotServed', 'Forbidden')))
          watchErrors.set(resource, incident.error);
        if (incident.what === 'failed') started.resolve();
        if (watchErrors.get(resource)?.reason !== before) onChange();
        options.onIncident?.(incident);
      },
    });
    cache.onChange(onChange);
    cache.synced.then(onChange, () => undefined);
    return cache;
  };
  const certificates = watch(certificateKind);
  const secrets = watch(resources.secrets);
  void Promise.allSettled([certificates.synced, secrets.synced]).then(() => started.resolve());
  const isSynced = (): boolean => certificates.hasSynced() && secrets.hasSynced() && watchErrors.size === 0;

  const isOurs = ({ metadata }: Stored<KubeObject>): boolean =>
    labels.every(([key, value]) => metadata.labels?.[key] === value);
  const secretOf = (name: string): Stored<Secret> | undefined => {
    const secret = secrets.get(namespace, issuedSecretName(name));
    return secret?.metadata.annotations?.[CERTIFICATE_NAME] === name ? secret : undefined;
  };
  const taken = (kind: string, name: string): KubeError =>
    new KubeError(
      'Forbidden',
      `${kind} ${namespace}/${name} was not created for the operator, which needs that name: delete it if nothing uses it`,
    );

  type Write = readonly [name: string, write: () => Promise<void>];

  const plannedWrites = (...[kube, quorum, requests, signal]: Parameters<Issuance['apply']>): readonly Write[] => {
    const call = { signal, fieldManager: FIELD_MANAGER };
    const ref = (name: string) => ({ resource: certificateKind, namespace, name });

    const create = async (wanted: ReturnType<typeof userCertificate>): Promise<void> => {
      const { secretName } = wanted.spec;
      // cert-manager would overwrite any Secret of this name.
      const fieldSelector = `metadata.name=${secretName}`;
      const { items } = await kube.list(resources.secrets, { namespace, fieldSelector, signal });
      if (!items.every(isOurs)) throw taken('Secret', secretName);
      const stored =
        (await kube.get(ref(wanted.metadata.name), call)) ?? (await kube.create(certificateKind, wanted, call));
      if (!isOurs(stored)) throw taken('Certificate', stored.metadata.name);
      certificates.observe(stored);
    };
    const update = async (stored: Stored<Certificate>, wanted: ReturnType<typeof userCertificate>): Promise<void> => {
      const patch = [
        { op: 'test', path: '/metadata/uid', value: stored.metadata.uid },
        { op: 'add', path: '/metadata/ownerReferences', value: wanted.metadata.ownerReferences },
        { op: 'add', path: '/spec', value: wanted.spec },
      ] as const;
      const result = await kube.jsonPatch(ref(stored.metadata.name), patch, call);
      written.set(result.metadata.name, outcomeOf(wanted, result));
      certificates.observe(result);
    };
    /** Lets the garbage collector delete the Secret, even while the controller is down. */
    const setOwners = async ({ metadata: { name, uid } }: Stored<Secret>, certificate?: Stored<Certificate>) => {
      const ownerReferences = certificate
        ? [certificateOwner(certificate.metadata)]
        : clusterOwners(cluster.name, quorum);
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace, uid, ownerReferences } } as const;
      secrets.observe(await kube.apply<Secret>(resources.secrets, secret, { ...call, force: true }));
    };

    const needed = new Set(requests.map(({ name }) => name));
    for (const name of written.keys()) if (!needed.has(name)) written.delete(name);
    const requested = requests.flatMap((request): Write[] => {
      const [wanted, stored] = [userCertificate(request), certificates.get(namespace, request.name)];
      if (stored === undefined) return [[request.name, () => create(wanted)]];
      const isCurrent = matchesRequest(stored, wanted) || written.get(request.name) === outcomeOf(wanted, stored);
      return isCurrent ? [] : [[request.name, () => update(stored, wanted)]];
    });
    const existing = certificates.list().flatMap((certificate): Write[] => {
      const { name, uid, deletionTimestamp } = certificate.metadata;
      const secret = secretOf(name);
      if (deletionTimestamp !== undefined) return [];
      if (secret !== undefined && !isOwnedBy(secret, { uid })) return [[name, () => setOwners(secret, certificate)]];
      return needed.has(name) ? [] : [[name, async () => void (await kube.delete(ref(name), { uid, signal }))]];
    });
    // cert-manager may finish an issuance after the Certificate was deleted. That Secret goes with the cluster.
    const orphans = secrets.list().flatMap((secret): Write[] => {
      const { annotations, ownerReferences = [] } = secret.metadata;
      const name = annotations?.[CERTIFICATE_NAME];
      return name === undefined || ownerReferences.length > 0 || needed.has(name) || certificates.get(namespace, name)
        ? []
        : [[name, () => setOwners(secret)]];
    });
    return [...requested, ...existing, ...orphans];
  };

  /** Forgets the failures of writes that are no longer needed. */
  const pruneFailures = (writes: readonly Write[]): void => {
    const names = new Set(writes.map(([name]) => name));
    for (const name of failures.keys()) if (name === '' ? names.size === 0 : !names.has(name)) failures.delete(name);
  };

  const isDue = (name: string): boolean => (failures.get(name)?.retryAt ?? 0) <= clock.elapsed();

  /** Performs a write, and records whether it or all writes have to wait before the next attempt. */
  const attempt = async ([name, write]: Write): Promise<void> => {
    try {
      await write();
      for (const key of [name, '']) failures.delete(key);
    } catch (error) {
      if (!isKubeError(error)) throw error;
      if (error.retry === 'soon' || error.reason === 'Cancelled') return;
      const key = isKubeError(error, ...REJECTION_REASONS) ? name : '';
      failures.set(key, { cause: causeOf(error), retryAt: clock.elapsed() + RETRY_MS });
    }
  };

  return {
    apply: async (...given) => {
      await started.promise;
      if (!isSynced()) return undefined;
      const writes = plannedWrites(...given);
      pruneFailures(writes);
      const due = writes.filter(([name]) => isDue(name));
      // Those that have failed go last, so that they cannot use up every reconcile.
      const ordered = due.toSorted(([a], [b]) => Number(failures.has(a)) - Number(failures.has(b)));
      for (const write of ordered.slice(0, MAX_WRITES)) {
        if (!isDue('')) break;
        await attempt(write);
      }
      if (writes.length === 0) return undefined;
      return due.length > 0 && isDue('') ? 200 : RETRY_MS;
    },
    issued: (name) => (certificates.get(namespace, name) === undefined ? undefined : secretOf(name)),
    failure: (name) => {
      const [watchError] = watchErrors.values();
      if (watchError !== undefined) return causeOf(watchError);
      const certificate = certificates.get(namespace, name);
      const refused = failures.get(name) ?? (certificate === undefined ? failures.get('') : undefined);
      const why = certificate && issuanceFailure(certificate);
      if (refused !== undefined || why === undefined) return refused?.cause;
      return { reason: 'CertificateNotIssued', message: `Certificate ${namespace}/${name}: ${why}` };
    },
    isEmpty: () =>
      watchErrors.get(certificateKind)?.reason === 'NotServed' ||
      (isSynced() && certificates.list().length + secrets.list().length === 0),
    stop: async () => void (await Promise.all([certificates.stop(), secrets.stop()])),
  };
};
