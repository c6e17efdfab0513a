/**
 * Finds the composed objects that are refused or cannot work. The controller reports on the members, so this covers
 * everything around them.
 */
import { applyError, invalidKeys } from '../../api/apply-errors.ts';
import type { EtcdCertificateSet } from '../../api/generated/etcdcertificateset.gen.ts';
import { certificateName, externalServiceName } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { SCHEDULE_KEY, SECOND_SCHEDULE_KEY } from '../backup/compose.ts';
import { additionalMetadataOf } from '../composing/additional-metadata.ts';
import { asRecord, type Cluster } from '../composing/cluster.ts';
import { CERTIFICATES_KEY, hasObservedGeneration } from '../composing/cluster-state.ts';
import { findCondition, hasOutdatedConditions, transitionTime } from '../composing/conditions.ts';
import { EXTERNAL_SERVICE_KEY } from '../composing/external-access.ts';
import { POLICY_KEY } from '../composing/network-access.ts';
import type { RunFunctionRequest } from '../composing/protocol.ts';
import { hasValuesOf, refusalMessages } from '../composing/refused-objects.ts';
import { DEFRAG_KEY } from '../members/defragmentation.ts';
import { CLIENT_KEY, OLD_NAMES_KEY } from '../network/compose.ts';
import { idOf } from '../objects/composed.ts';
import { fieldSources, patchSources, type Source } from './sources.ts';

export type ObjectProblem = {
  /** `Kind/name`. */
  readonly object: string;
  readonly reason: Reason;
  readonly message: string;
  readonly sources: readonly Source[];
  /** Set if the object may merely be slow: when it stops counting as that, in milliseconds since the epoch. */
  readonly dueAt?: number;
};

type Check = (request: RunFunctionRequest, cluster: Cluster) => ObjectProblem[];

const DEFAULT_DEADLINE_SECONDS = 600;

const deadline = ({ spec }: Cluster, since: number): number =>
  since + (spec.progressDeadlineSeconds ?? DEFAULT_DEADLINE_SECONDS) * 1_000;

const desiredObject = (request: RunFunctionRequest, key: string): object | undefined =>
  request.desired?.resources?.[key]?.resource;

const observedObject = (request: RunFunctionRequest, key: string): object | undefined =>
  request.observed?.resources?.[key]?.resource;

const kindOf = (object: object): string => String(asRecord(object).kind);

/** The field that configures each object. The remaining objects have none of their own. */
const FIELDS: { readonly [key: string]: string | undefined } = {
  [CLIENT_KEY]: 'clientService',
  [EXTERNAL_SERVICE_KEY]: 'externalService',
  [POLICY_KEY]: 'networkPolicy',
  [OLD_NAMES_KEY]: 'takeover',
  [CERTIFICATES_KEY]: 'tls',
  [SCHEDULE_KEY]: 'backup',
  [SECOND_SCHEDULE_KEY]: 'backup.second',
  [DEFRAG_KEY]: 'defragmentation',
};

const refusedFields = (request: RunFunctionRequest, cluster: Cluster, key: string, kind: string): string[] => {
  const observed = observedObject(request, key);
  const own = kind === 'EtcdMember' && observed === undefined ? 'replicas' : FIELDS[key];
  const hasMetadata = hasValuesOf(asRecord(observed).metadata, additionalMetadataOf(cluster));
  return [...(own === undefined ? [] : [own]), ...(hasMetadata ? [] : ['additionalMetadata'])];
};

const refused: Check = (request, cluster) =>
  [...refusalMessages(request)].flatMap(([key, cause]): ObjectProblem[] => {
    const desired = desiredObject(request, key);
    if (desired === undefined) return [];
    const [object, kind] = [idOf(desired), kindOf(desired)];
    const sources = [
      ...fieldSources(request, refusedFields(request, cluster, key, kind)),
      ...patchSources(request, kind),
    ];
    return [{ object, reason: 'ObjectRefused', message: `The API server refuses ${object}: ${cause}`, sources }];
  });

/** A store that fails is left to BackupHealthy, because it may be down for a while and the cluster still works. */
const invalidSchedules: Check = (request) =>
  [SCHEDULE_KEY, SECOND_SCHEDULE_KEY, DEFRAG_KEY].flatMap((key): ObjectProblem[] => {
    const [desired, observed] = [desiredObject(request, key), observedObject(request, key)];
    const active = findCondition(observed, 'Active');
    const reason = 'ScheduleInvalid';
    if (desired === undefined || active?.reason !== reason || !hasObservedGeneration(observed)) return [];
    const sources = [
      ...fieldSources(request, [`${FIELDS[key]}.schedule`, `${FIELDS[key]}.timeZone`]),
      ...patchSources(request, kindOf(desired), ({ path }) => /^\/spec(\/schedule|\/timeZone)?$/.test(path)),
    ];
    return [{ object: idOf(desired), reason, message: `${idOf(desired)} never runs: ${active.message}`, sources }];
  });

