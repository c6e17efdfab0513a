/**
 * Lists the commands of etcdctl that `kubectl etcd ctl` runs. It refuses those that change what the operator manages. The
 * operator would undo such a change, or no longer know a member. This prevents mistakes, but does not stop a person who wants to
 * do harm.
 */

/** `endless` commands run until a person stops them. */
type Use = 'reads' | 'writes' | 'endless' | { readonly instead: (cluster: string) => string };

const instead = (text: string): Use => ({ instead: (cluster) => text.replaceAll('NAME', cluster) });

const BY_ITSELF = 'The operator does this by itself';
const PASSWORDS = instead('The claim decides about passwords: set spec.auth.enabled (docs/guides/rotation.md)');
const VERSION = instead(
  'Set spec.version of the claim: the operator then begins or cancels the downgrade (docs/guides/scaling-and-updates.md)',
);
const FULL = `${BY_ITSELF} once enough keys are deleted and their history is compacted (docs/runbooks/database-full.md#writes-are-refused)`;

/** What to do with a command, by its first words. Only listed commands run, because an unknown one may be dangerous. */
const COMMANDS: Readonly<Record<string, Use>> = {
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

  'alarm disarm': instead(FULL),
  'auth disable': PASSWORDS,
  'auth enable': PASSWORDS,
  defrag: instead(
    `${BY_ITSELF} when a database is full. Before that, run kubectl etcd defrag (docs/runbooks/database-full.md)`,
  ),
  'downgrade cancel': VERSION,
  'downgrade enable': VERSION,
  'downgrade validate': VERSION,
  'member add': instead('Ask for more members: kubectl scale etcdcluster NAME --replicas=N'),
  'member promote': instead(`${BY_ITSELF} when the new member has all data`),
  'member remove': instead(
    'To replace a member: kubectl etcd replace MEMBER. To have fewer: kubectl scale etcdcluster NAME --replicas=N',
  ),
  'member update': instead(`${BY_ITSELF} when the address of a member changes`),
  'move-leader': instead(
    `${BY_ITSELF} before it restarts the leader, and when you cordon its node. At other times: kubectl etcd lead MEMBER`,
  ),
  'snapshot restore': instead('Make an EtcdRestore (docs/guides/restore.md)'),
  'snapshot save': instead(
    'Run kubectl etcd snapshot take NAME, then kubectl etcd snapshot download SNAPSHOT. Without a quorum: docs/runbooks/quorum-loss.md',
  ),
};

/** Flags that would replace the connection of this program. Other processes could also read a password in them. */
const CONNECTION =
  /^(-d|--(endpoints|cacert|cert|key|user|password|discovery-srv|discovery-srv-name|insecure-[a-z-]+))(=|$)/;

const ROOT = 'The user root belongs to the operator. Its password is in the Secret that spec.auth of the claim names';

export type Call =
  | { readonly refused: string }
  | {
      readonly args: readonly string[];
      readonly isEndless: boolean;
      /**
       * Whether etcdctl reads its standard input. Other commands must not read it: in a shell loop, they would take the input of
       * the loop.
       */
      readonly readsInput: boolean;
      /** Whether the input is a password, which a terminal would show while the person types. */
      readonly readsPassword: boolean;
    };

/** Why this change of users is refused. Undefined if it is allowed. */
const userProblem = (command: string, args: readonly string[]): string | undefined => {
  const [user = ''] = args.filter((arg) => !arg.startsWith('-'));
  if (/^(user (add|delete|passwd|revoke-role)|role (delete|revoke-permission))$/.test(command) && user === 'root') {
    return `${ROOT}.`;
  }
  return command === 'user add' && (user.includes(':') || args.some((arg) => arg.startsWith('--new-user-password')))
    ? 'Other processes can read a password in a command. Leave it out, and give it on standard input: … user add NAME < FILE'
    : undefined;
};

/** The commands of etcdctl that this program runs. */
export const ETCDCTL_COMMANDS: readonly string[] = Object.keys(COMMANDS).filter(
  (name) => typeof COMMANDS[name] === 'string',
);

/** etcdctl also accepts the beginning of a word, such as `memb rem`. Refuse that here, because the table has only whole words. */
const unknown = (command: string): string =>
  command === ''
    ? 'Say what etcdctl is to do, after two hyphens: kubectl etcd ctl NAME -- get / --prefix --keys-only.'
    : `etcdctl ${command} is not known here. Begin with the whole name of a command, and put flags after it. These are known: ${ETCDCTL_COMMANDS.join(', ')}.`;

const problem = (command: string, args: readonly string[], mayWrite: boolean, cluster: string): string | undefined => {
  const use = Object.hasOwn(COMMANDS, command) ? COMMANDS[command] : undefined;
  if (use === undefined) return unknown(command);
  if (typeof use === 'object') return `etcdctl ${command} would interfere with the operator. ${use.instead(cluster)}.`;
  const connection = args.find((arg) => CONNECTION.test(arg))?.split('=')[0];
  if (connection !== undefined) return `Leave out ${connection}: this command connects and logs in by itself.`;
  if (args.includes('--write')) return 'Put --write before the two hyphens: it is no flag of etcdctl.';
  if (use === 'writes' && !mayWrite) return addWrite(command, cluster);
  return userProblem(command, args);
};

const addWrite = (command: string, cluster: string): string =>
  `etcdctl ${command} changes the cluster. If you want that, add --write: kubectl etcd ctl ${cluster} --write -- …`;

/** `words`: what a person wants etcdctl to do. `removable`: the ID of a member that the operator leaves to a person. */
export const callOf = (words: readonly string[], mayWrite: boolean, cluster: string, removable?: string): Call => {
  const [first = '', second = ''] = words;
  const isGroup = Object.keys(COMMANDS).some((name) => name.startsWith(`${first} `));
  const command = isGroup ? `${first} ${second}` : first;
  const start = isGroup ? 2 : 1;
  const end = words.indexOf('--');
  const rest = words.slice(start, end < 0 ? undefined : end);
  const isLeftToPerson = command === 'member remove' && words.length === 3 && words[2] === removable;
  if (isLeftToPerson && !mayWrite) return { refused: addWrite(command, cluster) };
  const refused = isLeftToPerson ? undefined : problem(command.trim(), rest, mayWrite, cluster);
  if (refused !== undefined) return { refused };
  const asksPassword = /^user (add|passwd)$/.test(command) && !rest.includes('--no-password');
  return {
    // etcdctl asks for a password at a terminal, but its Pod has none.
    args: asksPassword ? [...words.slice(0, start), '--interactive=false', ...words.slice(start)] : words,
    isEndless: COMMANDS[command] === 'endless',
    readsInput: asksPassword || ['put', 'txn', 'watch'].includes(command),
    readsPassword: asksPassword,
  };
};
