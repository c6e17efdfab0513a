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
 * The part of a template that cannot change without a new Pod. Equal settings give equal results: `1Gi` equals `1024Mi`, and an
 * option with etcd's default value equals an absent one.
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
