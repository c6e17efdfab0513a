/** Paginated list requests. All pages belong to one snapshot, from which a watch can continue. */
import {
  apiVersionOf,
  isKubeError,
  type KubeObject,
  type ListOptions,
  type Resource,
  type Stored,
} from '../../ports/kube.ts';
import { type Call, createKubeError, requireStored } from './call.ts';
import { type KubeClientConfig, send } from './request.ts';

type Page<T extends KubeObject> = {
  items: Stored<T>[];
  resourceVersion: string;
  /** The continue token, or undefined on the last page. */
  next: string | undefined;
};

const PAGE = 500;

const readPage = async <T extends KubeObject>(
  config: KubeClientConfig,
  of: Resource<T>,
  options: ListOptions<T>,
  token: string | undefined,
): Promise<Page<T>> => {
  const call: Call = {
    verb: 'list',
    method: 'GET',
    resource: of,
    namespace: options.namespace,
    query: {
      labelSelector: options.labelSelector,
      fieldSelector: options.fieldSelector,
      limit: options.limit ?? PAGE,
      continue: token,
      // A continue token already encodes the resource version.
      resourceVersion: token === undefined ? options.resourceVersion : undefined,
    },
  };
  const { metadata, items } = ((await send(config, call, options)) ?? {}) as {
    metadata?: Record<string, string>;
    items?: unknown[] | null;
  };
  if (metadata?.resourceVersion === undefined || !(Array.isArray(items) || items === null)) {
    throw createKubeError(call, 'Malformed', 'list lacks items or resourceVersion');
  }
  const type = { apiVersion: apiVersionOf(of), kind: of.kind };
  return {
    items: (items ?? []).map((item) => Object.assign(requireStored<T>(call, item), type)),
    resourceVersion: metadata.resourceVersion,
    next: metadata.continue === '' ? undefined : metadata.continue,
  };
};

export const list = async <T extends KubeObject>(
  config: KubeClientConfig,
  of: Resource<T>,
  options: ListOptions<T> = {},
): Promise<{ items: Stored<T>[]; resourceVersion: string }> => {
  const { retain = (item) => item } = options;
  let restarted = false;
  let pages: Stored<T>[][] = [];
  let next: string | undefined;
  for (;;) {
    try {
      const page = await readPage(config, of, options, next);
      for (const item of page.items) options.trim?.(item);
      pages.push(page.items.flatMap((item) => retain(item) ?? []));
      next = page.next;
      if (next === undefined) return { items: pages.flat(), resourceVersion: page.resourceVersion };
    } catch (error) {
      if (next === undefined || restarted || !isKubeError(error, 'Gone')) throw error;
      // The continue token expired because its resource version was compacted, so start over.
      restarted = true;
      pages = [];
      next = undefined;
    }
  }
};
