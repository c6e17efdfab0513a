import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Event } from 'kubernetes-types/core/v1.js';
import { toAnnotations } from '../../../api/event-details.ts';
import type { Step } from '../../../runtime/core/cluster/steps.ts';
import { eventDetails } from '../../../runtime/core/report/step-events.ts';
import { known, type ObservedCluster } from '../../cluster/observed.ts';
import { buildTimeline } from './model.ts';
import { timelineText } from './text.ts';

const page = { width: Number.POSITIVE_INFINITY, colours: false };
const NOW = Date.parse('2026-01-01T04:00:00Z');

/** The annotations that the operator writes beside a message such as `AddMember demo-1: joined`. */
const annotationsFor = (message: string): Record<string, string> => {
  const [, operation, outcome] = /^(\w+Member \S+): (.*)$/.exec(message) ?? [];
  return toAnnotations({
    subjects: message.match(/demo-[\w-]+/g) ?? [],
    ...(operation && outcome && { operation, outcome }),
  });
};

const event = (reason: string, message: string, last: string, first = last, type = 'Normal'): Event =>
  ({
    ...{ reason, message, type, involvedObject: { kind: 'EtcdCluster', name: 'demo' } },
    metadata: { annotations: annotationsFor(message) },
    ...{ firstTimestamp: `2026-01-01T${first}Z`, lastTimestamp: `2026-01-01T${last}Z` },
  }) as Event;

const bare = {
  ...{ name: 'demo', namespace: 'a', now: NOW, etcdCluster: known(undefined), quorum: known(undefined) },
  ...{ snapshots: known([]), restores: known([]), members: known([]), pods: known([]) },
};

const lines = (
  events: readonly Event[],
  more: Partial<Record<keyof ObservedCluster, unknown>> = {},
  from = 0,
): string[] => {
  const observed = { ...bare, ...more } as ObservedCluster;
  return timelineText(page, buildTimeline(observed, known(events), from))
    .split('\n')
    .filter((line) => /^\d\d:/.test(line));
};

