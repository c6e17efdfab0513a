/**
 * `spec.extraArgs` names settings of etcd by their flags, as manifests for the Go operator of this API do. Each of them is also a field
 * of `spec.options`, so it becomes that field before anything reads the claim. Policies then see one spelling only.
 */

import { ETCD_OPTIONS, type EtcdOption, FIXED_FLAGS } from '../../api/etcd-options.ts';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';

const OPTIONS = Object.entries<EtcdOption>(ETCD_OPTIONS);

export type ExtraArgsRead = {
  readonly spec: EtcdClusterSpec;
  /** Flags that cannot be carried out as they are. The API server refuses them, but a policy may add some afterwards. */
  readonly refused: readonly string[];
};

export const withoutExtraArgs = (spec: EtcdClusterSpec): ExtraArgsRead => {
  const { extraArgs, ...others } = spec;
  if (extraArgs === undefined) return { spec, refused: [] };
  const refused: string[] = [];
  const options: Record<string, number | string> = {};
  for (const [flag, value] of Object.entries(extraArgs)) {
    const [name, option] = OPTIONS.find(([, { key }]) => key === flag) ?? [];
    const isNumber = option?.schema.type === 'integer';
    if (FIXED_FLAGS[flag] === value) continue;
    if (name === undefined || (isNumber && !/^\d{1,16}$/.test(value))) refused.push(flag);
    else options[name] = isNumber ? Number(value) : value;
  }
  if (Object.keys(options).length === 0) return { spec: others, refused };
  return { spec: { ...others, options: { ...options, ...spec.options } }, refused };
};
