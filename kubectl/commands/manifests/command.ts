/** `kubectl etcd manifests`: prints manifests that keep a cluster running without the operator. */
import { LABELS } from '../../../api/names.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { Command } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { printManifests } from '../../cli/print-manifests.ts';
import { createReader, readCluster } from '../../cli/read.ts';
import { readUsers } from '../../cli/read-users.ts';
import { missingIn } from '../../cluster/observed.ts';
import { networkPolicies } from '../check/read-installation.ts';
import { buildPlainManifests } from './model.ts';

export const manifests: Command = {
  name: 'manifests',
  summary: 'Print manifests that keep a cluster running without the operator',
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  helpFooter: `
Prints the manifests without applying them. Do not apply them while the operator
still manages the cluster. See docs/guides/migrating-away.md`,
  run: async (ctx, { name = '' }) => {
    const connection = await ctx.connect();
    const { kube, namespace } = connection;
    const reader = createReader(connection, ctx);
    const observed = await readCluster(reader, namespace, name, ctx.now);
    const [missing] = missingIn([observed.members, observed.pods]);
    if (missing !== undefined) throw new CommandError(`The members of ${name} cannot be read: ${missing.why}.`);
    const { signal, deadlineMs } = reader;
    const labelSelector = `${LABELS.cluster}=${name}`;
    const services = await kube.list(resources.services, { namespace, labelSelector, signal, deadlineMs });
    const policies = await kube.list(networkPolicies, { namespace, labelSelector, signal, deadlineMs });
    const found = buildPlainManifests(observed, services.items, policies.items);
    if ('refused' in found) throw new CommandError(found.refused);
    const { items: users = [] } = await readUsers(reader, observed);
    await printManifests(ctx, found);
    if (users.length > 0) {
      ctx.printError(
        `Warning: ${name} has ${pluralize(users.length, 'EtcdUser')}. Without the operator, their permissions and certificates are no longer updated. Delete them last and with --cascade=orphan, which keeps their Secrets.`,
      );
    }
    return 0;
  },
};
