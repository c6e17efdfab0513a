/** Renders the plan and the result of one migration. */
import { colourize, labelled, type Page, sanitize } from '../util/terminal.ts';
import type { Source } from './core/migration.ts';
import type { ClusterReport } from './report.ts';

const SOURCE_NAMES: Readonly<Record<Source, string>> = {
  aenix: 'etcd.aenix.io',
  cozystack: 'cozystack/etcd-operator',
  bitnami: "Bitnami's chart",
  statefulset: 'a StatefulSet',
};

export const clusterText = (page: Page, report: ClusterReport, toYaml: (object: unknown) => string): string => {
  const {
    namespace,
    name,
    source,
    target,
    mode,
    stage,
    says,
    steps = [],
    warnings = [],
    git,
    oldVolumes = [],
    seconds,
    snapshotSeconds,
  } = sanitize(report);
  const from = source === undefined ? '' : `, from ${SOURCE_NAMES[source]}`;
  const to = target === undefined ? '' : ` to EtcdCluster ${target}, ${mode === 'InPlace' ? 'in place' : 'by joining'}`;
  const manifests = (report.git?.commit ?? []).map((manifest) => `---\n${toYaml(manifest).trimEnd()}`);
  const time =
    seconds === undefined
      ? []
      : [`${seconds} s${snapshotSeconds ? `, of which ${snapshotSeconds} s for the snapshot` : ''}`];
  // Adopted members still run in the old objects.
  const removal = mode === 'InPlace' ? 'Remove from Git, not from the cluster' : 'Remove from Git, if still there';
  const isInGit = stage === 'Done' && git !== undefined;
  // The manifests fill several screens, which would bury the result of a run that has just changed something.
  const hasRun = seconds !== undefined;
  return [
    ...(isInGit && !hasRun ? [...manifests, ''] : []),
    colourize(page, 'bold', `${namespace}/${name}${from}${to}`),
    ...labelled(page, stage, says, stage === 'Refused' || stage === 'Failed' ? 'bad' : undefined),
    ...labelled(page, 'Time', time),
    ...(stage === 'Planned'
      ? [
          ...labelled(
            page,
            'Steps',
            steps.map((step, at) => `${at + 1}. ${step}`),
          ),
          ...labelled(page, 'Warnings', warnings, 'warn'),
          ...manifests.slice(0, 1),
        ]
      : []),
    ...(isInGit
      ? labelled(page, 'Git', [
          hasRun
            ? `Commit the manifests that this prints: kubectl etcd migrate ${name} -n ${namespace}`
            : 'Commit the manifests above.',
          ...(git.remove.length === 0 ? [] : [`${removal}: ${git.remove.join(', ')}.`]),
        ])
      : []),
    ...(stage === 'Done' && mode === 'Join' && oldVolumes.length > 0
      ? labelled(page, 'Clean up', [`The old volumes are no longer used: ${oldVolumes.join(', ')}.`])
      : []),
    ...(stage === 'Undone' ? labelled(page, 'Git', ['Revert what you committed for the migration.']) : []),
    '',
  ].join('\n');
};
