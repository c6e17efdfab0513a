/**
 * Keeps the output that the docs show equal to what the plugin prints. A page puts `<!-- output: NAME -->` above a
 * fenced block, and the example of that name produces the block's content: the real commands, and the real controller on
 * a cluster of fakes. A `console` block starts with the command line, and any other has only the output. Set
 * `UPDATE_TRANSCRIPTS=1` to write the blocks.
 */
import assert from 'node:assert/strict';
import { glob, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { resources } from '../runtime/ports/kube.ts';
import { createHarness, type Harness, NAMESPACE } from '../test/simulated/support/harness.ts';
import type { Command, CommandArgs, Connection } from './cli/command.ts';
import { OUTPUT_VERSION } from './cluster/status.ts';
import { drillText } from './commands/drill/report.ts';
import { ScratchCluster } from './commands/drill/scratch-cluster.ts';
import { drillSteps } from './commands/drill/steps.ts';
import { explain } from './commands/explain/command.ts';
import { plan } from './commands/plan/command.ts';
import type { Patch } from './commands/plan/edit.ts';
import { recover } from './commands/recover/command.ts';
import { replace } from './commands/replace/command.ts';
import { restore } from './commands/restore/command.ts';
import { status } from './commands/status/command.ts';
import { runAs, type User } from './commands/user.fixture.ts';
import { applyMergePatch } from './util/merge-patch.ts';

const root = join(import.meta.dirname, '..');

/** Fits a code block on GitHub. */
const WIDTH = 100;

/** Returns the command line and its output, as a terminal shows them. */
const transcribe = async (harness: Harness, command: Command, words: string, user: User = {}): Promise<string> => {
  const [name, ...rest] = words.split(' ');
  const args: Partial<CommandArgs> = name === '-A' ? { options: { allNamespaces: true } } : { name, rest };
  const renewTime = new Date(harness.clock.now()).toISOString();
  const metadata = { name: 'etcd-operator-runtime', namespace: 'etcd-operator-system' };
  harness.store.put(resources.leases, { metadata, spec: { holderIdentity: 'runtime', renewTime } });
  const { output } = await runAs(harness, command, args, {
    width: WIDTH,
    now: harness.clock.now,
    whileWaiting: () => harness.advance(2_000),
    ...user,
  });
  return `$ kubectl etcd ${command.name} ${words}\n${output}`;
};

/** An example that starts from a healthy cluster of three members. */
const onCluster = (example: (harness: Harness) => Promise<string>) => async (): Promise<string> => {
  const harness = createHarness();
  try {
    harness.apply({ storage: { size: '1Gi' } });
    await harness.settled();
    return await example(harness);
  } finally {
    harness.close();
  }
};

/** An example that runs a command some time after a fault. */
const afterFault = (fault: (harness: Harness) => unknown, ms: number, command: Command = explain, words = 'demo') =>
  onCluster(async (harness) => {
    await fault(harness);
    await harness.advance(ms);
    return await transcribe(harness, command, words);
  });

const loseNode = ({ kubelet }: Harness): void => kubelet.loseNode('node-1');

const loseTwoVolumes = (harness: Harness): void => {
  for (const { metadata } of [harness.podOf(0), harness.podOf(1)]) {
    harness.remove(resources.persistentvolumeclaims, metadata.name);
    harness.remove(resources.pods, metadata.name);
  }
};

/** The measurements are those of one drill on the local test cluster. The steps and the layout are the plugin's. */
const drillExample = async (): Promise<string> => {
  const measured = [
    { seconds: 11 },
    { seconds: 17, longestPauseMs: 120, lostWrites: 0 },
    { seconds: 3, longestPauseMs: 1_300, lostWrites: 0 },
    { seconds: 15, longestPauseMs: 70, lostWrites: 0 },
    { seconds: 22, longestPauseMs: 190, lostWrites: 0 },
    { seconds: 96, lostWrites: 0 },
    { seconds: 9 },
  ];
  const timing = { timeoutMs: 0, now: () => 0, pause: async () => {} };
  const cluster = new ScratchCluster('drill', 'drill', {} as Connection, timing);
  const names = [...drillSteps(cluster, { version: '3.6.16' }, {}).map(({ name }) => name), 'clean up'];
  assert.equal(names.length, measured.length, 'the steps have changed: run a drill and copy its measurements');
  const text = drillText(
    { width: WIDTH, colours: false },
    {
      apiVersion: OUTPUT_VERSION,
      kind: 'Drill',
      passed: true,
      platform: {
        plugin: 'v1.0.0-rc.3',
        etcd: '3.6.16',
        tls: true,
        kubernetes: 'v1.35.4',
        provisioner: 'etcd-operator.test/local-volumes',
        store: 's3',
      },
      fsync: { ms: 8, isLonger: false, isSlow: false },
      steps: measured.map((step, index) => ({ name: names[index] ?? '', ...step })),
    },
  );
  return `$ kubectl etcd drill demo\n${text}\n`;
};

const EXAMPLES: Readonly<Record<string, () => Promise<string>>> = {
  status: onCluster((harness) => transcribe(harness, status, 'demo')),
  'status-all': afterFault(loseNode, 90_000, status, '-A'),
  plan: onCluster((harness) =>
    transcribe(harness, plan, 'demo options.autoCompactionRetention=1h', {
      withInput: (args) => {
        const patch = JSON.parse(/ -p (\{.*\}) --dry-run=server /.exec(args)?.[1] ?? '') as Patch;
        return { stdout: JSON.stringify(applyMergePatch(harness.etcdCluster, patch)), stderr: '' };
      },
    }),
  ),
  replace: onCluster((harness) => transcribe(harness, replace, 'demo-1', { answer: () => 'demo-1' })),
  'explain-node-lost': afterFault(loseNode, 90_000),
  'explain-quorum-lost': afterFault(loseTwoVolumes, 90_000),
  'explain-image': afterFault((harness) => {
    harness.kubelet.failStarts(/^demo-1-/, { waiting: { reason: 'ImagePullBackOff', message: 'not found' } });
    harness.remove(resources.pods, harness.podOf(1).metadata.name);
  }, 160_000),
  'explain-change-stuck': afterFault((harness) => {
    harness.kubelet.makeUnschedulable(/^demo-3-/);
    harness.edit({ replicas: 5 });
  }, 420_000),

  recover: onCluster(async (harness) => {
    loseTwoVolumes(harness);
    await harness.advance(90_000);
    return await transcribe(harness, recover, 'demo', { answer: () => harness.quorum?.status?.clusterID ?? '' });
  }),
  restore: onCluster(async (harness) => {
    const at = new Date(harness.clock.now() - 18 * 60_000).toISOString();
    const clusterID = harness.quorum?.status?.clusterID ?? '';
    harness.store.put(resources.etcdsnapshots, {
      metadata: { name: 'nightly', namespace: NAMESPACE },
      spec: { clusterRef: { name: 'demo' }, destination: { pvc: { claimName: 'backups' } } },
      status: {
        phase: 'Complete',
        clusterID,
        revision: '21',
        startTime: at,
        completionTime: at,
      },
    });
    const lost = `revisions 22 to 42 of cluster ${clusterID}`;
    // The test sets the phases, because the fakes would finish between two polls.
    const phases = ['Verifying', 'Switching', 'Joining', 'Complete'].map((phase) => () => {
      const [{ metadata } = assert.fail('no EtcdRestore')] = harness.restores;
      harness.change(resources.etcdrestores, metadata.name, (object) =>
        Object.assign(object, { status: { phase, lost } }),
      );
    });
    return await transcribe(harness, restore, 'demo nightly', {
      answer: () => 'demo',
      kubectl: () => '[{"Status":{"header":{"revision":42}}}]',
      whileWaiting: phases,
    });
  }),
  drill: drillExample,
};

const BLOCK = /^(<!-- output: (.*) -->\n\n?```\w+\n)(?:(?!```).*\n)*/gm;

test('the output in the docs is what the plugin prints', async () => {
  const printed = new Map<string, string>();
  for (const [name, example] of Object.entries(EXAMPLES)) printed.set(name, (await example()).replace(/ +$/gm, ''));
  const unused = new Set(printed.keys());
  for await (const page of glob(['README.md', 'docs/**/*.md'], { cwd: root })) {
    const text = await readFile(join(root, page), 'utf8');
    const markers = text.match(/<!-- output:/g) ?? [];
    assert.equal(text.match(BLOCK)?.length ?? 0, markers.length, `${page}: a marker has no unindented block below it`);
    const current = text.replace(BLOCK, (_, opening: string, name: string) => {
      unused.delete(name);
      const transcript = printed.get(name) ?? assert.fail(`${page}: there is no example named ${name}`);
      return opening + (opening.endsWith('console\n') ? transcript : transcript.replace(/^.*\n/, ''));
    });
    if (current === text) continue;
    if (process.env.UPDATE_TRANSCRIPTS === '1') await writeFile(join(root, page), current);
    else assert.equal(text, current, `${page} is out of date; run this test with UPDATE_TRANSCRIPTS=1`);
  }
  assert.deepEqual([...unused], [], 'no page shows these examples');
});
