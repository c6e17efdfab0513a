/**
 * Uses the real kubectl as the oracle for how the plugin and `kubectl etcd validate` read files, print them and connect. None
 * of this needs an API server.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { devNull } from 'node:os';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import * as fc from 'fast-check';
import {
  CONNECTIONS,
  createTempDir,
  KUBECONFIG_VALUES,
  KUBECONFIGS,
  setUpConnection,
} from '../../../kubectl/access/access.fixture.ts';
import { ACCEPTED, AWKWARD_STRINGS, REJECTED } from '../../../kubectl/files/cases.fixture.ts';
import { toYaml } from '../../../kubectl/files/print.ts';
import { toJson } from '../../../kubectl/util/terminal.ts';
import { binaryPath, ensureBuilds, kubernetesBuild } from '../../../scripts/lib/builds.ts';
import { versions } from '../../../scripts/lib/versions.ts';

const build = kubernetesBuild(versions.kubernetes);
before(() => ensureBuilds([build]));

type Result = { readonly failed: boolean; readonly stdout: string; readonly stderr: string };

/** Runs kubectl with nothing of this machine's environment. */
const kubectl = (args: readonly string[], input: string | Buffer = '', env: object = {}): Promise<Result> =>
  new Promise((resolve) => {
    const options = { env: { KUBECONFIG: devNull, ...env }, maxBuffer: 2 ** 26 };
    const { stdin } = execFile(binaryPath(build, 'kubectl'), args, options, (error, stdout, stderr) =>
      resolve({ failed: error !== null, stdout, stderr }),
    );
    // kubectl stops reading at the first error.
    stdin?.on('error', () => {}).end(input);
  });

/** Removing an absent label prints the objects as they were read. */
const PRINT_OBJECTS = ['label', '--local', '-f', '-', '-o', 'json', 'absent-'];

const readWithKubectl = async (input: string | Buffer): Promise<unknown[]> => {
  const { failed, stdout, stderr } = await kubectl(PRINT_OBJECTS, input);
  assert.equal(failed, false, stderr);
  return stdout
    .replaceAll(/^label "absent" not found\.\n/gm, '')
    .split(/(?<=\n\}\n)/)
    .map((text) => {
      const object = JSON.parse(text);
      delete object.metadata.labels;
      return object;
    });
};

/** A fixed seed keeps the test reproducible. */
const sample = <T>(arbitrary: fc.Arbitrary<T>, numRuns: number): Promise<T[]> =>
  fc.sample(arbitrary, { seed: 1, numRuns });
const textsOf = (units: readonly string[], maxLength: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...units), minLength: 1, maxLength });

const NUMBER_LIKE = [...'0011789_.+-eExXoObB:', '0x', '0b', '0o', '1234567'];

describe('kubectl reads', { concurrency: 2 }, () => {
  for (const [name, [input, objects]] of Object.entries(ACCEPTED))
    test(name, async () => assert.deepEqual(await readWithKubectl(input), objects));

  for (const print of [toYaml, toJson]) {
    test(`the output of ${print.name} unchanged`, async () => {
      const syntax = [...' \n\n\t\r-?:,[]{}#&*!|>\'"%@`\\a~\u00a0\u0085\u2028\ufeff', '---', '...', 'no'];
      const random = [
        textsOf(syntax, 6),
        textsOf([...'a \n\n#-:'], 8),
        textsOf(NUMBER_LIKE, 5),
        fc.string({ unit: 'binary' }),
      ];
      const texts = [
        ...AWKWARD_STRINGS,
        ...(await Promise.all(random.map((arbitrary) => sample(arbitrary, 2_000)))).flat(),
      ];
      const pairs = texts.map((text) => [text, text]);
      const object = {
        ...{ apiVersion: 'example.com/v1', kind: 'Thing', metadata: { name: 'a' } },
        ...Object.fromEntries(pairs),
        spec: { texts, maps: pairs.map((pair) => Object.fromEntries([pair])), numbers: [0.5, -1, 1e21, 1e-7, 2 ** 53] },
      };
      assert.deepEqual(await readWithKubectl(print(object)), [object]);
    });
  }
});

describe('kubectl rejects', { concurrency: 2 }, () => {
  for (const [name, [input]] of Object.entries(REJECTED))
    test(name, async () => assert.match((await kubectl(PRINT_OBJECTS, input)).stderr, /error parsing STDIN/));
});

describe('kubectl reads a kubeconfig', { concurrency: 2 }, () => {
  for (const [name, content] of Object.entries(KUBECONFIGS)) {
    test(name, async (t) => {
      const path = join(await createTempDir(t), 'config');
      await writeFile(path, content);
      const { stdout, stderr } = await kubectl(['config', 'view', '--minify', '-o', 'json'], '', { KUBECONFIG: path });
      assert.equal(stderr, '');
      const { clusters, contexts } = JSON.parse(stdout);
      const { server, 'insecure-skip-tls-verify': insecure } = clusters[0].cluster;
      assert.deepEqual({ server, insecure, namespace: contexts[0].context.namespace }, KUBECONFIG_VALUES);
    });
  }
});

describe('kubectl connects', { concurrency: 2 }, () => {
  for (const [name, connection] of Object.entries(CONNECTIONS)) {
    test(name, async (t) => {
      const { config, env, route } = await setUpConnection(t, connection);
      const { stderr } = await kubectl(['get', '--raw', '/x'], '', { ...env, KUBECONFIG: config });
      assert.equal(route(), connection.expected, stderr);
    });
  }
});
