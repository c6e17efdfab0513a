/**
 * Supplies the annotations that earlier releases did not write on composed objects, so that an upgrade of the operator
 * changes nothing about a cluster. See docs/design/packaging.md#stored-objects.
 */
import type { EtcdMemberTemplate } from '../../api/generated/etcdmember.gen.ts';
import { CONTAINER } from '../../api/names.ts';
import { annotationsOf } from './cluster.ts';

/** The template version of a member without the rendering annotation. Policies cannot patch the probes it inspects. */
export const inferTemplateVersion = ({ spec }: EtcdMemberTemplate): number => {
  const { livenessProbe, startupProbe } = spec.containers.find(({ name }) => name === CONTAINER) ?? {};
  const path = livenessProbe?.httpGet?.path;
  return path !== undefined && path === startupProbe?.httpGet?.path ? 1 : 2;
};

/**
 * The annotation with the hash of what Crossplane last applied to an object. An object without it counts as up to date,
 * or an upgrade would make every cluster unready and every backup pending.
 */
export const appliedHash = (object: object | undefined, annotation: string, desired: unknown): unknown =>
  annotationsOf(object)[annotation] ?? desired;
