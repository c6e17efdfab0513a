/** Users copy the TLS manifests in examples/ and the related commands in docs/, so both must work unmodified. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { PORTS } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { builds, ensureEtcd, programPath } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { clusterIn, condition, conditionOf, nothingLeft, podsOf, ready, VERSION } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { allKinds, inNamespace, type Place } from '../place.ts';
import { secureEtcdctl } from '../secure-client.ts';
import { variant } from '../variants.ts';

const root = join(import.meta.dirname, '../../..');

/** The first code block in this language after the text `after`. */
const shown = async (file: string, after: string, language: string): Promise<string> => {
  const text = await readFile(join(root, 'docs/guides', file), 'utf8');
  const [, rest = ''] = text.split(after);
  const [, block] = new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(rest) ?? [];
  assert.ok(block, `docs/guides/${file} has a ${language} block after "${after}"`);
  return block;
};

const ended = (place: Place, pod: string): Promise<string> =>
  eventually(
    `Pod ${pod} has terminated`,
    async () => {
      const phase = (await place.get(allKinds.pods, pod))?.status?.phase;
      return phase === 'Succeeded' || phase === 'Failed' ? phase : notYet(`the phase is ${phase}`);
    },
    { deadlineMs: 120_000 },
  );

/** The client Pod from docs/guides/clients.md, without its certificate if `anonymous` is true. */
const clientOf = async (anonymous: boolean): Promise<string> => {
  const pod = await shown('clients.md', '# Connecting clients', 'yaml');
  if (!anonymous) return pod;
  return pod
    .replace('name: etcdctl', 'name: anonymous')
    .replace(/.*ETCDCTL_(CERT|KEY),.*\n/g, '')
    .replace('[etcdctl, put', '[etcdctl, --command-timeout=3s, put');
};

const asksForPasswords = (place: Place, name: string): Promise<void> =>
  eventually(
    `${name} requires authentication`,
    async () => {
      const { authEnabled } = (await clusterIn(place, name)).status ?? {};
      if (authEnabled !== true) notYet(`authEnabled is ${authEnabled}`);
    },
    { deadlineMs: 180_000 },
  );

/** Runs a script from the docs on the host. It skips server verification, because Pod IPs are in no certificate. */
const asRoot = async (place: Place, name: string, script: string): Promise<void> => {
  const [pod] = await podsOf(place, name);
  const scratch = await mkdtemp(join(tmpdir(), 'as-root-'));
  const { secretName = '' } = (await clusterIn(place, name)).status?.connection ?? {};
  const { data } = (await place.get(allKinds.secrets, secretName)) ?? {};
  for (const file of ['tls.crt', 'tls.key']) {
    await writeFile(join(scratch, file), Buffer.from(data?.[file] ?? '', 'base64'), { mode: 0o600 });
  }
  const programs = [programPath(builds.kubernetes, 'kubectl'), await ensureEtcd(VERSION)].map(dirname);
  await run(['sh', '-ec', script.replace('get secret', `-n ${place.namespace} get secret`)], {
    cwd: scratch,
    env: {
      ...process.env,
      PATH: [...programs, process.env.PATH ?? ''].join(delimiter),
      KUBECONFIG: place.cluster.kubeconfigPath,
      ETCDCTL_ENDPOINTS: `https://${pod?.status?.podIP}:${PORTS.client}`,
      ETCDCTL_CERT: 'tls.crt',
      ETCDCTL_KEY: 'tls.key',
      ETCDCTL_INSECURE_SKIP_TLS_VERIFY: 'true',
    },
  });
  await rm(scratch, { recursive: true });
};

const rootSecret = (name: string, password: string): KubeObject =>
  ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name },
    type: 'kubernetes.io/basic-auth',
    stringData: { password },
  }) as KubeObject;

