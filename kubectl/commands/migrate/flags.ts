/** The flags of `kubectl etcd migrate`, which include those of cozystack/etcd-operator's etcd-migrate. */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Command, CommandArgs } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { durationFlag } from '../../cli/duration.ts';
import { SOURCES } from '../../migration/core/migration.ts';
import type { Json } from '../../migration/core/objects.ts';
import type { Request } from '../../migration/request.ts';
import { isRecord, isString } from '../../util/fields.ts';

export const OPTIONS: NonNullable<Command['options']> = Object.entries({
  '-A, --all-namespaces': 'Find clusters in all namespaces',
  '--drop-in':
    "Use the defaults of cozystack/etcd-operator's etcd-migrate: clusters of etcd.aenix.io in all namespaces, which keep their names",
  '--source <source>': `Only clusters from this source: ${SOURCES.join(', ')}`,
  '--apply': 'Carry out the plan instead of printing it',
  '-y, --yes': 'Skip the confirmation prompt',
  '--undo': 'Return to the old cluster, as long as none of its members has been removed',
  '--mode <mode>': 'in-place or join (defaults to in-place where possible)',
  '--name <name>': 'Name of the new EtcdCluster (defaults to the old name with the suffix -new)',
  '--version <version>': "etcd version (defaults to the one in the image's tag)",
  '--spec <json>': 'JSON merge patch for the spec of the new EtcdCluster',
  '--server-secret <name>': "Secret with the new members' server certificate",
  '--peer-secret <name>': "Secret with the new members' peer certificate",
  '--client-secret <name>': "Secret with the operator's client certificate",
  '--auth-secret <name>': 'Secret with the current root password in the key password',
  '--root-without-password': 'Authentication is on, and root logs in only with a certificate',
  '--skip-backup': 'Migrate without taking a snapshot first',
  '--backup-s3-endpoint <url>': 'S3 endpoint for snapshots',
  '--backup-s3-bucket <name>': 'S3 bucket',
  '--backup-s3-key <prefix>': 'Key prefix in the bucket',
  '--backup-s3-region <region>': 'S3 region',
  '--backup-s3-force-path-style': 'Use path-style S3 URLs, which is the default',
  '--backup-s3-credentials-secret <name>': "Secret with S3 credentials, in each cluster's namespace",
  '--backup-pvc-claim <name>': "PersistentVolumeClaim for snapshots, in each cluster's namespace",
  '--backup-pvc-subpath <path>': 'Directory on that volume',
  '--backup-schedule <cron>': 'Schedule of later snapshots to the same destination (defaults to daily)',
  '--backup-timeout <time>': 'Time to wait for the snapshot of a StatefulSet (defaults to 30m)',
  '--check-timeout <time>': 'Time for which a check may fail before the cluster is refused (defaults to 15s)',
  '--timeout <time>': 'Time to wait for each cluster (defaults to 1h)',
  '--legacy-controller <namespace/name>': 'The old operator, which is then only looked for in this namespace',
  '--skip-controller-check': "Ignore old operators outside the cluster's namespace",
  '--new-controller <namespace/name>':
    'This operator, for NetworkPolicies (defaults to the namespace etcd-operator-system)',
  '--agent-image <image>':
    'Implies --drop-in without a name or --source. The image is not used, because the operator takes the snapshot',
}).map(([flags, description]) => ({ flags, description }));

type Options = CommandArgs['options'];

const text = (value: unknown): string | undefined => (isString(value) ? value : undefined);

const expect = (isValid: boolean, message: string): void => {
  if (!isValid) throw new CommandError(message);
};

