/** What install.sh decides, with scripts in place of kubectl and Helm. test/acceptance/deploy/release.test.ts runs it for real. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { versions } from '../scripts/lib/versions.ts';
import { imagePrefix, release } from '../scripts/release/names.ts';

/** The `case` branches of a kubectl whose cluster is empty and has one node. */
const emptyCluster = `
  "config current-context") echo test ;;
  *--raw=/version*) echo '  "gitVersion": "v1.30.3-eks-1",' ;;
  "get nodes"*) printf 'windows/amd64\\nlinux/arm64\\n' ;;
  create*) cat >/dev/null; echo created ;;`;

/** A branch that lists Deployments, each as `NAMESPACE/NAME ready=REPLICAS app=LABEL IMAGES`. */
const deployments = (...lines: string[]): string => `*readyReplicas*) echo '${lines.join('\n')}' ;;`;
const crossplane = 'crossplane-system/crossplane ready= app=crossplane mirror/core:v2.4.0';
const certManager = 'certs/cm ready=1 app=alias quay.io/jetstack/cert-manager-controller:v1.20.2';
const webhook = 'certs/cm-webhook ready=1 app=webhook quay.io/jetstack/cert-manager-webhook:v1.20.2';
const certificateCrd = '"get crd certificates"*) echo found ;;';

