/**
 * The Services of the fake cluster as their clients see them: kube-proxy and a cloud load balancer, which both follow
 * the Pods with a delay. Like the fake kubelet, it does nothing in the background.
 */
import type { Pod, Service } from 'kubernetes-types/core/v1.js';
import type { Clock } from '../../../runtime/ports/clock.ts';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import type { JsonObject } from './fake-kube-schema.ts';
import type { Store } from './fake-kube-store.ts';
import type { Platform } from './fake-platform.ts';

/**
 * The readiness gate that the load balancer sets. As on AWS, it registers a Pod with this gate as soon as the Service
 * selects it and its containers are ready, and sets the condition when the target is healthy.
 */
export const LOAD_BALANCER_GATE = 'target-health.elbv2.k8s.aws/etcd';

/** What the clients of one Service have suffered so far. */
export type ClientExperience = {
  /** For how long the Service led to no member that could answer. */
  withoutTargetMs: number;
  /** For how long it led to a member that could not, whether or not there were others. */
  withDeadTargetMs: number;
};

export type FakeNetwork = {
  /** Starts routing with these delays. The endpoints that exist by now are already routed to. */
  start(platform: Platform): void;
  /** Does all work that is due. Returns whether an object changed. */
  work(): boolean;
  /** Milliseconds until a route next changes. */
  nextIn(): number | undefined;
  /** The names of the Pods to which the Service sends new connections. */
  targets(service: string): readonly string[];
  /** Starts a client of the Service. The result keeps counting. */
  watchClient(service: string): Readonly<ClientExperience>;
  /** Sets a condition of the Pod, as the controller behind a readiness gate does. */
  setGate(pod: string, conditionType: string, status: 'True' | 'False'): void;
};

/** One stay of a Pod among the endpoints of a Service. A Pod that returns has to be registered again. */
type Route = {
  readonly service: string;
  readonly uid: string;
  readonly pod: string;
  readonly from: number;
  until: number;
};

type Client = { readonly service: string; readonly experience: ClientExperience; live: number; dead: number };

const isTrue = ({ status }: Stored<Pod>, type: string): boolean =>
  status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;

const isLoadBalancer = ({ spec }: Stored<Service>): boolean => spec?.type === 'LoadBalancer';

const hasGate = ({ spec }: Stored<Pod>): boolean =>
  spec?.readinessGates?.some(({ conditionType }) => conditionType === LOAD_BALANCER_GATE) === true;

const isEndpoint = (service: Stored<Service>, pod: Stored<Pod>): boolean =>
  Object.entries(service.spec?.selector ?? {}).every(([key, value]) => pod.metadata.labels?.[key] === value) &&
  pod.metadata.deletionTimestamp === undefined &&
  (service.spec?.publishNotReadyAddresses === true ||
    isTrue(pod, isLoadBalancer(service) && hasGate(pod) ? 'ContainersReady' : 'Ready'));

export const createFakeNetwork = (store: Store, clock: Clock): FakeNetwork => {
  let platform: Platform | undefined;
  let routes: Route[] = [];
  const clients: Client[] = [];
  let countedUntil = 0;

  const pods = (): Stored<Pod>[] => store.list(resources.pods) as unknown as Stored<Pod>[];
  const services = (): Stored<Service>[] => store.list(resources.services) as unknown as Stored<Service>[];
  const activeRoutes = (service: string): Route[] =>
    routes.filter((route) => route.service === service && route.from <= clock.elapsed());

  const setGate: FakeNetwork['setGate'] = (name, type, status) => {
    const pod = pods().find(({ metadata }) => metadata.name === name);
    if (pod === undefined) throw new TypeError(`there is no Pod ${name}`);
    const others = pod.status?.conditions?.filter((condition) => condition.type !== type) ?? [];
    const conditions = [...others, { type, status, lastTransitionTime: new Date(clock.now()).toISOString() }];
    const body = { status: { conditions } } as unknown as JsonObject;
    const at = { resource: resources.pods, namespace: pod.metadata.namespace, name };
    store.write(at, { kind: 'merge', body, manager: 'gate' }, 'status');
  };

  const follow = (service: Stored<Service>, addMs: number, dropMs: number): void => {
    const { name } = service.metadata;
    const endpoints = pods().filter((pod) => isEndpoint(service, pod));
    const open = routes.filter((route) => route.service === name && route.until === Number.POSITIVE_INFINITY);
    for (const route of open)
      if (!endpoints.some(({ metadata }) => metadata.uid === route.uid)) route.until = clock.elapsed() + dropMs;
    for (const { uid, name: pod } of endpoints.map(({ metadata }) => metadata))
      if (!open.some((route) => route.uid === uid))
        routes.push({ service: name, uid, pod, from: clock.elapsed() + addMs, until: Number.POSITIVE_INFINITY });
  };

  const serveAsLoadBalancer = ({ metadata: { namespace, name }, status }: Stored<Service>): void => {
    if (status?.loadBalancer?.ingress === undefined) {
      const body = { status: { loadBalancer: { ingress: [{ ip: '203.0.113.10' }] } } };
      store.write(
        { resource: resources.services, namespace, name },
        { kind: 'merge', body, manager: 'cloud' },
        'status',
      );
    }
    const healthy = new Set(activeRoutes(name).map(({ uid }) => uid));
    for (const pod of pods())
      if (healthy.has(pod.metadata.uid) && hasGate(pod) && !isTrue(pod, LOAD_BALANCER_GATE))
        setGate(pod.metadata.name, LOAD_BALANCER_GATE, 'True');
  };

  /** Charges the time since the last call to the state at that call, which has lasted until now. */
  const countClients = (): void => {
    const ms = clock.elapsed() - countedUntil;
    countedUntil = clock.elapsed();
    const answering = new Set(pods().flatMap((pod) => (isTrue(pod, 'ContainersReady') ? [pod.metadata.uid] : [])));
    for (const client of clients) {
      if (client.live === 0) client.experience.withoutTargetMs += ms;
      if (client.dead > 0) client.experience.withDeadTargetMs += ms;
      const targets = activeRoutes(client.service);
      client.live = targets.filter(({ uid }) => answering.has(uid)).length;
      client.dead = targets.length - client.live;
    }
  };

  return {
    start: (delays) => {
      if (platform === undefined) for (const service of services()) follow(service, 0, 0);
      platform = delays;
    },
    work: () => {
      if (platform === undefined) return false;
      const before = store.version;
      const { serviceMs, loadBalancerMs } = platform;
      for (const service of services())
        follow(service, isLoadBalancer(service) ? loadBalancerMs : serviceMs, serviceMs);
      routes = routes.filter(({ until }) => until > clock.elapsed());
      for (const service of services().filter(isLoadBalancer)) serveAsLoadBalancer(service);
      countClients();
      return store.version !== before;
    },
    nextIn: () => {
      const waits = routes.flatMap(({ from, until }) => [from, until]).map((at) => at - clock.elapsed());
      const next = Math.min(...waits.filter((ms) => ms > 0));
      return Number.isFinite(next) ? next : undefined;
    },
    targets: (service) => activeRoutes(service).map(({ pod }) => pod),
    watchClient: (service) => {
      if (platform === undefined) throw new TypeError('the network routes only after harness.slowDown()');
      countClients();
      const experience = { withoutTargetMs: 0, withDeadTargetMs: 0 };
      clients.push({ service, experience, live: 0, dead: 0 });
      countClients();
      return experience;
    },
    setGate,
  };
};
