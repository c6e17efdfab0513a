/**
 * Simulates how Crossplane 2.4 reconciles one EtcdCluster, in the same order: it reads the composed resources by
 * reference, runs our Composition pipeline with the real functions, deletes the resources that are no longer desired,
 * applies the rest and writes the status.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';
import { GROUP, VERSION } from '../../../api/names.ts';
import type { Condition, Requirements } from '../../../functions/composing/protocol.ts';
import { type PipelineResult, runPipeline, select } from '../../../functions/run-pipeline.ts';
import { compose } from '../../../functions/steps.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { copyJson, type JsonObject } from './fake-kube-schema.ts';
import { type Obj, StatusError, type Store } from './fake-kube-store.ts';

type Step = { readonly step: string; readonly input: JsonObject };

const pipeline = (
  parse(readFileSync(path.resolve(import.meta.dirname, '../../../compositions/etcdcluster.yaml'), 'utf8')) as {
    spec: { pipeline: Step[] };
  }
).spec.pipeline;

const KEY = 'crossplane.io/composition-resource-name';
const COMPOSITE = 'crossplane.io/composite';

/** Kinds that the functions read or compose but the controller never uses. */
export const otherResources = {
  resourcequotas: { group: '', version: 'v1', plural: 'resourcequotas', kind: 'ResourceQuota', namespaced: true },
  etcdcertificatesets: {
    group: GROUP,
    version: VERSION,
    plural: 'etcdcertificatesets',
    kind: 'EtcdCertificateSet',
    namespaced: true,
  },
  issuers: { ...resources.certificates, plural: 'issuers', kind: 'Issuer' },
  networkpolicies: {
    group: 'networking.k8s.io',
    version: 'v1',
    plural: 'networkpolicies',
    kind: 'NetworkPolicy',
    namespaced: true,
  },
  customresourcedefinitions: {
    group: 'apiextensions.k8s.io',
    version: 'v1',
    plural: 'customresourcedefinitions',
    kind: 'CustomResourceDefinition',
    namespaced: false,
  },
} as const satisfies Record<string, Resource>;

const resourceOf = ({ kind }: { kind?: unknown }): Resource => {
  const found = Object.values({ ...resources, ...otherResources }).find((resource) => resource.kind === kind);
  if (found === undefined)
    throw new TypeError(`the functions rendered a ${String(kind)}, which the fake does not support`);
  return found;
};

export type FakeCrossplane = {
  /**
   * Reconciles the EtcdCluster if a watched object has changed since the last call. Returns whether anything changed.
   */
  reconcile(): boolean;
  /** The TTL of the functions' last response, in milliseconds. */
  ttlMs(): number;
  /** Suspends reconciliation until `start` is called. */
  stop(): void;
  start(): void;
  /** The circuit-breaker tokens consumed so far: 2 for an update, 1 for a creation or deletion. */
  readonly tokens: number;
  /** The watch events that consumed tokens, for example `MODIFIED EtcdMember/demo-0`. */
  readonly events: readonly string[];
};

type Ref = { readonly apiVersion: string; readonly kind: string; readonly name: string };

