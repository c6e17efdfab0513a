import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KubeError } from '../../runtime/ports/kube.ts';
import type { TaskProgress, TaskStage } from '../advice/progress.ts';
import { createFakeApi, runAs } from '../commands/user.fixture.ts';
import { COMMANDS } from '../program.ts';
import type { Command } from './command.ts';
import { TASK_CODES_TEXT, TIMEOUT_OPTION, task } from './task.ts';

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

  it('is not waited for beyond the timeout, also if the API server stays down', async () => {
    const down = Array.from({ length: 100 }, () => new KubeError('Unavailable', 'no connection'));
    for (const [options, polls, minutes] of [
      [{}, [], 60],
      [{ timeout: '20m' }, ['Running', ...down], 20],
    ] as const) {
      let waited = 0;
      const user = {
        now: () => waited * 60_000,
        whileWaiting: async () => {
          waited += 10;
        },
      };
      const { code, output } = await runAs(
        createFakeApi(),
        commandWith(async () => {}, [...polls]),
        { options },
        user,
      );
      assert.deepEqual([code, waited], [1, minutes]);
      assert.match(output, /Stopped waiting/);
    }
  });

  it('is polled five times a second at first, and every two seconds in the end', async () => {
    const { run, ...command } = commandWith(async () => {}, []);
    const pauses: number[] = [];
    const clock = {
      now: () => pauses.reduce((sum, ms) => sum + ms, 0),
      pause: async (ms: number) => void pauses.push(ms),
    };
    const timed: Command = { ...command, run: (ctx, args) => run({ ...ctx, ...clock }, args) };
    await runAs(createFakeApi(), timed, { options: { timeout: '2m' } });
    assert.deepEqual([pauses[0], pauses.at(-1)], [200, 2_000]);
  });

  it('has --timeout in every command', () => {
    const tasks = COMMANDS.filter(({ helpFooter }) => helpFooter?.includes(TASK_CODES_TEXT));
    assert.ok(tasks.length > 0);
    assert.deepEqual(
      tasks.filter(({ options }) => !options?.includes(TIMEOUT_OPTION)).map(({ name }) => name),
      [],
    );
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
