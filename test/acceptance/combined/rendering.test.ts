/** Runs the commands of docs/guides/rendering.md, with the functions started as its last section describes. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { ready } from '../../e2e/support/etcd-cluster.ts';
import { inNamespace } from '../../e2e/support/namespace.ts';
import { openTerminal } from '../kubectl/terminal.ts';

const guide = await readFile(join(root, 'docs/guides/rendering.md'), 'utf8');
const blocks = (language: string): string[] =>
  [...guide.matchAll(new RegExp(`^\`\`\`${language}\\n(.*?)\\n\`\`\`$`, 'gms'))].map(([, text = '']) => text);

const annotations = (port: number): string =>
  `annotations: {${(blocks('yaml')[0] ?? '').replace('9443', String(port)).replace('\n', ', ')}}`;

test(
  'an App is rendered, validated and planned, and a step is added to the pipeline',
  inNamespace('rendering', async (ns, t) => {
    await ensureBuilds([builds.crossplane, builds.crossplaneCli, builds.goTemplating]);
    const terminal = await openTerminal(ns, t);
    const here = (path: string): string => join(terminal.directory, path);
    for (const path of ['examples', 'compositions', 'xrds', 'deploy/policy'])
      await cp(join(root, path), here(path), { recursive: true });
    const edit = async (path: string, from: string, to: string): Promise<void> =>
      writeFile(here(path), (await readFile(here(path), 'utf8')).replace(from, to));
    await edit('examples/platform/function.yaml', 'metadata:', `metadata:\n  ${annotations(9443)}`);
    await edit('examples/platform/app.yaml', 'metadata:', `metadata:\n  namespace: ${ns.namespace}`);
    const cli = `exec ${binaryPath(builds.crossplaneCli, 'crossplane')} "$@" --crossplane-binary ${binaryPath(builds.crossplane, 'crossplane-core')}`;
    await writeFile(here('crossplane'), `#!/bin/sh\n${cli}\n`, { mode: 0o755 });

    const programs = {
      node: process.execPath,
      'function-go-templating': binaryPath(builds.goTemplating, 'function-go-templating'),
    };
    for (const [program, ...args] of (blocks('console')[0] ?? '').split('\n').map((line) => line.split(' '))) {
      const child = spawn(programs[program as keyof typeof programs], args, { cwd: root, stdio: 'ignore' });
      t.after(() => child.kill());
    }

    const [list = '', render = '', validate = '', plan = '', patch = '', renderCluster = ''] = blocks('sh');
    await terminal.run(`${list.replace('{name: function-etcd}', `{name: function-etcd, ${annotations(9444)}}`)}\ntrue`);
    await terminal.type(render, /^$/);
    await terminal.type(validate, /2 objects, 1 policy: 0 refused, 0 broken/);
    await terminal.type(patch, /^$/);
    const { output, code } = await terminal.run(renderCluster);
    assert.equal(code, 0, output);
    const objects = parseAllDocuments(output).map((document) => document.toJS());
    assert.deepEqual(objects.find(({ metadata }) => metadata.name === 'demo-inventory')?.data, { version: '3.6.16' });
    assert.equal(objects.filter(({ kind }) => kind === 'EtcdMember').length, 3);

    await terminal.type(plan, /orders/);
    // The rendered cluster names an owner that does not exist, and a bucket that does not either.
    await ns.kubectl(['apply', '-f', '-'], { input: runningCluster(await readFile(here('rendered.yaml'), 'utf8')) });
    await ready(ns, 'orders', { deadlineMs: 300_000 });
    await edit('examples/platform/app.yaml', 'version: 3.6.16', 'version: 3.7.3');
    await terminal.type(`${render} && ${plan}`, /3 members restart.*the new minor version/s);
  }),
);

function runningCluster(rendered: string): string {
  const { apiVersion, kind, metadata, spec } = parseAllDocuments(rendered)
    .map((document) => document.toJS())
    .find((object) => object.kind === 'EtcdCluster');
  return JSON.stringify({ apiVersion, kind, metadata: { name: metadata.name }, spec: { ...spec, backup: undefined } });
}
