/** Carries out the steps that turn etcd's authentication on or off, and that change root's password. */
import type { StepOf } from '../../core/cluster/steps.ts';
import { EtcdError } from '../../ports/etcd.ts';
import type { ClusterName } from '../context.ts';
import { callInTurn, provenClients } from '../member-calls.ts';
import { changeQuorum, DONE, type Outcome, type StepContext } from '../writes.ts';
import { writeInUse } from './in-use-secrets.ts';

/** Takes the refusal `done` for success: an earlier try of the same step has made the change already. */
const unlessDone = async (
  call: Promise<unknown>,
  done: EtcdError['reason'],
  otherwise?: () => Promise<unknown>,
): Promise<void> => {
  try {
    await call;
  } catch (error) {
    if (!(error instanceof EtcdError && error.reason === done)) throw error;
    await otherwise?.();
  }
};

const clusterName = ({ observed }: StepContext): ClusterName => ({
  namespace: observed.namespace,
  name: observed.cluster,
});

export const keepPassword = async (stepCtx: StepContext, { as }: StepOf<'KeepPassword'>): Promise<Outcome> => {
  await writeInUse(stepCtx, { purpose: 'root', data: stepCtx.ctx.clientFactory.toKeep(clusterName(stepCtx), as) });
  return DONE;
};

export const enableAuth = async (stepCtx: StepContext): Promise<Outcome> => {
  const { ctx, signal } = stepCtx;
  const password = ctx.clientFactory.password(clusterName(stepCtx));
  const [client] = provenClients(stepCtx);
  if (client === undefined || password === undefined) return DONE;
  return callInTurn([client], async () => {
    // The user root may be left from an earlier time, with an unknown password. It can be set while authentication is off.
    await unlessDone(client.userAdd('root', password, { signal }), 'UserExists', () =>
      client.userChangePassword('root', password, { signal }),
    );
    await unlessDone(client.roleAdd('root', { signal }), 'RoleExists');
    await client.userGrantRole('root', 'root', { signal });
    await client.authEnable({ signal });
    await changeQuorum(stepCtx, { authEnabled: true });
  });
};

export const changePassword = async (stepCtx: StepContext): Promise<Outcome> => {
  const { ctx, signal } = stepCtx;
  const password = ctx.clientFactory.password(clusterName(stepCtx));
  const [client] = provenClients(stepCtx);
  if (client === undefined || password === undefined) return DONE;
  return callInTurn([client], () => client.userChangePassword('root', password, { signal }));
};

export const disableAuth = async (stepCtx: StepContext): Promise<Outcome> => {
  const [client] = provenClients(stepCtx);
  if (client === undefined) return DONE;
  return callInTurn([client], async () => {
    await client.authDisable({ signal: stepCtx.signal });
    await changeQuorum(stepCtx, { authEnabled: false });
  });
};

export const recordAuth = async (stepCtx: StepContext, step: StepOf<'RecordAuth'>): Promise<Outcome> => {
  await changeQuorum(stepCtx, { authEnabled: step.enabled });
  return DONE;
};
