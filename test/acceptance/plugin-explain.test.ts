/**
 * Injects each fault that docs/runbooks describes into the local cluster and checks that an alert would detect it. Prints the output
 * of `kubectl etcd explain` for review.
 */

import assert from 'node:assert/strict';
import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { eventually } from '../e2e/eventually.ts';
import { follow } from '../e2e/history.ts';
import { allKinds, inNamespace } from '../e2e/place.ts';
import { hasAlarmed } from './plugin/faults/alarms.ts';
import { briefOfData, ofData } from './plugin/faults/data.ts';
import { ofMembers } from './plugin/faults/members.ts';
import { ofNodes } from './plugin/faults/nodes.ts';
import { briefOfPods, ofPods } from './plugin/faults/pods.ts';
import { briefOfRestores, ofRestores } from './plugin/faults/restores.ts';
import { type Fault, PATIENCE } from './plugin/faults/scene.ts';
import { ofSpace } from './plugin/faults/space.ts';
import { openTerminal } from './plugin/terminal.ts';

const together = { ...ofData, ...ofPods, ...ofSpace, ...ofMembers, ...ofRestores };
const alone = { ...briefOfPods, ...briefOfData, ...briefOfRestores, ...ofNodes };

// In a runbook, every third-level heading names a fault.
test('each fault in the runbooks is injected here', async () => {
  const described: string[] = [];
  for await (const page of glob(join(import.meta.dirname, '../../docs/runbooks/*.md'))) {
    const headings = (await readFile(page, 'utf8')).matchAll(/^### (.*)$/gm);
    described.push(...[...headings].map(([, fault = '']) => fault));
  }
  assert.deepEqual(Object.keys({ ...together, ...alone }).toSorted(), described.toSorted());
});

const play = ([name, fault]: readonly [string, Fault]): void => {
  test(
    name,
    inNamespace('explain', async (place, t) => {
      const terminal = await openTerminal(place, t);
      await using history = await follow(place.kube, allKinds.etcdquorums, place);
      let said = '';
      const explain = async (says: RegExp): Promise<void> => {
        ({ said } = await terminal.run('kubectl etcd explain demo'));
        assert.ok(says.test(said), `it printed:\n${said}`);
      };
      await fault({
        place,
        t,
        terminal,
        explains: (says, patience) =>
          eventually(`the output of explain matches ${says}`, () => explain(says), {
            ...PATIENCE,
            everyMs: 4_000,
            ...patience,
          }),
      });
      console.log(`=== ${name}\n${said}`);
      t.diagnostic(await hasAlarmed(name, history));
    }),
  );
};

describe('persistent faults that affect no other cluster', { concurrency: 6 }, () => {
  Object.entries(together).forEach(play);
});

describe('faults that are short-lived or need the whole Kubernetes cluster', () => {
  Object.entries(alone).forEach(play);
});
