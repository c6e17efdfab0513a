import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readEtcdMetrics } from './metrics-text.ts';

const fsync = (sum: string, count = '4'): string =>
  `etcd_disk_wal_fsync_duration_seconds_sum ${sum}\netcd_disk_wal_fsync_duration_seconds_count ${count}\n`;
const peer = (id: string): string =>
  ['sum', 'count'].map((part) => `etcd_network_peer_round_trip_time_seconds_${part}{To="${id}"} 2\n`).join('');

it('reads the latencies of the disk and of each peer', () => {
  const totals = { seconds: 2, count: 2 };
  assert.deepEqual(readEtcdMetrics(fsync('1.5e-02') + peer('a1') + peer('b1') + peer('__proto__')).latencies, {
    fsync: { seconds: 0.015, count: 4 },
    commit: undefined,
    peers: new Map([
      ['a1', totals],
      ['b1', totals],
    ]),
  });
});

it('ignores figures that no etcd reports, and limits the number of peers', () => {
  for (const sum of ['NaN', '+Inf', '-1', '1e300', '']) assert.equal(readEtcdMetrics(fsync(sum)).latencies, undefined);
  const peers = Array.from({ length: 1_000 }, (_, n) => peer(String(n))).join('');
  assert.equal(readEtcdMetrics(fsync('1') + peers).latencies?.peers.size, 64);
});

it('reads the CPU time, if it is one', () => {
  const read = (value: string) =>
    readEtcdMetrics(`# HELP\nprocess_cpu_seconds_total ${value}\nprocess_max_fds 9\n`).cpuSeconds;
  assert.deepEqual(['1.25e+02', 'NaN', '-1', '1e300'].map(read), [125, undefined, undefined, undefined]);
  assert.equal(readEtcdMetrics('1'.repeat(30)).cpuSeconds, undefined);
});
