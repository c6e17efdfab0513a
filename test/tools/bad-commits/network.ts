/** Mistakes in the Services and the NetworkPolicy. */
import { type Details, heldBack, intended, refused, row, type Section } from './row.ts';

const balanced: Details = { on: 'loadBalancer' };
const UNKNOWN_CLIENTS = intended('only you know who may connect, and the operator and the members still can');

export const NETWORK: Section<'clientService' | 'externalService' | 'networkPolicy'> = {
  'clientService.ipFamilyPolicy': row('two IP families where there is one', 'RequireDualStack', heldBack),
  'clientService.trafficDistribution': row('the value of a traffic policy', 'Local', refused),
  'externalService.type': [
    row('ClusterIP', 'ClusterIP', refused, balanced),
    row('a load balancer for a cluster that anyone could use', 'LoadBalancer', refused, {
      with: { externalService: { names: ['etcd.example.org'] } },
      names: 'spec.externalService',
    }),
  ],
  'externalService.names': row('a name that the certificate lacks', ['ectd.example.org'], heldBack, balanced),
  'externalService.nodePort': row("etcd's port instead of a node port", 2379, heldBack, { on: 'nodePort' }),
  'externalService.annotations': row(
    'a misspelt key',
    { 'service.beta.kubernetes.io/aws-load-balancer-schema': 'internal' },
    intended("only the cloud's controller knows its annotations"),
    balanced,
  ),
  'externalService.loadBalancerClass': row('a class for an existing Service', 'service.k8s.aws/nlb', refused, balanced),
  'externalService.loadBalancerSourceRanges': [
    row('an address without a prefix length', ['192.0.2.1'], refused, balanced),
    row('the wrong network', ['198.51.100.0/24'], UNKNOWN_CLIENTS, balanced),
  ],
  'externalService.ipFamilyPolicy': row('two IP families where there is one', 'RequireDualStack', heldBack, balanced),
  'externalService.externalTrafficPolicy': row(
    'Local, although clients use other nodes',
    'Local',
    intended('only you know which nodes your clients connect to'),
    { on: 'nodePort' },
  ),
  'networkPolicy.clients': [
    row('a misspelt label', [{ podSelector: { matchLabels: { app: 'apisrever' } } }], UNKNOWN_CLIENTS),
    row('an exception outside its range', [{ ipBlock: { cidr: '10.0.0.0/16', except: ['10.1.0.0/24'] } }], heldBack),
  ],
  'networkPolicy.metrics': row(
    'a wildcard as a label value',
    [{ namespaceSelector: { matchLabels: { team: '*' } } }],
    heldBack,
  ),
};
