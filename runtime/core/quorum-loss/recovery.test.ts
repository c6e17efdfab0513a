import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdQuorumSpec } from '../../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { known } from '../cluster/fact.ts';
import type { Observed, ObservedPod } from '../cluster/observed.ts';
import { type ClusterState, classify, isBootstrapped } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { findViolation } from '../invariants.ts';
import { plan } from '../plan.ts';
import { buildLossStatus } from '../report/loss.ts';
import { outOfMemory } from '../restore/seed-failures.ts';
import { awaitSeed } from '../restore/seeded.ts';
import { REVISION_BUMP, revisionBump } from '../restore/seeding.ts';
import type { KnownSnapshot, StoredSource } from '../store/known-snapshots.ts';
import type { StoreLocation } from '../store/location.ts';
import type { OwnArchive } from '../store/sources.ts';
import { evaluateConfirmation, toRecordedConfirmation } from './confirmation.ts';
import { recoverQuorum } from './recovery.ts';
import { adviceWithoutSnapshot, recoveryAdvice } from './recovery-options.ts';
import { buildRecoveryOperation, describeDataLoss } from './recovery-record.ts';
import { findSnapshots, findSurvivors, lastKnownRevision } from './survivors.ts';

const LOST = `
formed c1
want 3
voters demo-0 demo-1 demo-2
slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running | answers c1/a1@7 | volume aaaaa id=a1 cluster=c1
slot 1 inc=bbbbb id=b1 phase=Voter begun=bbbbb
slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc | pod ccccc running | answers c1/c1@9 | volume ccccc id=c1 cluster=c1`;

const since = new Date(0).toISOString();
const confirmSurvivor = (survivor: string, clusterID = 'c1') => ({ survivor, clusterID, acceptDataLoss: true });

const snapshot = (name: string, revision: bigint, clusterID = 'c1', etcdVersion = '3.6.16'): KnownSnapshot => ({
  name,
  uri: `s3://b/${name}.db`,
  location: { kind: 's3', endpoint: 'https://s3', bucket: 'b', key: `${name}.db` },
  revision,
  takenAt: '1970-01-01T00:00:00.000Z',
  clusterID,
  etcdVersion,
  sha256: 'a'.repeat(64),
});
const confirmSnapshot = (name: string) => ({ snapshot: name, clusterID: 'c1', acceptDataLoss: true });

type Change = {
  readonly recovery?: NonNullable<EtcdQuorumSpec['recovery']>;
  readonly snapshots?: readonly KnownSnapshot[];
  readonly backups?: readonly StoreLocation[];
  readonly archive?: OwnArchive | undefined;
  readonly status?: object;
  readonly pod?: (pod: ObservedPod) => Partial<ObservedPod>;
  readonly agentImage?: string;
};

const setup = (notation: string, { recovery, status, pod, ...rest }: Change = {}): ClusterState => {
  const observed = parseObserved(notation);
  assert.ok(observed.quorum);
  return classify({
    ...observed,
    agentImage: 'runtime:test',
    ...rest,
    members: observed.members.map((member) => ({
      ...member,
      pods: member.pods.map((memberPod) => ({ ...memberPod, ...pod?.(memberPod) })),
    })),
    quorum: {
      ...observed.quorum,
      spec: { ...observed.quorum.spec, ...omitUndefined({ recovery }) },
      status: { ...observed.quorum.status, loss: { since }, ...status },
    },
  } satisfies Observed);
};

const GONE = `
formed c1
want 3
voters demo-0 demo-1 demo-2
slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa
slot 1 inc=bbbbb id=b1 phase=Voter begun=bbbbb
slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc`;

const verdict = (s: ClusterState): string => {
  const result = evaluateConfirmation(s);
  return result.is === 'refused' ? result.why.message : result.is;
};

