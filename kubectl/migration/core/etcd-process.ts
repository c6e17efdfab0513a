/** Reads how etcd is configured from a Pod spec. */
import type { Container, PodSpec } from 'kubernetes-types/core/v1.js';
import { find, type Objects } from './objects.ts';

export type SecretKey = { readonly name: string; readonly key: string };

export type EtcdProcess = {
  readonly pod: PodSpec;
  readonly container: Container;
  /** From the command line, an inline script and `ETCD_*` variables, without the leading hyphens. */
  readonly flags: Readonly<Record<string, string>>;
};

export const commandLine = ({ command = [], args = [] }: Container): string => [...command, ...args].join(' ');

export const etcdContainer = (pod: PodSpec | undefined): Container | undefined => {
  const servers = pod?.containers.filter((one) => !/\b(grpc-proxy|gateway) start\b/.test(commandLine(one)));
  return (
    servers?.find(({ name }) => name === 'etcd') ?? servers?.find(({ image = '' }) => /(^|\/)etcd([:@]|$)/.test(image))
  );
};

export const imageVersion = (container: Container | undefined): string | undefined =>
  /:v?(3\.\d+\.\d+)(?![\d.])[^/]*$/.exec(container?.image ?? '')?.[1];

export const readProcess = (objects: Objects, pod: PodSpec | undefined): EtcdProcess | undefined => {
  const container = etcdContainer(pod);
  if (pod === undefined || container === undefined) return undefined;
  const configMap = (name: string | undefined): Record<string, string> => find(objects, 'configMap', name)?.data ?? {};
  const secret = (name: string | undefined): Record<string, string> =>
    Object.fromEntries(
      Object.entries(find(objects, 'secret', name)?.data ?? {}).map(([key, value]) => [key, atob(value)]),
    );
  const variables = [
    ...(container.envFrom ?? []).flatMap(({ configMapRef, secretRef, prefix = '' }) =>
      Object.entries({ ...configMap(configMapRef?.name), ...secret(secretRef?.name) }).map(([name, value]) => ({
        name: `${prefix}${name}`,
        value,
      })),
    ),
    ...(container.env ?? []).map(({ name, value, valueFrom: { configMapKeyRef: ref, secretKeyRef } = {} }) => ({
      name,
      value: value ?? configMap(ref?.name)[ref?.key ?? ''] ?? secret(secretKeyRef?.name)[secretKeyRef?.key ?? ''],
    })),
  ];
  const given = commandLine(container).matchAll(/(?:^|\s)--([a-z][a-z\d-]*)(?:(?:=| +(?![-\\]))(\S+))?/g);
  const flags = Object.fromEntries([
    ...variables
      .filter(({ name, value }) => name.startsWith('ETCD_') && value)
      .map(({ name, value }) => [name.slice('ETCD_'.length).toLowerCase().replaceAll('_', '-'), value]),
    ...[...given].map(([, flag, value = 'true']) => [flag, value.replaceAll(/["']/g, '')]),
  ]);
  return { pod, container, flags };
};

export const isOn = ({ flags }: EtcdProcess, flag: string): boolean => /^(true|t|1)$/i.test(flags[flag] ?? '');

/** The volume that holds the path in a flag, and the path within it. */
export const mountOf = (
  { container, flags }: EtcdProcess,
  flag: string,
): { readonly volume: string; readonly path: string } | undefined => {
  const file = flags[flag] ?? '';
  const [mount] = (container.volumeMounts ?? [])
    .filter(({ mountPath }) => `${file}/`.startsWith(mountPath.replace(/\/?$/, '/')))
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length);
  return (
    mount && {
      volume: mount.name,
      path: `${mount.subPath ?? ''}${file.slice(mount.mountPath.length)}`.replace(/^\//, ''),
    }
  );
};

/** The Secret that provides the file in a flag. */
export const secretOf = (etcd: EtcdProcess, flag: string): SecretKey | undefined => {
  const mount = mountOf(etcd, flag);
  const { secretName: name, items } = etcd.pod.volumes?.find((one) => one.name === mount?.volume)?.secret ?? {};
  return mount === undefined || name === undefined
    ? undefined
    : { name, key: items?.find(({ path }) => path === mount.path)?.key ?? mount.path };
};
