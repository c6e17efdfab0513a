/**
 * The command that runs in the Pods that seed volumes and that take and verify snapshots. The other steps of those Pods
 * run etcd's own binaries. Every step can safely be rerun from the start, and reports its result in the termination
 * message because the controller has no access to logs.
 */

import { access, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Command } from 'commander';
import { createMemberClient } from '../adapters/etcd/member-client.ts';
import { formerPasswords } from '../core/certificates/in-use-secret.ts';
import { AGENT_PORT } from '../core/snapshots/snapshot-job.ts';
import { CREDENTIALS_MOUNT } from '../core/store/bucket.ts';
import { STORE_MOUNT } from '../core/store/pvc.ts';
import { KEYS_MOUNT } from '../core/store/stores.ts';
import type { EtcdMemberClient } from '../ports/etcd.ts';
import { historyCommand } from './archive/history.ts';
import { archiveCommand } from './archiver/command.ts';
import { decryptFile } from './encryption/decrypt-file.ts';
import { copyData, sync } from './files/copy-data.ts';
import { saveSnapshot } from './files/save-snapshot.ts';
import type { KeysOptions } from './key-restore/command.ts';
import { backupsCommand } from './lineage/read-backups.ts';
import { searchCommand } from './lineage/search.ts';
import { printError, printJson } from './output.ts';
import { checkCommand } from './restore/check-data.ts';
import { awaitCommand, fetchCommand } from './restore/fetch-command.ts';
import { placeData, wasPlaced } from './restore/place-data.ts';
import { compareRestored, fetchToProve, runAndReport } from './restore/prove-snapshot.ts';
import { withRootToken, writeTokenKey } from './restore/root-token.ts';
import { waitForLeader } from './restore/wait-for-leader.ts';
import { sendCommand } from './snapshot/send-snapshot.ts';
import { snapshotCommand } from './snapshot/snapshot-command.ts';

const RESULT = 'saved.json';

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

const program = new Command('agent').description(
  'Seeds the volumes of new members, takes, verifies and decrypts snapshots, archives writes and restores keys. Runs in Pods that the operator creates.',
);

program
  .command('copy')
  .description("copy a survivor's data directory, without writing to the survivor's volume")
  .requiredOption('--from <directory>', "the survivor's etcd data directory")
  .requiredOption('--work <directory>', 'scratch directory on the new volume')
  .option('--reset-root-password', 'write the token key that "save" needs for the same option')
  .action(async ({ from, work, resetRootPassword }: { from: string; work: string; resetRootPassword?: true }) => {
    printJson({ copied: from, ...(await copyData(from, work)) });
    if (resetRootPassword === true) await writeTokenKey(work);
  });

program
  .command('save')
  .description('take and verify a snapshot of the etcd running on the copy')
  .requiredOption('--endpoint <url>', 'client URL of that etcd')
  .requiredOption('--work <directory>', 'scratch directory on the new volume')
  .requiredOption('--cluster-id <hex>', 'ID of the cluster that the data must belong to')
  .option('--reset-root-password', 'set the password from the environment if the data has another one')
  .action(async (options: { endpoint: string; work: string; clusterId: string; resetRootPassword?: true }) => {
    const { endpoint, work, clusterId: wanted, resetRootPassword } = options;
    const { ETCD_USERNAME: username, ETCD_PASSWORD: password } = process.env;
    if (resetRootPassword === true && password !== undefined) {
      const reset = async (root: EtcdMemberClient): Promise<void> => {
        if ((await root.checkPassword('root', password)) === 'rejected')
          await root.userChangePassword('root', password);
      };
      await withRootToken({ work, url: endpoint }, reset, waitForLeader);
    }
    const client = createMemberClient({
      url: endpoint,
      ...(username === undefined || password === undefined ? {} : { auth: { username, password } }),
    });
    try {
      const { revision, version, clusterId } = await waitForLeader(client);
      if (clusterId !== wanted) {
        throw new Error(
          `the data belongs to cluster ${clusterId}, not to the lost cluster ${wanted}, and cannot be used for recovery`,
        );
      }
      const saved = await saveSnapshot(client, join(work, 'snapshot.db'));
      const result = { revision: String(revision), version, ...saved };
      await writeFile(join(work, RESULT), JSON.stringify(result));
      printJson({ saved: join(work, 'snapshot.db'), ...result });
    } finally {
      client.close();
    }
  });