describe('survivors', () => {
  it('are the responding members of this cluster, highest revision first', () => {
    const survivors = findSurvivors(setup(LOST)).map(({ slot, revision }) => `${slot.member.name}@${revision}`);
    assert.deepEqual(survivors, ['demo-2@9', 'demo-0@7']);
  });

  it('are detected through their metrics after a restart, when the client port does not serve', () => {
    const s = setup(LOST, {
      pod: ({ incarnation, etcd }) =>
        incarnation === 'ccccc'
          ? {
              etcd: { known: false, why: 'Timeout' },
              metrics: known({ revision: 12n, isLearner: undefined, hasLeader: false }),
            }
          : { etcd },
    });
    assert.deepEqual(
      findSurvivors(s).map(({ slot, revision, source }) => `${slot.member.name}@${revision} ${source}`),
      ['demo-2@12 metrics', 'demo-0@7 status'],
    );
  });

  it('include snapshots of restored data, but not of the data that the restore replaced', () => {
    const verified = { at: since, revision: '5', keys: '1', sha256: 'a', clusterID: 'c0' };
    const status = { pastRestores: [{ outcome: 'Complete', lostClusterID: 'c0', verified }] };
    const snapshots = [snapshot('before', 4n, 'c0'), snapshot('restored', 5n, 'c0'), snapshot('accident', 9n, 'c0')];
    assert.deepEqual(
      findSnapshots(setup(LOST, { status, snapshots })).map(({ name }) => name),
      ['restored', 'before'],
    );
  });

  it("exclude members with another cluster's data", () => {
    const foreign = LOST.replace('answers c1/c1@9', 'answers c9/c1@900');
    assert.deepEqual(
      findSurvivors(setup(foreign)).map(({ slot }) => slot.member.name),
      ['demo-0'],
    );
  });
});

describe('the quorum loss message', () => {
  it('names only voters as missing, so that the counts add up', () => {
    const { step } = plan(
      parseObserved(`
formed c1
want 3
voters demo-0 demo-1
slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa
slot 1 inc=bbbbb id=b1 phase=Voter begun=bbbbb | pod bbbbb running | answers c1/b1@7 | volume bbbbb id=b1 cluster=c1
slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc`),
    );
    assert.ok(step.do === 'Wait');
    assert.match(step.message, /^1 of 2 voters respond, 2 are needed; missing: demo-0;/);
  });

  it('names a voter of which nothing is left', () => {
    const { step } = plan(
      parseObserved(`
formed c1
want 3
voters demo-0 demo-1 demo-2
slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa
slot 1 inc=bbbbb id=b1 phase=Voter begun=bbbbb | pod bbbbb running | answers c1/b1@7 | volume bbbbb id=b1 cluster=c1`),
    );
    assert.ok(step.do === 'Wait');
    assert.match(step.message, /^1 of 3 voters respond, 2 are needed; missing: demo-0, demo-2;/);
  });
});

describe('a recovery confirmation', () => {
  it('is accepted for the survivor with the most data', () =>
    assert.equal(verdict(setup(LOST, { recovery: confirmSurvivor('demo-2') })), 'given'));

  it('is ignored for another cluster ID, such as one left in Git from an earlier outage', () =>
    assert.equal(verdict(setup(LOST, { recovery: confirmSurvivor('demo-2', 'c0') })), 'absent'));

  it('is ignored until the loss is recorded, because it could predate the loss', () =>
    assert.equal(verdict(setup(LOST, { recovery: confirmSurvivor('demo-2'), status: { loss: undefined } })), 'absent'));

  it('is rejected if another survivor has more data, and that survivor is suggested', () =>
    assert.match(
      verdict(setup(LOST, { recovery: confirmSurvivor('demo-0') })),
      /revision 7, and demo-2 up to 9.*survivor: demo-2/,
    ));

  it('is rejected for an unreachable member, and a valid option is suggested', () =>
    assert.match(
      verdict(setup(LOST, { recovery: confirmSurvivor('demo-1') })),
      /demo-1, which does not respond; you can use recovery/,
    ));

  it('is rejected for a learner', () => {
    const learner = LOST.replace('answers c1/c1@9', 'answers c1/c1@9 learner');
    assert.match(verdict(setup(learner, { recovery: confirmSurvivor('demo-2') })), /is a learner/);
  });

  it('is rejected for a member whose volume is being deleted, before its Pod is stopped', () => {
    const doomed = LOST.replace('volume ccccc', 'volume ccccc deleting');
    assert.match(
      verdict(setup(doomed, { recovery: confirmSurvivor('demo-2') })),
      /is being deleted and will be gone when its Pod terminates/,
    );
  });
});

