/** Checks that the objects which an edit would create do not have the names of unrelated ones. */
import { belongsToCluster, takenNamesRefusal } from '../../../api/ownership.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { type Reader, tryRead } from '../../cli/read.ts';
import type { ClusterForecast } from '../../cluster/forecast.ts';
import { ifKnown, missingIn } from '../../cluster/observed.ts';
import { networkPolicies } from '../check/read-installation.ts';

const KINDS: readonly Resource[] = [...Object.values(resources), networkPolicies];

/** @param reported the EtcdCluster's `status.takenNames`, which no edit changes or deletes */
export const withNameCheck = async (
  forecast: ClusterForecast,
  reported: readonly string[],
  { kube, signal, deadlineMs }: Reader,
): Promise<ClusterForecast> => {
  const { namespace, outcome } = forecast;
  if (outcome === 'Refused') return forecast;
  const reads = await Promise.all(
    forecast.objects.flatMap(({ change, kind, name }) => {
      const resource = KINDS.find((candidate) => candidate.kind === kind);
      if (change !== 'Created' || resource === undefined) return [];
      const taken = kube
        .get({ resource, namespace, name }, { signal, deadlineMs })
        .then((found) =>
          found === undefined || belongsToCluster(found.metadata, forecast.name) ? [] : [`${kind}/${name}`],
        );
      return [
        tryRead(
          `whether the name of ${kind} ${name} is free`,
          `get ${resource.plural} in namespace ${namespace}`,
          taken,
        ),
      ];
    }),
  );
  const taken = reads.flatMap((read) => ifKnown(read) ?? []);
  const isNew = outcome === 'New' || outcome === 'Resumes';
  const objects = forecast.objects.filter(
    ({ change, kind, name }) => !(change === 'Created' ? taken : reported).includes(`${kind}/${name}`),
  );
  const checked = { ...forecast, objects, notShown: [...forecast.notShown, ...missingIn(reads)] };
  const refusal = takenNamesRefusal(taken, outcome === 'New');
  return refusal === undefined ? checked : { ...checked, outcome: 'Refused', refusal, objects: isNew ? [] : objects };
};