describe('the timeline', () => {
  const killing = (time: string): Event => ({
    ...event('Killing', 'Stopping container etcd', time),
    involvedObject: { kind: 'Pod', name: 'demo-1-abcde' },
  });

  it('says when the member of a deleted Pod was back', () => {
    const [line = ''] = lines([killing('03:00:00'), event('Serving', 'opening demo-1-abcde', '03:00:12')]);
    assert.match(line, /12 s {2}Kubernetes stopped Pod demo-1-abcde: .*; demo-1 serves again$/);
  });

  it('does not blame Kubernetes for a restart that waited for a load balancer', () => {
    assert.equal(lines([event('RollingOut', 'demo-1 restarts', '03:00:00'), killing('03:03:00')]).length, 1);
  });

  it('does not blame Kubernetes for the Pods that a restore stops', () => {
    const operation = { kind: 'RestoreInPlace', target: 'demo-0', since: '2026-01-01T03:00:00.500Z' };
    assert.equal(
      lines([killing('03:00:00'), killing('03:00:09')], { quorum: known({ status: { operation } }) }).length,
      1,
    );
  });

  it('shows one line for compactions in a row', () => {
    const events = [113, 252].map((n) => event('HistoryCompacted', `discarded the revisions before ${n}`, '03:00:00'));
    assert.equal(lines(events).length, 1);
  });

  it('shows one line for an event that the operator emits for each volume', () => {
    const events = [1, 2, 3].map((ms) => event('VolumesRetained', `until 2026-01-04T03:00:00.00${ms}Z`, '03:00:00'));
    assert.equal(lines(events).length, 1);
  });

  it('merges the start and end of a change into one line, even if Kubernetes aggregated repeated events', () => {
    const events = [
      event('Replacing', 'ReplaceMember demo-1: its volume is gone', '03:00:00'),
      event('Replacing', 'ReplaceMember demo-1: its EtcdMember was deleted', '03:30:00'),
      event('Settled', 'ReplaceMember demo-1: emptied', '03:30:02', '03:00:05'),
      event('Adding', 'AddMember demo-1: 3 members are wanted, 2 are there', '03:30:05'),
      event('ComposeResources', 'Composed resource "member-1" is not yet ready', '03:30:05'),
    ];
    assert.deepEqual(lines(events), [
      '03:00:00       5 s  ReplaceMember demo-1: its volume is gone; left, to join again',
      '03:30:00       2 s  ReplaceMember demo-1: its EtcdMember was deleted; left, to join again',
      '03:30:05            AddMember demo-1: 3 members are wanted, 2 are there; in progress',
    ]);
  });

  it('pairs the events of a change by their annotations, regardless of their messages', () => {
    const annotated = (original: Event, step: object): Event => ({
      ...original,
      metadata: { annotations: toAnnotations(eventDetails({ kind: 'AddMember', target: 'demo-1', ...step } as Step)) },
    });
    const events = [
      annotated(event('Adding', 'scaling up', '03:00:00'), { do: 'BeginOperation' }),
      annotated(event('ChangeAbandoned', 'gave up', '03:00:05'), { do: 'EndOperation', outcome: 'abandoned' }),
    ];
    assert.deepEqual(lines(events), ['03:00:00       5 s  AddMember demo-1: scaling up; abandoned']);
  });

  it('lists the recorded changes without duplicating them from events', () => {
    const at = (time: string): string => `2026-01-01T${time}Z`;
    const replaced = { id: 'a', kind: 'ReplaceMember', target: 'demo-1', why: 'its node is lost', outcome: 'emptied' };
    const added = { id: 'b', kind: 'AddMember', target: 'demo-1', why: '3 are wanted', outcome: 'joined' };
    const restored = { id: 'c', kind: 'RestoreInPlace', target: 'demo-1', outcome: 'restored' };
    const status = {
      pastChanges: [
        { ...replaced, since: at('03:08:13.700'), at: at('03:08:17.100'), traceID: '4bf92f35' },
        { ...added, since: at('03:08:17.100'), at: at('03:08:48.000') },
        { ...restored, since: at('03:20:00.000'), at: at('03:21:00.000') },
      ],
      pastRestores: [{ id: 'c', since: at('03:19:00'), at: at('03:21:00'), restore: 'back', uri: 's3://a' }],
      operation: { id: 'd', kind: 'RemoveMember', target: 'demo-2', why: '2 are wanted', since: at('03:59:00.900') },
    };
    const events = [
      event('Replacing', 'ReplaceMember demo-1: its volume is gone', '02:50:00'),
      event('Settled', 'ReplaceMember demo-1: emptied', '02:50:03'),
      // The controller crashed before recording the change, and emitted the event again.
      event('Replacing', 'ReplaceMember demo-1: its node is lost', '03:08:13', '03:07:50'),
      event('Settled', 'ReplaceMember demo-1: emptied', '03:08:17'),
      event('Adding', 'AddMember demo-1: 3 are wanted', '03:08:17'),
      event('Settled', 'AddMember demo-1: joined', '03:08:48'),
      event('Removing', 'RemoveMember demo-2: 2 are wanted', '03:59:00'),
    ];
    const expected = [
      '02:50:00       3 s  ReplaceMember demo-1: its volume is gone; left, to join again',
      '03:08:13       3 s  ReplaceMember demo-1: its node is lost; left, to join again; trace 4bf92f35',
      '03:08:17      30 s  AddMember demo-1: 3 are wanted; joined',
      '03:19:00     2 min  Restore back: restored from s3://a',
      '03:59:00            RemoveMember demo-2: 2 are wanted; in progress',
    ];
    assert.deepEqual(lines(events, { quorum: known({ status }) }), expected);
    assert.deepEqual(lines([], { quorum: known({ status }) }), expected.slice(1), 'after the events have expired');
  });

  it('accepts scheduler events, whose timestamps are both null', () => {
    const scheduled = { ...event('Scheduled', 'to n1', '03:00:00'), firstTimestamp: null, lastTimestamp: null };
    const events = [
      { ...scheduled, eventTime: '2026-01-01T03:00:00.5Z' } as unknown as Event,
      event('RollingOut', 'the spec changed', '03:30:00'),
    ];
    assert.deepEqual(lines(events), ['03:30:00            RollingOut: the spec changed']);
  });

  it('reports a stopped Pod only if the operator did not announce it', () => {
    const stopped = (pod: string, time: string): Event => ({
      ...event('Killing', 'Stopping container etcd', time),
      involvedObject: { kind: 'Pod', name: pod },
    });
    const events = [
      stopped('demo-0-xk9by', '03:00:00'),
      event('Serving', 'these Pods now serve clients: demo-0-xk9by', '03:00:09'),
      event('RollingOut', 'demo-1 restarts with its new settings: demo-1-n11ks', '03:30:00'),
      stopped('demo-1-n11ks', '03:30:01'),
      event('Replacing', 'ReplaceMember demo-2: its EtcdMember was deleted', '03:40:00'),
      stopped('demo-2-y9mbo', '03:40:02'),
    ];
    assert.deepEqual(
      lines(events).filter((line) => line.includes('stopped')),
      ['03:00:00       9 s  Kubernetes stopped Pod demo-0-xk9by: Stopping container etcd; demo-0 serves again'],
    );
  });

  it('reports how far back its record of changes goes', () => {
    const text = (status: object): string =>
      timelineText(
        page,
        buildTimeline({ ...bare, quorum: known({ status }) } as unknown as ObservedCluster, known([]), 0),
      );
    const past = { id: 'a', kind: 'AddMember', outcome: 'joined', since: '2026-01-01T03:08:13.700Z', at: '' };
    assert.match(text({ pastChanges: [past] }), /every membership change since 2026-01-01 03:08:13\./);
    assert.match(text({}), /has not recorded any membership change/);
  });

  it('shows recorded restores and snapshots after the events have expired', () => {
    const past = { since: '2026-01-01T01:00:00Z', at: '2026-01-01T01:00:20Z', restore: 'back', uri: 's3://a' };
    const status = { pastRestores: [{ ...past, outcome: 'Failed', message: 'no room' }] };
    const snapshot = {
      metadata: { name: 'nightly' },
      status: {
        phase: 'Complete',
        startTime: '2026-01-01T02:00:00Z',
        completionTime: '2026-01-01T02:00:12Z',
        revision: '7',
      },
    };
    const more = { quorum: known({ status }), snapshots: known([snapshot]) };
    assert.deepEqual(lines([], more), [
      '01:00:00      20 s  Restore back: failed, and the cluster kept its data: no room',
      '02:00:00      12 s  Snapshot nightly: up to revision 7',
    ]);
    assert.equal(lines([], more, Date.parse('2026-01-01T01:30:00Z')).length, 1, '--since');
  });

  it('says who changed which fields, and how that ended', () => {
    const specChanges = [
      {
        ...{ time: '2026-01-01T03:00:00Z', endedAt: '2026-01-01T03:00:50Z', manager: 'argocd-controller' },
        ...{ fields: [{ field: 'spec.version', from: '3.6.16', to: '3.7.3' }], outcome: 'Applied' },
      },
      {
        ...{ time: '2026-01-01T04:00:00Z', manager: 'my-tool', outcome: 'Failed', reason: 'RolloutFailed' },
        ...{ fields: [{ field: 'spec.replicas', to: '5' }], moreFields: 2 },
      },
      { time: '2026-01-01T05:00:00Z', fields: [{ field: 'spec.replicas', from: '5' }], outcome: 'InProgress' },
    ];
    assert.deepEqual(lines([], { etcdCluster: known({ metadata: {}, status: { specChanges } }) }), [
      '03:00:00      50 s  Spec changed by Argo CD: spec.version from 3.6.16 to 3.7.3; took effect',
      '04:00:00            Spec changed by my-tool: spec.replicas set to 5, and 2 more; failed with RolloutFailed',
      '05:00:00            Spec changed: spec.replicas removed (was 5); in progress',
    ]);
  });
});
