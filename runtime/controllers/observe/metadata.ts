/** Helpers for reading the metadata that all kinds share. */
import type { KubeObject, Stored } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';

export const milliseconds = (time: string | undefined): number | undefined =>
  time === undefined ? undefined : Date.parse(time);

/** Returns the UID of the EtcdCluster in the object's controller reference. */
export const controllerUID = ({ metadata }: Stored<KubeObject>): string | undefined =>
  metadata.ownerReferences?.find(({ controller, kind }) => controller === true && kind === 'EtcdCluster')?.uid;

/** True as soon as the API server has accepted the deletion, even if the cache does not show it yet. */
export const isDeleting = ({ state }: ControllerContext, { metadata }: Stored<KubeObject>): boolean =>
  metadata.deletionTimestamp !== undefined || state.deleted.has(metadata.uid);
