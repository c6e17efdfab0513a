/** The Pod that reads a cluster's backup destination before bootstrap, with its request and its report. */

import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { helperPod } from '../../../api/helper-pod.ts';
import { helperResources } from '../../../api/helper-resources.ts';
import { ANNOTATIONS, isClusterID, LABELS, SEED_ROLE, snapshotSelector, withNameSuffix } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { plainText } from '../../../api/util/plain-text.ts';
import { controlledBy } from '../pods/member-pod.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import type { Installation } from '../store/installation.ts';
import type { StoreLocation } from '../store/location.ts';
import { requestVariable } from '../store/request-env.ts';
import { isRevision } from '../store/sources.ts';
import { storeAccess } from '../store/stores.ts';
import type { StartRequest } from './start.ts';

export const SEARCH_REQUEST_ENV = 'ETCD_OPERATOR_SEARCH';

/** The request for `agent search`, passed as JSON in its environment. It contains no secrets. */
export type SearchRequest = StartRequest & {
  /** The directory of the cluster's archive, whether or not there is one. */
  readonly location: StoreLocation;
  /** UID of the EtcdCluster. */
  readonly uid: string;
};

export type SearchReport = Omit<NonNullable<EtcdQuorumStatus['backupSearch']>, 'request' | 'at'>;

export const MAX_PARENTS = 16;

const isID = (value: unknown): value is string => typeof value === 'string' && isClusterID(value);
const isDecimal = (value: unknown): value is string => typeof value === 'string' && isRevision(value);
/** A tenant controls the Pod, and the path must not leave the cluster's own directories. */
const isPath = (value: unknown): value is string =>
  typeof value === 'string' && /^(_archive\/starts)?\/[^/$]{1,300}\.db$/.test(value);

/** Returns undefined unless the termination message is a valid report. */
export const parseSearchReport = (text: string): SearchReport | undefined => {
  try {
    const { reason, message, source, bump, parents } = JSON.parse(text);
    const { path, clusterID, revision } = source ?? {};
    const isValid =
      [undefined, 'BackupExists', 'ArchiveOpen'].includes(reason) &&
      (bump === undefined || isDecimal(bump)) &&
      (source === undefined ||
        (isPath(path) && clusterID === undefined && revision === undefined) ||
        ((path === undefined || isPath(path)) && isID(clusterID) && isDecimal(revision))) &&
      (parents ?? []).every((one: Record<string, unknown>) => isID(one.clusterID) && isDecimal(one.revision));
    if (!isValid) return undefined;
    return {
      message: plainText(message, 2_000),
      ...omitUndefined({
        reason,
        bump,
        source: source && omitUndefined({ path, clusterID, revision }),
        parents: parents
          ?.slice(0, MAX_PARENTS)
          .map((one: Record<string, string>) => ({ clusterID: one.clusterID, revision: one.revision })),
      }),
    };
  } catch {
    return undefined;
  }
};

/** Each store has a Pod of its own, because a Pod has only one workload identity. */
export const searchPodName = (cluster: string, isSecond: boolean): string =>
  withNameSuffix(cluster, isSecond ? '-backup-search-2' : '-backup-search');

export type SearchPodOptions = {
  readonly name: string;
  readonly namespace: string;
  readonly request: SearchRequest;
  /** Identifies the settings that the Pod was created from. */
  readonly createdFrom: string;
  readonly member: EtcdMemberSpec;
  readonly agentImage: string;
  readonly installation: Installation;
};

const WORK = { name: 'work', mountPath: '/work' };

/** It reports as a seed Pod does, but belongs to no member. */
export const searchPod = ({
  name,
  namespace,
  request,
  createdFrom,
  member,
  agentImage,
  installation,
}: SearchPodOptions): Pod => {
  const { clusterName } = member;
  const store = storeAccess(request.location, false, installation);
  const { metadata, spec } = helperPod(member, {
    // Network policies that let snapshot Pods reach the store then cover this one too.
    labels: {
      ...snapshotSelector(clusterName),
      'app.kubernetes.io/component': 'backup-search',
      'app.kubernetes.io/managed-by': 'etcd-operator',
      [LABELS.role]: SEED_ROLE,
      ...store.labels,
    },
    annotations: { [ANNOTATIONS.restoring]: createdFrom },
    spec: {
      ...omitUndefined({
        serviceAccountName: store.serviceAccountName,
        priorityClassName: member.template.spec.priorityClassName,
      }),
      terminationGracePeriodSeconds: 0,
      containers: [
        {
          name: 'report',
          image: agentImage,
          command: [...AGENT_COMMAND, 'search', '--work', WORK.mountPath],
          env: [requestVariable(SEARCH_REQUEST_ENV, request), ...store.env],
          resources: helperResources(member, 'snapshot'),
          volumeMounts: [WORK, ...store.mounts],
        },
      ],
      volumes: [{ name: WORK.name, emptyDir: {} }, ...store.volumes],
    },
  });
  const ownerReferences = [controlledBy(clusterName, request.uid)];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, ...metadata, ownerReferences },
    spec,
  };
};
