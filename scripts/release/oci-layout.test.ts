import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { OciLayout } from './oci-layout.ts';

test('an archive lists its directories before their files, which skopeo needs unless it runs as root', async () => {
  const layout = new OciLayout();
  const blob = layout.add('text/plain', 'content');
  const listed = execFileSync('tar', ['-tf', '-'], { input: await layout.archive(blob, 'v1'), encoding: 'utf8' });
  const file = `blobs/${blob.digest.replace(':', '/')}`;
  assert.deepEqual(listed.trim().split('\n'), ['oci-layout', 'index.json', 'blobs/', 'blobs/sha256/', file]);
});
