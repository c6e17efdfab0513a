/** Describes an API server call: its path, its name in messages, and how its responses map to errors. */
import type { Status } from 'kubernetes-types/meta/v1.js';
import {
  KubeError,
  type KubeErrorDetail,
  type KubeErrorReason,
  type KubeObject,
  type Resource,
  type Stored,
} from '../../ports/kube.ts';

export type KubeVerb = 'get' | 'list' | 'watch' | 'create' | 'apply' | 'patch' | 'delete';

export type Call = {
  verb: KubeVerb;
  method: 'GET' | 'POST' | 'PATCH' | 'DELETE';
  resource: Resource;
  namespace?: string | undefined;
  name?: string | undefined;
  subresource?: string | undefined;
  query?: Record<string, string | number | boolean | undefined>;
  contentType?: string;
  body?: unknown;
  /** Maximum response size in bytes. */
  maxResponseBytes?: number;
};

export const buildPath = ({ resource, namespace, name, subresource, query }: Call): string => {
  const root = resource.group === '' ? `/api/${resource.version}` : `/apis/${resource.group}/${resource.version}`;
  const within = resource.namespaced && namespace !== undefined ? `/namespaces/${encodeURIComponent(namespace)}` : '';
  const object = name === undefined ? '' : `/${encodeURIComponent(name)}`;
  const part = subresource === undefined ? '' : `/${subresource}`;
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query ?? {})) if (value !== undefined) search.set(key, String(value));
  const queryString = search.size === 0 ? '' : `?${search}`;
  return `${root}${within}/${resource.plural}${object}${part}${queryString}`;
};

/** The plural resource name and any subresource: `pods`, `etcdquorums/status`. */
export const resourceLabel = ({ resource, subresource }: Call): string =>
  subresource === undefined ? resource.plural : `${resource.plural}/${subresource}`;

/** The prefix of every error message, such as `apply etcdmembers/status default/a-0`. */
const describeCall = (call: Call): string => {
  const where = [call.namespace, call.name].filter((part) => part !== undefined).join('/');
  return where === '' ? `${call.verb} ${resourceLabel(call)}` : `${call.verb} ${resourceLabel(call)} ${where}`;
};

export const createKubeError = (
  call: Call,
  reason: KubeErrorReason,
  text: string,
  detail?: KubeErrorDetail,
): KubeError => new KubeError(reason, `${describeCall(call)}: ${reason}: ${text}`, detail);

export const cancelledError = (call: Call): KubeError =>
  new KubeError('Cancelled', `${describeCall(call)}: Cancelled by the caller`);

/** Wraps Node.js and credential errors. A KubeError is returned unchanged. */
export const toKubeError = (call: Call, error: unknown): KubeError => KubeError.from(error, describeCall(call));

const reasonByStatus: Record<number, KubeErrorReason> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'BadRequest',
  406: 'BadRequest',
  408: 'Timeout',
  409: 'Conflict',
  410: 'Gone',
  413: 'BadRequest',
  415: 'BadRequest',
  422: 'Invalid',
  429: 'TooManyRequests',
  504: 'Timeout',
};

const classifyStatus = (status: number, { reason, details }: Status): KubeErrorReason => {
  const isCause = (word: string): boolean => details?.causes?.some((cause) => cause.reason === word) === true;
  if (status === 409 && reason === 'AlreadyExists') return 'AlreadyExists';
  if (status === 409 && isCause('FieldManagerConflict')) return 'FieldConflict';
  if (status === 403 && isCause('NamespaceTerminating')) return 'NamespaceTerminating';
  if (status === 404 && (details?.name ?? '') === '') return 'NotServed';
  // If the object was recreated, the server reports that the UID is immutable. If it was only deleted, it reports a
  // conflict.
  if (status === 422 && details?.causes?.some(({ field }) => field === 'metadata.uid')) return 'Conflict';
  return reasonByStatus[status] ?? (status >= 500 ? 'Unavailable' : 'Unknown');
};

/** `body` is the parsed response, or undefined if it was not JSON. */
export const errorFromStatus = (call: Call, status: number, body: unknown, retryAfterMs?: number): KubeError => {
  const parsed = (typeof body === 'object' && body !== null ? body : {}) as Status;
  const reason = classifyStatus(status, parsed);
  // The server's message quotes the rejected value, which for a Secret may be a password.
  const text = call.resource.plural === 'secrets' ? '' : (parsed.message ?? '').replaceAll(/\s+/g, ' ').slice(0, 500);
  const retryAfterSeconds = parsed.details?.retryAfterSeconds;
  return new KubeError(reason, `${describeCall(call)}: ${reason} (${status})${text === '' ? '' : `: ${text}`}`, {
    status,
    retryAfterMs: retryAfterMs ?? (retryAfterSeconds === undefined ? undefined : retryAfterSeconds * 1000),
  });
};

export const parse = (call: Call, text: string, status: number): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    // The parser's error quotes the input, which may be a Secret.
    throw createKubeError(call, 'Malformed', `invalid JSON (${text.length} characters)`, { status });
  }
};

/** Validates that a response is an object with a name, UID and resourceVersion. */
export const requireStored = <T extends KubeObject>(call: Call, value: unknown): Stored<T> => {
  const meta = (value as KubeObject | null)?.metadata;
  if (typeof meta?.name === 'string' && typeof meta.uid === 'string' && typeof meta.resourceVersion === 'string') {
    return value as Stored<T>;
  }
  throw createKubeError(call, 'Malformed', 'object lacks name, uid or resourceVersion');
};
