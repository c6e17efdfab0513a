/**
 * Moves the current revision on before a rollout is complete, where the recorded one is no longer the best way back.
 * The result is derived in every reconcile, and the next status write records it.
 */

import type { EtcdMemberSpec } from '../../../../api/generated/etcdmember.gen.ts';
import { CLIENT_TLS_VOLUME, CONTAINER, PEER_TLS_VOLUME } from '../../../../api/names.ts';
import { restartRelevantSpec } from '../../../../api/restart-part.ts';
import { type ServedSettings, withServedSettings } from '../../../../api/served-settings.ts';
import { equalJson } from '../../../../api/util/equal-json.ts';
import { fingerprint } from '../../../../api/util/fingerprint.ts';
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import type { Observed } from '../../cluster/observed.ts';
import { etcdContainer, type RevisionSlot, runsRevision, usesTlsAlike, withCurrentRevision } from './revision.ts';
import { canaryState, failureOf, findRollout, findState, mayHaveMigrated, type Rollout } from './rollout.ts';
import { type Metadata, metadataRecord } from './template-metadata.ts';

/** Returns the new current revision, or undefined to keep `served`. */
type Advance = (
  observed: Observed,
  served: ServedSettings,
  slots: readonly RevisionSlot[],
  clusterID: string,
) => ServedSettings | undefined;

/**
 * Whether the update revision is a better way back than the current one: it has passed its soak, it has repaired members
 * that the current one kept down, or the current one would no longer work.
 */
const hasProvedItself = (rollout: Rollout, slots: readonly RevisionSlot[]): boolean => {
  const hasRepaired = (slot: RevisionSlot): boolean =>
    canaryState(rollout, slot) === 'Failing' && slot.serving && runsRevision(slot, rollout.update);
  return (
    rollout.state === 'Irreversible' ||
    (failureOf(rollout) === undefined && (rollout.trial.soak?.passed === true || slots.some(hasRepaired)))
  );
};

/**
 * A commit during a rollout brings a third revision. If the interrupted one has proved itself, no member falls back
 * behind it. Otherwise it is dropped.
 */
const toProvenRevision: Advance = (observed, served, slots, clusterID) => {
  const { trial, trialSettings } = observed.quorum?.status ?? {};
  const { metadata, previousMetadata, helperTemplate } = served;
  const tried = {
    ...trialSettings,
    ...omitUndefined({ metadata, previousMetadata, helperTemplate }),
  } as ServedSettings;
  const known = [served.restartHash, tried.restartHash];
  const changed = slots.find(({ member }) => !member.deleting && !known.includes(member.restartHash));
  if (changed === undefined || trial === undefined || trial.restartHash !== tried.restartHash) return undefined;
  const [current, update] = [
    withCurrentRevision(observed, changed, served),
    withCurrentRevision(observed, changed, tried),
  ];
  const experiment = { current, update, field: 'trial', trial } as const;
  return hasProvedItself({ ...experiment, ...findState(observed, experiment, slots, clusterID) }, slots)
    ? tried
    : undefined;
};

/** A part of the update revision that no member can give up once it has taken effect. */
type IrreversiblePart = {
  readonly hasTakenEffect: (rollout: Rollout, slots: readonly RevisionSlot[], clusterID: string) => boolean;
  /** Returns what changes in the current revision if it takes this part from the update revision. */
  readonly take: (current: EtcdMemberSpec, update: EtcdMemberSpec) => Partial<ServedSettings>;
};

const podWith = ({ template: { spec } }: EtcdMemberSpec, etcd: object): ServedSettings['pod'] => ({
  ...spec,
  containers: spec.containers.map((container) =>
    container.name === CONTAINER ? { ...container, ...etcd } : container,
  ),
});

/** In a cluster of one, etcd may have migrated its data from the first restart on. */
const VERSION: IrreversiblePart = {
  hasTakenEffect: mayHaveMigrated,
  take: (current, update) => ({
    version: update.version,
    pod: podWith(current, { image: etcdContainer(update)?.image }),
  }),
};

type Named = { readonly name: string };

const isForTls = ({ name }: Named): boolean => name === CLIENT_TLS_VOLUME || name === PEER_TLS_VOLUME;

const withTlsOf = (current: readonly Named[] = [], update: readonly Named[] = []): readonly Named[] => [
  ...current.filter((item) => !isForTls(item)),
  ...update.filter(isForTls),
];

const TLS: IrreversiblePart = {
  hasTakenEffect: ({ state, current, update }) => state === 'Irreversible' && !usesTlsAlike(current.spec, update.spec),
  take: (current, update) => {
    const volumeMounts = withTlsOf(etcdContainer(current)?.volumeMounts, etcdContainer(update)?.volumeMounts);
    const volumes = withTlsOf(current.template.spec.volumes, update.template.spec.volumes);
    return { tls: update.tls, pod: { ...podWith(current, { volumeMounts }), volumes } } as Partial<ServedSettings>;
  },
};

/** Whatever else came in the same commit can still be rolled back, so the way back is the current revision with this part. */
const toRevisionWith =
  ({ hasTakenEffect, take }: IrreversiblePart): Advance =>
  (observed, served, slots, clusterID) => {
    const rollout = findRollout(observed, slots, clusterID);
    if (rollout === undefined || !hasTakenEffect(rollout, slots, clusterID)) return undefined;
    const { spec } = rollout.update;
    const part = take(rollout.current.spec, spec);
    const restartHash = fingerprint([served.restartHash, part]);
    const advanced = omitUndefined({ ...served, ...part, restartHash, fixedHash: undefined }) as ServedSettings;
    const isAll = equalJson(restartRelevantSpec(withServedSettings(spec, advanced)), restartRelevantSpec(spec));
    return isAll ? undefined : advanced;
  };

/**
 * Annotations may act only when a Pod is created. If the spec changes them again before a Pod has started with them, they
 * are as untried as an interrupted revision, and are dropped likewise.
 */
const toStartedAnnotations: Advance = (_, { previousMetadata, ...served }, slots) => {
  const { annotations = {} } = (served.metadata ?? {}) as Metadata;
  const hasMovedOn = ({ member: { deleting, spec } }: RevisionSlot): boolean =>
    !deleting &&
    metadataRecord({ annotations }) !== metadataRecord({ annotations: spec.template.metadata.annotations });
  return previousMetadata !== undefined && slots.some(hasMovedOn)
    ? { ...served, metadata: { ...served.metadata, annotations: (previousMetadata as Metadata).annotations } }
    : undefined;
};

const ADVANCES: readonly Advance[] = [
  toStartedAnnotations,
  toProvenRevision,
  toRevisionWith(VERSION),
  toRevisionWith(TLS),
];

export const withAdvancedRevision = (
  gathered: Observed,
  slots: readonly RevisionSlot[],
  clusterID: string | undefined,
): Observed => {
  let observed = gathered;
  for (const advance of ADVANCES) {
    const { quorum } = observed;
    const served = quorum?.status.servedSettings;
    const servedSettings = served && clusterID !== undefined ? advance(observed, served, slots, clusterID) : undefined;
    if (quorum && servedSettings)
      observed = { ...observed, quorum: { ...quorum, status: { ...quorum.status, servedSettings } } };
  }
  return observed;
};
