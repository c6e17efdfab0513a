/** Which commands the runbooks contain, and which of them runbooks.test.ts leaves out. */
import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Kind } from '../../../simulated/kubectl/advice/clusters.ts';

/** The kubectl and Helm commands of a shell script. */
export const commandsOfScript = (script: string): string[] =>
  script
    .split('\n')
    .map((line) => line.trim().replace(/^\$ /, ''))
    .filter((line) => /^(\w+=\$\()?(kubectl|helm) /.test(line));

const commandsOfPage = (page: string): string[] => [
  ...[...page.matchAll(/^ *```(?:sh|console)\n(.*?)^ *```/gms)].flatMap(([, script = '']) =>
    // In a transcript, only the lines after a prompt are commands.
    commandsOfScript(script.startsWith('$ ') ? (script.match(/^\$ .*/gm) ?? []).join('\n') : script),
  ),
  ...[...page.matchAll(/`((?:kubectl|helm) [^`\n]+)`/g)].map(([, command = '']) => command),
];

export const readCommands = async (): Promise<ReadonlySet<string>> => {
  const commands = new Set<string>();
  for await (const page of glob(join(import.meta.dirname, '../../../../docs/runbooks/*.md')))
    for (const command of commandsOfPage(await readFile(page, 'utf8'))) commands.add(command);
  return commands;
};

type Exception = { readonly commands: RegExp; readonly why: string; readonly on?: Kind };

export const NOT_FOLLOWED: readonly Exception[] = [
  {
    commands: /^kubectl (etcd|etcd (explain|status|snapshot save)|describe etcdcluster)$/,
    why: 'The text only names the command, which is followed elsewhere with its arguments.',
  },
  {
    commands: /^kubectl (delete node|taint nodes?|wait etcdcluster) /,
    why: 'They need a stopped node. pages.test.ts deletes one, and plugin-explain.test.ts taints one.',
  },
  {
    commands: /^helm |^kubectl (scale -n etcd-operator-system|-n crossplane-system delete) /,
    why: 'They act on the installation, whatever its clusters are. install.test.ts runs those of Helm.',
  },
  {
    commands: /^kubectl set selector /,
    why: 'Only for adopted members. previous-etcd.test.ts runs it as explain prints it.',
  },
  {
    commands: /^kubectl etcd recover demo -n NAMESPACE$/,
    why: 'Only for a copied namespace, where no client runs yet.',
  },
  {
    commands: /^kubectl (etcd retry|annotate etcdmember) /,
    why: 'They need three failed repairs or a foreign volume. The harness follows that advice in virtual time.',
  },
  {
    commands: /^kubectl logs POD (--previous|-c copy)$/,
    why: 'They only read the log of a container that has failed.',
  },
  {
    commands: /^kubectl (patch pv|get .* shop$)/,
    why: 'They are for the Kubernetes cluster that stores its objects in etcd.',
  },
  { commands: /^kubectl etcd ui$/, why: 'It needs a browser, which plugin-page.test.ts drives.' },
  {
    commands: /snapshot save demo-2|"survivor":"/,
    on: 'a single member',
    why: 'A single member that has lost its data leaves no survivor.',
  },
];