const issuerField = ({ name, spec }: Cluster, certificate: string): string => {
  if (spec.tls?.managed === true) return 'tls.managed';
  if (certificate === certificateName(name, 'peer')) return 'tls.peer.certManager.issuerRef';
  const isServer = certificate === certificateName(name, 'server');
  return `tls.client.certManager.${isServer ? 'serverIssuerRef' : 'operatorClientIssuerRef'}`;
};

const unissuedCertificates: Check = (request, cluster) => {
  const desired = desiredObject(request, CERTIFICATES_KEY);
  if (desired === undefined) return [];
  const problem = (reason: Reason, message: string, field = 'tls'): ObjectProblem => ({
    object: idOf(desired),
    reason,
    message,
    sources: fieldSources(request, [field]),
  });
  const valid = findCondition(request.observed?.composite?.resource, 'CertificatesValid');
  if (valid?.reason === ('CertManagerNotInstalled' satisfies Reason))
    return [problem('CertManagerNotInstalled', valid.message)];
  const set = observedObject(request, CERTIFICATES_KEY) as EtcdCertificateSet | undefined;
  // What the set reports about its previous certificates must not be held against the edit that corrects them.
  if (!hasValuesOf(set?.spec, asRecord(desired).spec) || hasOutdatedConditions(set)) return [];
  const synced = findCondition(set, 'Synced');
  const error = applyError(synced);
  if (error !== undefined || invalidKeys(synced).length > 0) {
    const failed = problem('CertificateNotIssued', `${idOf(desired)} is not applied: ${synced?.message}`);
    return [
      error?.isRefusal === false ? { ...failed, dueAt: deadline(cluster, transitionTime(set, 'Synced')) } : failed,
    ];
  }
  const { name, since, missingIssuer } = set?.status?.unissued ?? {};
  if (name === undefined) return [];
  const cause =
    missingIssuer === undefined
      ? findCondition(set, 'CertificatesReady')?.message
      : `Certificate ${name} cannot be issued, because ${missingIssuer} does not exist`;
  const unissued = problem('CertificateNotIssued', cause ?? '', issuerField(cluster, name));
  return [missingIssuer === undefined ? { ...unissued, dueAt: deadline(cluster, Date.parse(since ?? '')) } : unissued];
};

/** A closed Service is a consequence of the members' state, which the controller reports. */
const EXTERNAL_PROBLEMS = [
  { reason: 'ExternalServiceRejected', field: 'externalService', mayBeSlow: false },
  { reason: 'ExternalServicePending', field: 'externalService', mayBeSlow: true },
  { reason: 'ExternalNameMissing', field: 'externalService.names', mayBeSlow: true },
] as const;

/** Steps do not see each other's conditions, so this reads the one that the `Network` step returned last time. */
const unusableExternalService: Check = (request, cluster) => {
  const composite = request.observed?.composite?.resource;
  const condition = findCondition(composite, 'ExternalServiceReady');
  const found = EXTERNAL_PROBLEMS.find(({ reason }) => reason === condition?.reason);
  if (condition === undefined || found === undefined || cluster.spec.externalService === undefined) return [];
  return [
    {
      object: `Service/${externalServiceName(cluster.name)}`,
      reason: found.reason,
      message: condition.message,
      sources: [...fieldSources(request, [found.field]), ...patchSources(request, 'Service')],
      ...(found.mayBeSlow && { dueAt: deadline(cluster, transitionTime(composite, 'ExternalServiceReady')) }),
    },
  ];
};

/** The controller reports on the deletion of an EtcdMember, which lasts until the member is replaced. */
const stuckDeletions: Check = (request, cluster) =>
  Object.values(request.observed?.resources ?? {})
    .flatMap(({ resource }): ObjectProblem[] => {
      const { deletionTimestamp, finalizers } = asRecord(asRecord(resource).metadata);
      if (resource === undefined || deletionTimestamp === undefined || kindOf(resource) === 'EtcdMember') return [];
      const object = idOf(resource);
      const message = `${object} is being deleted, but its finalizers keep it: ${[finalizers].flat().join(', ')}. Check the controllers that have added them`;
      const dueAt = deadline(cluster, Date.parse(String(deletionTimestamp)));
      return [{ object, reason: 'RemovalPending', message, sources: [], dueAt }];
    })
    .toSorted((a, b) => (a.object < b.object ? -1 : 1));

/** The most important first. */
const CHECKS: readonly Check[] = [
  refused,
  unissuedCertificates,
  stuckDeletions,
  unusableExternalService,
  invalidSchedules,
];

export const findObjectProblems = (request: RunFunctionRequest, cluster: Cluster): ObjectProblem[] =>
  CHECKS.flatMap((check) => check(request, cluster));
