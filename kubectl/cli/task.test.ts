import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KubeError } from '../../runtime/ports/kube.ts';
import type { Stage, Staged } from '../advice/progress.ts';
import { openPlace, runAs } from '../commands/user.fixture.ts';
import type { Command } from './command.ts';
import { task } from './task.ts';

const commandWith = (begin: () => Promise<void>, looks: (Stage | Error)[]): Command => ({
  name: 'x',
  summary: '',
  run: task<Staged>({
    prepare: async () => ({
      report: { stage: 'Ready', says: 'begins' },
      begin,
      look: async () => {
        const next = looks.shift() ?? 'Running';
        if (next instanceof Error) throw next;
        return { stage: next, says: next };
      },
    }),
  }),
});

describe('a request to the operator', () => {
  it('names the missing permission', async () => {
    const answer =
      'create etcdsnapshots a: Forbidden (403): etcdsnapshots.x is forbidden: User "me" cannot create resource "etcdsnapshots" in API group "x" in the namespace "a"';
    const command = commandWith(() => Promise.reject(new KubeError('Forbidden', answer)), []);
    await assert.rejects(runAs(openPlace(), command, {}), {
      message: 'Nothing was changed. You lack permission to create etcdsnapshots in namespace a.',
    });
  });

  it('is polled across an API server restart, and each state is printed once', async () => {
    const away = new KubeError('Unavailable', 'no connection');
    const command = commandWith(async () => {}, ['Running', away, 'Running', 'Done']);
    const { code, said } = await runAs(openPlace(), command, {}, { meanwhile: async () => {} });
    assert.equal(code, 0);
    assert.deepEqual(
      said.split('\n').filter((line) => line !== ''),
      ['begins', 'Running', 'no connection; trying again', 'Done'],
    );
  });
});
