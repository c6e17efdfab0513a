/** Loads the API kinds and their schemas from the XRDs and CRDs. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Kind, parseKinds, type Schema } from '../kubectl/validate/kinds.ts';

/**
 * A type that is defined elsewhere: in the kubernetes-types package, or in a local file if the module starts with a
 * dot.
 */
export interface KubernetesType {
  module: string;
  type: string;
  array?: boolean;
  /** Whether all fields of the type are optional here. */
  partial?: boolean;
}

/**
 * Schema fields that map to upstream Kubernetes types. The YAML spells out their schema for `kubectl explain` and
 * validation, while TypeScript uses kubernetes-types because the values are copied into Pods.
 */
const KUBERNETES: Record<string, KubernetesType> = {
  'EtcdCluster.spec.affinity': { module: 'core/v1', type: 'Affinity' },
  'EtcdCluster.spec.resources': { module: 'core/v1', type: 'ResourceRequirements' },
  'EtcdCluster.spec.helperPods.resources': { module: 'core/v1', type: 'ResourceRequirements' },
  'EtcdCluster.spec.tolerations': { module: 'core/v1', type: 'Toleration', array: true },
  'EtcdCluster.spec.topologySpreadConstraints': { module: 'core/v1', type: 'TopologySpreadConstraint', array: true },
  'EtcdCluster.spec.imagePullSecrets': { module: 'core/v1', type: 'LocalObjectReference', array: true },
  'EtcdPolicy.spec.defaults': { module: './etcdcluster.gen.ts', type: 'EtcdClusterSpec', partial: true },
  'EtcdPolicy.spec.match.namespaces': { module: 'meta/v1', type: 'LabelSelector' },
  'EtcdMember.spec.template.metadata': { module: 'meta/v1', type: 'ObjectMeta' },
  'EtcdMember.spec.template.spec': { module: 'core/v1', type: 'PodSpec' },
  'EtcdMember.spec.helperPods.resources': { module: 'core/v1', type: 'ResourceRequirements' },
  'EtcdMember.spec.helperTemplate.metadata': { module: 'meta/v1', type: 'ObjectMeta' },
  'EtcdMember.spec.helperTemplate.spec': { module: 'core/v1', type: 'PodSpec', partial: true },
  'EtcdMember.spec.volumeClaimTemplate.metadata': { module: 'meta/v1', type: 'ObjectMeta' },
  'EtcdMember.spec.volumeClaimTemplate.spec': { module: 'core/v1', type: 'PersistentVolumeClaimSpec' },
};

/** The upstream type of the field at this path, such as `spec.affinity`, or undefined if the type is our own. */
export const kubernetesType = (kind: Kind, path: string): KubernetesType | undefined =>
  KUBERNETES[`${kind.kind}.${path}`];

/**
 * The fields that Crossplane 2 adds to the CRD it generates from a namespaced XRD. Our types include them because the
 * functions read them, and the schema tests compare them with the output of the real `crossplane xrd convert`.
 */
const nameRef: Schema = { type: 'object', required: ['name'], properties: { name: { type: 'string' } } };
const labelSelector: Schema = {
  type: 'object',
  required: ['matchLabels'],
  properties: { matchLabels: { type: 'object', additionalProperties: { type: 'string' } } },
};
export const CROSSPLANE_SPEC: Schema = {
  type: 'object',
  description: 'Configures how Crossplane will reconcile this composite resource',
  properties: {
    compositionRef: nameRef,
    compositionSelector: labelSelector,
    compositionRevisionRef: nameRef,
    compositionRevisionSelector: labelSelector,
    compositionUpdatePolicy: { type: 'string', enum: ['Automatic', 'Manual'] },
    resourceRefs: {
      type: 'array',
      items: {
        type: 'object',
        required: ['apiVersion', 'kind'],
        properties: { apiVersion: { type: 'string' }, name: { type: 'string' }, kind: { type: 'string' } },
      },
    },
  },
};
export const CROSSPLANE_CONDITIONS: Schema = {
  type: 'array',
  description: 'Conditions of the resource.',
  items: {
    type: 'object',
    required: ['lastTransitionTime', 'reason', 'status', 'type'],
    properties: {
      lastTransitionTime: { type: 'string', format: 'date-time' },
      message: { type: 'string' },
      reason: { type: 'string' },
      status: { type: 'string' },
      type: { type: 'string' },
      observedGeneration: { type: 'integer', format: 'int64' },
    },
  },
};

/** The text of every definition, by its path in the repository. */
export const definitions = async (root: string): Promise<Map<string, string>> => {
  const found = new Map<string, string>();
  for (const directory of ['xrds', 'runtime/crds']) {
    for (const file of (await readdir(join(root, directory))).filter((name) => name.endsWith('.yaml'))) {
      found.set(`${directory}/${file}`, await readFile(join(root, directory, file), 'utf8'));
    }
  }
  return found;
};

export const kinds = async (root: string): Promise<Kind[]> => parseKinds(await definitions(root));

export interface Field {
  /**
   * The field path, with `[]` for list items (`spec.tolerations[].key`) and `{}` for map values
   * (`spec.nodeSelector{}`).
   */
  path: string;
  schema: Schema;
  required: boolean;
}

/** All fields of a schema, depth first with parents before their children. */
export const listFields = (schema: Schema, path = '', required = false): Field[] => {
  const fields: Field[] = path === '' ? [] : [{ path, schema, required }];
  for (const [name, inner] of Object.entries(schema.properties ?? {})) {
    const below = path === '' ? name : `${path}.${name}`;
    fields.push(...listFields(inner, below, schema.required?.includes(name) ?? false));
  }
  if (schema.items) fields.push(...listFields(schema.items, `${path}[]`));
  if (typeof schema.additionalProperties === 'object')
    fields.push(...listFields(schema.additionalProperties, `${path}{}`));
  return fields;
};
