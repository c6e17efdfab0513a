import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KubeError } from '../../runtime/ports/kube.ts';
import type { TaskProgress, TaskStage } from '../advice/progress.ts';
import { createFakeApi, runAs } from '../commands/user.fixture.ts';
import type { Command } from './command.ts';
import { task } from './task.ts';

const commandWith = (begin: () => Promise<void>, polls: (TaskStage | Error)[]): Command => ({
  name: 'x',
  summary: '',
  run: task<TaskProgress>({
    prepare: async () => ({
      report: { stage: 'Ready', says: 'begins' },
      submit: begin,
      poll: async () => {
        const next = polls.shift() ?? 'Running';
        if (next instanceof Error) throw next;
        return { stage: next, says: next };
      },
    }),
  }),
});

describe('a request to the operator', () => {
  it('names the missing permission', async () => {
    const message =
      'create etcdsnapshots a: Forbidden (403): etcdsnapshots.x is forbidden: User "me" cannot create resource "etcdsnapshots" in API group "x" in the namespace "a"';
    const command = commandWith(() => Promise.reject(new KubeError('Forbidden', message)), []);
    await assert.rejects(runAs(createFakeApi(), command, {}), {
      message: 'Nothing was changed. You lack permission to create etcdsnapshots in namespace a.',
    });
  });

  it('is polled across an API server restart, and each state is printed once', async () => {
    const unavailable = new KubeError('Unavailable', 'no connection');
    const command = commandWith(async () => {}, ['Running', unavailable, 'Running', 'Done']);
    const { code, output: printed } = await runAs(createFakeApi(), command, {}, { whileWaiting: async () => {} });
    assert.equal(code, 0);
    assert.deepEqual(
      printed.split('\n').filter((line) => line !== ''),
      ['begins', 'Running', 'no connection; trying again', 'Done'],
    );
  });
});
