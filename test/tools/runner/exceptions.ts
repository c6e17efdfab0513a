/**
 * A skipped test fails its suite, and a file that fails is not run again. These are the only exceptions, and every
 * summary shows where one was used. Paths are relative to the repository root.
 */
export type Exceptions = {
  /** The reason with which a test of the file may skip itself. */
  readonly skips: Readonly<Record<string, string>>;
  /** Files that are retried once, each with the fault after which a back-off can outlast a correct test's deadline. */
  readonly retries: Readonly<Record<string, string>>;
};

export const BUSY_MACHINE = 'the machine is too busy for reliable timings';

export const exceptions: Exceptions = {
  skips: {
    'test/acceptance/takeover/takeover.test.ts': BUSY_MACHINE,
  },
  // Tests with random kills do not belong here: they look for races, which a retry would hide.
  retries: {
    'test/e2e/faults/cert-manager.variant.ts': 'Crossplane backs off while the CRDs of cert-manager are missing',
    'test/e2e/faults/control-plane.variant.ts': 'kubelets and controllers back off while the API server is down',
    'test/e2e/faults/node-loss.test.ts': 'the kubelet restarts containers with a back-off after its node was off',
  },
};
