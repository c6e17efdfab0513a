import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { classify, isUnbootstrapped } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { findClusterBlocker, resolveSource } from './restores.ts';
import { formFromSnapshot } from './rules.ts';

describe('the source of an EtcdRestore that names an EtcdSnapshot', () => {
  const stored = (keys?: string): EtcdSnapshot => ({
    apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
    kind: 'EtcdSnapshot',
    metadata: { name: 'last' },
    spec: {
      clusterRef: { name: 'demo' },
      destination: {
        pvc: { claimName: 'backups' },
        ...(keys === undefined ? {} : { encryption: { keySecretRef: { name: keys } } }),
      },
    },
    status: {
      phase: 'Complete',
      revision: '7',
      artifact: { uri: 'pvc://backups/last.db', sizeBytes: 1, checksum: 'sha256:ab' },
    },
  });
  const keysOf = (snapshot: EtcdSnapshot, named?: string): string | undefined => {
    const encryption = named === undefined ? {} : { encryption: { keySecretRef: { name: named } } };
    const source = resolveSource(
      { clusterID: 'c1', source: { snapshotRef: { name: 'last' }, ...encryption } },
      snapshot,
    );
    return source.is === 'known' ? source.location.encryption?.keySecretRef.name : source.why;
  };

  it("uses the snapshot's encryption keys unless the EtcdRestore names others", () => {
    assert.equal(keysOf(stored('then')), 'then');
    assert.equal(keysOf(stored('then'), 'now'), 'now', 'the Secret that encrypted the snapshot may be gone');
    assert.equal(keysOf(stored(), 'now'), 'now', 'the agent detects whether the snapshot is encrypted');
    assert.equal(keysOf(stored()), undefined);
  });
});

describe('the source of an EtcdRestore that names two stores', () => {
  it('is rejected permanently, because the spec is immutable', () => {
    const source = {
      pvc: { claimName: 'backups', subPath: 'a' },
      s3: { endpoint: 'https://s3', bucket: 'b', key: 'a' },
    };
    const found = resolveSource({ clusterID: 'c1', source }, undefined);
    assert.ok(found.is === 'unknown' && found.never);
    assert.match(found.why, /^spec\.source must have exactly one of s3, azure, gcs and pvc/);
  });
});

describe('an in-place restore', () => {
  it('waits for a takeover to finish, because the old members would keep serving the replaced data', () => {
    const { quorum } = parseObserved('formed c1\nwant 3\nslot 0');
    assert.ok(quorum);
    const takingOver = { clusterID: 'c1', since: '2030-01-01T00:00:00Z', size: 1 };
    const blocker = (oldMembers: { id: string; name: string }[]) =>
      findClusterBlocker({ ...quorum, status: { ...quorum.status, takingOver: { ...takingOver, oldMembers } } });
    assert.match(blocker([{ id: 'a1', name: 'mydb-0' }])?.why ?? '', /the takeover has to finish first/);
    assert.equal(blocker([]), undefined);
  });
});

describe('a cluster that bootstraps from a snapshot', () => {
  it('requires manual action if its source specifies no store', () => {
    const observed = parseObserved('want 3\nslot 0');
    assert.ok(observed.quorum);
    const quorum = { ...observed.quorum, spec: { ...observed.quorum.spec, restore: { source: {} } } };
    const s = classify({ ...observed, quorum });
    assert.ok(isUnbootstrapped(s));
    const step = formFromSnapshot.evaluate(s);
    assert.ok(step?.do === 'AskHuman');
    assert.match(step.message, /^spec\.bootstrap\.restore\.source must have exactly one of s3, azure, gcs and pvc/);
  });

  /** The next step when the restored member reports the given revision, for a snapshot taken at revision `taken`. */
  const after = (taken: string, answered: string): Step | undefined => {
    const observed = parseObserved(`want 3
slot 0 begun=aaaaa | pod aaaaa running ready locked | answers c2/a1@${answered} leader=a1 | volume aaaaa`);
    assert.ok(observed.quorum);
    const { spec, status } = observed.quorum;
    const quorum = {
      ...observed.quorum,
      spec: { ...spec, restore: { source: { pvc: { claimName: 'backups', subPath: 'a.db' } } } },
      status: {
        ...status,
        operation: {
          id: 'r1',
          since: '2026-01-01T00:00:00Z',
          kind: 'Restore',
          target: 'demo-0',
          incarnation: 'aaaaa',
          step: 'starting',
          recovery: { source: 'pvc://backups/a.db', clusterID: '', revision: taken },
        } as const,
      },
    };
    const s = classify({ ...observed, quorum });
    assert.ok(isUnbootstrapped(s));
    return formFromSnapshot.evaluate(s);
  };

  it('accepts the snapshot of an empty cluster, for which etcdutl yields a lower revision', () => {
    assert.equal(after('1', '1000000000')?.do, 'CompleteRestore');
    assert.equal(after('42', '1000000042')?.do, 'CompleteRestore');
  });

  it('requires manual action if the member reports a revision that clients may have seen', () => {
    for (const answered of ['42', '999999999']) assert.equal(after('42', answered)?.do, 'AskHuman', answered);
    assert.equal(after('2000000000', '1000000007')?.do, 'AskHuman');
  });
});
