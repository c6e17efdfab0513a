/** Runs `agent restore-keys` as a process against an archive lab, with the same input as in its Pod. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { ArchiveTarget } from '../../../api/backup/archive.ts';
import type { KeySelection } from '../../../api/backup/keys.ts';
import { ETCD_DEFAULT_QUOTA } from '../../../api/default-quota.ts';
import { KEYS_REQUEST_ENV, type KeysRequest, parseKeysReport } from '../../../runtime/core/key-restore/job.ts';
import { AGENT_COMMAND } from '../../../runtime/core/restore/seeding.ts';
import type { ArchiveLab } from './archive-lab.ts';
import { storeEnv } from './snapshot-agent.ts';

export const keysAgentCommand = (
  lab: ArchiveLab,
  archive: ArchiveTarget,
  keys: KeySelection,
  more: Partial<KeysRequest> = {},
  agent = join(import.meta.dirname, '../../../runtime/agent/main.ts'),
) => {
  const { clusterID } = lab.cluster;
  const request: KeysRequest = {
    source: { ...lab.location, archive: { clusterID, ...archive } },
    history: lab.location,
    endpoints: lab.members.map(({ url }) => url),
    ...{ keys, clusterID, quotaBytes: ETCD_DEFAULT_QUOTA, maxTxnOps: 128 },
    ...more,
  };
  const paths = ['work', 'keys', 'message'].flatMap((name) => [`--${name}`, lab.bench.path(name)]);
  return {
    args: [...AGENT_COMMAND.slice(1, -1), agent, 'restore-keys', '--port', '0', ...paths],
    env: { [KEYS_REQUEST_ENV]: JSON.stringify(request), ...storeEnv(lab.bucket) },
  };
};

export const startKeysAgent = (...options: Parameters<typeof keysAgentCommand>) => {
  const { args, env } = keysAgentCommand(...options);
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = Promise.all([text(child.stdout), once(child, 'close')]);
  return {
    kill: () => child.kill('SIGKILL'),
    /** The report is undefined if the agent was killed. */
    ended: ended.then(([output, [code]]) => ({
      code,
      report: code === null ? undefined : parseKeysReport({ exitCode: code, message: output }),
    })),
  };
};
