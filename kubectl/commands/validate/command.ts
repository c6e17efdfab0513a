/** `kubectl etcd validate`: the check of a pull request. It contacts no cluster. */
import { type Command, serializeReport } from '../../cli/command.ts';
import type { Paths } from '../../validate/validate.ts';

const EXIT_INVALID_INPUT = 2;

export const validate: Command = {
  name: 'validate',
  summary: 'Check manifests and policies without a cluster, for example in a pull request',
  options: [
    { flags: '-f, --claims <path>', description: "EtcdClusters, the operator's other objects, and their Namespaces" },
    { flags: '--policies <path>', description: 'All EtcdPolicies to evaluate them against' },
    { flags: '--was <path>', description: 'The current EtcdPolicies, to also report changes to running clusters' },
  ],
  helpFooter: `
Each path is a directory, a file or - for stdin. Every object is treated as new.
To see what an edit does to a running cluster, use "kubectl etcd plan".

Exit codes:
  0  Nothing is refused or broken, possibly with warnings
  1  Something is refused or broken
  2  A file is unreadable, a policy is invalid, or there is nothing to evaluate`,
  run: async ({ output, now, print, printError }, { options }) => {
    const { formatLines, formatReport, loadValidation } = await import('../../lazy.ts');
    try {
      if (options.claims === undefined) throw new Error('Name the manifests: kubectl etcd validate -f PATH');
      const report = await (await loadValidation()).validate(options as Paths, now());
      print(output === 'text' ? formatReport(report).trimEnd() : await serializeReport(output, report));
      return report.summary.refused + report.summary.broken === 0 ? 0 : 1;
    } catch (error) {
      printError(formatLines(error instanceof AggregateError ? error.errors : [(error as Error).message]).trimEnd());
      return EXIT_INVALID_INPUT;
    }
  },
};
