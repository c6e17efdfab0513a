import assert from 'node:assert/strict';
import { it } from 'node:test';
import { findSpecMistakes } from './spec-mistakes.ts';

it('says what to write instead of a wrong version or quantity', () => {
  const cases: readonly [object, string][] = [
    [{ version: 3.6 }, 'spec.version is 3.6; write all three numbers of the release, such as 3.6.16'],
    [{ version: 'v3.5.21' }, 'spec.version is "v3.5.21"; write 3.5.21, without a leading v or a suffix'],
    [
      { storage: { size: '8GB' } },
      'spec.storage.size is "8GB", which is not a quantity; write 8Gi, or 8G for powers of 1000',
    ],
    [{ storage: { size: '1.5 gib' } }, 'spec.storage.size is "1.5 gib", which is not a quantity; write 1.5Gi'],
    [{ storage: { size: 1.5 } }, 'spec.storage.size is 1.5, which has no unit; write a quantity such as 1.5Gi'],
    [
      { resources: { limits: { cpu: 0.5 } } },
      'spec.resources.limits.cpu is 0.5, but a fraction must be a string; write "0.5" or 500m',
    ],
    [
      { resources: { requests: { cpu: '0,5' } } },
      'spec.resources.requests.cpu is "0,5", which is not a quantity; write a value such as 500m or 2',
    ],
    [
      { options: { quotaBackendBytes: '4Gi' } },
      'spec.options.quotaBackendBytes is "4Gi", but must be a number of bytes without quotes; write 4294967296',
    ],
    [
      { options: { quotaBackendBytes: '4GB' } },
      'spec.options.quotaBackendBytes is "4GB", but must be a number of bytes without quotes; write 8589934592 for 8Gi',
    ],
    [
      { options: { logLevel: 'error' } },
      `spec.options.logLevel is "error", but the operator needs etcd's warnings to diagnose a crash; write warn`,
    ],
  ];
  for (const [spec, expected] of cases)
    assert.deepEqual(
      findSpecMistakes(spec).map(({ message }) => message),
      [expected],
    );
});

it('accepts what the schema accepts, and fields that are absent or null', () => {
  const resources = { requests: { cpu: '0.5', memory: '1e9' }, limits: { cpu: 2, memory: null } };
  assert.deepEqual(findSpecMistakes({ version: '3.6.16', storage: { size: '1.5Gi' }, resources }), []);
  assert.deepEqual(findSpecMistakes(null), []);
});
