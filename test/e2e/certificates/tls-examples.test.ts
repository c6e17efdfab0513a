/** Users copy the TLS manifests in examples/ and the related commands in docs/, so both must work unmodified. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { describe, test } from 'node:test';
import { PORTS } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { binaryPath, builds, ensureEtcd } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { variant } from '../../tools/variants.ts';
import { readExample } from '../support/bucket.ts';
import {
  condition,
  conditionOf,
  getCluster,
  podsOf,
  ready,
  restarted,
  VERSION,
  waitForCleanup,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { allKinds, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { secureEtcdctl } from '../support/secure-client.ts';

const root = join(import.meta.dirname, '../../..');

/** The first code block in this language after the text `after`. */
const readCodeBlock = async (file: string, after: string, language: string): Promise<string> => {
  const text = await readFile(join(root, 'docs/guides', file), 'utf8');
  const [, rest = ''] = text.split(after);
  const [, block] = new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(rest) ?? [];
  assert.ok(block, `docs/guides/${file} has a ${language} block after "${after}"`);
  return block;
};

const waitForExit = (ns: TestNamespace, pod: string): Promise<string> =>
  eventually(
    `Pod ${pod} has terminated`,
    async () => {
      const phase = (await ns.get(allKinds.pods, pod))?.status?.phase;
      return phase === 'Succeeded' || phase === 'Failed' ? phase : notYet(`the phase is ${phase}`);
    },
    { deadlineMs: 120_000 },
  );

/** The client Pod from docs/guides/clients.md, without its certificate if `anonymous` is true. */
const clientOf = async (anonymous: boolean): Promise<string> => {
  const pod = await readCodeBlock('clients.md', '# Connecting clients', 'yaml');
  if (!anonymous) return pod;
  return pod
    .replace('name: etcdctl', 'name: anonymous')
    .replace(/.*ETCDCTL_(CERT|KEY),.*\n/g, '')
    .replace('[etcdctl, put', '[etcdctl, --command-timeout=3s, put');
};

const waitForAuth = (ns: TestNamespace, name: string): Promise<void> =>
  eventually(
    `${name} requires authentication`,
    async () => {
      const { authEnabled } = (await getCluster(ns, name)).status ?? {};
      if (authEnabled !== true) notYet(`authEnabled is ${authEnabled}`);
    },
    { deadlineMs: 180_000 },
  );

