/** Reads the objects that migrations are planned from and act on. */
import { X509Certificate } from 'node:crypto';
import {
  type CallOptions,
  isKubeError,
  type Kube,
  type KubeObject,
  type Resource,
  type Stored,
} from '../../runtime/ports/kube.ts';
import type { Plan } from './core/migration.ts';
import { type Id, KINDS, type Kind, type Live, newestRevision, type Objects } from './core/objects.ts';

export type Api = { readonly kube: Kube; readonly call: CallOptions };
export type Scope = Api & { readonly namespace: string };

export const resourceOf = (kind: Kind): Resource => KINDS[kind];

/** Kinds that need not be installed. RBAC denies access to a kind that does not exist, so a denial means the same. */
const OPTIONAL: readonly Kind[] = ['aenixCluster', 'aenixSchedule', 'certificate', 'issuer'];

const ifOptional =
  (kind: Kind, ...reasons: readonly 'Forbidden'[]) =>
  (error: unknown): undefined => {
    if (OPTIONAL.includes(kind) && isKubeError(error, 'NotServed', 'NotFound', ...reasons)) return undefined;
    throw error;
  };

export const listObjects = async (
  { kube, call }: Api,
  namespace: string | undefined,
  kinds: readonly Kind[],
): Promise<Objects> =>
  Object.fromEntries(
    await Promise.all(
      kinds.map(async (kind) => [
        kind,
        (await kube.list(resourceOf(kind), { ...call, namespace }).catch(ifOptional(kind, 'Forbidden')))?.items,
      ]),
    ),
  );

export const withObject = (objects: Objects, { kind, name }: Id, object: Stored<KubeObject> | undefined): Objects => ({
  ...objects,
  [kind]: [...(objects[kind] ?? []).filter(({ metadata }) => metadata.name !== name), ...(object ? [object] : [])],
});

export const refresh = async (
  { kube, call, namespace }: Scope,
  objects: Objects,
  ids: readonly Id[],
): Promise<Objects> => {
  const found = await Promise.all(
    ids.map(({ kind, name }) =>
      kube.get({ resource: resourceOf(kind), namespace, name }, call).catch(ifOptional(kind)),
    ),
  );
  return ids.reduce((result, id, at) => withObject(result, id, found[at]), objects);
};

/** The newest revision of each release. */
export const readReleases = async (
  { kube, call, namespace }: Scope,
  { helmReleases }: Plan,
): Promise<Live<'secret'>[]> => {
  const lists = await Promise.all(
    helmReleases.map((name) =>
      kube.list(KINDS.secret, { ...call, namespace, labelSelector: `owner=helm,name=${name}` }),
    ),
  );
  return lists.flatMap(({ items }) => newestRevision(items) ?? []);
};

export const dnsNames = (certificate: string | undefined): string[] => {
  try {
    const { subjectAltName = '' } = new X509Certificate(Buffer.from(certificate ?? '', 'base64'));
    return subjectAltName.split(', ').flatMap((name) => /^DNS:(.+)/.exec(name)?.[1] ?? []);
  } catch {
    // The operator reports what is wrong with a certificate.
    return [];
  }
};
