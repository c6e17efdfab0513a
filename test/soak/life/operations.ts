/** Starts the work of each feature in the table, without waiting for it. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { ANNOTATIONS, API_VERSION, generatedRootSecretName, LABELS } from '../../../api/names.ts';
import type { KubeObject, Resource } from '../../../runtime/ports/kube.ts';
import { archiverPod, waitUntilArchived } from '../../e2e/support/archive.ts';
import { getCluster, membersOf, podsOf, volumesOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { allKinds } from '../../e2e/support/namespace.ts';
import { connectAs, type Data, secretEntries } from './application.ts';
import { type Life, PREFIXES, pick, remove, sync, WAIT } from './life.ts';
import type { Feature } from './table.ts';

/** `lost` means that the request no longer exists, so the work may or may not have been done. */
export type Result = 'completed' | 'failed' | 'lost';

export type Work = {
  /** Asked once the cluster looks healthy. Throws while the work is still going on. */
  result(): Promise<Result>;
  /** The application's data after the work, if it changes that. */
  readonly data?: Data;
};

const CLUSTER_REF = { name: 'demo' };

const completedIf = (isDone: boolean, state: string): Result => (isDone ? 'completed' : notYet(state));

/** For a change that leaves no trace other than a healthy cluster. */
const SETTLES: Work = { result: async () => 'completed' };

const edit = (life: Life, spec: Partial<EtcdClusterSpec>): Promise<void> => {
  Object.assign(life.git.cluster.spec, spec);
  return sync(life);
};

const editBackup = (life: Life, backup: Partial<EtcdClusterSpec['backup']>): Promise<void> => {
  Object.assign(life.git.cluster.spec.backup ?? assert.fail('the manifest has no backup'), backup);
  return sync(life);
};

type Request = KubeObject & Pick<EtcdRestore, 'status'>;

/** Creates a request that is not in Git. */
const request = async ({ ns }: Life, resource: Resource<KubeObject>, spec: object): Promise<Work> => {
  const name = `request-${randomBytes(3).toString('hex')}`;
  const object = { apiVersion: API_VERSION, kind: resource.kind, metadata: { name } };
  await ns.apply({ ...object, spec: { clusterRef: CLUSTER_REF, ...spec } } as KubeObject);
  return {
    result: async () => {
      const found: Request | undefined = await ns.get(resource, name);
      const { phase, conditions } = found?.status ?? {};
      if (found === undefined || conditions?.[0]?.reason === 'Recreated') return 'lost';
      const state = `${resource.kind} ${name} is ${phase}: ${conditions?.[0]?.message}`;
      return phase === 'Failed' ? 'failed' : completedIf(phase === 'Complete', state);
    },
  };
};

/** What `cmctl renew` does. Returns the result for as long as nothing is issued; the request goes with its Certificate. */
const renew = async ({ ns }: Life, certificate: string): Promise<Work['result']> => {
  const uid = async (): Promise<string | undefined> => (await ns.get(allKinds.certificates, certificate))?.metadata.uid;
  const before = await uid();
  const value = { type: 'Issuing', status: 'True', reason: 'ManuallyTriggered' };
  const patch = JSON.stringify([{ op: 'add', path: '/status/conditions/-', value }]);
  await ns.kubectl(['patch', 'certificate', certificate, '--subresource=status', '--type=json', '-p', patch]);
  return async () => ((await uid()) === before ? notYet(`${certificate} is not renewed`) : 'lost');
};

const entry = async ({ ns }: Life, secret: string, key: string): Promise<string | undefined> =>
  (await secretEntries(ns, secret))[key];

