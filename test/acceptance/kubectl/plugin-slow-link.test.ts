/** Runs the plugin through a kubectl that is slow, as over a VPN. */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { etcdCluster, podOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { callGateway, reachable } from '../../e2e/support/identity.ts';
import { inNamespace } from '../../e2e/support/namespace.ts';
import { openTerminal } from './terminal.ts';

const MIB = 1 << 20;

/** At 500 kB/s, the buffers between the Pod and kubectl hold more than the five seconds between kubectl's pings. */
const THROTTLE =
  'for await (const chunk of process.stdin) { process.stdout.write(chunk); await new Promise((done) => setTimeout(done, chunk.length / 500)); }';

/** It refuses port-forward, so that `snapshot save` reads the volume. */
const SLOW_KUBECTL = `#!/bin/sh
case "$*" in *port-forward*) exit 1;; esac
PATH=\${PATH#*:}
kubectl "$@" | node --input-type=module --eval '${THROTTLE}'
`;

test(
  'a download is complete although the Pod finishes long before the receiver',
  inNamespace('slow-link', async (ns, t) => {
    const bucket = await ensureBucket(ns.cluster, 'backups');
    const backup = { schedule: '0 0 1 1 *', destination: { s3: bucket.location } };
    await ns.apply(bucket.secret('s3'), etcdCluster('demo', { replicas: 1, backup }));
    await ready(ns, 'demo', { deadlineMs: 240_000 });
    const [pod = assert.fail('demo-0 has no address')] = reachable([await podOf(ns, 'demo-0')]);
    for (let key = 0; key < 16; key += 1)
      await callGateway(ns, pod, '/v3/kv/put', { key: btoa(`${key}`), value: btoa('.'.repeat(MIB)) }, 20_000);

    const { directory, type } = await openTerminal(ns, t);
    await mkdir(join(directory, 'slow'));
    await writeFile(join(directory, 'slow/kubectl'), SLOW_KUBECTL, { mode: 0o755 });
    await type('kubectl etcd snapshot take demo large', /is complete/);
    await type('PATH=$HOME/slow:$PATH kubectl-etcd snapshot download large', /Checksum verified/);
    await type('PATH=$HOME/slow:$PATH kubectl-etcd snapshot save demo-0 -o json', /"from": "volume"/);
  }),
);

/** It takes as long as the first download of the OpenAPI document from a busy API server with many CRDs. */
const LATE_KUBECTL = `#!/bin/sh
sleep 16
PATH=\${PATH#*:}
exec kubectl "$@"
`;

test(
  'a dry run outlasts a slow API server, and --request-timeout extends the wait for logs',
  inNamespace('late-answer', async (ns, t) => {
    await ns.apply(etcdCluster('demo', { replicas: 1 }));
    await ready(ns, 'demo', { deadlineMs: 240_000 });
    const { directory, type } = await openTerminal(ns, t);
    await mkdir(join(directory, 'late'));
    await writeFile(join(directory, 'late/kubectl'), LATE_KUBECTL, { mode: 0o755 });
    await type('PATH=$HOME/late:$PATH kubectl-etcd logs demo --request-timeout 1m', /demo-0 /);
    await type('PATH=$HOME/late:$PATH kubectl-etcd plan demo replicas=3', /demo-2/);
  }),
);
