/** Injects the faults described in docs/runbooks/pod-not-running.md. */
import { spawn } from 'node:child_process';
import type { EtcdClusterSpec } from '../../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../../api/generated/etcdpolicy.gen.ts';
import { POD_SETUP_TIMEOUT_MS } from '../../../../runtime/core/pods/container-problems.ts';
import { toStderr } from '../../../../scripts/lib/progress.ts';
import { writer } from '../../../e2e/support/client.ts';
import { edit, etcdCluster, inMemory, OLDER_VERSION, ready, VERSION } from '../../../e2e/support/etcd-cluster.ts';
import { restrictedContainer } from '../../../e2e/support/namespace.ts';
import { applyPolicy } from '../../../e2e/support/policy.ts';
import { processOf, signalEtcd } from '../../../e2e/support/volume.ts';
import { ensureProgram } from '../../../tools/cluster/debian.ts';
import {
  createCluster,
  createClusterAndPickFollower,
  FAST_POLL,
  type Fault,
  type Faults,
  RESOLVES_AUTOMATICALLY,
  TIMEOUT,
  terminatePod,
} from './context.ts';
import { swapInForeignData } from './data.ts';

/** A running cluster would return to its previous settings, so the fault is there from the start. */
const createdWith =
  (spec: Partial<EtcdClusterSpec>, expected: RegExp): Fault =>
  async ({ ns, expectExplanation: explains }) => {
    await ns.apply(etcdCluster('demo', spec));
    await explains(expected);
  };

type Operation = NonNullable<EtcdPolicy['spec']['patches']>[number]['operations'][number];

type PatchOptions = { readonly spec?: Partial<EtcdClusterSpec>; readonly deadlineMs?: number };

/** Breaks the Pods of a new cluster with a policy patch. Once the patch is removed, the cluster must become ready. */
const withPatch =
  (operation: Operation, expected: RegExp, { spec = {}, deadlineMs = 300_000 }: PatchOptions = {}): Fault =>
  async ({ ns, t, expectExplanation: explains }) => {
    await applyPolicy(ns, { existing: 'Change', patches: [{ target: 'EtcdMember', operations: [operation] }] });
    t.after(() => ns.kubectl(['delete', 'etcdpolicy', ns.namespace]));
    await ns.apply(etcdCluster('demo', spec));
    await explains(expected, { deadlineMs });
    await applyPolicy(ns, { existing: 'Change', patches: [] });
    await ready(ns, 'demo', TIMEOUT);
  };

export const podFaults: Faults = {
  'The Pod is refused': async ({ ns, expectExplanation: explains }) => {
    const { pod } = await createClusterAndPickFollower(ns);
    await ns.kubectl(['create', 'quota', 'pods', '--hard=pods=2']);
    // A quota is not enforced until it has a status.
    await ns.kubectl(['wait', 'quota/pods', '--for=jsonpath={.status.hard.pods}=2']);
    await ns.kubectl(['delete', 'pod', pod.name]);
    await explains(/PodRefused \(Stalled=True.*exceeded\s+quota.*describe resourcequotas/s);
    await ns.kubectl(['delete', 'quota', 'pods']);
    await ready(ns, 'demo', TIMEOUT);
  },
  'The Pod cannot be scheduled': async (context) => {
    await createdWith(
      { resources: { requests: { memory: '900Gi' } } },
      /Insufficient\s+memory.*edit etcdcluster/s,
    )(context);
    // An autoscaler first gets five minutes to add a node.
    await context.expectExplanation(/Unschedulable \(Stalled=True/, { deadlineMs: 480_000, everyMs: 15_000 });
  },
  'etcd hangs': async ({ ns, expectExplanation: explains }) => {
    const { pod } = await createClusterAndPickFollower(ns);
    await signalEtcd(pod, 'SIGSTOP');
    await explains(new RegExp(`NotAnswering.*kubectl logs ${pod.name}`, 's'));
    await signalEtcd(pod, 'SIGCONT');
  },
  'The disk is slow': async ({ ns, t, expectExplanation: explains }) => {
    await ensureProgram('strace', 'strace', toStderr);
    const { pod } = await createClusterAndPickFollower(ns);
    await using _ = await writer(ns, 'demo');
    const delay = ['-e', 'trace=fdatasync', '-e', 'inject=fdatasync:delay_enter=20s'];
    const strace = spawn('strace', ['-f', ...delay, '-p', String(await processOf(pod))], { stdio: 'ignore' });
    t.after(() => strace.kill('SIGKILL'));
    await explains(/NotAnswering.*slow fdatasync/s);
  },
  'A change has failed': async ({ ns, expectExplanation: explains }) => {
    await createCluster(ns);
    await edit(ns, 'demo', { version: '3.6.99' });
    await explains(/RolloutFailed.*spec\.version.*edit etcdcluster.*kubectl etcd retry demo-\d/s);
  },
  'The image cannot be pulled': createdWith({ version: '3.6.99' }, /ImagePullFailed.*edit etcdcluster/s),
  'The container cannot be created': withPatch(
    // The container runtime rejects a group without a user.
    { op: 'remove', path: '/spec/template/spec/securityContext/runAsUser' },
    /ContainerNotCreated.*FailedCreatePodSandBox/s,
    { deadlineMs: POD_SETUP_TIMEOUT_MS + TIMEOUT.deadlineMs },
  ),
  'Another container of the Pod fails': withPatch(
    {
      op: 'add',
      path: '/spec/template/spec/containers/-',
      value: {
        name: 'agent',
        image: `quay.io/coreos/etcd:v${VERSION}`,
        envFrom: [{ secretRef: { name: 'tuning' } }],
        securityContext: restrictedContainer,
      },
    },
    /OtherContainerFails.*"tuning".*kubectl etcd policy demo/s,
    // The harder case: the correction has to replace memory-backed members, which cannot restart.
    { spec: { storage: inMemory } },
  ),
  'etcd rejects its configuration': createdWith(
    { options: { autoCompactionMode: 'periodic', autoCompactionRetention: '9999999999999h' } },
    /OptionsRefused.*edit etcdcluster/s,
  ),
  'etcd runs out of memory': createdWith(
    { resources: { limits: { memory: '10Mi' }, requests: { memory: '10Mi' } } },
    /raise resources.limits.memory \(now 10Mi\) in the EtcdCluster:/,
  ),
  'The etcd version is older than the data': async ({ ns, expectExplanation: explains }) => {
    const { member } = await createClusterAndPickFollower(ns, { version: OLDER_VERSION });
    await swapInForeignData(ns, member, VERSION);
    await explains(/VersionUnsupported.*edit etcdcluster/s);
  },
};

/** Faults that last only a few seconds. */
export const briefPodFaults: Faults = {
  'A Pod is evicted': async ({ ns, expectExplanation: explains }) => {
    await terminatePod(ns, (await createClusterAndPickFollower(ns)).pod);
    await explains(RESOLVES_AUTOMATICALLY, FAST_POLL);
  },
  'A Pod is deleted': async ({ ns, expectExplanation: explains }) => {
    const { pod } = await createClusterAndPickFollower(ns);
    await ns.kubectl(['delete', 'pod', pod.name, '--wait=false']);
    await explains(RESOLVES_AUTOMATICALLY, FAST_POLL);
  },
};
