/** Marks the volumes of a paused cluster, so that they are compared with newer data before they serve again. */

import { ANNOTATIONS } from '../../../api/names.ts';
import type { Instant } from '../cluster/fact.ts';
import { named } from '../cluster/rule.ts';
import type { Bootstrapped } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { findComparison } from './older-data.ts';

export const stoppedAnnotation = (now: Instant): Readonly<Record<string, string>> => ({
  [ANNOTATIONS.stoppedAt]: new Date(now).toISOString(),
});

export const markStoppedVolumes = (s: Bootstrapped): Step | undefined => {
  // The cluster was paused again before it served. A new mark ends that search's result, unless it awaits a decision.
  const result = findComparison(s)?.result;
  const isSearchOutdated = result !== undefined && result.reason !== 'BackupExists';
  const volumes = s.occupied.flatMap(({ volume }) =>
    volume?.memberID === undefined || volume.deleting || (volume.stoppedAt !== undefined && !isSearchOutdated)
      ? []
      : { ...named(volume), labels: {}, annotations: stoppedAnnotation(s.observed.now) },
  );
  return volumes.length === 0 ? undefined : { do: 'WriteMetadata', pods: [], volumes };
};
