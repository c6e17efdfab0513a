import { spawn } from 'node:child_process';
import { resolve } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { secondsSince } from '../../../scripts/lib/progress.ts';
import { resolveKubernetes, versions } from '../../../scripts/lib/versions.ts';
import { isOptionalAddon, type OptionalAddon, optionalAddons } from './addons.ts';
import { clusterEnvironment, connect, localCluster, namedKubeconfig, toolDirectories } from './cluster.ts';
import { cutPairs, localFaults } from './faults.ts';
import { installOperator } from './install.ts';
import { adminKubeconfig, isNodeName, type NodeName, nodeNames, registryAddress } from './layout.ts';
import { down, requireCapableMachine, status, up } from './lifecycle.ts';
import { restrict, unrestrict } from './restricted/profile.ts';
import { restrictedNamespace } from './restricted/settings.ts';
import { slowDown, speedUp } from './slow/profile.ts';
import { kubectlPath } from './tools.ts';

const program = new Command('cluster').description(
  'A real three-node Kubernetes with Crossplane on this machine, for tests.',
);

function parseAddons(list: string): OptionalAddon[] {
  return list.split(',').map((name) => {
    if (!isOptionalAddon(name)) throw new InvalidArgumentError(`Add-ons are ${optionalAddons.join(', ')}.`);
    return name;
  });
}

function parseNode(name: string): NodeName {
  if (!isNodeName(name)) throw new InvalidArgumentError(`Nodes are ${nodeNames.join(', ')}.`);
  return name;
}

function refuseOtherCluster(): void {
  const named = namedKubeconfig(process.env);
  if (named === undefined) return;
  throw new Error(
    `KUBECONFIG names another cluster (${named}), which is used as it is; unset it to work with the local one.`,
  );
}

program
  .command('up')
  .description('build missing binaries and start or repair the cluster')
  .option('--with <addons>', `also install, comma-separated: ${optionalAddons.join(', ')}`, parseAddons, [])
  .option(
    '--kubernetes <version>',
    `such as 1.30 or 1.30.3; replaces a cluster of another version (defaults to ETCD_OPERATOR_KUBERNETES, the running version, or ${versions.kubernetes})`,
    resolveKubernetes,
  )
  .action(async (options: { with: OptionalAddon[]; kubernetes?: string }) => {
    refuseOtherCluster();
    await up({ addons: options.with, kubernetes: options.kubernetes });
  });

program
  .command('down')
  .description('stop the cluster and remove its state, except the cache')
  .action(() => down());

program
  .command('status')
  .description('show the running components; exits with 1 unless the cluster is ready')
  .action(async () => {
    const now = await status();
    if (now === undefined) {
      console.log('no cluster; "npm run cluster -- up" starts one');
      process.exitCode = 1;
      return;
    }
    for (const { program: name, pid } of now.controlPlane) console.log(`${name.padEnd(32)}${pid ?? 'stopped'}`);
    for (const node of now.nodes) {
      const state = !node.powered
        ? 'off'
        : `${node.plugged ? '' : 'cut off, '}${node.programs.join(', ') || 'nothing'}`;
      console.log(`${node.node.padEnd(32)}${state}`);
    }
    for (const [a, b] of await cutPairs()) console.log(`${`${a} - ${b}`.padEnd(32)}cut`);
    console.log(`${'Kubernetes'.padEnd(32)}${now.kubernetes}`);
    console.log(`${'registry address'.padEnd(32)}${registryAddress}`);
    console.log(`${'add-ons'.padEnd(32)}${now.addons.join(', ') || 'none'}`);
    const profiles = (['restricted', 'slow'] as const).filter((profile) => now[profile]);
    console.log(`${'profile'.padEnd(32)}${profiles.join(', ') || 'default'}`);
    console.log(`${'kubeconfig'.padEnd(32)}${adminKubeconfig}`);
    console.log(now.ready ? 'ready' : 'not ready; "npm run cluster -- up" repairs it');
    process.exitCode = now.ready ? 0 : 1;
  });

