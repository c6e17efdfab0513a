/** Executes the steps that enable or disable etcd authentication and change the root password. */

import { randomBytes } from 'node:crypto';
import { generatedRootSecretName } from '../../../api/names.ts';
import { inUseSecret } from '../../core/certificates/in-use-secret.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { resources } from '../../ports/kube.ts';
import { type ClusterName, FIELD_MANAGER } from '../context.ts';
import { callFirstAccepting, verifiedClients } from '../member-calls.ts';
import { DONE, type Outcome, patchQuorumStatus, type StepContext } from '../writes.ts';
import { markPods } from './end-watches.ts';
import { writeInUseSecret } from './in-use-secrets.ts';

/**
 * Treats the error `done` as success, because it means that an earlier attempt of the step has already made the change.
 */
const ignoreAlreadyDone = async (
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

const generatePassword = async ({ ctx, observed, signal }: StepContext): Promise<Outcome> => {
  const { namespace, cluster, quorum } = observed;
  if (quorum === undefined) return DONE;
  const data = { username: btoa('root'), password: btoa(randomBytes(24).toString('hex')) };
  const secret = inUseSecret({
    namespace,
    cluster,
    quorum,
    purpose: 'root',
    name: generatedRootSecretName(cluster),
    data,
  });
  ctx.secrets.keep(await ctx.kube.create(resources.secrets, secret, { signal, fieldManager: FIELD_MANAGER }));
  return DONE;
};

export const keepPassword = async (stepCtx: StepContext, { as }: StepOf<'KeepPassword'>): Promise<Outcome> => {
  if (as === 'generated') return generatePassword(stepCtx);
  await writeInUseSecret(stepCtx, {
    purpose: 'root',
    data: stepCtx.ctx.clientFactory.inUseSecretData(clusterName(stepCtx), as),
  });
  return DONE;
};

export const enableAuth = async (stepCtx: StepContext): Promise<Outcome> => {
  const { ctx, signal } = stepCtx;
  const password = ctx.clientFactory.password(clusterName(stepCtx));
  const [client] = verifiedClients(stepCtx);
  if (client === undefined || password === undefined) return DONE;
  return callFirstAccepting([client], async () => {
    // A root user with an unknown password may already exist. Its password can be reset while authentication is
    // disabled.
    await ignoreAlreadyDone(client.userAdd('root', password, { signal }), 'UserExists', () =>
      client.userChangePassword('root', password, { signal }),
    );
    await ignoreAlreadyDone(client.roleAdd('root', { signal }), 'RoleExists');
    await client.userGrantRole('root', 'root', { signal });
    // Watches that were opened without a login would go on. A new cluster has had no clients yet.
    if (stepCtx.decision.clusterState.occupied.some(({ serving }) => serving))
      await markPods(ctx, clusterName(stepCtx), signal, ctx.clock.now());
    await client.authEnable({ signal });
    await patchQuorumStatus(stepCtx, { authEnabled: true });
  });
};

export const changePassword = async (stepCtx: StepContext): Promise<Outcome> => {
  const { ctx, signal } = stepCtx;
  const password = ctx.clientFactory.password(clusterName(stepCtx));
  const [client] = verifiedClients(stepCtx);
  if (client === undefined || password === undefined) return DONE;
  return callFirstAccepting([client], () => client.userChangePassword('root', password, { signal }));
};

export const disableAuth = async (stepCtx: StepContext): Promise<Outcome> => {
  const [client] = verifiedClients(stepCtx);
  if (client === undefined) return DONE;
  return callFirstAccepting([client], async () => {
    await client.authDisable({ signal: stepCtx.signal });
    await patchQuorumStatus(stepCtx, { authEnabled: false });
  });
};

export const recordAuth = async (stepCtx: StepContext, step: StepOf<'RecordAuth'>): Promise<Outcome> => {
  await patchQuorumStatus(stepCtx, { authEnabled: step.enabled });
  return DONE;
};
