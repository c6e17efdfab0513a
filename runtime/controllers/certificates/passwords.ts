/** Carries out the steps that turn etcd's authentication on or off, and that change root's password. */
import type { StepOf } from '../../core/cluster/steps.ts';
import { EtcdFault } from '../../ports/etcd.ts';
import type { ClusterName } from '../context.ts';
import { callInTurn, provenClients } from '../member-calls.ts';
import { changeQuorum, DONE, type Outcome, type Scene } from '../writes.ts';
import { writeInUse } from './in-use-secrets.ts';

/** Takes the refusal `done` for success: an earlier try of the same step has made the change already. */
const unlessDone = async (
  call: Promise<unknown>,
  done: EtcdFault['reason'],
  otherwise?: () => Promise<unknown>,
): Promise<void> => {
  try {
    await call;
  } catch (error) {
    if (!(error instanceof EtcdFault && error.reason === done)) throw error;
    await otherwise?.();
  }
};

const clusterName = ({ seen }: Scene): ClusterName => ({ namespace: seen.namespace, name: seen.cluster });

export const keepPassword = async (scene: Scene, { as }: StepOf<'KeepPassword'>): Promise<Outcome> => {
  await writeInUse(scene, { purpose: 'root', data: scene.world.dialler.toKeep(clusterName(scene), as) });
  return DONE;
};

export const enableAuth = async (scene: Scene): Promise<Outcome> => {
  const { world, signal } = scene;
  const password = world.dialler.password(clusterName(scene));
  const [client] = provenClients(scene);
  if (client === undefined || password === undefined) return DONE;
  return callInTurn([client], async () => {
    // The user root may be left from an earlier time, with an unknown password. It can be set while authentication is off.
    await unlessDone(client.userAdd('root', password, { signal }), 'UserExists', () =>
      client.userChangePassword('root', password, { signal }),
    );
    await unlessDone(client.roleAdd('root', { signal }), 'RoleExists');
    await client.userGrantRole('root', 'root', { signal });
    await client.authEnable({ signal });
    await changeQuorum(scene, { authEnabled: true });
  });
};

export const changePassword = async (scene: Scene): Promise<Outcome> => {
  const { world, signal } = scene;
  const password = world.dialler.password(clusterName(scene));
  const [client] = provenClients(scene);
  if (client === undefined || password === undefined) return DONE;
  return callInTurn([client], () => client.userChangePassword('root', password, { signal }));
};

export const disableAuth = async (scene: Scene): Promise<Outcome> => {
  const [client] = provenClients(scene);
  if (client === undefined) return DONE;
  return callInTurn([client], async () => {
    await client.authDisable({ signal: scene.signal });
    await changeQuorum(scene, { authEnabled: false });
  });
};

export const recordAuth = async (scene: Scene, step: StepOf<'RecordAuth'>): Promise<Outcome> => {
  await changeQuorum(scene, { authEnabled: step.enabled });
  return DONE;
};
