import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import type { Kube } from '../../ports/kube.ts';
import { KubeError } from '../../ports/kube.ts';
import { readOwnImage } from './own-image.ts';

const kubeWith = (pod: unknown): Pick<Kube, 'get'> => ({ get: async () => pod as never });

test('returns the image of the container named in deploy/, even next to injected sidecars', async () => {
  const manifest = await readFile(join(import.meta.dirname, '../../../deploy/runtime/deployment.yaml'), 'utf8');
  const [deployment] = parseAllDocuments(manifest).map((document) => document.toJS());
  const { containers } = deployment.spec.template.spec;
  const pod = { spec: { containers: [{ name: 'proxy', image: 'mesh:1' }, ...containers] } };
  assert.equal(await readOwnImage(kubeWith(pod), fakeClock(), { namespace: 'n', pod: 'p' }), containers[0].image);
});

test('returns undefined outside a Kubernetes cluster', async () => {
  assert.equal(await readOwnImage(kubeWith(undefined), fakeClock(), { namespace: 'n', pod: 'gone' }), undefined);
  assert.equal(await readOwnImage(kubeWith({}), fakeClock(), { namespace: undefined, pod: 'p' }), undefined);
});

test('an API server that is down is waited for', async () => {
  const clock = fakeClock();
  const back = kubeWith({ spec: { containers: [{ name: 'runtime', image: 'own' }] } });
  const kube = { ...back };
  kube.get = () => Promise.reject(new KubeError('Unavailable', 'connection refused'));
  const image = readOwnImage(kube, clock, { namespace: 'n', pod: 'p' });
  await clock.armed(1);
  kube.get = back.get;
  await clock.advance(2_000);
  assert.equal(await image, 'own');
});
