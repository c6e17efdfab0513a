/**
 * What a VerticalPodAutoscaler in mode Initial relies on. Its webhook is simulated: it finds the autoscaler through a
 * new Pod's controller and the `/scale` selector, and overwrites the requests.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { matchesSelector } from '../../../api/selectors.ts';
import { readExample } from '../../e2e/support/application-examples.ts';
import { withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

type Autoscaler = {
  spec: { targetRef: object; resourcePolicy: { containerPolicies: [{ containerName: string }] } };
};
const { targetRef, resourcePolicy } = (await readExample('vpa.yaml')).find<Autoscaler>('VerticalPodAutoscaler').spec;

const recommend = (harness: Harness, memory: string): void => {
  const selector = harness.etcdCluster?.status?.selector ?? assert.fail('the status has no selector');
  const matchLabels = Object.fromEntries(selector.split(',').map((term) => term.split('=')));
  harness.store.setAdmission((object) => {
    if (object.kind !== 'Pod') return;
    const { metadata, spec } = object as unknown as Pod;
    const { apiVersion, kind, name } = metadata?.ownerReferences?.find(({ controller }) => controller) ?? {};
    assert.deepEqual({ apiVersion, kind, name }, targetRef);
    assert.ok(matchesSelector(metadata?.labels ?? {}, { matchLabels }));
    const container = spec?.containers.find(
      (container) => container.name === resourcePolicy.containerPolicies[0].containerName,
    );
    Object.assign(container ?? assert.fail('no container matches'), { resources: { requests: { memory } } });
  });
};

const requests = ({ pods }: Harness) => pods.map(({ spec }) => spec?.containers[0]?.resources?.requests?.memory);

it(
  'members whose requests were changed at admission are up to date, and get new ones only in a rollout',
  withCluster({}, async (harness) => {
    recommend(harness, '300Mi');
    harness.edit({ resources: { requests: { memory: '128Mi' } }, priorityClassName: 'first' });
    await harness.settled();
    assert.deepEqual(requests(harness), ['300Mi', '300Mi', '300Mi']);

    recommend(harness, '400Mi');
    const writes = harness.writes.length;
    await harness.advance(10 * 60_000);
    assert.deepEqual(harness.writes.slice(writes), []);
    await harness.settled();

    harness.edit({ priorityClassName: 'second' });
    await harness.settled();
    assert.deepEqual(requests(harness), ['400Mi', '400Mi', '400Mi']);
  }),
);
