/**
 * The etcdctl commands that `kubectl etcd ctl` allows. It refuses those that change what the operator manages, because
 * the operator would revert the change or lose track of a member. This prevents mistakes and is not a security
 * boundary.
 */

/** `endless` commands run until they are interrupted. */
type CommandPolicy = 'reads' | 'writes' | 'endless' | { readonly instead: (cluster: string) => string };

const instead = (text: string): CommandPolicy => ({ instead: (cluster) => text.replaceAll('NAME', cluster) });

const AUTOMATIC = 'The operator does this automatically';
const USE_SPEC_AUTH = instead(
  'Authentication is configured in the EtcdCluster: set spec.auth.enabled (docs/guides/authentication.md)',
);
const USE_SPEC_VERSION = instead(
  'Set spec.version in the EtcdCluster, and the operator starts or cancels the downgrade (docs/guides/upgrading-etcd.md#roll-back)',
);
const DISARM_ADVICE = `${AUTOMATIC} once enough keys are deleted and their history is compacted (docs/runbooks/database-full.md#writes-are-refused)`;

/** How each command is handled. Only listed commands run, because an unknown one may be dangerous. */
const COMMANDS: Readonly<Record<string, CommandPolicy>> = {
  get: 'reads',
  version: 'reads',
  help: 'reads',
  'alarm list': 'reads',
  'auth status': 'reads',
  'endpoint hashkv': 'reads',
  'endpoint health': 'reads',
  'endpoint status': 'reads',
  'lease list': 'reads',
  'lease timetolive': 'reads',
  'member list': 'reads',
  'role get': 'reads',
  'role list': 'reads',
  'user get': 'reads',
  'user list': 'reads',
  watch: 'endless',

  'check datascale': 'writes',
  'check perf': 'writes',
  compact: 'writes',
  compaction: 'writes',
  del: 'writes',
  'lease grant': 'writes',
  'lease revoke': 'writes',
  put: 'writes',
  'role add': 'writes',
  'role delete': 'writes',
  'role grant-permission': 'writes',
  'role revoke-permission': 'writes',
  txn: 'writes',
  'user add': 'writes',
  'user delete': 'writes',
  'user grant-role': 'writes',
  'user passwd': 'writes',
  'user revoke-role': 'writes',

  'alarm disarm': instead(DISARM_ADVICE),
  'auth disable': USE_SPEC_AUTH,
  'auth enable': USE_SPEC_AUTH,
  defrag: instead(
    `${AUTOMATIC} when a database is full. To defragment earlier, run kubectl etcd defrag (docs/runbooks/database-full.md#defragment)`,
  ),
  'downgrade cancel': USE_SPEC_VERSION,
  'downgrade enable': USE_SPEC_VERSION,
  'downgrade validate': USE_SPEC_VERSION,
  'member add': instead('To add members: kubectl scale etcdcluster NAME --replicas=N'),
  'member promote': instead(`${AUTOMATIC} once the new member has caught up`),
  'member remove': instead(
    'To replace a member: kubectl etcd replace MEMBER. To scale down: kubectl scale etcdcluster NAME --replicas=N',
  ),
  'member update': instead(`${AUTOMATIC} when the address of a member changes`),
  'move-leader': instead(
    `${AUTOMATIC} before it restarts the leader, and when you cordon its node. At other times: kubectl etcd lead MEMBER`,
  ),
  'snapshot restore': instead('Create an EtcdRestore (docs/guides/restore.md)'),
  'snapshot save': instead(
    'Run kubectl etcd snapshot take NAME, then kubectl etcd snapshot download SNAPSHOT. Without quorum, run kubectl etcd snapshot save MEMBER',
  ),
};

/** Flags that would override the plugin's connection settings or expose a password to other processes. */
const CONNECTION_FLAGS =
  /^(-d|--(endpoints|cacert|cert|key|user|password|discovery-srv|discovery-srv-name|insecure-[a-z-]+))(=|$)/;

const ROOT_IS_MANAGED =
  'The root user is managed by the operator. Its password is in the Secret that spec.auth references';

