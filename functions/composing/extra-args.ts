/**
 * `spec.extraArgs` sets etcd options by flag name, for compatibility with manifests for `cozystack/etcd-operator`. Each
 * flag is converted to its `spec.options` field before anything else reads the spec, so policies only see one spelling.
 */

import { ETCD_OPTIONS, type EtcdOption, FIXED_FLAGS, flagsOf } from '../../api/etcd-options.ts';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';

const OPTIONS = Object.entries<EtcdOption>(ETCD_OPTIONS);

export type ParsedExtraArgs = {
  readonly spec: EtcdClusterSpec;
  /** Unsupported flags and flags with invalid values. The API server rejects them, but a policy can add them later. */
  readonly refused: readonly string[];
};

export const convertExtraArgs = (spec: EtcdClusterSpec): ParsedExtraArgs => {
  const { extraArgs, ...others } = spec;
  if (extraArgs === undefined) return { spec, refused: [] };
  const refused: string[] = [];
  const options: Record<string, number | string> = {};
  for (const [flag, value] of Object.entries(extraArgs)) {
    const [name, option] = OPTIONS.find(([, one]) => flagsOf(one).includes(flag)) ?? [];
    const isNumber = option?.schema.type === 'integer';
    if (FIXED_FLAGS[flag] === value) continue;
    if (name === undefined || (isNumber && !/^\d{1,16}$/.test(value))) refused.push(flag);
    else options[name] = isNumber ? Number(value) : value;
  }
  if (Object.keys(options).length === 0) return { spec: others, refused };
  return { spec: { ...others, options: { ...options, ...spec.options } }, refused };
};
