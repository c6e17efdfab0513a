/** No command may report that all is well while a condition of the EtcdCluster or the EtcdQuorum needs the user. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CONDITIONS, type ConditionType } from '../../api/conditions.ts';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../api/reasons.ts';
import { buildExplanation } from '../advice/explain.ts';
import { explanationText } from '../advice/explain-text.ts';
import { buildCertificateReport, certificatesExitCode } from '../commands/certs/model.ts';
import { buildClusterList, summarize } from '../commands/ui/list.ts';
import { ifKnown, known, type ObservedCluster } from './observed.ts';
import { buildOverview } from './overview.ts';
import { buildStatus } from './status.ts';
import { overviewText, statusText } from './status-text.ts';

type Kind = 'EtcdCluster' | 'EtcdQuorum';
type Value = `${'True' | 'False' | 'Unknown'} ${Reason | 'ReconcileSuccess' | 'ReconcileError'}`;
type Values = Readonly<Partial<Record<ConditionType<Kind>, Value>>>;

const HEALTHY: Required<Values> = {
  Ready: 'True QuorumHealthy',
  Synced: 'True ReconcileSuccess',
  Available: 'True QuorumHealthy',
  Progressing: 'False Settled',
  Degraded: 'False Settled',
  Stalled: 'False Settled',
  Accepted: 'True Accepted',
  CertificatesValid: 'True CertificatesValid',
  PlacementHealthy: 'True MembersSpread',
  BackupHealthy: 'True BackupFresh',
  ExternalServiceReady: 'True ExternalServiceReady',
  PolicyCompliant: 'True PolicyKept',
  Exposed: 'False NothingExposed',
  SecurityEnforced: 'True Settled',
};

const PAUSED: Values = { Ready: 'False Paused', Available: 'False Paused', Progressing: 'False Paused' };
const CHANGING: Values = { Ready: 'False RollingOut', Progressing: 'True RollingOut' };

/** The EtcdCluster only copies these from the EtcdQuorum, or has Crossplane's version of them. */
type Copied = 'Ready' | 'Available' | 'Progressing' | 'Degraded' | 'Stalled' | 'PlacementHealthy';

/** A new condition type does not compile without a case. */
const PROBLEMS: {
  readonly EtcdCluster: Record<Exclude<ConditionType<'EtcdCluster'>, Copied>, readonly Value[]>;
  readonly EtcdQuorum: Record<ConditionType<'EtcdQuorum'>, readonly Value[]>;
} = {
  EtcdCluster: {
    Synced: ['False ReconcileError', 'Unknown CrossplaneUnresponsive'],
    Accepted: ['False UpgradeRefused'],
    CertificatesValid: ['False CertificateNotIssued', 'False CertManagerNotInstalled'],
    BackupHealthy: ['False BackupFailed', 'Unknown ScheduleSuspended'],
    ExternalServiceReady: ['False ExternalNameMissing', 'Unknown ExternalClientsNotAllowed'],
    PolicyCompliant: ['False PolicyBroken'],
    Exposed: ['True PeersUnprotected', 'Unknown IssuerShared'],
  },
  EtcdQuorum: {
    Ready: ['False SecretMissing'],
    Synced: ['False WriteRefused'],
    Available: ['False PodRefused', 'Unknown TLSHandshakeFailed'],
    Progressing: ['False DeadlineExceeded', 'False VolumeNotGrown'],
    Degraded: ['True BudgetTaken'],
    Stalled: ['True RolloutFailed'],
    CertificatesValid: ['False SanMissing', 'True CertificateExpiring'],
    PlacementHealthy: ['False QuorumInOneZone'],
    SecurityEnforced: ['False UsersNotIsolated', 'True PasswordEndsWithNewline'],
  },
};

const NOW = Date.parse('2030-01-01T00:00:00Z');
const page = { width: 200, colours: false };