describe('a confirmation to recover from a snapshot', () => {
  const verdictFor = (name: string, ...snapshots: KnownSnapshot[]): string =>
    verdict(setup(LOST, { recovery: confirmSnapshot(name), snapshots }));

  it('is accepted if no survivor has more data than the snapshot', () => {
    assert.equal(verdictFor('far', snapshot('far', 10n)), 'given');
    assert.equal(verdictFor('same', snapshot('same', 9n)), 'given');
    const withoutSurvivors = setup(GONE, { recovery: confirmSnapshot('old'), snapshots: [snapshot('old', 3n)] });
    assert.equal(verdict(withoutSurvivors), 'given');
  });

  it('is rejected if a survivor has more data, and that survivor is suggested', () =>
    assert.match(
      verdictFor('old', snapshot('old', 8n)),
      /old has data up to revision 8, and demo-2 up to 9.*survivor: demo-2/,
    ));

  it('is rejected if the snapshot does not exist or belongs to another cluster', () => {
    assert.match(verdictFor('gone', snapshot('far', 10n)), /gone, but this cluster has no complete.*snapshot: "far"/);
    assert.match(verdictFor('foreign', snapshot('foreign', 90n, 'c9')), /a snapshot of cluster c9, not of this one/);
  });

  it('is accepted if the snapshot predates an earlier recovery of this cluster', () => {
    const status = {
      recovered: [
        { id: 'op', at: since, lostClusterID: 'c0', clusterID: 'c1', revisionBefore: '1', revisionAfter: '2' },
      ],
    };
    const recovery = confirmSnapshot('before');
    assert.equal(verdict(setup(GONE, { recovery, status, snapshots: [snapshot('before', 1n, 'c0')] })), 'given');
  });

  it('is rejected before anything is created if spec.version cannot read the snapshot', () => {
    const newer = snapshot('newer', 90n, 'c1', '3.7.1');
    assert.match(verdictFor('newer', newer), /set spec.version to 3.7.1/);
    assert.equal(verdictFor('older', snapshot('older', 90n, 'c1', '3.5.35')), 'given');
  });

  it('is rejected if its source specifies no store', () => {
    const recovery = { source: {}, clusterID: 'c1', acceptDataLoss: true };
    assert.match(
      verdict(setup(LOST, { recovery })),
      /^spec\.recovery\.source must have exactly one of s3, azure, gcs and pvc/,
    );
  });

  it('is rejected if it predates the loss, whether it uses snapshot or source', () => {
    const source = { s3: { endpoint: 'https://s3', bucket: 'b', key: 'k' } };
    for (const [recovery, priorConsent] of [
      [confirmSnapshot('far'), { snapshot: 'far', clusterID: 'c1' }],
      [
        { source, clusterID: 'c1', acceptDataLoss: true },
        { uri: 's3://b/k', clusterID: 'c1' },
      ],
    ] as const) {
      const status = { loss: { since, priorConsent } };
      assert.match(
        verdict(setup(LOST, { recovery, status, snapshots: [snapshot('far', 10n)] })),
        /before quorum was lost/,
      );
      const other = { loss: { since, priorConsent: { survivor: 'demo-2', clusterID: 'c1' } } };
      assert.equal(verdict(setup(LOST, { recovery, status: other, snapshots: [snapshot('far', 10n)] })), 'given');
    }
  });

  it('is offered first if the snapshot has more data, with the survivor as a fallback', () => {
    const message =
      recoveryAdvice(setup(LOST, { snapshots: [snapshot('near', 8n), snapshot('far', 12n)] }))?.message ?? '';
    assert.match(
      message,
      /newest snapshot: far at revision 12.*the snapshot has more data.*snapshot: "far".*survivor: demo-2/,
    );
    assert.match(
      recoveryAdvice(setup(GONE, { snapshots: [snapshot('old', 3n)] }))?.message ?? '',
      /after revision 3|revisions/,
    );
  });

  it("is offered with the schedule's store location if no EtcdSnapshot is left", () => {
    const s3 = { endpoint: 'https://s3', bucket: 'b', key: 'etcd', credentialsSecretRef: { name: 's3' } };
    const message = adviceWithoutSnapshot(setup(GONE, { backups: [{ kind: 's3', ...s3 }] })).message;
    const line = /recovery: (\{.*\})$/.exec(message)?.[1] ?? '';
    assert.match(line, /"key":"etcd\/team-a\/demo\/SNAPSHOT.db"/);
    assert.match(line, /"credentialsSecretRef":\{"name":"s3"\}.*clusterID: "c1", acceptDataLoss: true\}$/);
    assert.match(adviceWithoutSnapshot(setup(GONE)).message, /source: \{s3: \{endpoint: URL/);
  });

  it('uses the highest recorded revision as the last known one', () => {
    const floor = GONE.replace('phase=Voter begun=ccccc', 'phase=Voter begun=ccccc | volume ccccc cluster=c1 floor=70');
    const lastOf = (notation: string, change: Change): bigint | undefined =>
      lastKnownRevision(setup(notation, change))?.revision;
    assert.equal(lastOf(GONE, {}), undefined, 'no record has a revision');
    assert.equal(lastOf(floor, {}), 70n);
    assert.equal(lastOf(floor, { status: { loss: { since, lastRevision: '71' } } }), 71n);
    assert.equal(lastOf(LOST, { snapshots: [snapshot('far', 12n)] }), 12n);
    assert.equal(lastOf(LOST, { snapshots: [snapshot('foreign', 90n, 'c9')] }), 9n);
  });
});

describe('data loss in a recovery', () => {
  it('is described as a revision range if known, and as unknown otherwise', () => {
    const takenAt = '2026-11-30T02:00:00Z';
    assert.match(
      describeDataLoss({ revision: 55n, takenAt, last: { revision: 60n } }),
      /^revisions 56 to 60, written since 2026/,
    );
    assert.match(describeDataLoss({ revision: 55n, takenAt, last: undefined }), /the amount is unknown/);
    assert.match(
      describeDataLoss({ revision: 55n, takenAt, last: { revision: 55n } }),
      /anything after revision 55.* is lost/,
    );
  });

  it('never causes a revision to be reused, however old the snapshot is', () => {
    assert.equal(revisionBump(undefined, 5n), REVISION_BUMP);
    assert.equal(5n + revisionBump(9_000_000_000n, 5n), 9_000_000_000n + REVISION_BUMP);
    assert.equal(revisionBump(3n, 5n), REVISION_BUMP);
  });
});

describe('a recovery that a newer controller started from an unknown store type', () => {
  it('is left to that controller', () => {
    const recovery = { source: 'new://x', clusterID: 'c1', revision: '12', location: { new: {} } };
    const begun = { id: 'op-1', kind: 'RecoverQuorum', target: 'demo-0', step: 'filling', since, incarnation: 'ddddd' };
    const s = setup(LOST, { status: { operation: { ...begun, recovery } } });
    assert.ok(isBootstrapped(s));
    const step = recoverQuorum.evaluate(s);
    assert.ok(step?.do === 'AskHuman');
    assert.equal(step.reason, 'OperationUnknown');
    assert.match(step.message, /recovery\.location .* must have exactly one of s3, azure, gcs and pvc/);
  });
});

it('a recovery from a file without a hash has etcd open it before the lost cluster is fenced', () => {
  const seedSource = (options: { skipHashCheck?: boolean }): unknown => {
    const source = { pvc: { claimName: 'old', subPath: 'db' }, ...options };
    const recovery = { source: 'pvc://old/db', clusterID: 'c1', revision: '0', location: source };
    const operation = {
      id: 'op-1',
      kind: 'RecoverQuorum',
      target: 'demo-0',
      step: 'filling',
      since,
      incarnation: 'ddddd',
      recovery,
    };
    const s = setup(LOST, { recovery: { source, clusterID: 'c1', acceptDataLoss: true }, status: { operation } });
    const { step } = plan(s.observed);
    assert.ok(step.do === 'Seed' && step.source.from === 'snapshot', step.do);
    return [step.source.location.skipHashCheck, step.source.opened, step.source.loginOptional];
  };
  assert.deepEqual(seedSource({ skipHashCheck: true }), [true, true, true]);
  assert.deepEqual(seedSource({}), [undefined, undefined, undefined]);
});

describe('the recovery invariants', () => {
  const fromSnapshot = (step: string): Change => ({
    recovery: confirmSnapshot('far'),
    status: {
      operation: {
        id: 'op-1',
        kind: 'RecoverQuorum',
        target: 'demo-0',
        step,
        since,
        incarnation: 'ddddd',
        recovery: { source: 's3://b/far.db', clusterID: 'c1', revision: '12', location: {}, etcdSnapshot: 'far' },
      },
    },
  });

  it('protect the lost cluster until the snapshot is verified', () => {
    const fence: Step = { do: 'Fence', why: '', pods: [{ name: 'demo-2-ccccc', uid: 'u' }] };
    assert.match(findViolation(setup(LOST, fromSnapshot('filling')), fence) ?? '', /has not been verified/);
    assert.equal(findViolation(setup(LOST, fromSnapshot('fencing')), fence), undefined);
    const start: Step = { do: 'AdvanceRecovery', to: 'starting' };
    assert.match(findViolation(setup(LOST, fromSnapshot('fencing')), start) ?? '', /still exists/);
    const advance: Step = { do: 'AdvanceRecovery', to: 'fencing', revision: 12n, snapshot: 'a' };
    assert.equal(findViolation(setup(LOST, fromSnapshot('filling')), advance), undefined);
  });

  it('block a recovery from a snapshot other than the confirmed one', () => {
    const begin = (name: string): Step => ({
      do: 'BeginRecovery',
      target: 'demo-0',
      source: `s3://b/${name}.db`,
      clusterID: 'c1',
      revision: 12n,
      stored: snapshot(name, 12n) as StoredSource,
      replaces: undefined,
      lastRevision: undefined,
    });
    const s = setup(LOST, { recovery: confirmSnapshot('far') });
    assert.match(findViolation(s, begin('near')) ?? '', /spec\.recovery does not confirm/);
    assert.equal(findViolation(s, begin('far')), undefined);
  });

  const recovering = (step: string): Change => ({
    recovery: confirmSurvivor('demo-2'),
    status: {
      operation: {
        id: 'op-1',
        kind: 'RecoverQuorum',
        target: 'demo-2',
        step,
        since,
        incarnation: 'ddddd',
        recovery: { source: 'demo-2-ccccc', clusterID: 'c1', revision: '9' },
      },
    },
  });
  const seed: Step = {
    do: 'Seed',
    member: { name: 'demo-2', uid: 'member-2' },
    incarnation: 'ddddd',
    source: { from: 'survivor', volume: 'demo-2-ccccc', clusterID: 'c1' },
    clusterToken: 't',
    bump: 1_000_000_000n,
  };
  const EMPTY = LOST.replaceAll(/ \| pod \w+ running \| answers \S+/g, '');

  it('block an unconfirmed recovery', () => {
    const begin: Step = {
      do: 'BeginRecovery',
      target: 'demo-2',
      source: 'demo-2-ccccc',
      clusterID: 'c1',
      revision: 9n,
      replaces: 'demo-2-ccccc',
      lastRevision: 9n,
    };
    assert.match(findViolation(setup(LOST), begin) ?? '', /spec\.recovery does not confirm/);
    assert.equal(findViolation(setup(LOST, { recovery: confirmSurvivor('demo-2') }), begin), undefined);
  });

  it('block a recovery while a Pod of the lost cluster remains, because it could still accept writes', () => {
    assert.match(findViolation(setup(LOST, recovering('seeding')), seed) ?? '', /demo-0-aaaaa .* still exists/);
    assert.equal(findViolation(setup(EMPTY, recovering('seeding')), seed), undefined);
  });

  it('block all other steps during a recovery', () => {
    const begin: Step = { do: 'BeginOperation', kind: 'AddMember', target: 'demo-1', why: '' };
    assert.notEqual(findViolation(setup(EMPTY, recovering('starting')), begin), undefined);
    const step: Step = { do: 'SetBudget', minAvailable: undefined };
    assert.match(findViolation(setup(EMPTY, recovering('starting')), step) ?? '', /while quorum is being recovered/);
  });

  it('keep force-new-cluster from reaching a serving member', () => {
    const config = 'name: "demo-2-ccccc"\nforce-new-cluster: true\n';
    const step: Step = { do: 'Configure', why: '', pods: [{ name: 'demo-2-ccccc', uid: 'u', config }] };
    assert.match(findViolation(setup(LOST), step) ?? '', /remove all others/);
  });

  it('accept a new cluster ID only from a member that was started for the recovery', () => {
    const complete: Step = { do: 'CompleteRecovery', clusterID: 'c2', revision: 1_000_000_009n, lost: '' };
    assert.match(findViolation(setup(EMPTY, recovering('seeding')), complete) ?? '', /in step seeding/);
    assert.equal(findViolation(setup(EMPTY, recovering('starting')), complete), undefined);
    assert.match(findViolation(setup(EMPTY), complete) ?? '', /no recovery is recorded/);
  });

  it("allow only RetireLost to delete a lost cluster's volumes, and only once all members serve", () => {
    const NEXT = `
formed c2
want 2
list 2-ddddd=d1
slot 0 phase=Pending | volume aaaaa id=a1 cluster=c1
slot 2 inc=ddddd id=d1 phase=Voter begun=ddddd | pod ddddd running ready voter proven locked | answers c2/d1@1000000009 leader=d1 | volume ddddd id=d1 cluster=c2`;
    const volume = { name: 'demo-0-aaaaa', uid: 'volume-demo-0-aaaaa' };
    const s = setup(NEXT, { status: { loss: undefined } });
    assert.deepEqual(
      s.slots.map(({ lostVolumes }) => lostVolumes.map(({ name }) => name)),
      [['demo-0-aaaaa'], []],
    );
    const retire: Step = { do: 'Retire', target: 'demo-0', pods: [], volumes: [volume] };
    assert.match(findViolation(s, retire) ?? '', /demo-0-aaaaa belongs to cluster c1/);
    const lost: Step = { do: 'RetireLost', volumes: [{ ...volume, retain: false }] };
    assert.match(findViolation(s, lost) ?? '', /all its members yet/);
    const fullSize = setup(NEXT.replace('want 2', 'want 1'), { status: { loss: undefined } });
    assert.equal(findViolation(fullSize, lost), undefined);
    const own = { name: 'demo-2-ddddd', uid: 'volume-demo-2-ddddd', retain: false };
    assert.match(findViolation(fullSize, { do: 'RetireLost', volumes: [own] }) ?? '', /to the current cluster/);
  });
});

describe("a recovery from the cluster's own archive", () => {
  const location = { kind: 'pvc', claimName: 'b', subPath: 'demo_archive' } as const;
  const uri = 'pvc://b/demo_archive';
  const archiveAt = (toRevision: string, more = {}): OwnArchive => ({
    location,
    status: { uri, clusterID: 'c1', windows: [{ fromRevision: '1', toRevision, from: since, to: since }], ...more },
  });
  const confirm = (archive: object) => ({ source: { archive }, clusterID: 'c1', acceptDataLoss: true });
  const confirmed = { recovery: confirm({ latest: true }), archive: archiveAt('12', { archivedRevision: '50' }) };
  const begin = () => {
    const { step } = plan(setup(LOST, confirmed).observed);
    assert.ok(step.do === 'BeginRecovery', step.do);
    return step;
  };
  const whileFilling = (change: Change = {}): Step | undefined => {
    const recovery = buildRecoveryOperation(begin());
    const operation = {
      id: 'o1',
      kind: 'RecoverQuorum',
      target: 'demo-0',
      step: 'filling',
      since,
      incarnation: 'nnnnn',
      recovery,
    };
    const s = setup(LOST, { ...confirmed, status: { operation }, ...change });
    assert.ok(isBootstrapped(s));
    return recoverQuorum.evaluate(s);
  };

  it('is ranked the same way in the options and in status.furthest', () => {
    for (const [archive, snapshotAt, expected] of [
      [archiveAt('12'), 5n, [uri, 'demo-2']],
      [archiveAt('12'), 12n, [uri, 'nightly', 'demo-2']],
      [archiveAt('12'), 13n, ['nightly', 'demo-2', uri]],
      [archiveAt('9'), 5n, ['demo-2', uri]],
      [archiveAt('8', { archivedRevision: '50' }), 5n, ['demo-2', uri]],
      [archiveAt('12', { clusterID: 'c0' }), 5n, ['demo-2', uri]],
    ] as const) {
      const s = setup(LOST, { archive, snapshots: [snapshot('nightly', snapshotAt)] });
      const options = recoveryAdvice(s)?.details?.recoveryOptions ?? [];
      assert.deepEqual(
        options.map((option) => option.survivor ?? option.snapshot ?? option.archive),
        expected,
      );
      assert.equal(buildLossStatus(s, { isLost: true }).furthest?.name, expected[0]);
    }
  });

  it('is offered at the point that the data came from, until the new cluster ID has a window', () => {
    const { clusterID = '' } = setup(GONE);
    const past = { id: 'o0', at: since, uri: `${uri}?latest&clusterID=b0`, lostClusterID: 'b0', clusterID };
    const recovery = { ...past, revisionBefore: '6', revisionAfter: '7' };
    const verified = { at: since, revision: '6', keys: '1', sha256: '' };
    const restore = { ...past, restore: 'r', restoreUID: 'u', outcome: 'Complete', since, verified } as const;
    const first = (change: Change): string =>
      recoveryAdvice(setup(GONE, { archive: { location }, snapshots: [snapshot('old', 1n)], ...change }))?.details
        ?.recoveryOptions?.[0]?.spec ?? '';
    for (const status of [{ recovered: [recovery] }, { pastRestores: [restore] }]) {
      assert.match(first({ status }), /archive: {revision: "6", clusterID: "b0"}/);
      assert.match(first({ status, archive: archiveAt('12') }), /latest: true/);
    }
    for (const other of [{ uri: 's3://other/a?latest&clusterID=b0' }, { clusterID: 'b1' }])
      assert.match(first({ status: { recovered: [{ ...recovery, ...other }] } }), /snapshot: "old"/);
  });

  it('is offered without a revision if the state of the archive is unknown', () => {
    const s = setup(LOST, { archive: { location } });
    assert.equal(adviceWithoutSnapshot(s).details?.recoveryOptions?.[0]?.archive, uri);
    assert.equal(buildLossStatus(s, { isLost: true }).archive, undefined);
  });

  it('is refused without continuous backup', () => {
    assert.match(verdict(setup(LOST, { ...confirmed, archive: undefined })), /has no continuous backup/);
  });

  it('ignores a confirmation from before the loss, unless its target has changed', () => {
    const status = { loss: { since, priorConsent: toRecordedConfirmation(confirmed.recovery) } };
    assert.match(verdict(setup(LOST, { ...confirmed, status })), /was set before quorum was lost/);
    assert.equal(verdict(setup(LOST, { ...confirmed, status, recovery: confirm({ revision: '11' }) })), 'given');
  });

  it('violates an invariant if another target was confirmed', () => {
    assert.equal(findViolation(setup(LOST, confirmed), begin()), undefined);
    for (const target of [{ revision: '11' }, { latest: true, clusterID: 'c0' }])
      assert.ok(findViolation(setup(LOST, { ...confirmed, recovery: confirm(target) }), begin()));
  });

  it('has etcd open the data, and bumps above revisions that were archived after a gap', () => {
    const step = whileFilling();
    assert.ok(step?.do === 'Seed' && step.source.from === 'snapshot');
    assert.deepEqual([step.source.opened, step.source.loginOptional, step.bump], [true, true, REVISION_BUMP + 50n]);
  });

  it('reports the failure of a long fold before it retries', () => {
    const s = setup(LOST);
    const [slot] = s.slots;
    assert.ok(slot?.pod);
    const { pod, member } = slot;
    const next = (agoMs: number) => {
      const seed = {
        state: 'failed',
        report: undefined,
        problem: outOfMemory('fetch', 137, 'it needed more memory than 512Mi'),
        failedAt: s.observed.now - agoMs,
      } as const;
      const pods = [{ ...pod, name: 'demo-0-nnnnn-seed', phase: 'Failed', createdAt: 0, seed } as const];
      const seeded = { slot: { ...slot, member: { ...member, pods } }, incarnation: 'nnnnn' };
      const step = awaitSeed(s, seeded, { reason: 'Recovering', filling: '', starting: '' }, begin(), begin);
      return 'do' in step && step.do;
    };
    assert.deepEqual([next(1_000), next(31_000)], ['Wait', 'DeletePods']);
  });

  it('restarts for another target or corrected backup settings, but not for a missing schedule', () => {
    const encryption = { keySecretRef: { name: 'keys' } };
    assert.equal(whileFilling({ recovery: confirm({ revision: '11' }) })?.do, 'AbandonRecovery');
    assert.equal(whileFilling({ archive: { location: { ...location, encryption } } })?.do, 'AbandonRecovery');
    assert.equal(whileFilling({ archive: undefined })?.do, 'Seed');
  });
});
