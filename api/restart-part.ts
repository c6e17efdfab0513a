import { configuredOptions } from './etcd-options.ts';
import type { EtcdMemberOptions, EtcdMemberSpec } from './generated/etcdmember.gen.ts';
import { CONTAINER } from './names.ts';
import { canonicalQuantity } from './util/quantity.ts';

const canonicalQuantities = (map: Readonly<Record<string, unknown>> | undefined): unknown =>
  map === undefined
    ? undefined
    : Object.fromEntries(
        Object.entries(map).map(([key, value]) => [
          key,
          typeof value === 'string' || typeof value === 'number' ? canonicalQuantity(value) : value,
        ]),
      );

/**
 * The member settings that require a new Pod when they change, normalized so that `1Gi` equals `1024Mi` and an option
 * set to etcd's default equals an unset one.
 */
export const restartRelevantSpec = ({ template, options, version, jwt }: EtcdMemberSpec): unknown => {
  const changed = configuredOptions(options).filter(({ option, value }) => value !== option.defaultValue);
  const { autoCompactionMode, ...others }: EtcdMemberOptions = Object.fromEntries(
    changed.map(({ name, value }) => [name, value]),
  );
  return {
    version,
    ...(jwt && { jwt }),
    ...(options?.extraArgs && { extraArgs: options.extraArgs }),
    // Without a retention etcd never compacts, so the mode does not matter.
    options: others.autoCompactionRetention === undefined ? others : { ...others, autoCompactionMode },
    spec: {
      ...template.spec,
      containers: template.spec.containers.map((container) => ({
        ...container,
        resources:
          container.resources === undefined
            ? undefined
            : {
                ...container.resources,
                requests: canonicalQuantities(container.resources.requests),
                limits: canonicalQuantities(container.resources.limits),
              },
      })),
      volumes: template.spec.volumes?.map((volume) =>
        volume.emptyDir?.sizeLimit === undefined
          ? volume
          : { ...volume, emptyDir: { ...volume.emptyDir, sizeLimit: canonicalQuantity(volume.emptyDir.sizeLimit) } },
      ),
    },
  };
};

export const RESIZABLE = ['cpu', 'memory'] as const;

const withoutResizable = (map: Readonly<Record<string, string>> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(map).filter(([name]) => !RESIZABLE.some((resizable) => resizable === name)));

/** The spec without what Kubernetes can resize. A variable that is derived from the resources needs a restart too. */
export const withoutResources = (spec: EtcdMemberSpec): EtcdMemberSpec => {
  const { template } = spec;
  const readsResources = template.spec.containers.some(({ env }) =>
    env?.some((variable) => variable.valueFrom?.resourceFieldRef),
  );
  const containers = template.spec.containers.map((container) => {
    if (container.name !== CONTAINER || readsResources) return container;
    const { requests, limits, ...rest } = container.resources ?? {};
    return {
      ...container,
      resources: { ...rest, requests: withoutResizable(requests), limits: withoutResizable(limits) },
    };
  });
  return { ...spec, template: { ...template, spec: { ...template.spec, containers } } };
};
