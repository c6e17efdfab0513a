import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ETCD_OPTIONS, type EtcdOption } from '../../../../api/etcd-options.ts';
import type { EtcdMemberSpec } from '../../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS, LABELS } from '../../../../api/names.ts';
import { restartRelevantSpec } from '../../../../api/restart-part.ts';
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import { forMember, metadataPatch, metadataRecord } from './template-metadata.ts';

describe('metadata that changes in place', () => {
  const before = metadataRecord({ labels: { team: 'a', kept: 'x' }, annotations: { note: 'n' } });

  test('never marks a Pod as verified', () => {
    assert.equal(metadataRecord({ annotations: { [ANNOTATIONS.verifiedContainer]: 'x' } }), metadataRecord({}));
  });

  test("differs between members only in the member's name, if it has one", () => {
    const member = { name: 'demo-1' };
    assert.deepEqual(forMember({ labels: { [LABELS.member]: 'demo-0' } }, member).labels, {
      [LABELS.member]: 'demo-1',
    });
    assert.deepEqual(forMember({}, member), {});
  });

  test('removes labels that an earlier template had and this one does not', () => {
    const { labels, annotations } = metadataPatch(before, { labels: { kept: 'y' } });
    assert.deepEqual(labels, { team: null, kept: 'y' });
    assert.equal(annotations.note, null);
    assert.equal(annotations[ANNOTATIONS.metadata], metadataRecord({ labels: { kept: 'y' } }));
  });

  test('keeps labels that the user has set, and all labels if there is no record', () => {
    for (const record of [undefined, 'not json']) {
      assert.deepEqual(metadataPatch(record, { labels: { a: 'b' } }).labels, { a: 'b' });
    }
  });

  test('never opens a Pod to clients and never removes a label that the controller needs', () => {
    const open = metadataPatch(undefined, { labels: { [LABELS.role]: 'voter' } });
    assert.deepEqual(open.labels, {});
    const closed = metadataPatch(metadataRecord({ labels: { [LABELS.member]: 'demo-0' } }), {});
    assert.deepEqual(closed.labels, {});
  });

  test('has the same record if only the order of keys differs', () => {
    assert.equal(metadataRecord({ labels: { a: '1', b: '2' } }), metadataRecord({ labels: { b: '2', a: '1' } }));
  });
});

describe('the restart hash', () => {
  const spec = (more: { memory?: string; options?: EtcdMemberSpec['options']; labels?: Record<string, string> }) =>
    restartRelevantSpec({
      clusterName: 'demo',
      version: '3.6.16',
      storage: { medium: '', retention: 'Delete' },
      ...omitUndefined({ options: more.options }),
      template: {
        metadata: { labels: more.labels ?? {} },
        spec: { containers: [{ name: 'etcd', resources: { limits: { memory: more.memory ?? '1Gi' } } }] },
      },
    });

  test('ignores the notation of a quantity', () => {
    assert.deepEqual(spec({ memory: '1024Mi' }), spec({ memory: '1Gi' }));
    assert.notDeepEqual(spec({ memory: '1025Mi' }), spec({ memory: '1Gi' }));
  });

  test('ignores an option that is set to its default', () => {
    const explicit = Object.fromEntries(
      Object.entries<EtcdOption>(ETCD_OPTIONS).map(([name, { defaultValue }]) => [name, defaultValue]),
    );
    assert.deepEqual(spec({ options: explicit }), spec({}));
  });

  test('covers every option that differs from its default', () => {
    const options: readonly NonNullable<EtcdMemberSpec['options']>[] = [
      { quotaBackendBytes: 1 },
      { snapshotCount: 5 },
      { autoCompactionRetention: '5' },
      { autoCompactionRetention: '5', autoCompactionMode: 'revision' },
    ];
    const parts = [{}, ...options].map((variant) => JSON.stringify(spec({ options: variant })));
    assert.equal(new Set(parts).size, parts.length);
  });

  test('ignores metadata', () => assert.deepEqual(spec({ labels: { a: 'b' } }), spec({})));
});
