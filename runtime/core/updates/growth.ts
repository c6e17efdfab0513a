/**
 * Keeps a database with `storage.growUpTo` from filling up. The controller records a larger size or quota in the
 * EtcdQuorum's status and the function renders the members with it, so that the usual expansion and rollout do the work.
 */

import {
  databaseLimitOfVolume,
  fitsQuota,
  MAX_GROWN_QUOTA,
  quotaForVolume,
  quotaOf,
  volumeForQuota,
} from '../../../api/default-quota.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { compare, quantityToNumber } from '../../../api/util/quantity.ts';
import { volumeBytes } from '../cluster/alarms.ts';
import { wait } from '../cluster/hold.ts';
import { isBusy } from '../cluster/maintenance.ts';
import type { ObservedMember } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { Bootstrapped, Listed, Recorded, Unbootstrapped } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { allPods, allVolumes } from '../pods/member-predicates.ts';
import { awaitsCompaction, GROW_AT } from '../repair/compaction.ts';
import { defragmentForSpace, measureVoters } from '../repair/space.ts';
import { initialRestoreTraits } from '../restore/rules.ts';
import { isOutdated } from '../rollout/state/revision.ts';
import { formatGrowth } from './growth-note.ts';

const GIB = 2 ** 30;
/** Just before `SpaceLow`, which goes by the size of the file. */
const DEFRAGMENT_AT = 0.75;
/** A smaller gain is not worth a rollout. */
const MIN_GAIN = 1.1;

const sizeOf = ({ spec }: ObservedMember): string => spec.volumeClaimTemplate?.spec.resources?.requests?.storage ?? '0';
const bytesOf = (size: string): number => quantityToNumber(size) ?? 0;

/** Whether the member's spec has everything that was recorded. */
const isRendered = ({ quorum: { spec, status } }: Recorded, member: ObservedMember): boolean => {
  const { size = '0', quotaBackendBytes = 0 } = status.growth ?? {};
  const reachable = [size, spec.growUpTo ?? '0'].toSorted(compare)[0] ?? size;
  return compare(sizeOf(member), reachable) >= 0 && quotaOf(member.spec) >= quotaBackendBytes;
};

/** Rounds up to whole GiB, in which cloud disks come. Undefined if that is no larger than the member's volume. */
const growSize = (s: Recorded, member: ObservedMember, bytes: number, why: string): Step | undefined => {
  const { spec, status } = s.quorum;
  const [size = '0'] = [`${Math.ceil(bytes / GIB)}Gi`, spec.growUpTo ?? '0'].toSorted(compare);
  if (compare(size, sizeOf(member)) <= 0) return undefined;
  return { do: 'RecordGrowth', growth: { ...status.growth, size }, why: `${why}, so the volumes grow to ${size}` };
};

const raiseQuota = (s: Recorded, member: ObservedMember, wanted: number, why: string): Step | undefined => {
  const quotaBackendBytes = quotaForVolume(bytesOf(sizeOf(member)), wanted);
  if (quotaBackendBytes < quotaOf(member.spec) * MIN_GAIN) return undefined;
  return {
    do: 'RecordGrowth',
    growth: { ...s.quorum.status.growth, quotaBackendBytes },
    why: `${why}, so the quota rises to ${formatBytes(BigInt(quotaBackendBytes))}`,
  };
};

/** Doubling keeps the steps few, because providers limit how often a disk may change. */
const nextQuota = (limit: number, live: number): number => Math.min(MAX_GROWN_QUOTA, 2 * Math.max(limit, live));

