/** The environment variables of the fleet benchmark, which docs/development/fleet-benchmark.md describes. */
import { join, resolve } from 'node:path';
import { root } from '../../../scripts/release/bundle.ts';

const PREFIX = 'ETCD_OPERATOR_BENCH_';
const PARTS = ['steady', 'commands', 'restart', 'zone', 'stuck'] as const;
const PROFILES = ['cpu', 'heap'] as const;

export type Settings = {
  readonly parts: readonly (typeof PARTS)[number][];
  readonly sizes: readonly number[];
  readonly stuck: number;
  readonly calmSeconds: number;
  readonly windowSeconds: number;
  readonly stuckSeconds: number;
  readonly memoryMiB: number | undefined;
  readonly profiles: readonly (typeof PROFILES)[number][];
  readonly keep: boolean;
  readonly directory: string;
};

export const readSettings = (env: NodeJS.ProcessEnv = process.env): Settings => {
  const list = (name: string): string[] | undefined => env[PREFIX + name]?.split(',').filter((word) => word !== '');
  const integers = (name: string, min: number): number[] | undefined =>
    list(name)?.map((word) => {
      if (/^\d+$/.test(word) && Number(word) >= min) return Number(word);
      throw new Error(`${PREFIX}${name}: "${word}" is not an integer of at least ${min}`);
    });
  const choices = <T extends string>(name: string, allowed: readonly T[]): T[] | undefined =>
    list(name)?.map((word) => {
      if (allowed.includes(word as T)) return word as T;
      throw new Error(`${PREFIX}${name}: "${word}" is not one of ${allowed.join(', ')}`);
    });
  return {
    parts: choices('PARTS', PARTS) ?? PARTS,
    sizes: integers('SIZES', 1)?.toSorted((a, b) => a - b) ?? [100, 1_000],
    stuck: integers('STUCK', 1)?.[0] ?? 300,
    calmSeconds: integers('CALM_SECONDS', 0)?.[0] ?? 900,
    windowSeconds: integers('WINDOW_SECONDS', 1)?.[0] ?? 300,
    stuckSeconds: integers('STUCK_SECONDS', 0)?.[0] ?? 300,
    memoryMiB: integers('MEMORY_MIB', 64)?.[0],
    profiles: choices('PROFILE', PROFILES) ?? [],
    keep: choices('KEEP', ['0', '1'])?.[0] === '1',
    directory: resolve(env[`${PREFIX}DIRECTORY`] || join(root, 'build/fleet')),
  };
};
