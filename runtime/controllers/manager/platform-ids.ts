/** Implements `--platform-user-ids`. */
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { withoutDefaultIDs } from '../../../api/user-ids.ts';
import { type Kube, type KubeObject, type Resource, resources } from '../../ports/kube.ts';

const adapt = <T extends KubeObject>({ kind }: Resource<T>, object: T): T => {
  if (kind === resources.pods.kind) {
    const { spec } = object as Pod;
    return spec === undefined ? object : { ...object, spec: withoutDefaultIDs(spec) };
  }
  if (kind !== resources.jobs.kind) return object;
  const { spec } = object as Job;
  if (spec?.template.spec === undefined) return object;
  return { ...object, spec: { ...spec, template: { ...spec.template, spec: withoutDefaultIDs(spec.template.spec) } } };
};

/**
 * Returns a client that creates Pods and Jobs without the default user and group IDs. Removing them here covers every
 * Pod and its dry run, and leaves the members' template hashes unchanged, so the flag restarts no member.
 */
export const withPlatformIDs = (kube: Kube): Kube => ({
  ...kube,
  create: (resource, object, options) => kube.create(resource, adapt(resource, object), options),
  dryRunCreate: (resource, object, options) => kube.dryRunCreate(resource, adapt(resource, object), options),
});
