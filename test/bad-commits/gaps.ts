/**
 * The rows that the operator still gets wrong. Each must fail exactly as listed, and is then reported as skipped, so that
 * every summary shows it. A row that passes must be removed from here.
 */
import assert from 'node:assert/strict';

type Gap = { readonly what: string; readonly rows: RegExp; readonly failure: RegExp };

const anyOf = (...rows: readonly RegExp[]): RegExp => new RegExp(rows.map(({ source }) => source).join('|'));

const UNNAMED = /^the message does not name/;
const UNREPORTED = /^timed out waiting until the commit is .*, as Stalled reports/;

/** These rows end as they should, and pass every other check. */
export const MESSAGE_GAPS: readonly Gap[] = [
  {
    what: 'Stalled does not name the policy whose patch is held back',
    rows: /^a policy.* 1 in memory$/,
    failure: UNNAMED,
  },
  {
    what: 'Stalled names a Secret that cannot be used, but not the field',
    rows: anyOf(/^tls.*: a misspelt Secret for/, /^auth.jwt.(secretRef.\w+|signMethod):/),
    failure: UNNAMED,
  },
  {
    what: 'BackupHealthy does not name the first store, or the settings of helper Pods',
    rows: anyOf(
      /^backup.destination.(?!\w+.(key|subPath|workloadIdentityProvider):|.*kmsKeyID|.*: a new key)/,
      /^helperPods.(resources|proofVolume.storageClassName)/,
    ),
    failure: UNNAMED,
  },
];

export const HARNESS_GAPS: readonly Gap[] = [
  ...MESSAGE_GAPS,
  {
    what: 'a cluster with TLS stays Ready if its spec names an unusable Secret',
    rows: /^tls.*ecretRef.name: (a misspelt Secret|the server's Secret),/,
    failure: UNREPORTED,
  },
  {
    what: 'members in memory lose their quorum for good if a Pod is lost while the stand-in does not respond',
    rows: /^resources: 2m of CPU.* with 3 in memory$/,
    failure: UNREPORTED,
  },
];

export const ADMISSION_GAPS: readonly Gap[] = [
  {
    what: 'the API server does not warn about an edit that deletes backups',
    rows: /^backup.*(maxAge|maxTotalSize|keepFor):/,
    failure: /^no warning names/,
  },
];

/** Runs a row. Returns whether it has failed as a known gap, and throws for any other failure. */
export const failsAsKnown = async (gaps: readonly Gap[], name: string, run: () => Promise<void>): Promise<boolean> => {
  const gap = gaps.find(({ rows }) => rows.test(name));
  if (gap === undefined) return run().then(() => false);
  const error = await run().then(
    () => assert.fail(`the row passes, so remove it from the gap "${gap.what}"`),
    (thrown: unknown) => thrown,
  );
  if (error instanceof assert.AssertionError && gap.failure.test(error.message)) return true;
  throw error;
};