export const growStorage: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const [slot] = s.occupied;
    const voters = s.quorum.spec.growUpTo === undefined ? undefined : measureVoters(s);
    const [first] = voters ?? [];
    if (slot === undefined || voters === undefined || first === undefined) return undefined;
    const { member } = slot;
    const isUnderWay = s.occupied.some(
      (slot) =>
        !isRendered(s, slot.member) || isOutdated(slot) || (volumeBytes(slot) ?? 0) < bytesOf(sizeOf(slot.member)),
    );
    if (isUnderWay || s.quorum.status.operation !== undefined) return undefined;
    const limit = Math.min(quotaOf(member.spec), databaseLimitOfVolume(bytesOf(sizeOf(member))));
    const inUse = Number(first.space.inUse);
    if (inUse >= limit * GROW_AT) {
      if (awaitsCompaction(s)) return undefined;
      const why = `the data takes ${formatBytes(first.space.inUse)} of ${formatBytes(BigInt(limit))}`;
      const wanted = nextQuota(limit, inUse);
      return growSize(s, member, volumeForQuota(wanted), why) ?? raiseQuota(s, member, wanted, why);
    }
    const bloated = voters.find(({ space }) => Number(space.size) >= limit * DEFRAGMENT_AT);
    return bloated === undefined || isBusy(s.observed) ? undefined : defragmentForSpace(s, bloated, 'SpaceLow');
  },
};

/**
 * Keeps `status.growth` on the volumes, and reads it back once the EtcdQuorum has been recreated. Otherwise the members
 * would start with the quota in the spec, which the data has outgrown.
 */
export const rememberGrowth: Rule<Bootstrapped> = {
  traits: () => ({ report: 'Working' }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { spec, status } = s.quorum;
    if (spec.growUpTo === undefined) return undefined;
    const volumes = allVolumes(s).filter(({ deleting, memberID }) => !deleting && memberID !== undefined);
    const noted = volumes.flatMap(({ growth }) => growth ?? []);
    if (status.growth === undefined) {
      const growth = omitUndefined({
        size: noted
          .flatMap(({ size }) => size ?? [])
          .toSorted(compare)
          .at(-1),
        quotaBackendBytes: Math.max(0, ...noted.map(({ quotaBackendBytes = 0 }) => quotaBackendBytes)) || undefined,
      });
      const why = 'the storage had grown before the EtcdQuorum was recreated, so it keeps that size and quota';
      return noted.length === 0 ? undefined : { do: 'RecordGrowth', growth, why };
    }
    const note = formatGrowth(status.growth);
    const outdated = volumes.filter(({ growth }) => growth === undefined || formatGrowth(growth) !== note);
    // A volume gets the note only once it is rendered, so a new step of growth never holds up a repair here.
    if (!s.observed.members.every((member) => member.deleting || isRendered(s, member))) {
      return outdated.length < volumes.length
        ? wait('VolumeGrowing', 'waiting for Crossplane to apply status.growth', RETRY_MS)
        : undefined;
    }
    const annotations = { [ANNOTATIONS.growth]: note };
    return outdated.length === 0
      ? undefined
      : {
          do: 'WriteMetadata',
          pods: [],
          volumes: outdated.map((volume) => ({ ...named(volume), labels: {}, annotations })),
        };
  },
};

/** Enlarges the first volume of a new cluster until its backup fits, and sets a quota that the restored data is below. */
export const growForRestore: Rule<Unbootstrapped> = {
  traits: initialRestoreTraits,
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { operation } = s.quorum.status;
    const slot = s.slots.find(({ member }) => member.name === operation?.target);
    if (s.quorum.spec.growUpTo === undefined || operation?.kind !== 'Restore' || slot === undefined) return undefined;
    const { member, volume } = slot;
    if (!isRendered(s, member)) return wait('Restoring', 'waiting for Crossplane to enlarge the storage', RETRY_MS);
    // A volume of an earlier size is about to be replaced.
    if (volume?.deleting !== false || volume.requested !== sizeOf(member)) return undefined;
    if (allPods(s).some(({ seed }) => seed?.problem?.reason === 'VolumeFull'))
      return growSize(s, member, 2 * bytesOf(sizeOf(member)), `the backup does not fit on ${sizeOf(member)}`);
    const { sizeBytes } = operation.recovery ?? {};
    if (sizeBytes === undefined || member.spec.derivedQuota === true || fitsQuota(sizeBytes, quotaOf(member.spec)))
      return undefined;
    return raiseQuota(s, member, nextQuota(0, sizeBytes), `the backup has ${formatBytes(BigInt(sizeBytes))}`);
  },
};