describe('examples/ with TLS', () => {
  test(
    'tls-cert-manager.yaml: applications connect using status.connection, but only with a certificate, and no private key outlives the cluster',
    inNamespace('tls-issued', async (place) => {
      await place.kubectl(['apply', '-f', join(root, 'examples/tls-cert-manager.yaml')]);
      await ready(place, 'secured', { deadlineMs: 240_000 });
      await condition(() => clusterIn(place, 'secured'), 'CertificatesValid', { status: 'True' });
      const etcdCluster = await clusterIn(place, 'secured');
      assert.deepEqual(etcdCluster.status?.connection, {
        configMapName: 'secured-connection',
        secretName: 'secured-consumer-in-use',
      });
      for (const anonymous of [false, true]) {
        await place.kubectl(['apply', '-f', '-'], { input: await clientOf(anonymous) });
      }
      const [phase, refused] = await Promise.all([ended(place, 'etcdctl'), ended(place, 'anonymous')]);
      assert.equal(phase, 'Succeeded', await place.kubectl(['logs', 'etcdctl']));
      assert.equal(refused, 'Failed', await place.kubectl(['logs', 'anonymous']));

      // With authentication enabled, the same Pod is denied until its user is added as described in
      // docs/guides/clients.md.
      await place.apply(rootSecret('demo-root', 'sesame'));
      const auth = { enabled: true, rootCredentialsSecretRef: { name: 'demo-root' } };
      await place.kubectl([
        ...['patch', 'etcdcluster', 'secured', '--type=merge', '-p'],
        JSON.stringify({ spec: { auth } }),
      ]);
      await asksForPasswords(place, 'secured');
      const again = async (name: string): Promise<string> => {
        const pod = (await clientOf(false)).replace('name: etcdctl', `name: ${name}`);
        await place.kubectl(['apply', '-f', '-'], { input: pod });
        return ended(place, name);
      };
      assert.equal(await again('unknown'), 'Failed');
      assert.match(await place.kubectl(['logs', 'unknown']), /permission denied|user name not found/);
      if (place.cluster.local) {
        await asRoot(place, 'secured', await shown('clients.md', '## Users and passwords', 'sh'));
        const phaseOfKnown = await again('known');
        assert.equal(phaseOfKnown, 'Succeeded', await place.kubectl(['logs', 'known']));
      }

      // Everything must be deleted, including the private keys, which cert-manager itself would leave behind.
      await place.kubectl(['delete', 'etcdcluster', 'secured', '--wait=false']);
      await nothingLeft(place, 'secured');
    }),
  );

  variant(
    'tls-auth.yaml: etcd requires the root password from the Secret',
    inNamespace('tls-auth', async (place) => {
      await place.kubectl(['apply', '-f', join(root, 'examples/tls-auth.yaml')]);
      await ready(place, 'guests');
      await asksForPasswords(place, 'guests');
      await condition(() => clusterIn(place, 'guests'), 'Exposed', { status: 'False' });
      const flags = { ca: 'guests-server-tls' };
      const [asRootItself, asNobody] = await Promise.all([
        secureEtcdctl(place, 'guests', { ...flags, rootSecret: 'guests-root' }, 'put', 'a', 'b'),
        secureEtcdctl(place, 'guests', flags, 'get', 'a'),
      ]);
      assert.ok(asRootItself.ok, asRootItself.text);
      assert.ok(!asNobody.ok, asNobody.text);
    }),
  );

  variant(
    'tls-own-secrets.yaml: the Secrets from the script in docs/guides/tls.md work, even if they are created after the EtcdCluster',
    inNamespace('tls-own', async (place) => {
      await place.kubectl(['apply', '-f', join(root, 'examples/tls-own-secrets.yaml')]);
      const waiting = await eventually('the EtcdCluster reports what it is waiting for', async () => {
        const condition = conditionOf(await clusterIn(place, 'own'), 'CertificatesValid');
        return condition?.status === 'False' ? condition : notYet(`CertificatesValid is ${condition?.status}`);
      });
      assert.equal(waiting.reason, 'SecretMissing');
      assert.deepEqual(await podsOf(place, 'own'), []);

      const script = (await shown('tls.md', 'To create the Secrets with openssl', 'sh')).replace(
        'namespace=default',
        `namespace=${place.namespace}`,
      );
      const scratch = await mkdtemp(join(tmpdir(), 'own-secrets-'));
      const kubectl = dirname(programPath(builds.kubernetes, 'kubectl'));
      await run(['sh', '-ec', script], {
        cwd: scratch,
        env: {
          ...process.env,
          PATH: [kubectl, process.env.PATH ?? ''].join(delimiter),
          KUBECONFIG: place.cluster.kubeconfigPath,
        },
      });
      await rm(scratch, { recursive: true });
      await ready(place, 'own');
    }),
  );
});
