/** Finds the etcd clusters of a namespace that this operator does not manage. */
import { isForeignMember } from '../../../api/foreign-member.ts';
import { LABELS } from '../../../api/names.ts';
import { etcdContainer } from './etcd-process.ts';
import type { Source } from './migration.ts';
import { all, find, type Live, type Objects } from './objects.ts';

export type Found = { readonly source: Source; readonly name: string };

export const DISCOVERY_KINDS = ['aenixCluster', 'statefulSet', 'cluster', 'member'] as const;

export const foreignMembers = (objects: Objects, cluster: string): Live<'member'>[] =>
  all(objects, 'member').filter(
    (member) => member.metadata.labels?.[LABELS.cluster] === cluster && isForeignMember(member),
  );

/** The chart sets this variable even if the image comes from a mirror. */
const isBitnami = ({ spec }: Live<'statefulSet'>): boolean => {
  const { image = '', env = [] } = etcdContainer(spec?.template.spec) ?? {};
  return image.includes('bitnami') || env.some(({ name }) => name === 'BITNAMI_DEBUG');
};

export const discover = (objects: Objects): Found[] => [
  ...all(objects, 'aenixCluster').map(({ metadata: { name } }): Found => ({ source: 'aenix', name })),
  ...all(objects, 'cluster')
    .filter(({ metadata }) => foreignMembers(objects, metadata.name).length > 0)
    .map(({ metadata: { name } }): Found => ({ source: 'cozystack', name })),
  ...all(objects, 'statefulSet')
    .filter(({ metadata, spec }) => etcdContainer(spec?.template.spec) && !find(objects, 'aenixCluster', metadata.name))
    .map((set): Found => ({ source: isBitnami(set) ? 'bitnami' : 'statefulset', name: set.metadata.name })),
];
