/** The command line of the runtime. */
import { Command, InvalidArgumentError } from 'commander';
import { DEFAULT_INSTALLATION } from '../../core/store/installation.ts';

export type Flags = {
  readonly namespace?: string;
  readonly clusters: string;
  readonly leaseNamespace?: string;
  readonly leaseName: string;
  readonly healthAddress: string;
  readonly metricsAddress: string;
  readonly workers: number;
  readonly nodePatience: number;
  readonly memoryNodePatience: number;
  readonly agentImage?: string;
  readonly etcdRepository: string;
  readonly nodeIdentity: boolean;
  readonly logLevel: string;
};

const positive = (text: string): number => {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1) throw new InvalidArgumentError('give a whole number above zero');
  return value;
};

/** Ends the process if a flag is wrong, or after it has printed the help. */
export const readFlags = (): Flags =>
  new Command('etcd-operator-runtime')
    .description('Keeps etcd clusters: membership, Pods, volumes, identity.')
    .option('--namespace <name>', 'watch only this namespace; absent: all')
    .option(
      '--clusters <glob>',
      'act on clusters whose namespace/name matches, such as staging-*/*; absent: all',
      '*/*',
    )
    .option('--lease-namespace <name>', 'namespace of the leader lease; absent: the namespace of the Pod')
    .option('--lease-name <name>', 'name of the leader lease', 'etcd-operator-runtime')
    .option(
      '--agent-image <image>',
      'image of the Pods that fill volumes or handle snapshots; absent: the image of this Pod',
    )
    .option(
      '--etcd-repository <repository>',
      "etcd's image in Pods that restore or prove a snapshot with a ServiceAccount; claims cannot change it",
      DEFAULT_INSTALLATION.etcdRepository,
    )
    .option(
      '--node-identity',
      'let Pods that have no credentials for a bucket use the cloud identity of their node; every tenant can then read what the nodes can read',
      DEFAULT_INSTALLATION.nodeIdentity,
    )
    .option('--health-address <address>', 'where /livez and /readyz are served', ':8081')
    .option('--metrics-address <address>', 'where /metrics is served', ':8080')
    .option(
      '--workers <number>',
      'how many clusters are worked on at the same time; those of one namespace get at most half of the workers',
      positive,
      16,
    )
    .option('--node-patience <seconds>', 'replace a member whose node has not been ready for so long', positive, 600)
    .option(
      '--memory-node-patience <seconds>',
      'the same for a member that keeps its data in memory, and for a volume that is being filled',
      positive,
      60,
    )
    .option('--log-level <level>', 'debug, info, warn or error', 'info')
    .parse()
    .opts<Flags>();
