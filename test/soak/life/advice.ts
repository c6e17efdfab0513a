/** Acts as a user whose cluster has stopped for a decision, with nothing but the commands that the plugin prints. */
import assert from 'node:assert/strict';
import type { Reason } from '../../../api/reasons.ts';
import type { ClusterExplanation } from '../../../kubectl/advice/explain.ts';
import type { Life } from './life.ts';
import type { Event } from './table.ts';

const RECOVER = /etcd recover/;
const RESTORE = /etcd restore/;

/** The only decisions that an event may call for, each with the printed command that keeps the newest data. */
const DECISIONS: Partial<Record<Event, Partial<Record<Reason, RegExp>>>> = {
  namespaceRestored: { BackupExists: RESTORE, RevisionTooLow: RECOVER, QuorumLost: RECOVER },
  namespaceCopied: { VolumeCopied: RECOVER, SeedingFailed: RECOVER },
};

/** Returns false for any other reason, which has to clear by itself. */
export const followAdvice = async (life: Life, event: Event | undefined, reason: string): Promise<boolean> => {
  const wanted = event && DECISIONS[event]?.[reason as Reason];
  if (wanted === undefined) return false;
  const output = await life.shell.run(`kubectl etcd explain demo -n ${life.ns.namespace} -o json`);
  const { actions }: ClusterExplanation = JSON.parse(output);
  const { command } = actions.find(({ command }) => wanted.test(command)) ?? assert.fail(`no way on in ${output}`);
  const follow = (line: string): Promise<string> => {
    life.log(`${reason}, so following the advice: ${line}`);
    // Higher exit codes describe the cluster, which need not be healthy yet.
    return life.shell.run(`${line} || [ $? -ne 1 ]`);
  };
  const printed = await follow(command);
  if (wanted === RESTORE) {
    // That command only lists the backups, with the one for the newest data first.
    const [newest] =
      /kubectl etcd restore demo .*--at latest.*/.exec(printed) ?? assert.fail(`no way on in ${printed}`);
    await follow(`${newest} --yes`);
  }
  return true;
};
