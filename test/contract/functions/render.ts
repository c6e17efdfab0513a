/**
 * Runs `crossplane composition render`, which calls the function as Crossplane does in a cluster, but with objects from
 * files.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import type { Compose, Requirements } from '../../../functions/composing/protocol.ts';
import { listenInsecurely } from '../../../functions/server/listener.ts';
import { createMetrics } from '../../../functions/server/metrics.ts';
import { createRunner } from '../../../functions/server/runner.ts';
import { compose } from '../../../functions/steps.ts';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';

const root = join(import.meta.dirname, '../../..');

export type Renderer = {
  /**
   * Returns the CLI's YAML output (composite resource, composed resources and results), preceded by a document with
   * what the CLI omits: the steps' shortest TTL and the resources they require. Rejects if a step returns a fatal
   * result.
   */
  render(files: {
    etcdCluster: string;
    xrd?: string;
    observed?: string;
    required?: string;
    composition?: string;
  }): Promise<string>;
  stop(): Promise<void>;
};

/** Starts an in-process function server, and builds the two Crossplane binaries if they are missing. */
export const startRenderer = async (): Promise<Renderer> => {
  await ensureBuilds([builds.crossplane, builds.crossplaneCli]);
  let ttls: number[] = [];
  let requirements: Requirements = {};
  const recording: Compose = (request) => {
    const response = compose(request);
    if (response.ttlSeconds !== undefined) ttls.push(response.ttlSeconds);
    const resources = { ...requirements.resources, ...response.requirements?.resources };
    if (response.requirements !== undefined) requirements = { resources };
    return response;
  };
  const log = pino({ level: 'silent' });
  const metrics = createMetrics();
  const listener = await listenInsecurely({
    address: { host: '127.0.0.1', port: 0 },
    run: createRunner(recording, log, metrics),
    maxReceiveBytes: 16 * 1024 * 1024,
    log,
    metrics,
  });
  const scratch = await mkdtemp(join(tmpdir(), 'golden-'));
  const functions = join(scratch, 'functions.yaml');
  await writeFile(
    functions,
    `apiVersion: pkg.crossplane.io/v1
kind: Function
metadata:
  name: function-etcd
  annotations:
    render.crossplane.io/runtime: Development
    render.crossplane.io/runtime-development-target: 127.0.0.1:${listener.port}
spec:
  package: example.org/function-etcd:none
`,
  );
  return {
    render: async ({ etcdCluster, xrd, observed, required, composition }) => {
      ttls = [];
      requirements = {};
      const printed = await run(
        [
          binaryPath(builds.crossplaneCli, 'crossplane'),
          ...[
            'composition',
            'render',
            etcdCluster,
            composition ?? join(root, 'compositions/etcdcluster.yaml'),
            functions,
          ],
          ...['--crossplane-binary', binaryPath(builds.crossplane, 'crossplane-core')],
          ...['--xrd', xrd ?? join(root, 'xrds/etcdcluster.yaml'), '--include-function-results', '--timeout', '60s'],
          ...(observed === undefined ? [] : ['--observed-resources', observed]),
          ...(required === undefined ? [] : ['--required-resources', required]),
        ],
        { timeoutMs: 90_000 },
      );
      // The order follows that of the desired resources, which Crossplane sends as a Go map.
      const sorted = Object.entries(requirements.resources ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1));
      const lookups = JSON.stringify({ resources: Object.fromEntries(sorted) });
      return `ttlSeconds: ${Math.min(...ttls)}\nrequirements: ${lookups}\n${printed}`;
    },
    stop: async () => {
      await listener.drain(1_000);
      await rm(scratch, { recursive: true });
    },
  };
};

export const readText = (path: string): Promise<string> => readFile(path, 'utf8');
