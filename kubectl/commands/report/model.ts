/** Selects what goes into the archive of `report`, and formats its summary. */

import { LABELS } from '../../../api/names.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import type { NotShown } from '../../cluster/observed.ts';
import type { OUTPUT_VERSION } from '../../cluster/status.ts';
import { notShownText } from '../../cluster/status-text.ts';
import { labelled, type Page, sections } from '../../util/terminal.ts';
import { isAbout, parseLog } from '../logs/model.ts';

export type ClusterReport = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterReport';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  /** Path of the archive. */
  readonly archive: string;
  readonly sizeBytes: number;
  /** The paths of the files in the archive. */
  readonly files: readonly string[];
  readonly notShown: readonly NotShown[];
};

const OWNERS = [LABELS.cluster, LABELS.snapshotOf, LABELS.retained];

/** Whether an object in the namespace belongs to this cluster. */
export const belongsTo =
  (cluster: string) =>
  (object: KubeObject): boolean => {
    const { name, labels = {} } = object.metadata ?? {};
    const { clusterRef } = (object as { spec?: { clusterRef?: { name?: string } } }).spec ?? {};
    return name === cluster || clusterRef?.name === cluster || OWNERS.some((label) => labels[label] === cluster);
  };

/**
 * Keeps the lines about this cluster and those about no cluster, such as startup errors. Other clusters' lines are
 * dropped.
 */
export const filterOperatorLog = (text: string, namespace: string, cluster: string): string => {
  const isOurs = isAbout(namespace, cluster);
  return text
    .split('\n')
    .filter((line) => parseLog('', line).some((entry) => isOurs(entry) || !/=[a-z0-9-]+\/[a-z0-9-]/.test(entry.says)))
    .join('\n');
};

export const REVIEW_WARNING = [
  "Review the files before you share them. No Secret was read, and etcd's keys and anything that looks like a password, private key, token or login were redacted, but automatic redaction can miss secrets.",
  'The files still contain IP addresses, the names of namespaces, nodes, images and stores, and the key prefixes in your manifests.',
];

export const reportText = (page: Page, { archive, sizeBytes, files, notShown }: ClusterReport): string =>
  sections(
    [`Wrote ${archive} (${files.length} files, ${formatBytes(sizeBytes)}).`],
    [...labelled(page, 'Warning', REVIEW_WARNING), ...labelled(page, 'To unpack', [`tar -xzf ${archive}`])],
    notShownText(page, notShown),
  );