const object = (kind: Kind, phase: string, values: Values): unknown => ({
  metadata: { name: 'demo', namespace: 'team-a' },
  spec: {},
  status: {
    phase,
    conditionDetails: [],
    conditions: Object.entries({ ...HEALTHY, ...values })
      .filter(([type]) => type in CONDITIONS[kind])
      .map(([type, value]) => ({ type, status: value.split(' ')[0], reason: value.split(' ')[1], message: type })),
  },
});

const observe = (ofCluster: Values, ofQuorum: Values, phase = 'Running'): ObservedCluster => ({
  name: 'demo',
  namespace: 'team-a',
  now: NOW,
  etcdCluster: known(object('EtcdCluster', phase, ofCluster) as EtcdCluster),
  quorum: known(object('EtcdQuorum', phase, ofQuorum) as EtcdQuorum),
  members: known([]),
  pods: known([]),
  snapshots: known([]),
  restores: known([]),
});

const explain = (observed: ObservedCluster) =>
  buildExplanation(observed, { events: known([]), runtimeSeenAt: known(undefined) }, (rest) => `kubectl ${rest}`);

const assertReported = (observed: ObservedCluster, reason: string): void => {
  const explanation = explain(observed);
  const explained = explanationText(page, explanation);
  assert.doesNotMatch(explained, /No action is needed/);
  assert.match(explained, new RegExp(reason));
  assert.ok(explanation.actions.some(({ id }) => id !== 'unpause'));
  const status = statusText(page, buildStatus(observed), 'explain');
  assert.match(status, new RegExp(reason));
  assert.match(status, /What you can do/);
};

/** What `status` without a name and the web UI's list show. Both read only the EtcdCluster. */
const listed = (values: Values): { readonly table: string; readonly summary: string } => {
  const clusters = [object('EtcdCluster', 'Running', values) as EtcdCluster];
  const list = buildOverview(clusters, NOW, undefined);
  return { table: overviewText(page, list), summary: summarize(buildClusterList(list, clusters).items) };
};

for (const kind of ['EtcdCluster', 'EtcdQuorum'] as const) {
  describe(`a condition of the ${kind} that needs the user`, () => {
    for (const [type, value] of Object.entries(PROBLEMS[kind]).flatMap(([type, values]) =>
      values.map((value) => [type, value] as const),
    )) {
      const reason = value.split(' ')[1] ?? '';
      const problem = { [type]: value };
      const during = (base: Values, phase?: string): ObservedCluster =>
        kind === 'EtcdCluster'
          ? observe({ ...base, ...problem }, base, phase)
          : observe(base, { ...base, ...problem }, phase);

      it(`${type}=${value} is reported by status and explain`, () => assertReported(during({}), reason));

      if (kind === 'EtcdCluster' || ['CertificatesValid', 'SecurityEnforced', 'Stalled'].includes(type)) {
        it(`${type}=${value} is not hidden by a pause or a change`, () => {
          assertReported(during(PAUSED, 'Paused'), reason);
          assertReported(during(CHANGING, 'Updating'), reason);
          assert.equal(explain(during(CHANGING, 'Updating')).needsUser, true);
        });
      }

      if (type in CONDITIONS.EtcdCluster && type !== 'Ready') {
        it(`${type}=${value} is reported in the lists`, () => {
          const { table, summary } = listed(problem);
          assert.match(table, new RegExp(reason));
          assert.equal(summary, '1 cluster needs attention.');
        });
      }
    }
  });
}

it('a misspelt issuer degrades the cluster and fails certs, although the certificates in use are valid', () => {
  const observed = observe({ CertificatesValid: 'False CertificateNotIssued' }, {});
  assert.equal(buildStatus(observed).state, 'Degraded');
  assert.equal(certificatesExitCode(buildCertificateReport(observed, known([]))), 2);
});

