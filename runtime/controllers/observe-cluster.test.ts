import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdMember, EtcdMemberSpec } from '../../api/generated/etcdmember.gen.ts';
import { LABELS, SEED_ROLE } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { createNamedSecrets } from '../adapters/kube/named-secrets.ts';
import { readTlsSecret } from '../adapters/tls-secret.ts';
import type { Stored } from '../ports/kube.ts';
import { createEtcdClientFactory } from './certificates/client-factory.ts';
import type { ControllerContext } from './context.ts';
import { unreadyOther } from './observe/pods.ts';
import { observedSeed } from './observe/seed-pods.ts';
import { observe } from './observe-cluster.ts';
import { createProcessState } from './process-state.ts';
import { templateHash } from './template-hash.ts';

const spec = (more: Partial<EtcdMemberSpec> = {}): EtcdMemberSpec => ({
  clusterName: 'demo',
  version: '3.6.16',
  storage: { medium: '', retention: 'Delete' },
  options: { snapshotCount: 10_000 },
  template: {
    metadata: { labels: { a: 'b' } },
    spec: { containers: [{ name: 'etcd', image: 'quay.io/coreos/etcd:v3.6.16' }] },
  },
  ...more,
});

describe('the template hash', () => {
  test('is stable, because running Pods carry it and a different value would restart every cluster', () => {
    assert.equal(templateHash(spec()), 'ddfbe37b63eaa63565359ea03d309287');
  });

  test('does not depend on key order, which the API server does not preserve', () => {
    const { template, options, version } = spec();
    const reordered: EtcdMemberSpec = {
      ...spec(),
      version,
      ...omitUndefined({ options }),
      template: { spec: template.spec, metadata: template.metadata },
    };
    assert.equal(templateHash(reordered), templateHash(spec()));
  });

  test('changes with the version, the options and the Pod template, and with nothing else', () => {
    assert.notEqual(templateHash(spec({ version: '3.6.17' })), templateHash(spec()));
    assert.notEqual(templateHash(spec({ options: { snapshotCount: 5_000 } })), templateHash(spec()));
    assert.equal(templateHash(spec({ storage: { medium: '', retention: 'Retain' } })), templateHash(spec()));
    assert.equal(
      templateHash(spec({ resourceRefs: [{ apiVersion: 'v1', kind: 'Pod', name: 'x' }] })),
      templateHash(spec()),
    );
  });
});

describe('observing a Pod', () => {
  test('reports the first other container that is not ready, ignoring completed init containers', () => {
    const waiting = { waiting: { reason: 'ErrImagePull' } };
    const status = {
      initContainerStatuses: [{ name: 'tune', ready: true, state: { terminated: { exitCode: 0 } } }],
      containerStatuses: ['etcd', 'agent'].map((name) => ({ name, ready: false, state: waiting })),
    };
    assert.partialDeepStrictEqual(unreadyOther({ status } as Pod), { name: 'agent', waitingReason: 'ErrImagePull' });
  });

  test("reports an OOM kill of a seed step instead of the step's last message", () => {
    const terminated = { exitCode: 137, reason: 'OOMKilled', message: 'restoring snapshot' };
    const pod = {
      metadata: { name: 'demo-0-aaaaa-seed', labels: { [LABELS.role]: SEED_ROLE } },
      spec: { initContainers: [{ name: 'restore', resources: { limits: { memory: '256Mi' } } }], containers: [] },
      status: { phase: 'Failed', initContainerStatuses: [{ name: 'restore', state: { terminated } }] },
    } as unknown as Stored<Pod>;
    assert.deepEqual(observedSeed(pod)?.problem, {
      reason: 'OutOfMemory',
      exit: { step: 'restore', exitCode: 137 },
      cause: 'OOMKilled',
      detail: 'it needed more memory than 256Mi',
    });
  });

  test('treats the Pod as terminating as soon as the API server has accepted its deletion, even if the cache is stale', async () => {
    const pod = {
      metadata: {
        name: 'demo-0-aaaaa',
        namespace: 'default',
        uid: 'u1',
        resourceVersion: '1',
        labels: { [LABELS.cluster]: 'demo', [LABELS.member]: 'demo-0', [LABELS.incarnation]: 'aaaaa' },
      },
    } as Stored<Pod>;
    const member = {
      metadata: { name: 'demo-0', namespace: 'default', uid: 'm1', resourceVersion: '1' },
      spec: spec(),
    } as Stored<EtcdMember>;
    const nothing = { get: () => undefined, byIndex: () => [], observe: () => {} };
    const kube = { get: async () => undefined } as unknown as ControllerContext['kube'];
    const etcd = {} as ControllerContext['etcd'];
    const ctx = {
      kube,
      clientFactory: createEtcdClientFactory({ secrets: createNamedSecrets({ kube }), etcd, read: readTlsSecret }),
      caches: {
        members: { ...nothing, byIndex: () => [member] },
        quorums: nothing,
        pods: { ...nothing, byIndex: () => [pod] },
        volumes: nothing,
        foreignPods: nothing,
        foreignVolumes: nothing,
        retainedVolumes: nothing,
        budgets: nothing,
        restores: nothing,
        users: nothing,
        defrags: nothing,
        snapshots: nothing,
        schedules: nothing,
        nodes: { ...nothing, list: () => [], onChange: () => {} },
      },
      clock: { now: () => 0, after: () => () => undefined },
      state: createProcessState(),
      alarmProbes: [],
    } as unknown as ControllerContext;
    const deleting = async (): Promise<boolean | undefined> =>
      (await observe(ctx, { namespace: 'default', name: 'demo' }, new AbortController().signal)).members[0]?.pods[0]
        ?.deleting;
    assert.equal(await deleting(), false);
    ctx.state.deleted.add('u1');
    assert.equal(await deleting(), true);
  });
});
