/** Finds etcd's values in those of a chart that has it as a subchart, and adds the defaults that this parent sets. */
import { isRecord, type Json } from '../../util/fields.ts';
import { applyMergePatch } from '../../util/merge-patch.ts';
import { valueAt } from '../reader.ts';

type Parent = {
  readonly title: string;
  /** Top-level keys that only this chart has. */
  readonly markers: readonly string[];
  /** What the parent overrides in Bitnami's chart, as far as it affects the EtcdCluster. */
  readonly defaults: Json;
  /** Keys below `etcd` that configure the application as a client of etcd. */
  readonly clientValues: readonly string[];
};

/** From version 2.14 of the APISIX chart and version 5.0 of the Milvus chart. */
const PARENTS = {
  apisix: {
    title: 'APISIX',
    markers: ['apisix', 'ingress-controller', 'useDaemonSet'],
    defaults: {
      replicaCount: 3,
      auth: { rbac: { create: false } },
      autoCompactionMode: 'periodic',
      autoCompactionRetention: '1h',
    },
    clientValues: ['prefix', 'timeout', 'auth.tls'],
  },
  milvus: {
    title: 'Milvus',
    markers: [
      ...['attu', 'pulsarv3', 'woodpecker', 'externalPulsar', 'extraConfigFiles', 'mixCoordinator', 'rootCoordinator'],
      ...['dataCoordinator', 'queryCoordinator', 'dataNode', 'indexNode', 'queryNode', 'streamingNode'],
    ],
    defaults: {
      replicaCount: 3,
      // The patch release changes with the chart's version.
      image: { tag: '3.5' },
      auth: { rbac: { create: false } },
      persistence: { size: '10Gi' },
      // Its version of Bitnami's chart has no presets.
      resourcesPreset: 'none',
      autoCompactionMode: 'revision',
      autoCompactionRetention: '1000',
      extraEnvVars: [
        { name: 'ETCD_QUOTA_BACKEND_BYTES', value: '4294967296' },
        { name: 'ETCD_HEARTBEAT_INTERVAL', value: '500' },
        { name: 'ETCD_ELECTION_TIMEOUT', value: '2500' },
      ],
    },
    clientValues: ['name'],
  },
} as const satisfies Readonly<Record<string, Parent>>;

export type ParentName = keyof typeof PARENTS;

const NAMES = Object.keys(PARENTS) as readonly ParentName[];

/** Other charts have each of these keys too, but hardly two of them. */
const TYPICAL_OF_MILVUS = ['cluster', 'standalone', 'minio', 'pulsar', 'externalS3'];

/** An umbrella chart has a parent's values under the parent's name. APISIX's own key `apisix` has none of these. */
const isNested = (document: Json, name: ParentName): boolean => {
  const section = document[name];
  return isRecord(section) && (name === 'milvus' || 'etcd' in section || 'externalEtcd' in section);
};

const guessParent = (values: Json): ParentName | undefined =>
  NAMES.find((name) => PARENTS[name].markers.some((key) => key in values) && !isNested(values, name)) ??
  (TYPICAL_OF_MILVUS.filter((key) => key in values).length > 1 ? 'milvus' : undefined);

export type Subchart = {
  /** Where the subchart's values are in the document. */
  readonly path: readonly string[];
  /** With the parent's defaults. As in Helm, null removes one. */
  readonly values: Json;
  readonly parent: Parent | undefined;
};

/** Undefined if the document holds the values of the etcd chart itself. */
export const findSubchart = (document: Json, given?: ParentName | 'none'): Subchart | undefined => {
  const nested = 'etcd' in document ? undefined : NAMES.find((name) => isNested(document, name));
  const path = nested === undefined ? ['etcd'] : [nested, 'etcd'];
  const section = valueAt(document, path.join('.'));
  const written = isRecord(section) ? section : {};
  const name = given === 'none' ? undefined : (given ?? nested ?? guessParent(document));
  // The chart itself had a key `etcd`, with this one value, before version 6.
  if (name === undefined && Object.keys(written).every((key) => key === 'initialClusterState')) return undefined;
  const parent = name && PARENTS[name];
  return { path, values: applyMergePatch(parent?.defaults, written), parent };
};