const parseBackup = (options: Options): Json | undefined => {
  const secret = text(options.backupS3CredentialsSecret);
  const s3 = omitUndefined({
    endpoint: options.backupS3Endpoint,
    bucket: options.backupS3Bucket,
    key: options.backupS3Key,
    region: options.backupS3Region,
    forcePathStyle: options.backupS3ForcePathStyle,
    credentialsSecretRef: secret && { name: secret },
  });
  const pvc = omitUndefined({ claimName: options.backupPvcClaim, subPath: options.backupPvcSubpath });
  const [hasS3, hasPvc] = [Object.keys(s3).length > 0, Object.keys(pvc).length > 0];
  expect(
    [hasS3, hasPvc, options.skipBackup].filter(Boolean).length <= 1,
    'Use only one of --backup-s3-*, --backup-pvc-* and --skip-backup.',
  );
  expect(
    !hasS3 || Boolean(s3.endpoint && s3.bucket),
    'An S3 destination needs --backup-s3-endpoint and --backup-s3-bucket.',
  );
  expect(!hasPvc || Boolean(pvc.claimName), '--backup-pvc-subpath needs --backup-pvc-claim.');
  expect(
    hasS3 || hasPvc || options.backupSchedule === undefined,
    '--backup-schedule needs --backup-s3-* or --backup-pvc-claim.',
  );
  return hasS3 || hasPvc
    ? { schedule: options.backupSchedule ?? '0 2 * * *', destination: hasS3 ? { s3 } : { pvc } }
    : undefined;
};

const parseSpec = (given: string = '{}'): Json => {
  try {
    const patch: unknown = JSON.parse(given);
    if (isRecord(patch) && !('spec' in patch || 'takeover' in patch)) return patch;
  } catch {
    // The example below helps more than the parser's message.
  }
  throw new CommandError(
    `--spec must be a JSON object with fields of the spec other than takeover, such as '{"storage":{"size":"8Gi"}}'.`,
  );
};

const namespaceOf = (flag: string, given: unknown): string | undefined => {
  const namespace = /^([a-z\d-]+)\/[a-z\d.-]+$/.exec(text(given) ?? '')?.[1];
  expect(given === undefined || namespace !== undefined, `${flag} must name a Deployment as NAMESPACE/NAME.`);
  return namespace;
};

export const parseRequest = ({ name, options }: CommandArgs): Request => {
  const mode = text(options.mode)?.toLowerCase().replace('-', '');
  const source = SOURCES.find((known) => known === options.source);
  const version = text(options.version)?.replace(/^v/, '');
  expect(mode === undefined || mode === 'inplace' || mode === 'join', '--mode must be in-place or join.');
  expect(source === options.source, `--source must be one of ${SOURCES.join(', ')}.`);
  expect(version === undefined || /^\d+\.\d+\.\d+$/.test(version), '--version must be an etcd version such as 3.5.21.');
  expect(options.name === undefined || name !== undefined, '--name applies to one cluster. Name the old cluster too.');
  expect(
    !(options.authSecret && options.rootWithoutPassword),
    'Use only one of --auth-secret and --root-without-password.',
  );
  // Only a script that was written for cozystack/etcd-operator's command has a reason to pass --agent-image.
  const isDropIn = options.dropIn === true || (options.agentImage !== undefined && (name ?? source) === undefined);
  return {
    name,
    source: source ?? (isDropIn ? 'aenix' : undefined),
    isConfirmed: options.yes === true,
    applies: options.apply === true,
    undoes: options.undo === true,
    settings: {
      mode: mode === undefined ? undefined : mode === 'join' ? 'Join' : 'InPlace',
      name: text(options.name),
      version,
      serverSecret: text(options.serverSecret),
      peerSecret: text(options.peerSecret),
      clientSecret: text(options.clientSecret),
      authSecret: text(options.authSecret),
      rootWithoutPassword: options.rootWithoutPassword === true,
      backup: parseBackup(options),
      skipBackup: options.skipBackup === true,
      specPatch: parseSpec(text(options.spec)),
      oldOperatorNamespace: namespaceOf('--legacy-controller', options.legacyController),
      skipControllerCheck: options.skipControllerCheck === true,
      operatorNamespace: namespaceOf('--new-controller', options.newController) ?? 'etcd-operator-system',
      allNamespaces: options.allNamespaces === true,
      isDropIn,
      isNamed: name !== undefined,
    },
    timeouts: {
      answer: 120_000,
      check: durationFlag('--check-timeout', options.checkTimeout, '15s'),
      snapshot: durationFlag('--backup-timeout', options.backupTimeout, '30m'),
      total: durationFlag('--timeout', options.timeout, '1h'),
    },
  };
};
