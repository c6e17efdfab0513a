/** The objects that the steps of this package may compose for an EtcdCluster, apart from its EtcdMembers. */
import { secondScheduleName } from '../../api/backup/second.ts';
import {
  API_VERSION,
  clientServiceName,
  connectionConfigMapName,
  externalServiceName,
  networkPolicyName,
  peerServiceName,
} from '../../api/names.ts';
import { asRecord } from '../composing/cluster.ts';
import { defragPolicyName } from '../members/defragmentation.ts';
import { oldNamesSliceName } from '../network/old-names.ts';

export type ComposedObject = { readonly apiVersion: string; readonly kind: string; readonly name: string };

export const composedObjects = (cluster: string): readonly ComposedObject[] => [
  { apiVersion: API_VERSION, kind: 'EtcdQuorum', name: cluster },
  { apiVersion: API_VERSION, kind: 'EtcdCertificateSet', name: cluster },
  { apiVersion: API_VERSION, kind: 'EtcdDefragPolicy', name: defragPolicyName(cluster) },
  { apiVersion: API_VERSION, kind: 'EtcdSnapshotSchedule', name: cluster },
  { apiVersion: API_VERSION, kind: 'EtcdSnapshotSchedule', name: secondScheduleName(cluster) },
  { apiVersion: 'v1', kind: 'ConfigMap', name: connectionConfigMapName(cluster) },
  { apiVersion: 'v1', kind: 'Service', name: peerServiceName(cluster) },
  { apiVersion: 'v1', kind: 'Service', name: clientServiceName(cluster) },
  { apiVersion: 'v1', kind: 'Service', name: externalServiceName(cluster) },
  { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', name: networkPolicyName(cluster) },
  { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', name: oldNamesSliceName(cluster) },
];

/** `Kind/name`. */
export const idOf = (object: object | undefined): string =>
  `${asRecord(object).kind}/${asRecord(asRecord(object).metadata).name}`;
