/**
 * The operator has entries of its own in two collections that patches may write: an object's annotations, and the
 * variables of the etcd container. They are hidden while the patches run, so that one which replaces the whole
 * collection does not remove them, and one which appends works whether or not there are any.
 */
import type { Container } from 'kubernetes-types/core/v1.js';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import { CONTAINER, GROUP } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { annotationsOf, asRecord } from '../composing/cluster.ts';

const isOperatorKey = ([key]: readonly [string, unknown]): boolean => key.startsWith(`${GROUP}/`);

/** The operator's own labels or annotations, which identify its objects and their desired state. */
export const operatorKeys = (labels: unknown): object =>
  Object.fromEntries(Object.entries(asRecord(labels)).filter(isOperatorKey));

export const templateOf = (object: object): Partial<NonNullable<EtcdMember['spec']['template']['spec']>> =>
  asRecord(asRecord(asRecord(asRecord(object).spec).template).spec);

export const etcdContainer = (object: object): Partial<Container> =>
  asRecord((templateOf(object).containers ?? []).find(({ name }) => name === CONTAINER));

const withAnnotations = (object: object, annotations: object): object => {
  const { annotations: _, ...metadata } = asRecord(asRecord(object).metadata);
  return { ...object, metadata: { ...metadata, ...(Object.keys(annotations).length === 0 ? {} : { annotations }) } };
};

const withEtcdEnv = (object: object, env: Container['env']): object => {
  if (etcdContainer(object).name === undefined) return object;
  const { spec } = object as EtcdMember;
  const { template } = spec;
  const containers = template.spec.containers.map((container) => {
    const { env: _, ...others } = container;
    return container.name === CONTAINER ? { ...others, ...omitUndefined({ env }) } : container;
  });
  return { ...object, spec: { ...spec, template: { ...template, spec: { ...template.spec, containers } } } };
};

/** The rendered object as patches see it. */
export const withoutOwnFields = (rendered: object): object => {
  const others = Object.entries(annotationsOf(rendered)).filter((entry) => !isOperatorKey(entry));
  return withEtcdEnv(withAnnotations(rendered, Object.fromEntries(others)), []);
};

/** Restores what {@link withoutOwnFields} hid. An empty list of variables is left out, since it would change the hash. */
export const withOwnFields = (patched: object, rendered: object): object => {
  const annotations = { ...annotationsOf(patched), ...operatorKeys(annotationsOf(rendered)) };
  const env = [rendered, patched].flatMap((object) => etcdContainer(object).env ?? []);
  return withEtcdEnv(withAnnotations(patched, annotations), env.length === 0 ? undefined : env);
};
