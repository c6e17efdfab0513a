import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { computeScheduleTimes } from './calendar.ts';

const around = (schedule: string, timeZone: string | undefined, now: string): (string | undefined)[] => {
  const times = computeScheduleTimes(schedule, timeZone, Date.parse(now));
  assert.ok(!('invalid' in times), JSON.stringify(times));
  return [times.before, times.last, times.next].map((time) =>
    time === undefined ? time : new Date(time).toISOString(),
  );
};

describe('cron schedule times', () => {
  test('returns the previous and next runs, in UTC by default', () => {
    assert.deepEqual(around('0 3 * * *', undefined, '2026-11-30T12:00:00Z'), [
      '2026-11-29T03:00:00.000Z',
      '2026-11-30T03:00:00.000Z',
      '2026-12-01T03:00:00.000Z',
    ]);
  });

  test('counts the current instant as past, so that a timer that fires exactly on time sees its run', () => {
    assert.deepEqual(around('0 * * * *', undefined, '2026-11-30T12:00:00.000Z'), [
      '2026-11-30T11:00:00.000Z',
      '2026-11-30T12:00:00.000Z',
      '2026-11-30T13:00:00.000Z',
    ]);
  });

  test('follows the time zone, including daylight saving changes', () => {
    // Daylight saving time ends: 02:30 occurs twice, but the backup runs once.
    assert.deepEqual(around('30 2 * * *', 'Europe/Berlin', '2026-10-25T12:00:00Z'), [
      '2026-10-24T00:30:00.000Z',
      '2026-10-25T00:30:00.000Z',
      '2026-10-26T01:30:00.000Z',
    ]);
    // Daylight saving time starts: 02:30 does not exist, but the backup still runs.
    const [before, last, next] = around('30 2 * * *', 'Europe/Berlin', '2026-03-29T12:00:00Z');
    assert.deepEqual([before, next], ['2026-03-28T01:30:00.000Z', '2026-03-30T00:30:00.000Z']);
    assert.match(last ?? '', /^2026-03-29T01:/);
    assert.deepEqual(around('0 3 * * *', 'Asia/Kolkata', '2026-11-30T12:00:00Z').slice(1), [
      '2026-11-29T21:30:00.000Z',
      '2026-11-30T21:30:00.000Z',
    ]);
  });

  test('runs what a CronJob accepts at the same times', () => {
    // From noon on Monday, November 30. The times are those of robfig/cron 3.0.1, which Kubernetes uses.
    for (const [schedule, next] of [
      ['0/30 * * * *', '2026-11-30T12:30'],
      ['5/15 * * * *', '2026-11-30T12:05'],
      ['0 0/6 * * *', '2026-11-30T18:00'],
      ['*/90 */48 * * *', '2026-12-01T00:00'],
      ['? 3 ? * ?', '2026-12-01T03:00'],
      ['10,,20, * * * *', '2026-11-30T12:10'],
      ['0 0 * feb/3 WED/2', '2027-02-03T00:00'],
      ['0 0 *,5 * fri', '2026-12-04T00:00'],
      ['0 0 1-31 * fri', '2026-12-01T00:00'],
      ['@midnight', '2026-12-01T00:00'],
      ['CRON_TZ=Asia/Kolkata 0 3 * * *', '2026-11-30T21:30'],
      ['TZ=Asia/Kolkata @daily', '2026-11-30T18:30'],
    ] as const)
      assert.equal(around(schedule, undefined, '2026-11-30T12:00:00Z')[2], `${next}:00.000Z`, schedule);
  });

  test('runs @every at multiples of the interval, and at most once a minute', () => {
    const clockTimes = (schedule: string) =>
      around(schedule, undefined, '2026-11-30T12:00:00Z').map((time) => time?.slice(11, 19));
    assert.deepEqual(clockTimes('@every 20m'), ['11:40:00', '12:00:00', '12:20:00']);
    assert.deepEqual(clockTimes('@every 1h30m'), ['10:30:00', '12:00:00', '13:30:00']);
    assert.deepEqual(clockTimes('@every 5s'), ['11:59:00', '12:00:00', '12:01:00']);
  });

  test('still runs the forms that only earlier releases and other dialects accept', () => {
    assert.equal(around('0 3 * * 7', undefined, '2026-11-30T12:00:00Z')[2], '2026-12-06T03:00:00.000Z');
    assert.equal(around('0 3 L * *', undefined, '2026-11-30T12:00:00Z')[2], '2026-12-31T03:00:00.000Z');
  });

  test('reports an invalid or never-matching schedule along with the expected format', () => {
    for (const [schedule, zone, pattern] of [
      ['61 * * * *', undefined, /^schedule "61 \* \* \* \*" is invalid \(Invalid value for minute: 61\): use five/],
      ['* * * *', undefined, /^schedule .* is invalid .*: use five fields/],
      ['* * * * * *', undefined, /^schedule .* is invalid .*: use five fields/],
      ['0 3 * * *', 'Europe/Nowhere', /^unknown timeZone "Europe\/Nowhere": use a name such as Europe\/Berlin/],
      ['TZ=Europe/Nowhere 0 3 * * *', undefined, /^unknown timeZone "Europe\/Nowhere"/],
      ['TZ=Asia/Kolkata 0 3 * * *', 'Europe/Berlin', /names another time zone than timeZone/],
      ['@every 1d', undefined, /is invalid .*"@every 90m"/],
      ['0 0 31 2 *', undefined, /^schedule "0 0 31 2 \*" never matches a date/],
      ['2026-01-01T00:00:00', undefined, /never matches a date/],
    ] as const) {
      const times = computeScheduleTimes(schedule, zone, Date.parse('2026-11-30T12:00:00Z'));
      assert.match('invalid' in times ? times.invalid : 'valid', pattern, `${schedule} ${zone}`);
    }
    assert.ok('next' in computeScheduleTimes('0 0 29 2 *', undefined, Date.parse('2026-11-30T12:00:00Z')), 'in 2028');
  });
});
