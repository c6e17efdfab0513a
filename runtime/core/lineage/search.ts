/** The Pod that reads a cluster's backup destination before it serves, with its request and its report. */

import type { Pod } from 'kubernetes-types/core/v1.js';
import type { Parent } from '../../../api/backup/histories.ts';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { helperPod } from '../../../api/helper-pod.ts';
import { helperResources } from '../../../api/helper-resources.ts';
import { ANNOTATIONS, LABELS, SEED_ROLE, snapshotSelector } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import {
  decimal,
  etcdID,
  invalid,
  list,
  matching,
  object,
  oneOf,
  optional,
  type Reader,
  text,
} from '../agent-report.ts';
import { controlledBy } from '../pods/member-pod.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import type { Installation } from '../store/installation.ts';
import type { StoreLocation } from '../store/location.ts';
import { requestVariable } from '../store/request-env.ts';
import { storeAccess } from '../store/stores.ts';
import type { StartRequest } from './start.ts';

export const SEARCH_REQUEST_ENV = 'ETCD_OPERATOR_SEARCH';

/** The request for `agent search`, passed as JSON in its environment. It contains no secrets. */
export type SearchRequest = StartRequest & {
  /** The directory of the cluster's archive, whether or not there is one. */
  readonly location: StoreLocation;
  /** UID of the EtcdCluster. */
  readonly uid: string;
  /** The cluster ID of existing data. The search then only reports how far the backups reach. */
  readonly resumes?: string;
  /** A revision that the existing data is known to have. */
  readonly reached?: string;
};

export type SearchReport = Omit<NonNullable<EtcdQuorumStatus['backupSearch']>, 'request' | 'at' | 'reached'> & {
  /** The histories that the source replaces. They are needed only to compare two stores, and not kept in the status. */
  readonly ancestors?: readonly Pick<Parent, 'clusterID' | 'revision'>[];
};

export const MAX_PARENTS = 16;

/** Whether the source may be restored to a volume, although no member may start on it until the original is silent. */
export const isProvisional = (report: Pick<SearchReport, 'reason' | 'source'> | undefined): boolean =>
  report?.reason === 'ArchiveOpen' && report.source !== undefined;

const readSourceFields = object({
  // The path must not leave the cluster's own directories.
  path: optional(matching(/^(_archive\/starts)?\/[^/$\p{Cc}\p{Cf}]{1,300}\.db$/u)),
  clusterID: optional(etcdID),
  revision: optional(decimal),
});

/** A snapshot, a revision of a cluster, or both. */
const readSource: Reader<NonNullable<SearchReport['source']>> = (value) => {
  const source = readSourceFields(value);
  const { path, clusterID, revision } = source;
  const isComplete = clusterID === undefined ? path !== undefined && revision === undefined : revision !== undefined;
  return isComplete ? source : invalid();
};

const readParents = list(object({ clusterID: etcdID, revision: decimal }), Number.POSITIVE_INFINITY);

export const readSearchReport: Reader<SearchReport> = object({
  reason: optional(oneOf(['BackupExists', 'ArchiveOpen'])),
  message: text(2_000),
  source: optional(readSource),
  bump: optional(decimal),
  parents: optional((value) => readParents(value).slice(0, MAX_PARENTS)),
  ancestors: optional(list(object({ clusterID: etcdID, revision: optional(decimal) }), MAX_PARENTS)),
});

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