export type EtcdctlCall =
  | { readonly refused: string }
  | {
      readonly args: readonly string[];
      readonly isEndless: boolean;
      /**
       * Whether etcdctl needs stdin. Other commands must not get it, because in a shell loop they would consume the
       * loop's input.
       */
      readonly readsInput: boolean;
      /** Whether the input is a password, which a terminal would echo. */
      readonly readsPassword: boolean;
    };

/** Why this change to users or roles is refused. Undefined if it is allowed. */
const validateUserCommand = (command: string, args: readonly string[]): string | undefined => {
  const [user = ''] = args.filter((arg) => !arg.startsWith('-'));
  if (/^(user (add|delete|passwd|revoke-role)|role (delete|revoke-permission))$/.test(command) && user === 'root') {
    return `${ROOT_IS_MANAGED}.`;
  }
  return command === 'user add' && (user.includes(':') || args.some((arg) => arg.startsWith('--new-user-password')))
    ? 'Other processes can read a password on the command line. Pass it on stdin instead: … user add NAME < FILE'
    : undefined;
};

/** The etcdctl commands that the plugin runs. */
export const ETCDCTL_COMMANDS: readonly string[] = Object.keys(COMMANDS).filter(
  (name) => typeof COMMANDS[name] === 'string',
);

/**
 * etcdctl also accepts abbreviations such as `memb rem`. They are refused because the table matches only full words.
 */
const unsupportedMessage = (command: string): string =>
  command === ''
    ? 'Specify an etcdctl command after --, for example: kubectl etcd ctl NAME -- get / --prefix --keys-only.'
    : `etcdctl ${command} is not supported. Start with the full name of a command and put flags after it. Supported commands: ${ETCDCTL_COMMANDS.join(', ')}.`;

const validateCommand = (
  command: string,
  args: readonly string[],
  mayWrite: boolean,
  cluster: string,
): string | undefined => {
  const policy = Object.hasOwn(COMMANDS, command) ? COMMANDS[command] : undefined;
  if (policy === undefined) return unsupportedMessage(command);
  if (typeof policy === 'object')
    return `etcdctl ${command} would interfere with the operator. ${policy.instead(cluster)}.`;
  const connection = args.find((arg) => CONNECTION_FLAGS.test(arg))?.split('=')[0];
  if (connection !== undefined) return `Omit ${connection}: this command connects and authenticates automatically.`;
  if (args.includes('--write')) return 'Put --write before --, because it is not an etcdctl flag.';
  if (policy === 'writes' && !mayWrite) return writeRequiredMessage(command, cluster);
  return validateUserCommand(command, args);
};

const writeRequiredMessage = (command: string, cluster: string): string =>
  `etcdctl ${command} modifies the cluster. To allow that, add --write: kubectl etcd ctl ${cluster} --write -- …`;

/**
 * Validates the etcdctl arguments in `words`. `removable` is the ID of an unknown member that the operator leaves for
 * the user to remove.
 */
export const parseEtcdctlCall = (
  words: readonly string[],
  mayWrite: boolean,
  cluster: string,
  removable?: string,
): EtcdctlCall => {
  const [first = '', second = ''] = words;
  const isGroup = Object.keys(COMMANDS).some((name) => name.startsWith(`${first} `));
  const command = isGroup ? `${first} ${second}` : first;
  const start = isGroup ? 2 : 1;
  const end = words.indexOf('--');
  const rest = words.slice(start, end < 0 ? undefined : end);
  const removesUnknownMember = command === 'member remove' && words.length === 3 && words[2] === removable;
  if (removesUnknownMember && !mayWrite) return { refused: writeRequiredMessage(command, cluster) };
  const refused = removesUnknownMember ? undefined : validateCommand(command.trim(), rest, mayWrite, cluster);
  if (refused !== undefined) return { refused };
  const needsPassword = /^user (add|passwd)$/.test(command) && !rest.includes('--no-password');
  return {
    // etcdctl prompts for the password on a terminal by default, but its Pod has none.
    args: needsPassword ? [...words.slice(0, start), '--interactive=false', ...words.slice(start)] : words,
    isEndless: COMMANDS[command] === 'endless',
    readsInput: needsPassword || ['put', 'txn', 'watch'].includes(command),
    readsPassword: needsPassword,
  };
};
