/** Reads how etcd is configured from a Pod spec. */
import type { Container, PodSpec } from 'kubernetes-types/core/v1.js';
import { startsEtcd } from '../../conversion/bitnami/preparation.ts';
import { flagOfVariable, parseArguments } from '../../conversion/flags.ts';
import { find, type Objects } from './objects.ts';

export type SecretKey = { readonly name: string; readonly key: string };

export type EtcdProcess = {
  readonly pod: PodSpec;
  readonly container: Container;
  /** From the command line, an inline script and `ETCD_*` variables, without the leading hyphens. */
  readonly flags: Readonly<Record<string, string>>;
  /** A value is undefined if it comes from the Pod itself, or from an object that does not exist. */
  readonly variables: readonly { readonly name: string; readonly value: string | undefined }[];
};

const hasKey = (objects: Objects, { name, key }: SecretKey): boolean =>
  find(objects, 'secret', name)?.data?.[key] !== undefined;

export const commandLine = ({ command = [], args = [] }: Container): string => [...command, ...args].join(' ');

export const etcdContainer = (pod: PodSpec | undefined): Container | undefined => {
  const servers = pod?.containers.filter((container) => !/\b(grpc-proxy|gateway) start\b/.test(commandLine(container)));
  return (
    servers?.find(({ name }) => name === 'etcd') ?? servers?.find(({ image = '' }) => /(^|\/)etcd([:@]|$)/.test(image))
  );
};

export const imageVersion = (container: Container | undefined): string | undefined =>
  /:v?(3\.\d+\.\d+)(?![\d.])[^/]*$/.exec(container?.image ?? '')?.[1];

const scriptArguments = (script: string): { name: string; text: string }[] =>
  [...script.matchAll(/(?:^|\s)--([a-z][a-z\d-]*)(?:(?:=| +(?![-\\]))(\S+))?/g)].map(
    ([, name = '', text = 'true']) => ({
      name,
      text: text.replaceAll(/["']/g, ''),
    }),
  );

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
  const words = [...(container.command ?? []), ...(container.args ?? [])];
  // In a script, a word with one hyphen is more likely an option of the shell or of another program.
  const given = startsEtcd(words) ? parseArguments(words) : scriptArguments(commandLine(container));
  const flags = Object.fromEntries([
    ...variables.flatMap(({ name, value }) => (value && flagOfVariable(name) ? [[flagOfVariable(name), value]] : [])),
    ...given.map(({ name, text }) => [name, text]),
  ]);
  return { pod, container, flags, variables };
};

/** The settings in `--auth-token=jwt,priv-key=FILE,...`. Undefined for other tokens. */
export const tokenOptions = ({ flags }: EtcdProcess): EtcdProcess['flags'] | undefined => {
  const [type, ...pairs] = flags['auth-token']?.split(',') ?? [];
  return type === 'jwt' ? Object.fromEntries(pairs.map((pair) => pair.split('='))) : undefined;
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

/** The Secret that provides the file in a flag, directly or through a projected volume. */
export const secretOf = (objects: Objects, etcd: EtcdProcess, flag: string): SecretKey | undefined => {
  const { volume, path = '' } = mountOf(etcd, flag) ?? {};
  const { secret, projected } = etcd.pod.volumes?.find(({ name }) => name === volume) ?? {};
  if (secret?.secretName !== undefined)
    return { name: secret.secretName, key: secret.items?.find((item) => item.path === path)?.key ?? path };
  return (projected?.sources ?? [])
    .flatMap(({ secret: { name = '', items } = {} }) => {
      const key = items === undefined ? path : items.find((item) => item.path === path)?.key;
      return key === undefined ? [] : [{ name, key }];
    })
    .findLast((secretKey) => hasKey(objects, secretKey));
};

/** The Secret that provides an environment variable. As in the kubelet, `env` overrides `envFrom`. */
export const secretOfVariable = (
  objects: Objects,
  { container }: EtcdProcess,
  variable: string,
): SecretKey | undefined => {
  const given = container.env?.findLast(({ name }) => name === variable);
  const { name = '', key } = given?.valueFrom?.secretKeyRef ?? {};
  if (given !== undefined) return key === undefined ? undefined : { name, key };
  return (container.envFrom ?? [])
    .filter(({ prefix = '' }) => variable.startsWith(prefix))
    .map(({ secretRef, prefix = '' }) => ({ name: secretRef?.name ?? '', key: variable.slice(prefix.length) }))
    .findLast((secretKey) => hasKey(objects, secretKey));
};