export const OPERATIONS: Readonly<Record<Feature, (life: Life) => Promise<Work>>> = {
  snapshot: (life) => request(life, allKinds.etcdsnapshots, { destination: life.stores.first.destination }),

  restoreTest: async ({ ns }) => {
    const name = (await getCluster(ns, 'demo')).status?.backups?.lastSnapshot ?? assert.fail('there is no snapshot');
    await ns.kubectl(['annotate', 'etcdsnapshot', name, '--overwrite', 'etcd-operator.cozystack.io/prove=life']);
    const { uid } = (await ns.get(allKinds.etcdsnapshots, name))?.metadata ?? {};
    return {
      result: async () => {
        const found = await ns.get(allKinds.etcdsnapshots, name);
        if (found === undefined || found.metadata.uid !== uid) return 'lost';
        const { request, result } = found.status?.proof ?? {};
        // The schedule repeats an inconclusive test with a request of its own.
        if (request !== 'life' && !request?.startsWith('retry-')) notYet(`the restore test of ${name} is running`);
        assert.notEqual(result, 'Failed', `the restore test calls ${name} bad`);
        return result === 'Passed' ? 'completed' : 'failed';
      },
    };
  },

  // A new interval replaces the archiver.
  continuousBackup: async (life) => {
    const { uid } = (await archiverPod(life.ns)).metadata;
    await editBackup(life, { continuous: { flushInterval: '500ms' } });
    return { result: async () => completedIf((await archiverPod(life.ns)).metadata.uid !== uid, 'the same archiver') };
  },

  secondStore: async (life) => {
    await editBackup(life, { second: { destination: life.stores.second.destination } });
    return {
      result: async () => {
        const { second } = (await getCluster(life.ns, 'demo')).status?.backups ?? {};
        return completedIf(second?.archivedUntil !== undefined, `the second store has ${JSON.stringify(second)}`);
      },
    };
  },

  restoreInPlace: async (life) => {
    const { clusterID } = (await getCluster(life.ns, 'demo')).status ?? {};
    const target = life.states.at(-2) ?? assert.fail('nothing was written');
    const source = { archive: { revision: String(target.revision) } };
    const work = await request(life, allKinds.etcdrestores, { source, clusterID, acceptDataLoss: true });
    return { ...work, data: target.data };
  },

  keyRestore: async (life) => {
    const before = life.states.at(-1) ?? assert.fail('nothing was written');
    using client = await connectAs(life.ns);
    const revision = await client.deleteAll(PREFIXES.data);
    life.states.push({ ...before, revision, data: {} });
    await waitUntilArchived(life.ns);
    const work = await request(life, allKinds.etcdrestores, {
      source: { archive: { revision: String(before.revision) } },
      keys: { prefixes: [PREFIXES.data], confirm: { clusterID: before.clusterID, revision: String(revision) } },
    });
    return { ...work, data: before.data };
  },

  rebuild: async (life) => {
    await remove(life, 'etcdcluster', 'demo');
    await eventually(
      'the volumes are retained',
      async () => assert.deepEqual(await volumesOf(life.ns, 'demo'), []),
      WAIT,
    );
    await remove(life, 'pvc', '-l', `${LABELS.retained}=demo`);
    await sync(life);
    return SETTLES;
  },

  caRotation: async (life) => {
    const side = pick(life, ['client', 'peer'] as const);
    const ca = `demo-managed-${side}-ca`;
    const old = await entry(life, `${ca}-tls`, 'tls.crt');
    const notIssued = await renew(life, ca);
    return {
      result: async () => {
        const now = await entry(life, `${ca}-tls`, 'tls.crt');
        if (now === old) return notIssued();
        const trusted = await entry(life, side === 'client' ? 'app-etcd' : 'demo-peer-in-use', 'ca.crt');
        return completedIf(trusted === now, `the new ${side} CA is not the only one that is trusted`);
      },
    };
  },

  certificateRenewal: async (life) => {
    const name = `demo-${pick(life, ['server', 'peer', 'operator-client'])}`;
    const old = await entry(life, `${name}-in-use`, 'tls.crt');
    const notIssued = await renew(life, name);
    return {
      result: async () => {
        const [issued, inUse] = await Promise.all(
          ['tls', 'in-use'].map((end) => entry(life, `${name}-${end}`, 'tls.crt')),
        );
        return issued === old ? notIssued() : completedIf(inUse === issued, `the new ${name} is not in use`);
      },
    };
  },

  // That etcd accepts the password in the Secret is checked after every action.
  passwordRotation: async (life) => {
    const name = generatedRootSecretName('demo');
    const old = await entry(life, name, 'password');
    await remove(life, 'secret', name);
    return { result: async () => ((await entry(life, name, 'password')) === old ? 'lost' : 'completed') };
  },

  keyRotation: async (life) => {
    const { keys } = life.git;
    keys.stringData = { previous: keys.stringData?.key ?? '', key: randomBytes(32).toString('base64') };
    await sync(life);
    return SETTLES;
  },

  growth: async (life) => {
    await edit(life, { storage: { ...life.git.cluster.spec.storage, size: '600Mi' } });
    return {
      result: async () => {
        const sizes = (await volumesOf(life.ns, 'demo')).map(({ status }) => status?.capacity?.storage);
        return completedIf(
          sizes.filter((size) => size === '600Mi').length >= (life.git.cluster.spec.replicas ?? 3),
          `the volumes have ${sizes.join()}`,
        );
      },
    };
  },

  resize: async (life) => {
    await edit(life, { resources: { requests: { cpu: '30m', memory: '128Mi' } } });
    return {
      result: async () => {
        const requests = (await podsOf(life.ns, 'demo')).map(
          ({ spec }) => spec?.containers[0]?.resources?.requests?.cpu,
        );
        return completedIf(
          requests.every((cpu) => cpu === '30m'),
          `the Pods request ${requests.join()}`,
        );
      },
    };
  },

  defragmentation: (life) => request(life, allKinds.etcddefrags, { rule: { all: true } }),

  rollout: async (life) => {
    await edit(life, { options: { ...life.git.cluster.spec.options, snapshotCount: 12_345 } });
    return {
      result: async () => {
        const outdated = (await podsOf(life.ns, 'demo')).filter(
          ({ metadata }) => !metadata.annotations?.[ANNOTATIONS.config]?.includes('snapshot-count: 12345'),
        );
        return completedIf(outdated.length === 0, `${outdated.length} Pods lack the option`);
      },
    };
  },

  // Ready includes the number of members.
  scaling: async (life) => {
    await edit(life, { replicas: life.git.cluster.spec.replicas === 1 ? 3 : 1 });
    return SETTLES;
  },

  replacement: async (life) => {
    const { name, uid } = pick(life, await membersOf(life.ns, 'demo')).metadata;
    await remove(life, 'etcdmember', name, '--wait=false');
    return {
      result: async () =>
        completedIf((await life.ns.get(allKinds.etcdmembers, name))?.metadata.uid !== uid, `${name} still exists`),
    };
  },

  // That every user can log in is checked after every action.
  user: async (life) => {
    life.git.users.push({
      apiVersion: API_VERSION,
      kind: 'EtcdUser',
      metadata: { name: 'reader' },
      spec: { clusterRef: CLUSTER_REF, permissions: [{ prefix: PREFIXES.data, access: 'Read' }] },
    });
    await sync(life);
    return SETTLES;
  },
};
