import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import type { Observed } from '../../core/cluster/observed.ts';
import { plan } from '../../core/plan.ts';
import type { EtcdHashKv } from '../../ports/etcd.ts';
import type { HashCheckContext } from '../context.ts';
import { type Restarts, scanRestartedMember } from './restarts.ts';

/** Three voters led by the first. `pods` overrides the Pod of some, or removes it with an empty string. */
const cluster = (pods: Record<number, string>, mebibytes = 1_000): Observed => {
  const slots = [...'abc'].map((id, n) => {
    const [token, pod] = [id.repeat(5), pods[n] ?? 'running ready voter proven'];
    const answers = pod.includes('running')
      ? `| answers c1/${id}1@9 leader=a1 | space ${mebibytes}/${mebibytes}/2048`
      : '';
    return `slot ${n} inc=${token} id=${id}1 begun=${token} ${pod && `| pod ${token} ${pod}`} ${answers} | volume ${token} id=${id}1`;
  });
  const observed = parseObserved(
    ['formed c1', 'list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1', 'budget 2', ...slots].join('\n'),
  );
  return {
    ...observed,
    members: observed.members.map((member) => ({ ...member, status: { ...member.status, isVoter: true } })),
  };
};

const setup = () => {
  const restarts: Restarts = {};
  const asked: bigint[] = [];
  const scan = (observed: Observed, answer: Partial<EtcdHashKv> = {}) => {
    const hashKv = async (revision: bigint) => {
      asked.push(revision);
      return { hash: 7, hashRevision: revision || 8n, compactRevision: 1n, ...answer };
    };
    const ctx = { clientFactory: { client: () => ({ hashKv }) } } as unknown as HashCheckContext;
    return scanRestartedMember(ctx, observed, restarts, new AbortController().signal);
  };
  return { asked, scan };
};

it("starts a large member's new Pod without etcd's check, and a small one's with it", () => {
  const configOf = (mebibytes: number): string => {
    const { step } = plan(cluster({ 2: '' }, mebibytes));
    return step.do === 'BringUp' ? (step.placements[0]?.config ?? '') : assert.fail(step.do);
  };
  assert.doesNotMatch(configOf(33), /InitialCorruptCheck/);
  assert.match(configOf(32), /InitialCorruptCheck/);
});

it('restores the check only once etcd has read its configuration', () => {
  const { step } = plan(cluster({ 2: '' }));
  const config = step.do === 'BringUp' ? step.placements[0]?.config : undefined;
  const stepWith = (pod: string): string => {
    const observed = cluster({ 2: pod });
    const members = observed.members.map((member) =>
      member.ordinal === 2 ? { ...member, pods: member.pods.map((own) => ({ ...own, config })) } : member,
    );
    return plan({ ...observed, members }).step.do;
  };
  assert.deepEqual([stepWith('waiting=ContainerCreating'), stepWith('running')], ['Wait', 'Configure']);
});

it('scans each restarted member once, at the revision of the first', async () => {
  const { asked, scan } = setup();
  assert.equal(await scan(cluster({ 2: 'running' })), 'incomplete');
  assert.equal(await scan(cluster({ 2: 'running' })), undefined);
  assert.equal(await scan(cluster({ 1: 'running' }), { hash: 6 }), 'suspected');
  assert.deepEqual(asked, [0n, 8n]);
});

it('does not compare across a compaction', async () => {
  const { scan } = setup();
  await scan(cluster({ 2: 'running' }));
  assert.equal(await scan(cluster({ 1: 'running' }), { hash: 6, compactRevision: 5n }), 'incomplete');
});

it('scans no member that clients may need, or that etcd has checked', async () => {
  const { asked, scan } = setup();
  for (const pods of [{}, { 0: 'running' }, { 1: '', 2: 'running' }, { 2: 'running restarts=1' }])
    await scan(cluster(pods));
  await scan(cluster({ 2: 'running' }, 32));
  assert.deepEqual(asked, []);
});
