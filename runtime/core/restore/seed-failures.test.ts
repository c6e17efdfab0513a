import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { stepProblem } from './seed-failures.fixture.ts';
import { describeSeedProblem, failedStep, outOfMemory, setupProblem } from './seed-failures.ts';

describe('the reason for a seed failure', () => {
  test("is derived from the prefix of the agent's message", () => {
    for (const [message, reason] of [
      ['fetch ended with 1: NotFound: restore s3://b/k: there is no such object', 'SnapshotMissing'],
      ['fetch ended with 1: BucketMissing: restore s3://b/k: The bucket is not there', 'StoreMissing'],
      ['fetch ended with 1: AccessDenied: find s3://b/k: no', 'StoreAccessDenied'],
      ['fetch ended with 1: Unavailable: find s3://b/k: SlowDown', 'StoreUnreachable'],
      ['fetch ended with 1: SnapshotDamaged: s3://b/k has SHA-256 …', 'SnapshotDamaged'],
      ['fetch ended with 1: SnapshotTooNew: s3://b/k was taken from etcd 3.7.1', 'SnapshotTooNew'],
      ['fetch ended with 1: SnapshotKeyMissing: s3://b/k is encrypted with key 1f', 'SnapshotKeyMissing'],
      ['fetch ended with 1: SnapshotNotEncrypted: s3://b/k: it is not encrypted', 'SnapshotNotEncrypted'],
      ['fetch ended with 1: SnapshotHashMissing: s3://b/k is a database without the hash', 'SnapshotHashMissing'],
      ['fetch ended with 1: SnapshotFormatUnsupported: s3://b/k is a zstd file', 'SnapshotFormatUnsupported'],
      ['unpack ended with 2: go.etcd.io/bbolt.(*DB).freepages.func2()', 'SnapshotNotOpened'],
      ['fetch ended with 1: ENOSPC: no space left on device, write', 'VolumeFull'],
      ['fetch ended with 1: SnapshotKeyUnusable: the Secret keys holds none', 'SnapshotKeyUnusable'],
      ['fetch ended with 1: VolumeTooSmall: the new volume has 1 bytes free', 'VolumeFull'],
    ] as const) {
      assert.equal(stepProblem(message).reason, reason, message);
    }
  });

  test("is OutOfMemory only for the steps that have the members' limit", () => {
    assert.equal(outOfMemory('restore', 137, 'it needed more memory than 256Mi').reason, 'OutOfMemory');
    assert.equal(outOfMemory('fetch', 137, 'it needed more memory than 512Mi').reason, 'SeedingFailed');
  });

  test('names a program that the image lacks, in the words of runc and crun', () => {
    for (const output of [
      'unable to start container process: exec: "/usr/local/bin/etcdutl": stat /usr/local/bin/etcdutl: no such file or directory: unknown',
      'executable file `/usr/local/bin/etcdutl` not found in $PATH: No such file or directory',
    ]) {
      assert.match(failedStep('restore', 128, output).detail, /^the etcd image lacks \/usr\/local\/bin\/etcdutl; /);
    }
  });

  test('names what the kubelet or the scheduler misses', () => {
    for (const [message, reason] of [
      ['broken', 'SeedingFailed'],
      ['fetch: CreateContainerConfigError: secret "keys" not found', 'SecretMissing'],
      [
        "fetch: CreateContainerConfigError: couldn't find key AWS_SECRET_ACCESS_KEY in Secret team-a/keys",
        'SecretMissing',
      ],
      ['0/3 nodes are available: persistentvolumeclaim "backups" not found.', 'StoreMissing'],
    ] as const) {
      assert.equal(setupProblem(message).reason, reason, message);
    }
  });

  test('is SeedingFailed for any other message', () => {
    for (const message of [
      'copy ended with 1: no database of etcd',
      'restore ended with 1: NotFound',
      'fetch ended with 1: constructor: is no cause',
    ]) {
      assert.equal(stepProblem(message).reason, 'SeedingFailed', message);
    }
  });
});

test('a message does not repeat its reason', () => {
  assert.equal(describeSeedProblem(stepProblem('fetch ended with 1: ArchiveTargetUnavailable: a gap')), 'a gap');
  assert.equal(
    describeSeedProblem(stepProblem('fetch ended with 1: ENOSPC: full')),
    'fetch ended with 1: ENOSPC: full',
  );
});
