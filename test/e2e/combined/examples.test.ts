/** Each manifest in examples/ must work once its placeholders are filled in. This file covers those without TLS. */

import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { ANNOTATIONS, networkPolicyName } from '../../../api/names.ts';
import { cases, variant } from '../../tools/variants.ts';
import { readExample } from '../support/bucket.ts';
import { condition, getCluster, podsOf, ready, uidsOf } from '../support/etcd-cluster.ts';
import { assertSingleCluster } from '../support/identity.ts';
import { allKinds, inNamespace } from '../support/namespace.ts';

const directory = join(import.meta.dirname, '../../../examples');
/** The test cluster has no cloud identity, so this example cannot read its backup destination. */
const NEEDS_CLOUD = 'backup-workload-identity.yaml';
/**
 * Excludes manifests with TLS, because the checks below connect in plaintext (see tls-examples.test.ts). Manifests that
 * act on an existing cluster have their own tests.
 */
const files = (await readdir(directory))
  .filter((name) => name.endsWith('.yaml') && !/^(tls|production|restore|defrag|users|default-deny)\b/.test(name))
  .filter((name) => name !== NEEDS_CLOUD)
  .sort();

/** Together these cover most settings of the other examples. */
const MOST_COMPLETE = ['from-the-go-operator.yaml', 'full.yaml'];

const objectsIn = async (file: string) =>
  parseAllDocuments(await readFile(join(directory, file), 'utf8')).map((document) => document.toJS());

const readCluster = async (file: string): Promise<EtcdCluster & { metadata: { name: string } }> =>
  (await objectsIn(file)).find(({ kind }) => kind === 'EtcdCluster');

describe('examples/', () => {
  for (const file of cases(
    MOST_COMPLETE,
    files.filter((file) => !MOST_COMPLETE.includes(file)),
  )) {
    test(
      `${file} results in a working cluster whose Pods have the configured settings`,
      inNamespace('example', async (ns) => {
        const { metadata, spec } = await readCluster(file);
        await ns.kubectl(['apply', '-f', '-'], { input: await readExample(ns, file) });
        await ready(ns, metadata.name);
        await assertSingleCluster(ns, metadata.name, spec.replicas ?? 3);

        const pods = await podsOf(ns, metadata.name);
        if (spec.networkPolicy !== undefined) {
          const policy = JSON.parse(
            await ns.kubectl(['get', 'networkpolicy', networkPolicyName(metadata.name), '-o', 'json']),
          );
          const selector = Object.entries(policy.spec.podSelector.matchLabels).map((label) => label.join('='));
          const selected = await ns.list(allKinds.pods, selector.join(','));
          assert.deepEqual(uidsOf(selected), uidsOf(pods), 'the policy selects only the members');
        }
        for (const pod of pods) {
          const container = pod.spec?.containers.find(({ name }) => name === 'etcd');
          assert.equal(container?.image, `${spec.image?.repository ?? 'quay.io/coreos/etcd'}:v${spec.version}`);
          assert.deepEqual(
            container?.resources?.requests,
            spec.resources?.requests ?? { cpu: '100m', memory: '128Mi' },
          );
          if (spec.priorityClassName !== undefined) assert.equal(pod.spec?.priorityClassName, spec.priorityClassName);
          for (const toleration of spec.tolerations ?? []) {
            assert.ok(
              pod.spec?.tolerations?.some(({ key }) => key === toleration.key),
              JSON.stringify(toleration),
            );
          }
          for (const [name, value] of Object.entries(spec.additionalMetadata?.labels ?? {})) {
            assert.equal(pod.metadata.labels?.[name], value);
          }
          for (const [name, value] of Object.entries(spec.additionalMetadata?.annotations ?? {})) {
            assert.equal(pod.metadata.annotations?.[name], value);
          }
          const config = pod.metadata.annotations?.[ANNOTATIONS.config] ?? '';
          if (spec.options?.quotaBackendBytes !== undefined) {
            assert.match(config, new RegExp(`quota-backend-bytes: ${spec.options.quotaBackendBytes}\\b`));
          }
          const maxTxnOps = spec.extraArgs?.['max-txn-ops'];
          if (maxTxnOps !== undefined) assert.match(config, new RegExp(`max-txn-ops: ${maxTxnOps}\\b`));
        }
      }),
    );
  }

  variant(
    `${NEEDS_CLOUD} starts no member until its ServiceAccount has a cloud identity`,
    inNamespace('example', async (ns) => {
      const { name } = (await readCluster(NEEDS_CLOUD)).metadata;
      await ns.kubectl(['apply', '-f', join(directory, NEEDS_CLOUD)]);
      const expected = { status: 'True', reason: 'StoreAccessDenied', pattern: /no credentials/ } as const;
      await condition(() => getCluster(ns, name), 'Progressing', expected, { deadlineMs: 90_000 });
      assert.deepEqual(await podsOf(ns, name), []);
    }),
  );
});
