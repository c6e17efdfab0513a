import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { parseObserved } from '../../../test/scenarios/notation.ts';
import { classify, isUnbootstrapped } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { hindranceNow, sourceOf } from './restores.ts';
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
    const source = sourceOf({ source: { snapshotRef: { name: 'last' }, ...encryption } }, snapshot);
    return source.is === 'known' ? source.location.encryption?.keySecretRef.name : source.why;
  };

  it('uses the keys with which it was stored, or those that the EtcdRestore names', () => {
    assert.equal(keysOf(stored('then')), 'then');
    assert.equal(keysOf(stored('then'), 'now'), 'now', 'the Secret that encrypted the snapshot may be gone');
    assert.equal(keysOf(stored(), 'now'), 'now', 'the agent finds out whether the snapshot is encrypted');
    assert.equal(keysOf(stored()), undefined);
  });
});

describe('the source of an EtcdRestore that names two stores', () => {
  it('is refused for ever, since its spec cannot change', () => {
    const source = {
      pvc: { claimName: 'backups', subPath: 'a' },
      s3: { endpoint: 'https://s3', bucket: 'b', key: 'a' },
    };
    const found = sourceOf({ source }, undefined);
    assert.ok(found.is === 'unknown' && found.never);
    assert.match(found.why, /^spec\.source must have exactly one of s3 and pvc/);
  });
});

describe('a restore in place', () => {
  it('waits for the end of a takeover, since old members would go on with the replaced data', () => {
    const { quorum } = parseObserved('formed c1\nwant 3\nslot 0');
    assert.ok(quorum);
    const takingOver = { clusterID: 'c1', since: '2030-01-01T00:00:00Z', size: 1 };
    const hindrance = (oldMembers: { id: string; name: string }[]) =>
      hindranceNow({ ...quorum, status: { ...quorum.status, takingOver: { ...takingOver, oldMembers } } });
    assert.match(hindrance([{ id: 'a1', name: 'mydb-0' }])?.why ?? '', /the takeover has to end first/);
    assert.equal(hindrance([]), undefined);
  });
});

describe('a cluster that is to begin with a snapshot', () => {
  it('asks a person if its source names no store', () => {
    const observed = parseObserved('want 3\nslot 0');
    assert.ok(observed.quorum);
    const quorum = { ...observed.quorum, spec: { ...observed.quorum.spec, restore: { source: {} } } };
    const s = classify({ ...observed, quorum });
    assert.ok(isUnbootstrapped(s));
    const step = formFromSnapshot.answer(s);
    assert.ok(step?.do === 'AskHuman');
    assert.match(step.message, /^spec\.bootstrap\.restore\.source must have exactly one of s3 and pvc/);
  });

  /** What follows when the restored member answers, if the snapshot was taken at the revision `taken`. */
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
    return formFromSnapshot.answer(s);
  };

  it('begins also with the snapshot of an empty cluster, to which etcdutl adds less than to any other', () => {
    assert.equal(after('1', '1000000000')?.do, 'CompleteRestore');
    assert.equal(after('42', '1000000042')?.do, 'CompleteRestore');
  });

  it('asks a person if the member answers at a revision that clients may have seen', () => {
    for (const answered of ['42', '999999999']) assert.equal(after('42', answered)?.do, 'AskHuman', answered);
    assert.equal(after('2000000000', '1000000007')?.do, 'AskHuman');
  });
});