/** Runs a script from the docs on the host. It skips server verification, because Pod IPs are in no certificate. */
const asRoot = async (ns: TestNamespace, name: string, script: string): Promise<void> => {
  const [pod] = await podsOf(ns, name);
  const scratch = await mkdtemp(join(tmpdir(), 'as-root-'));
  const { secretName = '' } = (await getCluster(ns, name)).status?.connection ?? {};
  const { data } = (await ns.get(allKinds.secrets, secretName)) ?? {};
  for (const file of ['tls.crt', 'tls.key']) {
    await writeFile(join(scratch, file), Buffer.from(data?.[file] ?? '', 'base64'), { mode: 0o600 });
  }
  const binDirectories = [binaryPath(builds.kubernetes, 'kubectl'), await ensureEtcd(VERSION)].map(dirname);
  await run(['sh', '-ec', script.replace('get secret', `-n ${ns.namespace} get secret`)], {
    cwd: scratch,
    env: {
      ...process.env,
      PATH: [...binDirectories, process.env.PATH ?? ''].join(delimiter),
      KUBECONFIG: ns.cluster.kubeconfigPath,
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
    inNamespace('tls-issued', async (ns) => {
      await ns.kubectl(['apply', '-f', join(root, 'examples/tls-cert-manager.yaml')]);
      await ready(ns, 'secured', { deadlineMs: 240_000 });
      await condition(() => getCluster(ns, 'secured'), 'CertificatesValid', { status: 'True' });
      const etcdCluster = await getCluster(ns, 'secured');
      assert.deepEqual(etcdCluster.status?.connection, {
        configMapName: 'secured-connection',
        secretName: 'secured-consumer-in-use',
      });
      for (const anonymous of [false, true]) {
        await ns.kubectl(['apply', '-f', '-'], { input: await clientOf(anonymous) });
      }
      const [phase, refused] = await Promise.all([waitForExit(ns, 'etcdctl'), waitForExit(ns, 'anonymous')]);
      assert.equal(phase, 'Succeeded', await ns.kubectl(['logs', 'etcdctl']));
      assert.equal(refused, 'Failed', await ns.kubectl(['logs', 'anonymous']));

      // With authentication enabled, the same Pod is denied until its user is added as described in
      // docs/guides/clients.md.
      const withoutAuth = await podsOf(ns, 'secured');
      await ns.apply(rootSecret('demo-root', 'sesame'));
      const auth = { enabled: true, rootCredentialsSecretRef: { name: 'demo-root' } };
      await ns.kubectl([
        ...['patch', 'etcdcluster', 'secured', '--type=merge', '-p'],
        JSON.stringify({ spec: { auth } }),
      ]);
      await waitForAuth(ns, 'secured');
      // The members then restart, and the script below connects to a Pod's address.
      await restarted(ns, 'secured', withoutAuth);
      const again = async (name: string): Promise<string> => {
        const pod = (await clientOf(false)).replace('name: etcdctl', `name: ${name}`);
        await ns.kubectl(['apply', '-f', '-'], { input: pod });
        return waitForExit(ns, name);
      };
      assert.equal(await again('unknown'), 'Failed');
      assert.match(await ns.kubectl(['logs', 'unknown']), /permission denied|user name not found/);
      if (ns.cluster.local) {
        await asRoot(ns, 'secured', await readCodeBlock('clients.md', '## Users and passwords', 'sh'));
        const phaseOfKnown = await again('known');
        assert.equal(phaseOfKnown, 'Succeeded', await ns.kubectl(['logs', 'known']));
      }

      // Everything must be deleted, including the private keys, which cert-manager itself would leave behind.
      await ns.kubectl(['delete', 'etcdcluster', 'secured', '--wait=false']);
      await waitForCleanup(ns, 'secured');

      const password = 'secret/secured-root-in-use';
      await ns.kubectl(['get', password]);
      await ns.kubectl(['delete', 'pvc', '--all']);
      await ns.kubectl(['wait', '--for=delete', password, '--timeout=60s']);
    }),
  );

  variant(
    'production.yaml: the application writes with the certificate of its own user',
    inNamespace('production', async (ns) => {
      await ns.kubectl(['apply', '-f', '-'], { input: await readExample(ns, 'production.yaml') });
      await ready(ns, 'prod', { deadlineMs: 240_000 });
      await ns.kubectl(['wait', 'job/app', '--for=condition=Complete', '--timeout=4m'], { timeoutMs: 250_000 });
      await condition(() => getCluster(ns, 'prod'), 'Exposed', { status: 'False' });
    }),
  );

  variant(
    'tls-auth.yaml: etcd requires the root password from the Secret',
    inNamespace('tls-auth', async (ns) => {
      await ns.kubectl(['apply', '-f', join(root, 'examples/tls-auth.yaml')]);
      await ready(ns, 'guests');
      await waitForAuth(ns, 'guests');
      await condition(() => getCluster(ns, 'guests'), 'Exposed', { status: 'False' });
      const flags = { ca: 'guests-server-tls' };
      const [asRootItself, asNobody] = await Promise.all([
        secureEtcdctl(ns, 'guests', { ...flags, rootSecret: 'guests-root' }, 'put', 'a', 'b'),
        secureEtcdctl(ns, 'guests', flags, 'get', 'a'),
      ]);
      assert.ok(asRootItself.ok, asRootItself.text);
      assert.ok(!asNobody.ok, asNobody.text);
    }),
  );

  variant(
    'tls-own-secrets.yaml: the Secrets from the script in docs/guides/own-certificates.md work, even if they are created after the EtcdCluster',
    inNamespace('tls-own', async (ns) => {
      await ns.kubectl(['apply', '-f', join(root, 'examples/tls-own-secrets.yaml')]);
      const waiting = await eventually('the EtcdCluster reports what it is waiting for', async () => {
        const condition = conditionOf(await getCluster(ns, 'own'), 'CertificatesValid');
        return condition?.status === 'False' ? condition : notYet(`CertificatesValid is ${condition?.status}`);
      });
      assert.equal(waiting.reason, 'SecretMissing');
      assert.deepEqual(await podsOf(ns, 'own'), []);

      const script = (await readCodeBlock('own-certificates.md', 'To create the Secrets with openssl', 'sh')).replace(
        'namespace=default',
        `namespace=${ns.namespace}`,
      );
      const scratch = await mkdtemp(join(tmpdir(), 'own-secrets-'));
      const kubectl = dirname(binaryPath(builds.kubernetes, 'kubectl'));
      await run(['sh', '-ec', script], {
        cwd: scratch,
        env: {
          ...process.env,
          PATH: [kubectl, process.env.PATH ?? ''].join(delimiter),
          KUBECONFIG: ns.cluster.kubeconfigPath,
        },
      });
      await rm(scratch, { recursive: true });
      await ready(ns, 'own');
    }),
  );
});
