/**
 * Normalizes `spec.extraArgs`, so that the steps see one spelling of each setting and a change of spelling restarts no
 * member. A flag that has a field in `spec.options` moves there, and the others lose the prefix `experimental-`.
 */

import { classifyFlag } from '../../api/etcd-flags.ts';
import type { OptionValue } from '../../api/etcd-options.ts';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';

export type ParsedExtraArgs = {
  readonly spec: EtcdClusterSpec;
  /** One message per flag that cannot be used. The API server rejects those, but a policy's patch can add them later. */
  readonly problems: readonly string[];
};

export const convertExtraArgs = (spec: EtcdClusterSpec): ParsedExtraArgs => {
  const { extraArgs: written, ...others } = spec;
  if (written === undefined) return { spec, problems: [] };
  const problems: string[] = [];
  const options: Record<string, OptionValue> = {};
  const extraArgs: Record<string, string> = {};
  for (const [flag, text] of Object.entries(written)) {
    const found = classifyFlag(flag, text);
    if (found.is === 'refused') problems.push(`${flag} ${found.problem}`);
    // Of two spellings, the one without the prefix wins.
    if (found.is === 'extra') extraArgs[found.name] = written[found.name] ?? text;
    if (found.is !== 'option') continue;
    if (found.option.schema.type === 'integer' && typeof found.value !== 'number')
      problems.push(`${flag} must be ${found.option.expected}`);
    else options[found.name] = found.value;
  }
  return {
    spec: {
      ...others,
      ...(Object.keys(options).length > 0 && { options: { ...options, ...spec.options } }),
      ...(Object.keys(extraArgs).length > 0 && { extraArgs }),
    },
    problems,
  };
};
