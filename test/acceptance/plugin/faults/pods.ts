/** Injects the faults described in docs/runbooks/pod-not-running.md. */
import { spawn } from 'node:child_process';
import type { EtcdClusterSpec } from '../../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../../api/generated/etcdpolicy.gen.ts';
import { toStderr } from '../../../../scripts/lib/progress.ts';
import { ensureProgram } from '../../../cluster/debian.ts';
import { writer } from '../../../e2e/client.ts';
import { edit, inMemory, OLDER_VERSION, ready, VERSION } from '../../../e2e/etcd-cluster.ts';
import { restrictedContainer } from '../../../e2e/place.ts';
import { applyPolicy } from '../../../e2e/policy.ts';
import { processOf, signalEtcd } from '../../../e2e/volume.ts';
import { exchangeData } from './data.ts';
import { AT_ONCE, endPod, type Fault, type Faults, form, PASSES, PATIENCE, withFollower } from './scene.ts';

const afterEdit =
  (spec: object, says: RegExp): Fault =>
  async ({ place, explains }) => {
    await form(place);
    await edit(place, 'demo', spec);
    await explains(says);
  };

type Operation = NonNullable<EtcdPolicy['spec']['patches']>[number]['operations'][number];

/** Breaks the member Pods with a policy patch. Once the patch is removed, the cluster must become ready again. */
const afterPatch =
  (operation: Operation, says: RegExp, spec: Partial<EtcdClusterSpec> = {}): Fault =>
  async ({ place, t, explains }) => {
    await form(place, spec);
    await applyPolicy(place, { existing: 'Change', patches: [{ target: 'EtcdMember', operations: [operation] }] });
    t.after(() => place.kubectl(['delete', 'etcdpolicy', place.namespace]));
    await explains(says, { deadlineMs: 300_000 });
    await applyPolicy(place, { existing: 'Change', patches: [] });
    await ready(place, 'demo', PATIENCE);
  };

export const ofPods: Faults = {
  'The Pod cannot be scheduled': afterEdit(
    { resources: { requests: { memory: '900Gi' } } },
    /Insufficient\s+memory.*edit etcdcluster/s,
  ),
  'etcd hangs': async ({ place, explains }) => {
    const { pod } = await withFollower(place);
    await signalEtcd(pod, 'SIGSTOP');
    await explains(new RegExp(`NotAnswering.*kubectl logs ${pod.name}`, 's'));
    await signalEtcd(pod, 'SIGCONT');
  },
  'The disk is slow': async ({ place, t, explains }) => {
    await ensureProgram('strace', 'strace', toStderr);
    const { pod } = await withFollower(place);
    await using _ = await writer(place, 'demo');
    const delay = ['-e', 'trace=fdatasync', '-e', 'inject=fdatasync:delay_enter=20s'];
    const strace = spawn('strace', ['-f', ...delay, '-p', String(await processOf(pod))], { stdio: 'ignore' });
    t.after(() => strace.kill('SIGKILL'));
    await explains(/NotAnswering.*slow fdatasync/s);
  },
  'The image cannot be pulled': afterEdit(
    { version: '3.6.99' },
    new RegExp(`revert\\s+to\\s+the\\s+running\\s+version\\s+${VERSION}`),
  ),
  'The container cannot be created': afterPatch(
    // The container runtime rejects a group without a user.
    { op: 'remove', path: '/spec/template/spec/securityContext/runAsUser' },
    /ContainerNotCreated.*FailedCreatePodSandBox/s,
  ),
  'Another container of the Pod fails': afterPatch(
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
    // The harder case: a rollout replaces memory-backed members, so the fault interrupts a membership change.
    { storage: inMemory },
  ),
  'etcd rejects its configuration': afterEdit(
    { options: { autoCompactionMode: 'periodic', autoCompactionRetention: '9999999999999h' } },
    /OptionsRefused.*edit etcdcluster/s,
  ),
  'etcd runs out of memory': afterEdit(
    { resources: { limits: { memory: '10Mi' }, requests: { memory: '10Mi' } } },
    /raise resources.limits.memory in the EtcdCluster:/,
  ),
  'The etcd version is older than the data': async ({ place, explains }) => {
    const { member } = await withFollower(place, { version: OLDER_VERSION });
    await exchangeData(place, member, VERSION);
    await explains(/VersionUnsupported.*edit etcdcluster/s);
  },
};

/** Faults that last only a few seconds. */
export const briefOfPods: Faults = {
  'A Pod is evicted': async ({ place, explains }) => {
    await endPod(place, (await withFollower(place)).pod);
    await explains(PASSES, AT_ONCE);
  },
  'A Pod is deleted': async ({ place, explains }) => {
    const { pod } = await withFollower(place);
    await place.kubectl(['delete', 'pod', pod.name, '--wait=false']);
    await explains(PASSES, AT_ONCE);
  },
};
