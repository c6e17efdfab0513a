/**
 * Reconciles a composite resource in virtual time, and treats errors of the API server as Crossplane 2.4 does in
 * `FunctionComposer.Compose` and `Reconciler.Reconcile`.
 */
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { asRecord } from '../composing/cluster.ts';
import { findCondition } from '../composing/conditions.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { runPipeline, select } from '../run-pipeline.ts';
import { compose, type StepName } from '../steps.ts';

export type Stored = {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels?: Record<string, string>; [key: string]: unknown };
  readonly spec?: Record<string, unknown>;
  status?: object | undefined;
};

type StoredCondition = { type: string; status: string; reason: string; message?: string; observedGeneration?: number };

/** `Invalid` stands for status 422, and any other text is the message of another error. */
export type Admission = (object: Stored, existing: Stored | undefined) => string | undefined;

const unsyncedMessage = (keys: readonly string[]): string => {
  const items = keys.length > 3 ? [...keys.slice(0, 3), `${keys.length - 3} more`] : keys;
  const list = items.length < 3 ? items : [...items.slice(0, -1), `and ${items.at(-1)}`];
  return `Unsynced resources: ${list.join(', ')}`;
};

export const simulateComposite = (steps: readonly StepName[], initialSpec: object) => {
  let now = Date.parse('2030-01-01T00:00:00Z');
  let nextCall = now;
  let [spec, generation, fields] = [initialSpec, 1, {}];
  const conditions = new Map<string, StoredCondition & { lastTransitionTime: string }>();
  const world = {
    objects: new Map<string, Stored>(),
    /** What steps can require, besides the composed objects. */
    others: [] as object[],
    admit: (() => undefined) as Admission,
    /** Stands in for the controller of an object that was just applied. */
    statusOf: (object: Stored): object | undefined => object.status,
    failedAttempts: 0,
  };

  const composite = () => ({
    metadata: { name: 'demo', namespace: 'shop', generation },
    spec,
    status: { ...fields, conditions: [...conditions.values()] } as NonNullable<EtcdCluster['status']>,
  });

  const mark = (condition: StoredCondition): void => {
    const { lastTransitionTime: _, ...before } = conditions.get(condition.type) ?? {};
    if (!equalJson(before, condition))
      conditions.set(condition.type, { ...condition, lastTransitionTime: new Date(now).toISOString() });
  };

  const markOwn = (type: string, isTrue: boolean, message = ''): void =>
    mark({ type, status: isTrue ? 'True' : 'False', reason: 'Any', message, observedGeneration: generation });

  const fail = (key: string, error: string): void => {
    markOwn('Synced', false, `cannot compose resources: cannot apply composed resource "${key}": ${error}`);
    for (const type of conditions.keys())
      if (type !== 'Ready' && type !== 'Synced') mark({ type, status: 'Unknown', reason: 'FatalError' });
    world.failedAttempts += 1;
  };

  /** Returns the seconds until the next call. */
  const reconcile = (): number => {
    const state = (): string => JSON.stringify([composite(), [...world.objects]]);
    const before = state();
    const result = runPipeline((request) => compose({ ...request, calledAt: now }), {
      steps: steps.map((kind) => ({ apiVersion: INPUT_API_VERSION, kind })),
      observed: {
        composite: { resource: composite() },
        resources: Object.fromEntries([...world.objects].map(([key, resource]) => [key, { resource }])),
      },
      fetch: (selector) => select(world.others, selector),
    });
    if (result.fatal !== undefined) throw new Error(result.fatal);
    const desired = result.desired.resources ?? {};
    for (const key of world.objects.keys()) if (desired[key] === undefined) world.objects.delete(key);
    const invalid: string[] = [];
    for (const [key, { resource }] of Object.entries(desired)) {
      const [object, existing] = [resource as Stored, world.objects.get(key)];
      const error = world.admit(object, existing);
      if (error === undefined) {
        world.objects.set(key, { ...object, status: world.statusOf({ ...object, status: existing?.status }) });
      } else if (error === 'Invalid') invalid.push(key);
      else {
        fail(key, error);
        return 1;
      }
    }
    fields = asRecord(asRecord(result.desired.composite?.resource).status);
    for (const condition of result.conditions) mark(condition);
    markOwn('Synced', invalid.length === 0, invalid.length === 0 ? '' : unsyncedMessage(invalid.toSorted()));
    markOwn('Ready', result.desired.composite?.ready === 'True');
    return state() === before ? (result.ttlSeconds ?? Number.POSITIVE_INFINITY) : 1;
  };

  return Object.assign(world, {
    composite,
    now: (): string => new Date(now).toISOString(),
    condition: (type: Parameters<typeof findCondition>[1]) => findCondition(composite(), type),
    /** A watch event. */
    notify: (): void => {
      nextCall = now;
    },
    edit: (next: object): void => {
      [spec, generation, nextCall] = [next, generation + 1, now];
    },
    /** Only watch events and the TTL of the last response cause calls. */
    advance: (seconds: number): void => {
      const end = now + seconds * 1_000;
      while (nextCall < end) {
        now = nextCall;
        nextCall = now + reconcile() * 1_000;
      }
      now = end;
    },
  });
};
