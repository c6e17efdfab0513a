import { givenOptions } from './etcd-options.ts';
import type { EtcdMemberOptions, EtcdMemberSpec } from './generated/etcdmember.gen.ts';
import { oneSpelling } from './quantity.ts';

const amounts = (map: Readonly<Record<string, unknown>> | undefined): unknown =>
  map === undefined
    ? undefined
    : Object.fromEntries(
        Object.entries(map).map(([key, value]) => [
          key,
          typeof value === 'string' || typeof value === 'number' ? oneSpelling(value) : value,
        ]),
      );

/**
 * The member settings that require a new Pod when they change, normalized so that `1Gi` equals `1024Mi` and an option
 * set to etcd's default equals an unset one.
 */
export const restartPart = ({ template, options, version }: EtcdMemberSpec): unknown => {
  const changed = givenOptions(options).filter(({ option, value }) => value !== option.sameAsAbsent);
  const { autoCompactionMode, ...others }: EtcdMemberOptions = Object.fromEntries(
    changed.map(({ name, value }) => [name, value]),
  );
  return {
    version,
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
                requests: amounts(container.resources.requests),
                limits: amounts(container.resources.limits),
              },
      })),
      volumes: template.spec.volumes?.map((volume) =>
        volume.emptyDir?.sizeLimit === undefined
          ? volume
          : { ...volume, emptyDir: { ...volume.emptyDir, sizeLimit: oneSpelling(volume.emptyDir.sizeLimit) } },
      ),
    },
  };
};
