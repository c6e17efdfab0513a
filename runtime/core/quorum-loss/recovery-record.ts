/**
 * Records the source of a recovery and the lost data in the EtcdQuorum status. If the extent of the loss is unknown,
 * the record states that explicitly, so that nobody assumes that nothing was lost.
 */

import type {
  EtcdQuorumOperation,
  EtcdQuorumOperationRecovery,
  EtcdQuorumRecovered,
} from '../../../api/generated/etcdquorum.gen.ts';
import { adviceClause } from '../../../api/password-clients.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { StepOf } from '../cluster/steps.ts';
import { type SourceNoun, sourceNoun } from '../store/sources.ts';
import { toStoreFields } from '../store/stores.ts';
import type { LastKnownRevision } from './survivors.ts';

export type DataLoss = {
  /** The survivor or the snapshot has all data up to this revision. */
  readonly revision: bigint;
  /** When the snapshot was taken. Undefined for a survivor. */
  readonly takenAt?: string | undefined;
  readonly last: LastKnownRevision | undefined;
  /** Set if the snapshot is not known to be from this cluster, so that `revision` cannot be compared with `last`. */
  readonly unrelated?: true | undefined;
  readonly noun?: SourceNoun;
};

export const describeDataLoss = ({ revision, takenAt, last, unrelated, noun = 'snapshot' }: DataLoss): string => {
  if (unrelated) {
    return `everything that is not in the ${noun} is lost; the amount is unknown, because the ${noun} is not known to be from this cluster`;
  }
  const since = takenAt === undefined ? '' : `, written since ${takenAt},`;
  if (last === undefined) return `everything after revision ${revision}${since} is lost; the amount is unknown`;
  if (last.revision === revision + 1n) return `revision ${last.revision}${since} is lost, along with any later ones`;
  return last.revision > revision
    ? `revisions ${revision + 1n} to ${last.revision}${since} are lost, along with any later ones`
    : `it has the last known revision; anything after revision ${revision}${since} is lost`;
};

type Recovered = Pick<EtcdQuorumRecovered, 'survivor' | 'etcdSnapshot' | 'uri'>;

const describeSource = ({ survivor, etcdSnapshot, uri }: Recovered, noun: SourceNoun = 'snapshot'): string =>
  survivor === undefined ? `${noun} ${etcdSnapshot ?? uri}` : `member ${survivor}`;

const lossRecord = (
  from: Recovered,
  { at, until, ...of }: DataLoss & { readonly at: string; readonly until: string | undefined },
  advice: string | undefined,
): NonNullable<EtcdQuorumRecovered['lost']> => {
  // Without a manifest, the revision is recorded as 0.
  const atRevision = of.revision === 0n ? '' : ` at revision ${of.revision}`;
  const message = `${at}: recovered from ${describeSource(from, of.noun)}${atRevision}; ${describeDataLoss(of)}${adviceClause(advice)}`;
  if (of.unrelated) return { message, ...omitUndefined({ until }) };
  return {
    message,
    fromRevision: String(of.revision + 1n),
    ...(of.last === undefined || of.last.revision <= of.revision ? {} : { toRevision: String(of.last.revision) }),
    ...omitUndefined({ since: of.takenAt, until }),
  };
};

export const buildRecoveryOperation = (step: StepOf<'BeginRecovery'>): EtcdQuorumOperationRecovery => {
  const { source, clusterID, revision, stored, replaces, lastRevision } = step;
  return {
    source,
    clusterID,
    revision: String(revision),
    ...omitUndefined({ replaces }),
    ...(lastRevision === undefined ? {} : { lastRevision: String(lastRevision) }),
    ...(stored === undefined
      ? {}
      : {
          location: toStoreFields(stored.location),
          ...omitUndefined({ etcdSnapshot: stored.name, takenAt: stored.takenAt, snapshot: stored.sha256 }),
        }),
  };
};

export const recoveryRecord = (
  { id, target = '' }: EtcdQuorumOperation,
  recovery: EtcdQuorumOperationRecovery,
  step: StepOf<'CompleteRecovery'>,
  { now, lostAt }: { readonly now: number; readonly lostAt: string | undefined },
): EtcdQuorumRecovered => {
  const {
    clusterID: lostClusterID,
    revision,
    snapshot,
    location,
    etcdSnapshot,
    source,
    takenAt,
    lastRevision,
  } = recovery;
  const at = new Date(now).toISOString();
  const from: Recovered =
    location === undefined ? { survivor: target } : { ...omitUndefined({ etcdSnapshot }), uri: source };
  const last = lastRevision === undefined ? undefined : { revision: BigInt(lastRevision) };
  return {
    id,
    at,
    ...from,
    lostClusterID,
    clusterID: step.clusterID,
    revisionBefore: revision,
    revisionAfter: String(step.revision),
    ...omitUndefined({ snapshot }),
    lost: lossRecord(
      from,
      {
        at,
        until: lostAt,
        revision: BigInt(revision),
        takenAt,
        last,
        unrelated: step.unrelated,
        noun: sourceNoun(location),
      },
      step.advice,
    ),
  };
};