/** @param answers `case` branches for the arguments of kubectl, which take precedence over those of an empty cluster */
const install = async (answers: string, args: readonly string[] = [], helmVersion = 'v3.18.5+gb78692c', more = {}) => {
  await using bin = await mkdtempDisposable(join(tmpdir(), 'install-'));
  const log = join(bin.path, 'log');
  const script = (name: string, body: string) =>
    writeFile(join(bin.path, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  await script('kubectl', `case "$*" in ${answers} ${emptyCluster} esac`);
  await script('helm', `[ "$1" = version ] && echo ${helmVersion} && exit; echo "$*" >>${log}; eval "$HELM_THEN"`);
  // Virtual time: each sleep takes ten seconds.
  await writeFile(join(bin.path, 'time'), '0');
  await script('date', 'cat "$DIRECTORY/time"');
  await script('sleep', 'now=$(date); echo $((now + 10)) >"$DIRECTORY/time"');
  await writeFile(log, '');
  const env = { PATH: `${bin.path}:/usr/bin:/bin`, DIRECTORY: bin.path, ...more };
  const { status, stderr } = spawnSync('sh', [join(import.meta.dirname, 'install.sh'), ...args], {
    env,
    input: 'values from stdin\n',
    encoding: 'utf8',
  });
  return { status, stderr, helm: (await readFile(log, 'utf8')).split('\n').slice(0, -1) };
};

test('an empty cluster gets the tested versions of Crossplane and cert-manager, and then this release', async () => {
  const { status, helm } = await install('', ['--set', 'baseline=Enforce']);
  assert.deepEqual([status, helm.length], [0, 3]);
  assert.ok(helm[0]?.includes(`/crossplane-${versions.crossplane}.tgz `));
  assert.match(helm[0] ?? '', /resourcesCrossplane.requests.memory=128Mi .*resourcesRBACManager.requests.memory=32Mi/);
  assert.ok(helm[1]?.includes(`/cert-manager --version=v${versions.certManager} `));
  assert.ok(helm[2]?.includes(`oci://${imagePrefix}/etcd-operator --version=${release.slice(1)} `));
  assert.match(helm[2] ?? '', /--wait --set baseline=Enforce$/);
  assert.equal((await install('', ['--prerequisites'])).helm.length, 2);
});

test('a running cert-manager is left alone, and so is a Crossplane that has not started yet', async () => {
  for (const controller of [certManager, 'cert-manager/cert-manager ready=2 app=cert-manager vendor/image:1']) {
    const { helm } = await install(`${deployments(crossplane, controller)} ${certificateCrd}`, [], 'v4.2.0');
    assert.match(helm.join('\n'), /^upgrade --install etcd-operator .* --server-side=true --force-conflicts$/);
  }
});

test('with CERT_MANAGER_CHART=none, cert-manager is neither checked nor installed', async () => {
  for (const answers of ['', certificateCrd]) {
    const { status, helm } = await install(answers, ['--prerequisites'], undefined, { CERT_MANAGER_CHART: 'none' });
    assert.deepEqual([status, helm.map((line) => line.split(' ')[1])], [0, ['crossplane']]);
  }
});

test('--check installs nothing, and accepts a cluster that will create its nodes on demand', async () => {
  const { status, helm } = await install('"get nodes"*) ;;', ['--check']);
  assert.deepEqual([status, helm], [0, []]);
});

test('a failed check is one line, and nothing is installed', async () => {
  const stopped = certManager.replace('ready=1', 'ready=');
  const noWebhook = 'create*) echo "Error from server: failed calling webhook" >&2; exit 1 ;;';
  for (const [answers, message, args, helmVersion] of [
    ['', /not supported/, ['--kube-context=other']],
    ['', /Helm v3.18.4 is too old/, [], 'v3.18.4+gd80839c'],
    ['config*) echo "error: not set" >&2; exit 1 ;;', /no current context/],
    ['get*) echo noise >&2; echo refused >&2; exit 1 ;;', /context test.*refused/],
    ['"get crd"*) echo noise >&2; echo forbidden >&2; exit 1 ;;', /forbidden/],
    [`*--raw=/version*) echo '"gitVersion": "v1.29.15",' ;;`, /Kubernetes v1.29.15 is too old/],
    ['"get nodes"*) echo linux/s390x; echo linux/s390x ;;', /the nodes are linux\/s390x$/m],
    ['"get crd etcdclusters"*name) echo found ;;', /from-cozystack-operator/],
    ['*ownerReferences*) echo CompositeResourceDefinition ;; get*=name) echo found ;;', /another namespace/],
    ['"get crd composite"*) echo found ;;', /Crossplane's CRDs exist, but no Deployment/],
    [certificateCrd, /cert-manager's CRDs exist, but no Deployment/],
    [`${deployments(stopped, webhook)} ${certificateCrd}`, /certs\/cm has no ready Pod/],
    [deployments(certManager), /without its CRDs/],
    [`${deployments(certManager)} ${certificateCrd} ${noWebhook}`, /webhook does not respond/],
  ] as const) {
    const { status, stderr, helm } = await install(answers, args, helmVersion);
    assert.deepEqual([status, helm], [1, []], String(message));
    assert.match(stderr, /^error: .*\n$/);
    assert.match(stderr, message);
  }
});

test("Helm gets the script's stdin, and its failure is the script's", async () => {
  const HELM_THEN = '[ "$1" = install ] || { cat >&2; exit 3; }';
  const { status, stderr } = await install('', ['--values=-'], undefined, { HELM_THEN });
  assert.deepEqual([status, stderr], [3, 'values from stdin\n']);
});

const runtimePods = '"get pods"*name=etcd-operator-runtime*)';
const unhealthyFunction = '"wait function"*) echo timed out; exit 1 ;;';
const unpacking = (generations: string): string =>
  `"get function"*) echo '${generations} UnpackingPackage cannot unpack package: UNAUTHORIZED' ;;`;

test('a pull that keeps failing stops Helm, and the error names the cause and the remedy', async () => {
  const HELM_THEN = `[ "$1" = install ] || { trap 'echo stopped >>"$DIRECTORY/log"; exit 1' TERM
    touch "$DIRECTORY/waiting"; for i in $(seq 600); do /bin/sleep 0.1; done; }`;
  const answers = `${runtimePods} [ -e "$DIRECTORY/waiting" ] && echo 'ErrImagePull 401 Unauthorized' ;;`;
  const { status, stderr, helm } = await install(answers, [], undefined, { HELM_THEN });
  assert.deepEqual([status, helm.at(-1)], [1, 'stopped']);
  assert.match(stderr, /^error: the nodes cannot pull an image: 401 Unauthorized\. .*imagePullSecrets.*\n$/);
});

test('a function that does not become healthy is explained by the pull that fails, if there is one', async () => {
  for (const [answers, message] of [
    [unpacking('2 2'), /^error: Crossplane cannot pull the function: .*UNAUTHORIZED\. .*its own Pod.*imagePullSecrets/],
    ['"get pods"*function-etcd*) echo ImagePullBackOff x509 ;;', /^error: the nodes cannot pull an image: x509/],
    [unpacking('2 1'), /^error: timed out/],
    [`${runtimePods} echo 'CrashLoopBackOff back-off' ;;`, /^error: timed out/],
    // It recovers every 50 seconds.
    [`${runtimePods} [ $(($(date) % 50)) = 0 ] || echo 'ErrImagePull 503' ;;`, /^error: timed out/],
  ] as const) {
    const { status, stderr } = await install(`${answers} ${unhealthyFunction}`);
    assert.equal(status, 1);
    assert.match(stderr, message);
  }
});