program
  .command('await')
  .description('wait until the archive specified in the environment is closed, for an hour at most')
  .action(awaitCommand);

program
  .command('fetch')
  .description('download the snapshot specified in the environment to the new volume, and verify it')
  .requiredOption('--work <directory>', 'scratch directory on the new volume')
  .option('--volume <directory>', 'mount path of the volume, if the snapshot is stored on one', STORE_MOUNT)
  .option('--keys <directory>', 'mount path of the encryption keys, if the snapshot is encrypted', KEYS_MOUNT)
  .action(async ({ work, ...mounts }: { work: string; volume: string; keys: string }) => {
    // The data has already been fetched and used. Fetching it again would fail needlessly if the store is now
    // unreachable.
    if (await wasPlaced(work)) printJson({ fetched: 'before' });
    else printJson({ fetched: await fetchCommand(work, RESULT, mounts) });
  });

program
  .command('place')
  .description("copy the restored data to the member's in-memory volume, at most once")
  .requiredOption('--work <directory>', "directory on the node's disk where the data was restored")
  .requiredOption('--to <directory>', 'in-memory etcd data directory')
  .action(async ({ work, to }: { work: string; to: string }) => {
    printJson({ placed: await placeData(work, to) });
  });

program
  .command('check')
  .description("compare the data served by etcd with the snapshot's manifest")
  .requiredOption('--endpoint <url>', 'client URL of that etcd')
  .requiredOption('--work <directory>', 'scratch directory on the new volume')
  .option('--reset-root-password', 'set the password from the environment if the data accepts none of the known ones')
  .action(
    async ({ endpoint, work, resetRootPassword }: { endpoint: string; work: string; resetRootPassword?: true }) => {
      const { ETCD_USERNAME: username, ETCD_PASSWORD: password, ETCD_FORMER_PASSWORDS: former } = process.env;
      const client = createMemberClient({ url: endpoint });
      const roots =
        username === undefined || password === undefined
          ? []
          : [password, ...formerPasswords(former)].map((candidate) =>
              createMemberClient({ url: endpoint, auth: { username, password: candidate } }),
            );
      try {
        const newPassword = resetRootPassword === true ? password : undefined;
        printJson({ opened: await checkCommand(work, RESULT, endpoint, { client, roots }, newPassword) });
      } finally {
        for (const connection of [client, ...roots]) connection.close();
      }
    },
  );

program
  .command('report')
  .description('move the restored data into place and report the result')
  .requiredOption('--work <directory>', 'scratch directory on the new volume')
  .requiredOption('--to <directory>', "the new member's etcd data directory")
  .option('--message <file>', 'file for the termination message', '/dev/termination-log')
  .action(async ({ work, to, message }: { work: string; to: string; message: string }) => {
    const result = await readFile(join(work, RESULT), 'utf8');
    const restored = join(work, 'restored');
    // If an earlier Pod completed this step, the member may have started since, so its data must not be replaced.
    if (await exists(to)) await rm(restored, { recursive: true, force: true });
    else await rename(restored, to);
    await sync(to);
    await sync(dirname(to));
    await rm(join(work, 'copy'), { recursive: true, force: true });
    await rm(join(work, 'opened'), { recursive: true, force: true });
    await writeFile(message, result);
    printJson(JSON.parse(result));
  });

program
  .command('snapshot')
  .description('take and store the snapshot specified in the environment')
  .option('--volume <directory>', 'mount path of the volume, if the snapshot is stored on one', STORE_MOUNT)
  .option('--keys <directory>', 'mount path of the encryption keys, if the snapshot is encrypted', KEYS_MOUNT)
  .option('--port <number>', 'HTTP port for progress reports', Number, AGENT_PORT)
  .action(async (options: { volume: string; keys: string; port: number }) => {
    process.exitCode = await snapshotCommand(options);
  });