export const createFakeCrossplane = (
  store: Store,
  etcdCluster: { readonly namespace: string; readonly name: string },
  now: () => number,
): FakeCrossplane => {
  const key = { resource: resources.etcdclusters as Resource, ...etcdCluster };
  let dirty = true;
  let stopped = false;
  let ttl = 60;
  const applied = new Map<string, string>();
  let tokens = 0;
  const events: string[] = [];

  const isWatched = (object: Obj): boolean => {
    const { name, namespace } = object.metadata;
    if (object.kind === 'EtcdCluster') return name === etcdCluster.name && namespace === etcdCluster.namespace;
    const owners = (object.metadata.ownerReferences ?? []) as { kind: string; name: string; uid: string }[];
    return (
      namespace === etcdCluster.namespace &&
      // Crossplane only watches the kinds that it composes, so not the Pods and PodDisruptionBudget that the
      // EtcdCluster also owns.
      ['EtcdMember', 'EtcdQuorum', 'Service'].includes(object.kind) &&
      owners.some((owner) => owner.kind === 'EtcdCluster' && owner.name === etcdCluster.name)
    );
  };

  /** Changes of these cause a reconcile too, but {@link FakeCrossplane.tokens} does not count them. */
  const isComposedOrLookedUp = ({ kind, metadata }: Obj): boolean =>
    metadata.namespace === etcdCluster.namespace &&
    (metadata.labels?.[COMPOSITE] === etcdCluster.name ||
      previous.some(({ resources: required = {} }) =>
        Object.values(required).some((selector) => selector.kind === kind && selector.matchName === metadata.name),
      ));

  store.onChange((change) => {
    // Crossplane also watches the resources that a step requires.
    if (change.object.kind === 'EtcdPolicy') dirty = true;
    if (isComposedOrLookedUp(change.object)) dirty = true;
    if (!isWatched(change.object)) return;
    dirty = true;
    // Crossplane drops the cached requirements when the EtcdCluster is deleted.
    if (change.type === 'DELETED' && change.object.kind === 'EtcdCluster') previous = [];
    if (change.object.metadata.deletionTimestamp !== undefined) return;
    tokens += change.type === 'MODIFIED' ? 2 : 1;
    events.push(`${change.type} ${change.object.kind}/${change.object.metadata.name}`);
  });

  const controller = (object: Obj): string | undefined =>
    ((object.metadata.ownerReferences ?? []) as { uid: string; controller?: boolean }[]).find(
      (owner) => owner.controller === true,
    )?.uid;

  /** The requirements of each step in the previous reconcile. */
  let previous: readonly Requirements[] = [];

  const run = (composite: Obj, observed: Map<string, Obj>): PipelineResult => {
    const result = runPipeline((request) => compose({ ...request, calledAt: now() }), {
      steps: pipeline.map(({ input }) => input),
      observed: {
        composite: { resource: composite },
        resources: Object.fromEntries([...observed].map(([name, resource]) => [name, { resource }])),
      },
      fetch: (selector) => select(store.list(resourceOf(selector), selector.namespace), selector),
      previous,
    });
    if (result.fatal !== undefined) throw new Error(`the pipeline returned a fatal result: ${result.fatal}`);
    previous = result.requirements;
    ttl = result.ttlSeconds ?? Number.POSITIVE_INFINITY;
    return result;
  };

  const reconcileComposite = (): void => {
    const composite = store.get(key);
    if (composite === undefined || composite.metadata.deletionTimestamp !== undefined) return;
    const { uid } = composite.metadata;
    const refs = (((composite.spec as JsonObject).crossplane as JsonObject | undefined)?.resourceRefs ??
      []) as unknown as Ref[];
    const observed = new Map<string, Obj>();
    for (const ref of refs) {
      const object = store.get({ resource: resourceOf(ref), namespace: etcdCluster.namespace, name: ref.name });
      const owner = object === undefined ? undefined : controller(object);
      if (object === undefined || (owner !== undefined && owner !== uid)) continue;
      const name = (object.metadata.annotations as Record<string, string> | undefined)?.[KEY];
      if (name !== undefined) observed.set(name, object);
    }
    const { desired, conditions } = run(composite, observed);
    const wanted = Object.entries(desired.resources ?? {}).map(([name, composed]) => ({
      name,
      object: composed.resource as Obj,
      ready: composed.ready === 'True',
    }));

    for (const [name, object] of observed) {
      if (wanted.some((composed) => composed.name === name)) continue;
      const at = { resource: resourceOf(object), namespace: etcdCluster.namespace, name: object.metadata.name };
      const manager = 'crossplane';
      store.write(at, { kind: 'merge', manager, body: { metadata: { labels: { [COMPOSITE]: null } } } });
      store.delete(at, { uid: object.metadata.uid, propagationPolicy: 'Foreground' });
    }

    if (wanted.some(({ object }) => object.metadata.uid !== undefined))
      throw new Error('.spec.crossplane.resourceRefs[].uid: field not declared in schema');
    const nextRefs = wanted
      .map(
        ({ object }): Ref => ({
          apiVersion: object.apiVersion,
          kind: object.kind,
          name: object.metadata.name,
        }),
      )
      .toSorted((a, b) => (`${a.kind}/${a.name}` < `${b.kind}/${b.name}` ? -1 : 1));
    store.write(key, {
      kind: 'merge',
      manager: 'apiextensions.crossplane.io/composite',
      body: { spec: { crossplane: { resourceRefs: nextRefs as unknown as JsonObject[] } } },
    });

    let synced = true;
    const invalid: string[] = [];
    for (const { name, object } of wanted) {
      const { metadata } = object;
      const at = { resource: resourceOf(object), namespace: etcdCluster.namespace, name: metadata.name };
      const present = store.get(at);
      const owner = present === undefined ? undefined : controller(present);
      if (owner !== undefined && owner !== uid) {
        synced = false;
        continue;
      }
      // Skip applies that would be no-ops, which saves time over thousands of simulated tests.
      const desiredJson = JSON.stringify(object);
      const fingerprint = (now: Obj | undefined): string =>
        desiredJson +
        JSON.stringify([
          uid,
          now?.metadata.uid,
          now?.metadata.generation ?? now?.metadata.resourceVersion,
          now?.metadata.ownerReferences,
          now?.metadata.labels,
        ]);
      if (applied.get(name) === fingerprint(present)) continue;
      const body = copyJson(object as unknown as JsonObject);
      body.metadata = {
        ...metadata,
        labels: { ...metadata.labels, [COMPOSITE]: etcdCluster.name },
        annotations: { ...(metadata.annotations as JsonObject | undefined), [KEY]: name },
        ownerReferences: [
          {
            apiVersion: composite.apiVersion,
            kind: composite.kind,
            name: etcdCluster.name,
            uid,
            controller: true,
            blockOwnerDeletion: true,
          },
        ],
      };
      try {
        store.write(at, {
          kind: 'apply',
          body,
          manager: `apiextensions.crossplane.io/composed/${etcdCluster.name}`,
          force: true,
        });
      } catch (error) {
        // A terminating namespace takes no new objects, and a spec can make one invalid. Anything else is our bug.
        if (!(error instanceof StatusError) || ![403, 422].includes(error.status)) throw error;
        synced = false;
        if (error.status === 422) {
          invalid.push(name);
          continue;
        }
      }
      applied.set(name, fingerprint(store.get(at)));
    }

    const live = store.get(key);
    if (live === undefined) return;
    // The API server rejects a status computed for a stale resourceVersion, and Crossplane then retries.
    const computedFor = (desired.composite?.resource as Partial<Obj> | undefined)?.metadata?.resourceVersion;
    if (computedFor !== undefined && computedFor !== live.metadata.resourceVersion) {
      reconcileComposite();
      return;
    }
    const before = (((composite.status as JsonObject | undefined)?.conditions ?? []) as unknown as Condition[]).map(
      (condition) => condition as Condition & { lastTransitionTime: string },
    );
    const projected = (desired.composite?.resource as { status?: JsonObject } | undefined)?.status ?? {};
    const ready = desired.composite?.ready === 'True';
    const reported: Condition[] = [
      ...conditions,
      {
        type: 'Synced',
        status: synced ? 'True' : 'False',
        reason: synced ? 'ReconcileSuccess' : 'ReconcileError',
        ...(invalid.length > 0 && { message: `Unsynced resources: ${invalid.slice(0, 3).join(', ')}` }),
      },
      { type: 'Ready', status: ready ? 'True' : 'False', reason: ready ? 'Available' : 'Creating' },
    ];
    const stamped = reported.map((condition) => {
      const old = before.find(({ type, status }) => type === condition.type && status === condition.status);
      const isOwn = ['Synced', 'Ready'].includes(condition.type);
      return {
        ...condition,
        ...(isOwn && { observedGeneration: live.metadata.generation }),
        lastTransitionTime: old?.lastTransitionTime ?? new Date(now()).toISOString(),
      };
    });
    // Crossplane writes the status twice: first the fields with the old conditions, and then the new conditions.
    // The first write is a server-side apply, so it removes the fields that the functions no longer return.
    const write = (status: JsonObject): void => {
      store.write(key, { kind: 'apply', manager: 'crossplane', force: true, body: { status } }, 'status');
    };
    write(before.length === 0 ? projected : { ...projected, conditions: before as unknown as JsonObject[] });
    write({ ...projected, conditions: stamped as unknown as JsonObject[] });
  };

  return {
    reconcile: () => {
      if (!dirty || stopped) return false;
      dirty = false;
      const before = store.version;
      reconcileComposite();
      return store.version !== before;
    },
    ttlMs: () => ttl * 1_000,
    stop: () => {
      stopped = true;
    },
    start: () => {
      stopped = false;
      dirty = true;
      previous = [];
    },
    get tokens() {
      return tokens;
    },
    events,
  };
};

/** The EtcdCluster manifest as a user would apply it. */
export const etcdClusterManifest = (
  at: { readonly namespace: string; readonly name: string },
  spec: Record<string, unknown>,
): JsonObject => ({ metadata: { ...at }, spec: { version: '3.6.16', replicas: 3, ...spec } }) as unknown as JsonObject;
