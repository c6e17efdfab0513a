/** `kubectl etcd version`: prints the plugin and operator versions, and warns if they do not match. */
import release from '../../../package.json' with { type: 'json' };
import { isKubeError, resources } from '../../../runtime/ports/kube.ts';
import { RUNTIME_LABEL, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { type Command, reporting } from '../../cli/command.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { minorOf, tagOf } from './model.ts';

type Versions = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'Versions';
  readonly client: string;
  /** Image tags of the running operator Pods. There are two during an upgrade. */
  readonly runtime?: readonly string[];
  readonly notShown?: string;
};

export const version: Command = {
  name: 'version',
  summary: 'Print the plugin and operator versions',
  options: [{ flags: '--client', description: 'Print only the plugin version, without contacting the API server' }],
  run: reporting<Versions>({
    report: async (ctx, { options }) => {
      const own = { apiVersion: OUTPUT_VERSION, kind: 'Versions', client: `v${release.version}` } as const;
      if (options.client === true) return own;
      const { kube, deadlineMs } = await ctx.connect();
      const query = { namespace: SYSTEM_NAMESPACE, labelSelector: RUNTIME_LABEL, signal: ctx.signal, deadlineMs };
      try {
        const { items } = await kube.list(resources.pods, query);
        const images = items.flatMap(({ spec }) => spec?.containers.slice(0, 1).map(({ image = '' }) => image) ?? []);
        if (images.length === 0) return { ...own, notShown: `namespace ${SYSTEM_NAMESPACE} has no operator Pod` };
        return { ...own, runtime: [...new Set(images.map(tagOf))] };
      } catch (error) {
        if (!isKubeError(error, 'Forbidden')) throw error;
        return { ...own, notShown: `you lack permission to list pods in namespace ${SYSTEM_NAMESPACE}` };
      }
    },
    text: (_, { client, runtime, notShown }) => {
      const others = (runtime ?? []).filter((runtimeVersion) => minorOf(runtimeVersion) !== minorOf(client));
      return [
        `kubectl-etcd  ${client}`,
        ...(runtime === undefined ? [] : [`runtime       ${runtime.join(', ')}`]),
        ...(notShown === undefined ? [] : [`runtime       not shown: ${notShown}`]),
        ...(others.length === 0
          ? []
          : [
              'The versions differ, so the plugin may not understand everything that the operator reports. Install the matching plugin version.',
            ]),
      ].join('\n');
    },
    exitCode: () => 0,
  }),
};
