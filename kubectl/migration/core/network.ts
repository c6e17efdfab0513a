/** Keeps clients, old members and new members connected: the old Services and NetworkPolicies. */
import type { ServicePort } from 'kubernetes-types/core/v1.js';
import type {
  NetworkPolicyIngressRule,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  NetworkPolicySpec,
} from 'kubernetes-types/networking/v1.js';
import { adoptedVoterSelector, clusterLabels, PORTS, snapshotSelector } from '../../../api/names.ts';
import { restrictsIngress } from '../../../api/network-access.ts';
import { matchesSelector, type Selector } from '../../../api/selectors.ts';
import { keepClients } from '../../conversion/network.ts';
import { replacing } from '../../util/merge-patch.ts';
import type { EtcdProcess } from './etcd-process.ts';
import { edit } from './keep.ts';
import type { Edit, Planning } from './migration.ts';
import { all, type Id, idOf, type Json, type Live, type Manifest } from './objects.ts';

type Pods = readonly Live<'pod'>[];

export const selected = (pods: Pods, selector: Selector | undefined): Pods =>
  pods.filter(({ metadata }) => selector !== undefined && matchesSelector(metadata.labels ?? {}, selector));

const isFinished = ({ status }: Live<'pod'>): boolean => ['Succeeded', 'Failed'].includes(status?.phase ?? '');

export const selectsOthers = (p: Planning, members: Pods, selector: Selector | undefined): boolean =>
  selected(all(p.objects, 'pod'), selector).some(
    (pod) =>
      !members.includes(pod) && !isFinished(pod) && !pod.metadata.ownerReferences?.some(({ kind }) => kind === 'Job'),
  );

/** Old and new Pods may name their ports differently, so only a number reaches both. */
const portNumber = ({ pod }: EtcdProcess, port: string | number): string | number =>
  pod.containers.flatMap(({ ports = [] }) => ports).find(({ name }) => name === port)?.containerPort ?? port;

/** The API server would add the protocol, and every `kubectl apply` of the manifest would then report a change. */
const tcpPort = (port: number) => ({ port, protocol: 'TCP' }) as const;

export const servicesOf = (p: Planning, pods: Pods): Live<'service'>[] =>
  all(p.objects, 'service').filter(
    ({ spec: { selector = {} } = {} }) =>
      Object.keys(selector).length > 0 && selected(pods, { matchLabels: selector }).length > 0,
  );

export const planServices = (p: Planning, etcd: EtcdProcess, pods: Pods, headless: string): Edit[] =>
  servicesOf(p, pods).flatMap((service) => {
    const { name } = service.metadata;
    const { selector = {}, ports: before = [] } = service.spec ?? {};
    const count = selected(pods, { matchLabels: selector }).length;
    if (name === headless) return [];
    if (count < pods.length || selectsOthers(p, pods, { matchLabels: selector })) {
      p.refuseUnlessNamed(
        `Service ${name} does not select exactly the old members, so it is left unchanged and may not reach their successors. Its clients must move to another Service.`,
      );
      return [];
    }
    if (/\/\/([^.:]+)/.exec(etcd.flags['initial-advertise-peer-urls'] ?? '')?.[1] === name)
      p.refuse(
        `The peer URL uses Service ${name}, which would also lead to new members. Change it to the Pod's name in Service ${headless} first.`,
      );
    const ports = before.map(
      (port): ServicePort => ({ ...port, targetPort: portNumber(etcd, port.targetPort ?? port.port) }),
    );
    for (const { targetPort } of ports) {
      if (!Object.values<unknown>(PORTS).includes(targetPort))
        p.warn(
          `Service ${name} routes to port ${targetPort}, which new members do not serve. Their metrics are on port ${PORTS.metrics}.`,
        );
    }
    const hasNames = before.some(({ targetPort }) => typeof targetPort === 'string');
    return [
      edit('service', service, {
        spec: { selector: replacing(selector, adoptedVoterSelector(p.target)), ...(hasNames && { ports }) },
      }),
    ];
  });

/** Where NetworkPolicies restrict the old members, they or their copies keep deciding who may connect. */
export const planClientAccess = (p: Planning, pods: Pods, spec: Json): Json =>
  all(p.objects, 'networkPolicy').some((policy) =>
    pods.some(({ metadata }) => restrictsIngress(policy, metadata.labels ?? {})),
  )
    ? {}
    : keepClients(spec, (text) => p.warn(`${text}.`));

/** The ports on which the old members serve their metrics without TLS, as new members do on their metrics port. */
const openMetricsPorts = ({ flags }: EtcdProcess): number[] =>
  [flags['listen-metrics-urls'], flags['cert-file'] === undefined ? `http://:${PORTS.client}` : undefined]
    .flatMap((urls) => urls?.split(',') ?? [])
    .flatMap((url) => /^http:.*:(\d+)/.exec(url)?.[1] ?? [])
    .map(Number);

