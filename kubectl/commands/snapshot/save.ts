/** `kubectl etcd snapshot save`: saves one member's data to a local file, also without quorum. See docs/design/plugin.md. */
import { randomBytes } from 'node:crypto';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { CLIENT_TLS_VOLUME, inUseSecretName, PORTS, peerHost, TLS_FILES, withNameSuffix } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { RUNTIME, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { type Command, type CommandArgs, type CommandContext, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, tryRead } from '../../cli/read.ts';
import { SaveError } from '../../cli/save.ts';
import { buildStorePod } from '../../cli/store-pod.ts';
import { runInTemporaryPod } from '../../cli/temporary-pod.ts';
import { isRunning } from '../../cluster/etcdctl-pod.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { deployments } from '../check/read-installation.ts';
import { readMember } from '../replace/command.ts';
import { type Saved, savedText, saveVerified } from './download.ts';
import { type ClientTls, callSnapshot } from './snapshot-call.ts';
import { READER, readerCommand, readerPod } from './volume-reader.ts';

export type MemberSave = Saved & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'MemberSave';
  readonly name: string;
  readonly from: 'etcd' | 'volume';
};

type Target = { readonly member: EtcdMember; readonly observed: ObservedCluster; readonly path: string };

const readTls = async (ctx: CommandContext, observed: ObservedCluster, pod: string): Promise<ClientTls> => {
  const { name: cluster, namespace } = observed;
  const reader = createReader(await ctx.connect(), ctx);
  const readEntry = async (purpose: 'server' | 'operator-client', key: string): Promise<string> => {
    const ref = { resource: resources.secrets, namespace, name: inUseSecretName(cluster, purpose) };
    const entry = (await reader.kube.get(ref, reader))?.data?.[key];
    if (entry === undefined) throw new CommandError(`Secret ${ref.name} has no ${key}`);
    return Buffer.from(entry, 'base64').toString();
  };
  const server = { servername: peerHost(cluster, namespace, pod), ca: await readEntry('server', TLS_FILES.ca) };
  if (ifKnown(observed.quorum)?.spec.tls?.client?.operatorClientSecretName === undefined) return server;
  const [cert, key] = [
    await readEntry('operator-client', TLS_FILES.cert),
    await readEntry('operator-client', TLS_FILES.key),
  ];
  return { ...server, cert, key };
};

/** Forwards a local port to the Pod while `use` runs. */
const withPortForward = async <T>(ctx: CommandContext, pod: string, use: (port: number) => Promise<T>): Promise<T> => {
  const { stream } = await ctx.connect();
  let printed = '';
  for await (const chunk of stream(['port-forward', '--address=127.0.0.1', `pod/${pod}`, `:${PORTS.client}`])) {
    printed += Buffer.from(chunk).toString();
    const [, port] = /127\.0\.0\.1:(\d+) /.exec(printed) ?? [];
    // Leaving the loop stops kubectl.
    if (port !== undefined) return await use(Number(port));
  }
  throw new CommandError('kubectl port-forward has exited');
};

/** Sends no password, because a login needs quorum. The operator's certificate is enough if its name is root. */
const saveFromEtcd = async (ctx: CommandContext, { member, observed, path }: Target): Promise<Saved> => {
  const { podName = '' } = member.status ?? {};
  const pod = ifKnown(observed.pods)?.find(({ metadata }) => metadata?.name === podName);
  if (pod === undefined || !isRunning(pod)) throw new CommandError('it is not running');
  const survivor = ifKnown(observed.quorum)?.status?.survivors?.find((entry) => entry.member === member.metadata.name);
  if (survivor?.readable === false)
    throw new CommandError('it has restarted, and serves nothing until it has a leader');
  const usesTls = pod.spec?.volumes?.some(({ name }) => name === CLIENT_TLS_VOLUME) === true;
  const tls = usesTls ? await readTls(ctx, observed, podName) : undefined;
  return await withPortForward(ctx, podName, (port) => saveVerified(ctx, callSnapshot(port, tls, ctx.signal), path));
};

/** Few users may read the operator's Deployment, but backups record its image too. */
const findOperatorImage = async (ctx: CommandContext, { snapshots }: ObservedCluster): Promise<string | undefined> => {
  const reader = createReader(await ctx.connect(), ctx);
  const ref = { resource: deployments, namespace: SYSTEM_NAMESPACE, name: RUNTIME };
  const deployment = ifKnown(await tryRead('the operator', 'get deployments', reader.kube.get(ref, reader)));
  return (
    deployment?.spec?.template.spec?.containers[0]?.image ??
    ifKnown(snapshots)?.findLast(({ status }) => status?.agentImage !== undefined)?.status?.agentImage
  );
};

const saveFromVolume = async (ctx: CommandContext, target: Target, options: CommandArgs['options']): Promise<Saved> => {
  const { member, observed, path } = target;
  const volume = member.status?.pvcName;
  if (volume === undefined) throw new CommandError('the member has none');
  const [node] = (await import('../../lazy.ts')).SEND_EXEC.command;
  const name = withNameSuffix(volume, `-save-${randomBytes(3).toString('hex')}`);
  const agentImage = await findOperatorImage(ctx, observed);
  const pod = await buildStorePod(ctx, options, {
    cluster: observed.name,
    destination: { pvc: { claimName: volume } },
    recorded: () => ({ agentImage }),
    build: ({ image, nodeName }, source) => readerPod({ name, member, volume, image, node, nodeName }, source),
  });
  const { exec } = await ctx.connect();
  return await runInTemporaryPod(ctx, pod, 'Reading it needs a temporary Pod.', (own) =>
    saveVerified(ctx, exec(own, READER, readerCommand(node, volume)), path),
  );
};

const saveMember = async (ctx: CommandContext, { name = '', rest, options }: CommandArgs): Promise<MemberSave> => {
  const target = { ...(await readMember(ctx, name)), path: rest[0] ?? `${name}.db` };
  const failures: string[] = [];
  for (const [from, save] of [
    ['etcd', saveFromEtcd],
    ['volume', saveFromVolume],
  ] as const) {
    try {
      return { apiVersion: OUTPUT_VERSION, kind: 'MemberSave', name, from, ...(await save(ctx, target, options)) };
    } catch (error) {
      if (error instanceof SaveError || ctx.signal.aborted) throw error;
      failures.push(`From ${from === 'etcd' ? 'etcd' : 'its volume'}: ${(error as Error).message.replace(/\.$/, '')}.`);
    }
  }
  throw new CommandError(`Cannot read the data of ${name}, so no file was written. ${failures.join(' ')}`);
};

export const snapshotSave: Command = {
  name: 'snapshot save',
  summary: "Save one member's data to a local file, even without quorum",
  argument: { name: '<member>', description: 'Name of the EtcdMember', names: 'members' },
  second: { name: '[file]', description: "File to create (defaults to the member's name with .db)", names: 'new' },
  options: [{ flags: '--image <image>', description: "Operator image for the Pod that reads the member's volume" }],
  helpFooter: `
Asks etcd through a port-forward. If etcd requires a password or does not answer,
a temporary Pod reads the member's volume instead. The member is not affected.
Exits with 0 once the file is written and verified, and with 1 otherwise.`,
  run: reporting<MemberSave>({
    report: saveMember,
    text: (page, saved) => savedText(page, `the data of ${saved.name}`, saved),
    exitCode: () => 0,
  }),
};
