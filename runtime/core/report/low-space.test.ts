import assert from 'node:assert/strict';
import { it } from 'node:test';
import { databaseLimitOfVolume, quotaForVolume } from '../../../api/default-quota.ts';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { classify } from '../cluster/state.ts';
import { memberReport } from './member-report.ts';

const SERVING = 'pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1';

/** The report for a single member whose volume or tmpfs has the given size. */
const reportFor = (pod: string, size: string, medium: 'volume' | 'memory' = 'volume') => {
  const observed = parseObserved(`
    formed c1
    want 1
    shape ${medium}
    list 0-aaaaa=a1
    slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | ${pod}${medium === 'volume' ? ' | volume aaaaa id=a1' : ''}`);
  const tmpfs = medium === 'memory' ? [{ name: 'data', emptyDir: { medium: 'Memory', sizeLimit: size } }] : [];
  const s = classify({
    ...observed,
    members: observed.members.map(({ spec, volumes, ...member }) => ({
      ...member,
      volumes: volumes.map((volume) => ({ ...volume, requested: '100Gi', capacity: size })),
      spec: { ...spec, template: { ...spec.template, spec: { ...spec.template.spec, volumes: tmpfs } } },
    })),
  });
  return memberReport(s, s.slots[0] ?? assert.fail());
};
const podWithDatabase = (databaseMiB: number, quotaMiB: number) =>
  `${SERVING} | space ${databaseMiB}/${databaseMiB}/${quotaMiB}`;

it('warns before a volume that is too small for the quota fills up', () => {
  assert.equal(reportFor(podWithDatabase(250, 2048), '1Gi').reason, 'Serving');
  const { reason, message, details } = reportFor(podWithDatabase(280, 2048), '1Gi');
  assert.deepEqual([reason, details], ['SpaceLow', { volumeIsLimit: true, mostlyFree: false }]);
  assert.match(message, /a volume of 1 GiB.*quota of 2 GiB does not protect it: increase spec\.storage\.size/);
});

it('warns about a tmpfs in the same way', () => {
  assert.equal(reportFor(podWithDatabase(40, 2048), '200Mi', 'memory').reason, 'SpaceLow');
});

it('warns about the quota if that is the smaller limit', () => {
  assert.equal(reportFor(podWithDatabase(3000, 4096), '20Gi').reason, 'Serving');
  assert.match(reportFor(podWithDatabase(3300, 4096), '20Gi').message, /80% of its quota of 4 GiB$/);
});

it('never considers a volume too small for its own default quota', () => {
  for (let bytes = 2 ** 24; bytes < 2 ** 40; bytes = Math.floor(bytes * 1.3)) {
    assert.ok(databaseLimitOfVolume(bytes) >= quotaForVolume(bytes), String(bytes));
  }
});

it('explains that resizing a full tmpfs requires a new Pod', () => {
  const full = 'pod aaaaa crashed restarts=3 said="write /var/lib/etcd/wal: no space left on device"';
  assert.match(reportFor(full, '200Mi', 'memory').message, /only after you delete the Pod/);
  assert.doesNotMatch(reportFor(full, '200Mi').message, /delete the Pod/);
});
