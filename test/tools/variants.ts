/**
 * A variant is an additional case of an integration test, such as another TLS combination. Variants take too long for every change, so
 * they run only with `--variants`, which a release has to pass. A file that contains only variants ends with `.variant.ts` and uses `test`.
 */
import { test } from 'node:test';
import { memberEtcdVersions, versions } from '../../scripts/lib/versions.ts';

export const VARIANTS = 'ETCD_OPERATOR_VARIANTS';

export const withVariants = process.env[VARIANTS] === 'true';

/** Like `test`, for a variant. */
export const variant = (withVariants ? test : () => undefined) as typeof test;

/** The cases to test: `always`, and with variants also `more`. */
export const cases = <T>(always: readonly T[], more: readonly T[]): readonly T[] =>
  withVariants ? [...always, ...more] : always;

/** For slow tests that repeat on each version of etcd: the default version, and with variants all of them. */
export const etcdVersionCases: readonly string[] = withVariants ? memberEtcdVersions : [versions.etcd];