program
  .command('archive')
  .description('continuously store the writes of the cluster specified in the environment')
  .option('--volume <directory>', 'mount path of the volume, if the archive is stored on one', STORE_MOUNT)
  .option('--keys <directory>', 'mount path of the encryption keys, if the archive is encrypted', KEYS_MOUNT)
  .option('--credentials <directory>', "mount path of the bucket's credentials", CREDENTIALS_MOUNT)
  .option('--port <number>', 'HTTP port for status reports', Number, AGENT_PORT)
  .action(async (options: { volume: string; keys: string; credentials: string; port: number }) => {
    await archiveCommand(options);
    // Connections to members that are gone would keep the process alive, while its successor waits for the volume.
    process.exit(0);
  });

program
  .command('restore-keys')
  .description('preview or restore the keys specified in the environment')
  .requiredOption('--work <directory>', 'scratch directory')
  .option('--volume <directory>', 'mount path of the volume, if the source is stored on one', STORE_MOUNT)
  .option('--keys <directory>', 'mount path of the encryption keys, if the source is encrypted', KEYS_MOUNT)
  .option('--port <number>', 'HTTP port for progress reports', Number, AGENT_PORT)
  .option('--message <file>', 'file for the termination message', '/dev/termination-log')
  .action(async (options: KeysOptions) => {
    // Imported lazily, because every archiver would keep it in memory.
    const { restoreKeysCommand } = await import('./key-restore/command.ts');
    process.exit(await restoreKeysCommand(options));
  });

program
  .command('history')
  .description('list the archived revisions that match the query in the environment')
  .action(async () => printJson(await historyCommand()));

program
  .command('backups')
  .description('list the snapshots and archives of the cluster specified in the environment')
  .action(async () => printJson(await backupsCommand()));

program
  .command('search')
  .description('decide from its backups what the new cluster specified in the environment starts from')
  .requiredOption('--work <directory>', 'scratch directory')
  .option('--message <file>', 'file for the termination message', '/dev/termination-log')
  .action(async ({ work, message }: { work: string; message: string }) =>
    printJson(await searchCommand(work, message)),
  );

program
  .command('drill-client')
  .description('write to the cluster of a drill, and verify that it keeps every acknowledged write')
  .requiredOption('--written <count>', 'the acknowledged writes of earlier clients', Number)
  .action(async ({ written }: { written: number }) => (await import('./drill.ts')).drillClientCommand(written));

program
  .command('drill-store')
  .description('check that an object can be deleted from the store of a drill')
  .option('--all', "delete the drill's backups instead")
  .option('--message <file>', 'file for the termination message', '/dev/termination-log')
  .action(async ({ all, message }: { all?: true; message: string }) =>
    (await import('./drill.ts')).drillStoreCommand(all === true, message),
  );

program
  .command('decrypt')
  .description('decrypt a stored snapshot so that you can restore it with etcdutl, without the operator')
  .requiredOption('--keys <directory>', 'directory with one file per entry of the key Secret')
  .requiredOption('--from <file>', 'the stored object')
  .requiredOption('--to <file>', 'the decrypted snapshot, which is created only after full verification')
  .action(async ({ keys, from, to }: { keys: string; from: string; to: string }) => {
    printJson({ decrypted: to, ...(await decryptFile({ keys, from, to })) });
  });

program
  .command('send')
  .description('write the snapshot specified in the environment to standard output, decrypted')
  .action(sendCommand);

program
  .command('proof-fetch')
  .description('download a snapshot for a restore test, and verify it against its manifest')
  .requiredOption('--work <directory>', 'scratch directory')
  .action(async ({ work }: { work: string }) => {
    process.exitCode = await runAndReport(() => fetchToProve(work));
  });

program
  .command('proof-compare')
  .description('compare the restored data served by etcd with the manifest')
  .requiredOption('--work <directory>', 'the directory that proof-fetch used')
  .requiredOption('--endpoint <url>', 'client URL of that etcd')
  .action(async ({ work, endpoint }: { work: string; endpoint: string }) => {
    process.exitCode = await runAndReport(() => compareRestored(work, endpoint));
  });

try {
  await program.parseAsync();
} catch (error) {
  // Kubernetes uses the last log lines as the termination message.
  printError(error);
  process.exit(1);
}
