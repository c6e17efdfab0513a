/** Checks the volumes that an edit would expand or resume from. */
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { LABELS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type Reader, tryRead } from '../../cli/read.ts';
import type { Simulated } from '../../cluster/forecast.ts';
import type { NotShown, Read } from '../../cluster/observed.ts';

export type Volumes = Read<readonly PersistentVolumeClaim[]>;

const EXPANSION = 'whether the StorageClass allows the volumes to be expanded';

export const readVolumes = (
  { kube, signal, deadlineMs }: Reader,
  namespace: string,
  labelSelector: string,
  what = EXPANSION,
): Promise<Volumes> =>
  tryRead(
    what,
    `list persistentvolumeclaims in namespace ${namespace}`,
    kube
      .list(resources.persistentvolumeclaims, { namespace, labelSelector, signal, deadlineMs })
      .then(({ items }) => items),
  );

type Checked = Simulated & { readonly notShown: readonly NotShown[] };

/** Truncates the steps at the first volume whose expansion the API server would reject. */
export const withExpansionCheck = async (
  simulated: Checked,
  volumes: Volumes,
  { kube, signal, deadlineMs }: Reader,
): Promise<Checked> => {
  if (!simulated.steps.some((step) => step.do === 'GrowVolume')) return simulated;
  const unchecked = (missing: NotShown): Checked => ({
    ...simulated,
    steps: simulated.steps.map((step) => (step.do === 'GrowVolume' ? { ...step, unchecked: true } : step)),
    notShown: [...simulated.notShown, missing],
  });
  if (!volumes.known) return unchecked(volumes.missing);
  const classes = await tryRead(
    EXPANSION,
    'list storageclasses',
    kube.list(resources.storageclasses, { signal, deadlineMs }),
  );
  if (!classes.known) return unchecked(classes.missing);
  for (const [at, step] of simulated.steps.entries()) {
    const volume = volumes.value.find(({ metadata }) => metadata?.labels?.[LABELS.member] === step.member);
    if (step.do !== 'GrowVolume' || volume === undefined) continue;
    const name = volume.spec?.storageClassName ?? '';
    const found = classes.value.items.find(({ metadata }) => metadata.name === name);
    if (found?.allowVolumeExpansion === true) continue;
    const cause =
      name === ''
        ? 'it has no StorageClass'
        : `its StorageClass ${name} ${found === undefined ? 'does not exist' : 'does not set allowVolumeExpansion'}`;
    const message = `the volume of ${step.member} cannot be expanded, because ${cause}. See docs/guides/volumes.md#expanding-volumes`;
    const stops = { reason: 'VolumeNotGrown' satisfies Reason, message };
    return { ...simulated, steps: simulated.steps.slice(0, at), stops };
  }
  return simulated;
};