program
  .command('install')
  .description('build the operator and install it, as a user would; fast if nothing has changed')
  .action(async () => {
    const started = performance.now();
    const installed = await installOperator(await connect());
    console.log(`${installed.runtimeImage}\n${installed.functionPackage}`);
    console.error(`installed in ${secondsSince(started)}`);
  });

program
  .command('restrict')
  .description(
    `apply the restricted profile, which taints all nodes and creates the namespace "${restrictedNamespace}"`,
  )
  .action(async () => {
    refuseOtherCluster();
    const started = performance.now();
    await restrict();
    console.error(`restricted in ${secondsSince(started)}`);
  });

program
  .command('unrestrict')
  .description('remove the restricted profile and its namespace; "up" and "install" do this too')
  .action(() => unrestrict());

program
  .command('slow-down')
  .description('apply the slow profile, with the delays of a cloud')
  .action(async () => {
    refuseOtherCluster();
    await slowDown();
  });

program
  .command('speed-up')
  .description('remove the slow profile; "up" and "install" do this too')
  .action(() => speedUp());

program
  .command('load <archive...>')
  .description('load docker-archive tars into every node')
  .action(async (archives: string[]) => {
    const started = performance.now();
    await (await localCluster()).loadImage(...archives.map((path) => resolve(path)));
    console.error(`loaded into ${nodeNames.length} nodes in ${secondsSince(started)}`);
  });

program
  .command('kubectl')
  .description('run kubectl against the cluster, as in: cluster kubectl get pods -A')
  .argument('[arguments...]')
  .allowUnknownOption()
  .helpOption(false)
  .action((args: string[]) => {
    const child = spawn(kubectlPath(), args, {
      stdio: 'inherit',
      env: clusterEnvironment(adminKubeconfig),
    });
    child.on('error', (error) => {
      console.error(`kubectl could not be started (${error.message}); "npm run cluster -- up" builds it`);
      process.exitCode = 1;
    });
    child.on('close', (code) => {
      process.exitCode = code ?? 1;
    });
  });

program
  .command('env')
  .description('print shell exports for the cluster: eval "$(npm run --silent cluster -- env)"')
  .action(() => {
    console.log(`export KUBECONFIG='${adminKubeconfig}'`);
    console.log(`export PATH='${toolDirectories().join(':')}':"$PATH"`);
  });

const node = program.command('node').description('inject node faults');
node
  .command('stop')
  .argument('<node>', 'which one', parseNode)
  .option('--power', 'kill all processes including Pods, instead of only the kubelet and container runtime')
  .action((name: NodeName, options: { power?: true }) =>
    localFaults.stopNode(name, options.power === true ? 'power' : 'programs'),
  );
node
  .command('start')
  .argument('<node>', 'which one', parseNode)
  .action((name: NodeName) => localFaults.startNode(name));

const link = program.command('link').description('inject network faults');
for (const [verb, change] of [
  ['cut', localFaults.cutLink],
  ['heal', localFaults.healLink],
] as const) {
  link
    .command(verb)
    .argument('<node>', 'from everything', parseNode)
    .argument('[other]', 'only from this node', parseNode)
    .action((name: NodeName, other?: NodeName) => change(name, other));
}

const apiServer = program.command('api-server').description('inject API server faults');
apiServer.command('stop').action(() => localFaults.stopApiServer());
apiServer.command('start').action(() => localFaults.startApiServer());

program
  .command('heal')
  .description('undo all faults')
  .action(() => localFaults.healAll());

// All other commands need root, because they enter the cluster's namespaces or read its private files.
const forEveryone = ['env', 'help'];
program.hook('preAction', (_, command) => {
  if (!forEveryone.includes(command.name())) requireCapableMachine();
});

try {
  await program.parseAsync();
} catch (error) {
  console.error(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
}
