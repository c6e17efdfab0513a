/** Decides what belongs into the archive of `report`, and tells what is in it. */

import { bytes } from '../../../api/bytes.ts';
import { LABELS } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import type { NotShown } from '../../cluster/observed.ts';
import type { OUTPUT_VERSION } from '../../cluster/status.ts';
import { notShownText } from '../../cluster/status-text.ts';
import { labelled, type Page, sections } from '../../util/terminal.ts';
import { isAbout, readLog } from '../logs/model.ts';

export type ClusterReport = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterReport';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  /** Path of the archive. */
  readonly archive: string;
  readonly sizeBytes: number;
  /** What the archive has, by the paths in it. */
  readonly files: readonly string[];
  readonly notShown: readonly NotShown[];
};

const OWNERS = [LABELS.cluster, LABELS.snapshotOf, LABELS.retained];

/** Whether an object of the namespace is about this cluster. */
export const belongsTo =
  (cluster: string) =>
  (object: KubeObject): boolean => {
    const { name, labels = {} } = object.metadata ?? {};
    const { clusterRef } = (object as { spec?: { clusterRef?: { name?: string } } }).spec ?? {};
    return name === cluster || clusterRef?.name === cluster || OWNERS.some((label) => labels[label] === cluster);
  };

/** Lines about this cluster, and those about none, such as an error at the start. Other clusters are of no concern to the reader. */
export const operatorLog = (text: string, namespace: string, cluster: string): string => {
  const isOurs = isAbout(namespace, cluster);
  return text
    .split('\n')
    .filter((line) => readLog('', line).some((one) => isOurs(one) || !/=[a-z0-9-]+\/[a-z0-9-]/.test(one.says)))
    .join('\n');
};

export const CHECK_FIRST = [
  'Look through the files before you send them. No Secret was read, and what looks like a password, key, token or login was cut out. But no program can know every secret.',
  'The files still have names of namespaces, nodes, images and stores, and IP addresses.',
];

export const reportText = (page: Page, { archive, sizeBytes, files, notShown }: ClusterReport): string =>
  sections(
    [`${archive} has ${files.length} files, ${bytes(sizeBytes)}.`],
    [...labelled(page, 'Check it', CHECK_FIRST), ...labelled(page, 'To unpack', [`tar -xzf ${archive}`])],
    notShownText(page, notShown),
  );
