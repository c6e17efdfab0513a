import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { createFakeApi, type FakeApi, NAMESPACE, runAs } from '../user.fixture.ts';
import { logs } from './command.ts';

const withMember = (): FakeApi => {
  const api = createFakeApi();
  const labels = { 'etcd-operator.cozystack.io/cluster': 'demo', 'etcd-operator.cozystack.io/member': 'demo-0' };
  api.store.put(resources.etcdclusters, { metadata: { name: 'demo', namespace: NAMESPACE }, spec: {} });
  api.store.put(resources.pods, {
    metadata: { name: 'demo-0-a', namespace: NAMESPACE, labels },
    spec: { containers: [] },
  });
  return api;
};

const at = (second: number, fields: object): string =>
  `2026-01-01T00:00:0${second}.000000001Z ${JSON.stringify(fields)}\n`;

const ofMember =
  at(1, { level: 'warn', ts: 'x', msg: 'slow fdatasync', took: '2s' }) + at(5, { level: 'info', msg: 'last' });
const ofOperator =
  at(3, { level: 30, app: 'x', cluster: 'team-a/demo', step: 'Replace', msg: 'step' }) +
  at(4, { level: 30, cluster: 'team-a/demo-b', msg: 'another cluster' });

const kubectl = (args: string): string => (args.includes('demo-0-a') ? ofMember : ofOperator);

describe('kubectl etcd logs', () => {
  it('merges member and operator lines chronologically, and omits those about other clusters', async () => {
    const { code, output: printed } = await runAs(withMember(), logs, { name: 'demo' }, { kubectl });
    assert.equal(code, 0);
    assert.deepEqual(printed.trim().split('\n'), [
      '00:00:01.000  demo-0    warn   slow fdatasync took=2s',
      '00:00:03.000  operator  info   step cluster=team-a/demo step=Replace',
      '00:00:05.000  demo-0    info   last',
    ]);
  });

  it('prints each line once with --follow', async () => {
    let text = ofMember;
    const { output: printed } = await runAs(
      withMember(),
      logs,
      { name: 'demo', options: { follow: true } },
      {
        kubectl: (args) => (args.includes('demo-0-a') ? text : ''),
        whileWaiting: [
          () => {
            text += at(7, { level: 'info', msg: 'news' });
          },
        ],
      },
    );
    assert.deepEqual(printed.match(/last|news/g), ['last', 'news']);
  });

  it('reports which logs could not be read', async () => {
    const mine = (args: string) => (args.includes('demo-0-a') ? ofMember : undefined);
    const { code, output: printed } = await runAs(withMember(), logs, { name: 'demo' }, { kubectl: mine });
    assert.equal(code, 1);
    assert.match(printed, /last\nNot shown: the logs of operator\./);
  });
});
