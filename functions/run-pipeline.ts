/**
 * Runs the steps of a Composition the way Crossplane 2.4 does, for previews and tests. The reference is Crossplane's
 * `FunctionComposer.Compose` and `FetchingFunctionRunner.RunFunction`.
 */
import { equalJson } from '../api/util/equal-json.ts';
import { asRecord } from './composing/cluster.ts';
import type {
  Compose,
  Condition,
  Requirements,
  ResourceSelector,
  RunFunctionRequest,
  RunFunctionResponse,
  State,
  Struct,
} from './composing/protocol.ts';

/** Returns the objects that a step requires. */
export type Fetch = (selector: ResourceSelector) => readonly object[];

export type PipelineRun = {
  /** The inputs of the steps, in order. */
  readonly steps: readonly Struct[];
  readonly observed: State;
  readonly fetch: Fetch;
  /** The previous reconcile's `requirements`, which Crossplane fetches up front. Unset after a restart. */
  readonly previous?: readonly Requirements[];
};

export type PipelineResult = {
  /** The message of a fatal result. Crossplane then applies and deletes nothing, and `desired` and `context` are empty. */
  readonly fatal: string | undefined;
  readonly desired: State;
  readonly context: Struct;
  /** One condition per type: a later step overrides an earlier one. */
  readonly conditions: readonly Condition[];
  /** The shortest TTL of any step. */
  readonly ttlSeconds: number | undefined;
  /** What each step required in its last call. */
  readonly requirements: readonly Requirements[];
};

export const runPipeline = (
  compose: Compose,
  { steps, observed, fetch, previous = [] }: PipelineRun,
): PipelineResult => {
  let desired: State = {};
  let context: Struct = {};
  let ttlSeconds: number | undefined;
  const conditions = new Map<string, Condition>();
  const requirements: Requirements[] = [];
  for (const [index, input] of steps.entries()) {
    const response = runStep(compose, { observed, desired, context, input }, fetch, previous[index]);
    for (const condition of response.conditions ?? []) conditions.set(condition.type, condition);
    const fatal = fatalMessage(response);
    if (fatal !== undefined) {
      return {
        fatal,
        desired: {},
        context: {},
        conditions: [...conditions.values()],
        ttlSeconds,
        requirements: previous,
      };
    }
    desired = response.desired ?? {};
    context = response.context ?? {};
    requirements.push(response.requirements ?? {});
    if (response.ttlSeconds) ttlSeconds = Math.min(response.ttlSeconds, ttlSeconds ?? response.ttlSeconds);
  }
  return { fatal: undefined, desired, context, conditions: [...conditions.values()], ttlSeconds, requirements };
};

const MAX_REQUIREMENTS_ITERATIONS = 5;

/**
 * Calls a step until its requirements are stable. Each call gets the context that the previous call returned, but only
 * the last call's desired state, conditions and results are kept.
 */
const runStep = (
  compose: Compose,
  request: RunFunctionRequest,
  fetch: Fetch,
  previous: Requirements | undefined,
): RunFunctionResponse => {
  const seeded = fetchAll(previous, fetch);
  let next = { ...request, requiredResources: seeded };
  let requirements: Requirements | undefined;
  for (let iteration = 0; iteration <= MAX_REQUIREMENTS_ITERATIONS; iteration++) {
    const response = compose(next);
    if (fatalMessage(response) !== undefined || equalJson(response.requirements, requirements)) return response;
    const requiredResources = { ...seeded, ...fetchAll(response.requirements, fetch) };
    if (iteration === 0 && equalJson(requiredResources, seeded)) return response;
    requirements = response.requirements;
    next = { ...request, requiredResources, context: response.context ?? {} };
  }
  throw new Error(`the requirements of step ${String(request.input?.kind)} did not stabilize`);
};

const fatalMessage = ({ results }: RunFunctionResponse): string | undefined =>
  results?.find(({ severity }) => severity === 'Fatal')?.message;

const fetchAll = (
  requirements: Requirements | undefined,
  fetch: Fetch,
): NonNullable<RunFunctionRequest['requiredResources']> =>
  Object.fromEntries(
    Object.entries(requirements?.resources ?? {}).map(([name, selector]) => [
      name,
      fetch(selector).map((resource) => ({ resource })),
    ]),
  );

/** The objects that match a selector. */
export const select = (
  objects: readonly object[],
  { kind, namespace, matchName, matchLabels = {} }: ResourceSelector,
): object[] =>
  objects.filter((object) => {
    const metadata = asRecord(asRecord(object).metadata);
    return (
      asRecord(object).kind === kind &&
      (namespace === undefined || metadata.namespace === namespace) &&
      (matchName === undefined || metadata.name === matchName) &&
      Object.entries(matchLabels).every(([key, value]) => asRecord(metadata.labels)[key] === value)
    );
  });
