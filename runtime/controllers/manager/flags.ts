/** The controller's command-line flags. */

import { Command, InvalidArgumentError, Option } from 'commander';
import { proxyUrlProblem } from '../../../api/backup/proxy-url.ts';
import { MAX_SHARDS } from '../../../api/shards.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { DEFAULT_INSTALLATION } from '../../core/store/installation.ts';
import { DEFAULT_NO_PROXY, type StoreProxy } from '../../core/store/proxy.ts';

export type Flags = {
  readonly namespace?: string;
  readonly clusters: string;
  readonly leaseNamespace?: string;
  readonly leaseName: string;
  readonly shards: number;
  readonly healthAddress: string;
  readonly metricsAddress: string;
  readonly workers: number;
  readonly maxRollouts?: number;
  readonly nodePatience: number;
  readonly memoryNodePatience: number;
  readonly testSoakMs?: number;
  readonly hashCheckInterval: number;
  readonly hashScanInterval: number;
  readonly agentImage?: string;
  readonly etcdRepository: string;
  readonly nodeIdentity: boolean;
  readonly platformUserIds: boolean;
  readonly storeProxy?: string;
  readonly storeNoProxy: string;
  readonly storeProxySecret?: string;
  readonly logLevel: string;
};

export const storeProxyOf = ({ storeProxy: url, storeNoProxy, storeProxySecret }: Flags): StoreProxy | undefined =>
  url === undefined ? undefined : { url, noProxy: storeNoProxy, ...omitUndefined({ secretName: storeProxySecret }) };

/** Not an argument parser, because Commander quotes a rejected argument, and this one may contain a password. */
const checkStoreProxy = (command: Command): void => {
  const { storeProxy, storeProxySecret } = command.opts<Flags>();
  if (storeProxy === undefined) {
    if (storeProxySecret !== undefined) command.error('error: --store-proxy-secret requires --store-proxy');
    return;
  }
  const problem = proxyUrlProblem(storeProxy);
  if (problem !== undefined) command.error(`error: --store-proxy ${problem}. For a login, use --store-proxy-secret`);
};

const parsePositiveInteger = (text: string): number => {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1) throw new InvalidArgumentError('must be a positive integer');
  return value;
};

const parseShards = (text: string): number => {
  const value = parsePositiveInteger(text);
  if (value > MAX_SHARDS) throw new InvalidArgumentError(`must be at most ${MAX_SHARDS}`);
  return value;
};

const parseSecondsOrOff = (text: string): number => {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('must be a whole number of seconds, or 0 to turn it off');
  return Number(text);
};

/** Exits the process on an invalid flag or after printing the help. */
export const readFlags = (argv: readonly string[] = process.argv): Flags =>
  new Command('etcd-operator-runtime')
    .description('Controller that manages the membership, Pods, volumes and identity of etcd clusters.')
    .option('--namespace <name>', 'namespace to watch (defaults to all namespaces)')
    .option(
      '--clusters <glob>',
      'reconcile only clusters whose namespace/name matches this glob, such as staging-*/*',
      '*/*',
    )
    .option('--lease-namespace <name>', "namespace of the leader election Lease (defaults to the Pod's namespace)")
    .option('--lease-name <name>', 'name of the leader election Lease', 'etcd-operator-runtime')
    .option(
      '--shards <number>',
      'number of replicas that divide the namespaces between them; run more replicas than that',
      parseShards,
      1,
    )
    .option('--agent-image <image>', "image for seed and snapshot Pods (defaults to this Pod's image)")
    .option(
      '--etcd-repository <repository>',
      'etcd image repository for Pods that restore or test a snapshot with a ServiceAccount; EtcdClusters cannot override it',
      DEFAULT_INSTALLATION.etcdRepository,
    )
    .option(
      '--node-identity',
      "let Pods without bucket credentials use their node's cloud identity; every tenant can then read whatever the nodes can",
      DEFAULT_INSTALLATION.nodeIdentity,
    )
    .option(
      '--platform-user-ids',
      'create Pods without user and group IDs, for platforms that assign them, such as OpenShift',
      false,
    )
    .option('--store-proxy <url>', 'HTTP proxy through which Pods reach buckets, such as http://proxy.example.org:3128')
    .option('--store-no-proxy <hosts>', 'comma-separated domains and CIDRs that bypass --store-proxy', DEFAULT_NO_PROXY)
    .option(
      '--store-proxy-secret <name>',
      "Secret in each cluster's namespace with the username and password for --store-proxy",
    )
    .option('--health-address <address>', 'listen address for /livez and /readyz', ':8081')
    .option('--metrics-address <address>', 'listen address for /metrics', ':8080')
    .option(
      '--workers <number>',
      'maximum number of clusters reconciled concurrently; one namespace gets at most half of the workers',
      parsePositiveInteger,
      16,
    )
    .option(
      '--max-rollouts <number>',
      'maximum number of clusters in a rolling restart, including those that failed in one (defaults to no limit)',
      parsePositiveInteger,
    )
    .option(
      '--node-patience <seconds>',
      'how long a node may be not ready before its member is replaced',
      parsePositiveInteger,
      600,
    )
    .option(
      '--memory-node-patience <seconds>',
      'like --node-patience, for in-memory members and for volumes that are being seeded',
      parsePositiveInteger,
      60,
    )
    .option(
      '--hash-check-interval <seconds>',
      "how often to compare the members' data hashes; 0 turns it off",
      parseSecondsOrOff,
      300,
    )
    .option(
      '--hash-scan-interval <seconds>',
      'how often members may scan their database for that comparison; 0 turns it off',
      parseSecondsOrOff,
      86_400,
    )
    .addOption(
      new Option('--test-soak-ms <ms>').env('ETCD_OPERATOR_TEST_SOAK_MS').argParser(parsePositiveInteger).hideHelp(),
    )
    .option('--log-level <level>', 'log level: debug, info, warn or error', 'info')
    .action((_, command: Command) => checkStoreProxy(command))
    .parse(argv)
    .opts<Flags>();
