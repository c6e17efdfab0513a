import { rm } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { createEtcdHealthProbe } from '../../../runtime/adapters/etcd/health-probe.ts';
import { type EtcdConfig, etcdConfigFile, etcdMinor } from '../../../runtime/core/pods/etcd-config.ts';
import { freePorts } from '../../tools/free-ports.ts';
import type { EtcdLab, EtcdUnderTest, MemberAddress, StartOptions } from './etcd-lab.ts';
import { type EtcdProcess, EtcdWorkbench } from './etcd-process.ts';

/** etcd only allows membership changes once the members have been connected for this long. */
const HEALTH_INTERVAL_MS = 5_000;

export const buildConfig = (
  version: string,
  place: MemberAddress,
  dataDir: string,
  start: StartOptions,
): EtcdConfig => {
  const minor = etcdMinor(version);
  if (minor === undefined) throw new TypeError(`no configuration format for etcd ${version}`);
  return {
    minor,
    name: place.name,
    dataDir,
    peerURL: place.peerURL,
    clientURL: place.clientURL,
    listen: { peer: place.peerURL, client: place.clientURL, metrics: place.metricsURL },
    initialCluster: start.initialCluster,
    initialClusterState: start.state,
    initialClusterToken: start.token,
  };
};

/** Member URLs on free loopback ports. */
export const freeAddress = async (name: string): Promise<MemberAddress> => {
  const [peer, client, metrics] = await freePorts(3);
  return {
    name,
    peerURL: `http://127.0.0.1:${peer}`,
    clientURL: `http://127.0.0.1:${client}`,
    metricsURL: `http://127.0.0.1:${metrics}`,
  };
};

/** Runs real members of this version on loopback. */
export const realEtcd = (version: string): EtcdUnderTest => ({
  title: `etcd ${version}`,
  version,
  open: async (): Promise<EtcdLab> => {
    const bench = await EtcdWorkbench.open();
    const clients = createEtcdClients();
    const processes = new Map<string, EtcdProcess>();
    let lastStart = 0;

    const processOf = (place: MemberAddress): EtcdProcess => {
      const found = processes.get(place.name);
      if (found === undefined) throw new TypeError(`${place.name} was never started`);
      return found;
    };
    const withAdmin = async (
      place: MemberAddress,
      password: string | undefined,
      work: (admin: Etcd3) => Promise<unknown>,
    ) => {
      const admin = new Etcd3({
        hosts: place.clientURL,
        ...(password === undefined ? {} : { auth: { username: 'root', password } }),
      });
      try {
        await work(admin);
      } finally {
        admin.close();
      }
    };

    return {
      clients,
      probe: createEtcdHealthProbe(),
      allocateAddress: async (name) => {
        return freeAddress(name);
      },
      run: async (place, start) => {
        const config = buildConfig(version, place, bench.path(place.name, 'data'), start);
        processes.set(place.name, await bench.start(version, place.name, etcdConfigFile(config)));
        lastStart = Date.now();
      },
      exited: async (place) => processOf(place).exited,
      kill: async (place) => {
        await processOf(place).stop('SIGKILL');
      },
      terminate: async (place) => {
        await processOf(place).stop('SIGTERM');
      },
      hang: (place) => processOf(place).freeze(),
      resume: async (place) => processOf(place).thaw(),
      wipe: async (place) => {
        await rm(bench.path(place.name, 'data'), { recursive: true, force: true });
      },
      arm: (place, memberId, alarm) =>
        withAdmin(place, undefined, (admin) =>
          admin.maintenance.alarm({
            action: 'Activate',
            memberID: BigInt(`0x${memberId}`).toString(),
            alarm: alarm === 'NOSPACE' ? 'Nospace' : 'Corrupt',
          }),
        ),
      enableAuth: (place, password) =>
        withAdmin(place, undefined, async (admin) => {
          await admin.role('root').create();
          await admin.user('root').create(password);
          await admin.user('root').addRole('root');
          await admin.user('nobody').create(password);
          await admin.auth.authEnable();
        }),
      disableAuth: (place, password) => withAdmin(place, password, (admin) => admin.auth.authDisable()),
      waitForStableConnections: async () => {
        // etcd does not expose the age of its connections, and probing with a membership change would interfere with
        // the test.
        await delay(Math.max(0, lastStart + HEALTH_INTERVAL_MS + 1_500 - Date.now()));
      },
      [Symbol.asyncDispose]: async () => {
        clients.close();
        await bench[Symbol.asyncDispose]();
      },
    };
  },
});
