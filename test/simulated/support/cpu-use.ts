import type { Harness } from './harness.ts';

/** Makes the members report CPU time. Returns a function that sets the cores which each of them uses from then on. */
export const reportCpuUse = ({ etcd: { probe }, clock }: Harness, initialCores: number) => {
  const { metrics } = probe;
  let last = { cores: initialCores, seconds: 0, elapsed: 0 };
  const seconds = () => last.seconds + (last.cores * (clock.elapsed() - last.elapsed)) / 1_000;
  probe.metrics = async (...call) => ({ ...(await metrics(...call)), cpuSeconds: seconds() });
  return (cores: number): void => {
    last = { cores, seconds: seconds(), elapsed: clock.elapsed() };
  };
};
