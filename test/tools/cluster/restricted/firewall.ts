/** Installs and removes the rules for NetworkPolicies on all nodes that are running. */
import { run, succeeds } from '../../../../scripts/lib/command.ts';
import { isIPv6, nodeNames } from '../layout.ts';
import { inNode, nodeInit } from '../node.ts';
import { chains } from './policy-rules.ts';

const iptables = isIPv6 ? 'ip6tables' : 'iptables';

async function onEachNode(work: (init: number) => Promise<void>): Promise<void> {
  const inits = await Promise.all(nodeNames.map(nodeInit));
  await Promise.all(inits.filter((init) => init !== undefined).map(work));
}

export const installRules = (input: string): Promise<void> =>
  onEachNode(async (init) => {
    await run(inNode(init, [`${iptables}-restore`, '-w', '--noflush']), { input });
    for (const chain of Object.values(chains)) {
      const jump = (action: string): string[] => inNode(init, [iptables, '-w', action, 'FORWARD', '-j', chain]);
      if (!(await succeeds(jump('-C')))) await run(jump('-I'));
    }
  });

export const removeRules = (): Promise<void> =>
  onEachNode(async (init) => {
    for (const chain of Object.values(chains)) {
      for (const action of [['-D', 'FORWARD', '-j'], ['-F'], ['-X']]) {
        await succeeds(inNode(init, [iptables, '-w', ...action, chain]));
      }
    }
  });