describe('a stall that only the EtcdCluster knows the cause of', () => {
  const stalledBy = (observed: ObservedCluster, by: NonNullable<NonNullable<EtcdCluster['status']>['stalledBy']>) => {
    const { status = {} } = ifKnown(observed.etcdCluster) ?? {};
    status.stalledBy = by;
    for (const condition of status.conditions ?? []) condition.message = 'completed';
    return explain(observed);
  };
  const failed: Values = { Stalled: 'True RolloutFailed' };
  const byDefault = { field: 'spec.resources.limits.memory', policy: 'gold' };
  const edits = ({ actions }: ReturnType<typeof explain>): string[] =>
    actions.filter(({ command }) => command.includes(' edit ')).map(({ purpose, command }) => `${command}: ${purpose}`);

  it("is not hidden by the EtcdQuorum's condition", () => {
    const by = { reason: 'ScheduleInvalid', object: 'EtcdSnapshotSchedule/demo' };
    const { state, waitsFor } = stalledBy(observe({ Stalled: 'True ScheduleInvalid' }, {}), by);
    assert.deepEqual([state, waitsFor?.reason], ['NeedsAction', 'ScheduleInvalid']);
  });

  it("ends with the EtcdQuorum's stall if it only completes that", () => {
    const explanation = stalledBy(observe(failed, {}), { reason: 'RolloutFailed', sources: [byDefault] });
    assert.deepEqual([explanation.state, explanation.actions], ['Healthy', []]);
  });

  it('points to the policy instead of a field that the EtcdCluster does not have', () => {
    const explanation = stalledBy(observe(failed, failed), { reason: 'RolloutFailed', sources: [byDefault] });
    assert.equal(explanation.waitsFor?.message, 'completed');
    const [policy, override, ...others] = edits(explanation);
    assert.match(policy ?? '', /^kubectl edit etcdpolicy gold/);
    assert.match(override ?? '', /adding spec.resources.limits.memory to the EtcdCluster/);
    assert.deepEqual(others, []);
  });

  it("points to the user's own change too, and offers no override of a patch", () => {
    const sources = [{ field: 'spec.version' }, { policy: 'gold', patchTarget: 'EtcdMember' }];
    const [, own, ...others] = edits(stalledBy(observe(failed, failed), { reason: 'RolloutFailed', sources }));
    assert.match(own ?? '', /^kubectl edit etcdcluster demo: .*revert/);
    assert.deepEqual(others, []);
  });
});

describe('no action is needed', () => {
  const harmless: readonly Values[] = [
    {},
    { BackupHealthy: 'Unknown BackupPending' },
    { BackupHealthy: 'False ArchivePending' },
    { BackupHealthy: 'Unknown BackupNotConfigured' },
    { ExternalServiceReady: 'Unknown ExternalServiceNotConfigured' },
    { PolicyCompliant: 'Unknown PolicyMissing' },
    { PolicyCompliant: 'False PolicyViolated' },
    { PlacementHealthy: 'Unknown PlacementUnknown' },
    { Exposed: 'Unknown NotReported', CertificatesValid: 'Unknown NotReported' },
    { Progressing: 'False AdoptedInPlace', SecurityEnforced: 'Unknown AdoptedInPlace' },
  ];
  for (const values of harmless) {
    it(`with ${JSON.stringify(values)}`, () => {
      assert.match(explanationText(page, explain(observe(values, values))), /No action is needed\./);
      assert.doesNotMatch(statusText(page, buildStatus(observe(values, values)), 'explain'), /What you can do/);
      assert.equal(listed(values).summary, '1 cluster, healthy.');
    });
  }

  it('for a paused cluster, whose members cannot enforce anything', () => {
    const observed = observe(PAUSED, { ...PAUSED, SecurityEnforced: 'False AuthNotEnforced' }, 'Paused');
    const { needsUser, actions } = explain(observed);
    assert.deepEqual([needsUser, actions.map(({ id }) => id)], [undefined, ['unpause']]);
  });

  it('for a queued rollout', () => {
    const values: Values = { Ready: 'False RolloutQueued', Progressing: 'False RolloutQueued' };
    assert.equal(listed(values).summary, '1 cluster, none needs attention.');
  });

  it("if only the EtcdCluster's copy of a condition still reports a problem", () => {
    const observed = observe({ Degraded: 'True NodeLost', PlacementHealthy: 'False QuorumOnOneNode' }, {});
    assert.match(explanationText(page, explain(observed)), /No action is needed\./);
  });
});
