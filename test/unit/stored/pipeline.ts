/** Runs a Composition's steps for the cluster `demo`, with the function of this or another release. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import type { Compose, RunFunctionRequest, Struct } from '../../../functions/composing/protocol.ts';

export type Cluster = {
  readonly spec: object;
  readonly policies?: readonly EtcdPolicy[];
  readonly annotations?: Readonly<Record<string, string>>;
  readonly status?: object;
};

/** Composed resources, keyed by their name in the Composition. */
export type Composed = { readonly quorum?: EtcdQuorum; readonly [key: `member-${number}`]: EtcdMember };

export type Pipeline = (cluster: Cluster, observed?: Composed, orphans?: readonly EtcdMember[]) => Composed;

/** @param root the directory with the sources that `compose` was loaded from */
export function loadPipeline(root: string, compose: Compose): Pipeline {
  const composition = parse(readFileSync(join(root, 'compositions/etcdcluster.yaml'), 'utf8')) as {
    spec: { pipeline: { input: Struct }[] };
  };
  return ({ spec, policies = [], annotations = {}, status = {} }, observed = {}, orphans = []) => {
    const metadata = { name: 'demo', namespace: 'shop', uid: 'uid', annotations };
    let request: RunFunctionRequest = {
      observed: {
        composite: { resource: { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec, status } },
        resources: Object.fromEntries(Object.entries(observed).map(([key, resource]) => [key, { resource }])),
      },
      requiredResources: {
        'policy-definition': [{ resource: { status: { conditions: [{ type: 'Established', status: 'True' }] } } }],
        namespace: [{ resource: { metadata: { name: 'shop' } } }],
        quorum: [],
        policies: policies.map((resource) => ({ resource })),
        members: orphans.map((resource) => ({ resource })),
      },
    };
    for (const { input } of composition.spec.pipeline) {
      const { desired = {}, context = {}, results = [] } = compose({ ...request, input });
      const fatal = results.find(({ severity }) => severity === 'Fatal');
      if (fatal !== undefined) throw new Error(fatal.message);
      request = { ...request, desired, context };
    }
    const objects = Object.entries(request.desired?.resources ?? {})
      .filter(([key]) => key === 'quorum' || key.startsWith('member-'))
      .map(([key, { resource }]) => [key, resource]);
    return JSON.parse(JSON.stringify(Object.fromEntries(objects))) as Composed;
  };
}

export const membersIn = ({ quorum: _, ...members }: Composed): EtcdMember[] => Object.values(members);

/** The objects after the controller has bootstrapped the cluster. `status` is merged into the EtcdQuorum's status. */
export const running = (objects: Composed, status: EtcdQuorum['status'] = {}): Composed => {
  const { quorum } = objects;
  if (quorum === undefined) return objects;
  const bootstrap = { attempt: 1, token: 'uid-1', startedAt: '2026-01-01T00:00:00Z', members: [] };
  const bootstrapped = { phase: 'Running', clusterID: 'c1', version: quorum.spec.version, bootstrap } as const;
  return { ...objects, quorum: { ...quorum, status: { ...bootstrapped, ...status } } };
};

/** One line of a release's file: what its function rendered, and the hashes that its controller wrote on the Pods. */
export type Frozen = Cluster & {
  readonly name: string;
  readonly objects: Composed;
  readonly hashes: readonly { readonly template: string; readonly restart: string }[];
};