/** Whoever may read the metrics of the old members may read those of the new ones. */
const metricsRules = (etcd: EtcdProcess, policies: readonly Live<'networkPolicy'>[]): NetworkPolicyIngressRule[] => {
  const covers = ({ port, endPort }: NetworkPolicyPort): boolean => {
    const first = Number(portNumber(etcd, port ?? 0));
    return port === undefined || openMetricsPorts(etcd).some((open) => open >= first && open <= (endPort ?? first));
  };
  return policies
    .flatMap(({ spec }) => spec?.ingress ?? [])
    .filter(({ ports = [] }) => ports.length === 0 || ports.some(covers))
    .map((rule) => ({ ...rule, ports: [tcpPort(PORTS.metrics)] }));
};

/**
 * New members get copies of the policies that cover the old ones, and both admit each other and the operator. A
 * direction that no policy restricts gets no rule, because the first rule would block everything else.
 */
export const planNetworkPolicies = (
  p: Planning,
  etcd: EtcdProcess,
  pods: Pods,
  old: NetworkPolicySpec['podSelector'],
): { readonly manifests: readonly Manifest[]; readonly used: readonly Id[] } => {
  const fresh = { matchLabels: clusterLabels(p.target) };
  const policy = (name: string, spec: object): Manifest => ({
    kind: 'networkPolicy',
    name: `${p.target}-${name}`,
    body: {
      spec: JSON.parse(JSON.stringify(spec), (key, value) => (key === 'port' ? portNumber(etcd, value) : value)),
    },
  });
  const missesNew = (selector: Selector | undefined): boolean =>
    selected(pods, selector).length > 0 && !matchesSelector(fresh.matchLabels, selector ?? {});
  const policies = all(p.objects, 'networkPolicy');
  const covering = policies.filter(({ spec }) => selected(pods, spec?.podSelector).length > 0);
  const copies = covering
    .filter(({ spec }) => missesNew(spec?.podSelector))
    .map(({ metadata, spec }) => policy(`like-${metadata.name}`, { ...spec, podSelector: fresh }));
  const ofClients = policies.flatMap(({ metadata, spec }) => {
    const egress = (spec?.policyTypes?.includes('Egress') ? (spec.egress ?? []) : [])
      .map(({ to = [], ...rule }) => ({
        ...rule,
        to: to.filter(({ podSelector }) => missesNew(podSelector)).map((peer) => ({ ...peer, podSelector: fresh })),
      }))
      .filter(({ to }) => to.length > 0);
    return egress.length === 0
      ? []
      : [policy(`from-${metadata.name}`, { podSelector: spec?.podSelector, policyTypes: ['Egress'], egress })];
  });
  const policyTypes = [...new Set(covering.flatMap(({ spec }) => spec?.policyTypes ?? ['Ingress']))];
  for (const type of policyTypes) {
    const isolated = policies
      .filter(({ spec }) => (spec?.policyTypes ?? ['Ingress']).includes(type))
      .flatMap(({ spec }) => selected(all(p.objects, 'pod'), spec?.podSelector));
    const open = selected(all(p.objects, 'pod'), old).find((pod) => !isolated.includes(pod) && !isFinished(pod));
    if (open !== undefined)
      p.refuse(
        `No NetworkPolicy restricts the ${type} of Pod ${open.metadata.name}, so the migration's would cut it off. First cover all Pods that the StatefulSet selects, or none.`,
      );
  }
  for (const { metadata, spec } of policies) {
    if (spec?.policyTypes?.includes('Egress') && matchesSelector(snapshotSelector(p.target), spec.podSelector ?? {}))
      p.warn(
        `NetworkPolicy ${metadata.name} restricts the egress of snapshot Pods. Snapshots fail unless they can reach DNS, the members and the destination.`,
      );
  }
  const members: NetworkPolicyPeer[] = [{ podSelector: old }, { podSelector: fresh }];
  const operator = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': p.settings.operatorNamespace } },
  };
  const ports = Object.values(PORTS).map(tcpPort);
  const rules = {
    policyTypes,
    ...(policyTypes.includes('Ingress') && {
      ingress: [
        { from: [...members, operator], ports },
        { from: [{ podSelector: { matchLabels: snapshotSelector(p.target) } }], ports: [tcpPort(PORTS.client)] },
      ],
    }),
    ...(policyTypes.includes('Egress') && { egress: [{ to: members, ports }] }),
  };
  const scrapers = metricsRules(etcd, covering);
  if (rules.ingress !== undefined && scrapers.length === 0)
    p.warn(
      `NetworkPolicies keep Prometheus from the metrics of new members. Admit it to port ${PORTS.metrics} in NetworkPolicy ${p.target}-new-pods.`,
    );
  const ofNew = { ...rules, ...(rules.ingress && { ingress: [...rules.ingress, ...scrapers] }) };
  const openings =
    covering.length === 0
      ? []
      : [policy('old-pods', { podSelector: old, ...rules }), policy('new-pods', { podSelector: fresh, ...ofNew })];
  return {
    manifests: [...copies, ...ofClients, ...openings],
    used: covering.map((policy) => idOf('networkPolicy', policy)),
  };
};
