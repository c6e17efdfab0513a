import { run, succeeds } from '../../../scripts/lib/command.ts';
import {
  bridge,
  hostAddress,
  hostIP,
  isIPv6,
  type NodeName,
  nodeAddress,
  nodeIP,
  nodeNames,
  podSubnet,
  serviceNetwork,
  vethName,
} from './layout.ts';

/** The comment that identifies the cluster's iptables rules on the host. */
const mark = 'etcd-operator-cluster';

const forwardRules = [
  ['-i', bridge],
  ['-o', bridge],
].map((match) => ['FORWARD', ...match, '-m', 'comment', '--comment', mark, '-j', 'ACCEPT']);

async function bridgeExists(): Promise<boolean> {
  return succeeds(['ip', 'link', 'show', 'dev', bridge]);
}

/**
 * Creates the bridge that connects the nodes.
 * @returns the host's setting for IP forwarding before this call. {@link removeBridge} restores it.
 */
export async function createBridge(): Promise<{ forwarding: string }> {
  const forwarding = (await run(['sysctl', '-n', 'net.ipv4.ip_forward'])).trim();
  if (!(await bridgeExists())) {
    await run(['ip', 'link', 'add', bridge, 'type', 'bridge']);
    await run(['ip', 'addr', 'add', `${hostAddress}/24`, 'dev', bridge]);
    if (isIPv6) await run(['ip', 'addr', 'add', `${hostIP}/64`, 'dev', bridge, 'nodad']);
    await run(['ip', 'link', 'set', bridge, 'up']);
  }
  await run(['sysctl', '-qw', 'net.ipv4.ip_forward=1']);
  // Docker and firewalls set this chain's policy to DROP. Add two rules for the bridge rather than change the policy.
  for (const rule of forwardRules) {
    if (!(await succeeds(['iptables', '-w', '-C', ...rule]))) await run(['iptables', '-w', '-I', ...rule]);
  }
  await blockServiceNetwork();
  return { forwarding };
}

/** Keeps Service traffic that no kube-proxy translated from leaving through the host's default route. */
export async function blockServiceNetwork(): Promise<void> {
  await run(['ip', 'route', 'replace', 'unreachable', serviceNetwork]);
}

export async function removeBridge(before: { forwarding: string } | undefined): Promise<void> {
  for (const rule of forwardRules) {
    while (await succeeds(['iptables', '-w', '-D', ...rule]));
  }
  for (const node of nodeNames) {
    if (await succeeds(['ip', 'link', 'show', 'dev', vethName(node)])) await run(['ip', 'link', 'del', vethName(node)]);
  }
  await succeeds(['ip', 'route', 'del', 'unreachable', serviceNetwork]);
  // The kernel removes the other routes together with the bridge.
  if (await bridgeExists()) await run(['ip', 'link', 'del', bridge]);
  if (before !== undefined) await run(['sysctl', '-qw', `net.ipv4.ip_forward=${before.forwarding}`]);
}

/** Connects a node to the bridge. `member` is a process in the node's network namespace. */
export async function plugIn(node: NodeName, member: number): Promise<void> {
  const inside = ['nsenter', '-t', String(member), '-n'];
  const cable = vethName(node);
  // After a power loss, the node's old veth pair can outlive its last process for a while.
  if (await succeeds(['ip', 'link', 'show', 'dev', cable])) await run(['ip', 'link', 'del', cable]);
  await run(['ip', 'link', 'add', cable, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', String(member)]);
  await run(['ip', 'link', 'set', cable, 'master', bridge, 'up']);
  const commands = [
    'link set lo up',
    `addr add ${nodeAddress(node)}/24 dev eth0`,
    'link set eth0 up',
    `route add default via ${hostAddress}`,
    ...(isIPv6 ? [`addr add ${nodeIP(node)}/64 dev eth0 nodad`, `route add ::/0 via ${hostIP}`] : []),
    ...nodeNames.filter((other) => other !== node).map((other) => `route add ${podSubnet(other)} via ${nodeIP(other)}`),
  ];
  await run([...inside, 'ip', '-batch', '-'], { input: `${commands.join('\n')}\n` });
  await run(['ip', 'route', 'replace', podSubnet(node), 'via', nodeIP(node)]);
}

/** Disconnects a node from the whole network, including the API server. */
export async function unplug(node: NodeName): Promise<void> {
  await run(['ip', 'link', 'set', vethName(node), 'down']);
}

export async function replug(node: NodeName): Promise<void> {
  await run(['ip', 'link', 'set', vethName(node), 'up']);
}

export async function isPlugged(node: NodeName): Promise<boolean> {
  const shown = await run(['ip', '-o', 'link', 'show', 'dev', vethName(node)]);
  return /[<,]UP[,>]/.test(shown);
}

function dropsFrom(other: NodeName): string[][] {
  return [nodeIP(other), podSubnet(other)].map((source) => ['PREROUTING', '-s', source, '-j', 'DROP']);
}

/** Two nodes. `member` is a process in the node's network namespace, where the rules are created. */
export type Pair = readonly [{ node: NodeName; member: number }, { node: NodeName; member: number }];

/** Drops all packets between two nodes and their Pods, in both directions. Both nodes still reach all others. */
export async function cutPair([a, b]: Pair): Promise<void> {
  await Promise.all([dropAt(a.member, b.node), dropAt(b.member, a.node)]);
}

export async function healPair([a, b]: Pair): Promise<void> {
  for (const [at, other] of [
    [a.member, b.node],
    [b.member, a.node],
  ] as const) {
    for (const rule of dropsFrom(other)) {
      while (await succeeds([...rawTable(at), '-D', ...rule]));
    }
  }
}

export async function isCut(member: number, other: NodeName): Promise<boolean> {
  const [rule = []] = dropsFrom(other);
  return succeeds([...rawTable(member), '-C', ...rule]);
}

async function dropAt(member: number, other: NodeName): Promise<void> {
  for (const rule of dropsFrom(other)) {
    if (!(await succeeds([...rawTable(member), '-C', ...rule]))) await run([...rawTable(member), '-I', ...rule]);
  }
}

/** The command for the raw table, which precedes connection tracking, so its rules also affect open connections. */
function rawTable(member: number): string[] {
  // Also enter the node's mount namespace, because iptables locks a file in /run, and each node has its own /run.
  return ['nsenter', '-t', String(member), '-n', '-m', isIPv6 ? 'ip6tables' : 'iptables', '-w', '-t', 'raw'];
}
