/** The step `Members` makes the EtcdQuorum, one EtcdMember per slot, and the schedule by which members are defragmented. */

import { ETCD_DEFAULT_QUOTA } from '../../api/default-quota.ts';
import { fingerprint } from '../../api/fingerprint.ts';
import type { EtcdMember, EtcdMemberSpec } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum, EtcdQuorumSpec } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, API_VERSION, clusterLabels, LABELS } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import { accepted } from '../composing/accepted.ts';
import { additionalMetadataOf, metadataWith } from '../composing/additional-metadata.ts';
import { areMembersAsked } from '../composing/asked.ts';
import { type Claim, claimOf, policyVerdict, record } from '../composing/claim.ts';
import { isTrue } from '../composing/conditions.ts';
import type { Compose, Ready, Resource, RunFunctionRequest } from '../composing/exchange.ts';
import { renderable, respond } from '../composing/response.ts';
import { hasExisted, isSettled, QUORUM_KEY, quorumOf, returningOrdinals, ttlSeconds } from '../composing/settling.ts';
import {
  isDeleting,
  MEMBERS_REQUIRED,
  memberKey,
  membersRequirement,
  type Slot,
  slotName,
  slotsOf,
  wantedOrdinals,
} from '../composing/slots.ts';
import { inputOf, renderVersionOf } from '../composing/step-input.ts';
import { authOf, tlsOf } from '../composing/transport-security.ts';
import { defragmentation } from './defragmentation.ts';
import { isMemory, memberTemplate, volumeClaimTemplate } from './member-pod.ts';
import {
  chooseRendering,
  effectiveRendering,
  hasStartedEmpty,
  type Rendering,
  renderingAnnotation,
} from './rendering.ts';

export const composeMembers: Compose = renderable((request) => {
  renderVersionOf(request);
  const { claim, memberVersion } = accepted(request, claimOf(request));
  const rendered = { ...withRecordedMedium(request, claim), version: memberVersion };
  const { imageRepository } = inputOf(request);
  const specOf = (ordinal: number, rendering: Rendering): EtcdMemberSpec =>
    memberSpec(rendered, ordinal, typeof imageRepository === 'string' ? imageRepository : undefined, rendering);
  const chosen = chooseRendering(request, rendered, (rendering) => specOf(0, rendering));
  const { current } = chosen;
  const effective = effectiveRendering(request, current);
  const slots = slotsOf(request, claim);
  const members: Record<string, Resource> = {};
  const ordinals = wantedOrdinals(slots, claim, returningOrdinals(request, claim));
  for (const ordinal of ordinals) {
    // Only on the first member, because each write costs tokens of Crossplane's circuit breaker.
    const startedEmpty = ordinal === ordinals[0] && hasStartedEmpty(request, claim);
    members[memberKey(ordinal)] = {
      resource: member(rendered, ordinal, specOf(ordinal, effective), renderingAnnotation({ current }, startedEmpty)),
      ready: memberReady(
        request,
        claim,
        slots.find((slot) => slot.ordinal === ordinal),
      ),
    };
  }
  const isRolledOut = isSettled(request, claim) && areMembersAsked({ ...request, desired: { resources: members } });
  const annotations = renderingAnnotation(isRolledOut ? { current } : chosen);
  const resources = { [QUORUM_KEY]: quorum(request, claim, annotations), ...members };
  const defrag = defragmentation(request, claim);
  return respond(request, {
    ...defrag,
    resources: { ...resources, ...defrag.resources },
    requirements: { resources: { [MEMBERS_REQUIRED]: membersRequirement(claim) } },
    ttlSeconds: ttlSeconds(request, claim),
  });
});

/**
 * Members follow the medium that the EtcdQuorum has, so a change takes two calls. The first one changes the EtcdQuorum, and the API
 * server refuses that if the cluster has formed meanwhile. Otherwise a formed member could start again without its data.
 */
const withRecordedMedium = (request: RunFunctionRequest, claim: Claim): Claim => {
  const medium = quorumOf(request)?.spec?.medium;
  return medium === undefined || medium === (claim.spec.storage?.medium ?? '')
    ? claim
    : { ...claim, spec: { ...claim.spec, storage: { ...claim.spec.storage, medium } } };
};

const quorum = (request: RunFunctionRequest, claim: Claim, annotations: Record<string, string>): Resource => {
  const metadata = metadataWith(claim, clusterLabels(claim.name));
  const additionalMetadata = additionalMetadataOf(claim);
  const observed = quorumOf(request);
  return {
    resource: {
      apiVersion: API_VERSION,
      kind: 'EtcdQuorum',
      metadata: {
        name: claim.name,
        namespace: claim.namespace,
        ...metadata,
        annotations: { ...metadata.annotations, ...annotations },
      },
      spec: {
        replicas: claim.replicas,
        version: claim.version,
        medium: isMemory(claim) ? 'Memory' : '',
        ...present({ progressDeadlineSeconds: claim.spec.progressDeadlineSeconds }),
        ...tlsAndAuth(claim),
        ...present({ additionalMetadata, policy: policyVerdict(request).accepted ?? observed?.spec.policy }),
        ...(claim.spec.bootstrap?.restore === undefined ? {} : { restore: claim.spec.bootstrap.restore }),
        ...present({ recovery: claim.spec.recovery, takeover: takeoverOf(claim) }),
      },
    } satisfies EtcdQuorum,
    ready: isTrue(observed, 'Ready') && !isDeleting(observed) ? 'True' : 'False',
  };
};

const tlsAndAuth = (claim: Claim): Pick<EtcdQuorumSpec, 'tls' | 'auth'> => {
  const tls = tlsOf(claim);
  const auth = authOf(claim);
  return present({ tls, auth });
};

const memberTls = (claim: Claim): Pick<EtcdMemberSpec, 'tls'> => {
  const { client, peer } = tlsOf(claim) ?? {};
  if (client === undefined && peer === undefined) return {};
  return {
    tls: {
      ...(client === undefined
        ? {}
        : {
            client: {
              secretName: client.serverSecretName,
              mutual: client.mutual,
              ...present({ clientCASecretName: client.clientCASecretName }),
            },
          }),
      ...(peer === undefined ? {} : { peer: { secretName: peer.secretName } }),
    },
  };
};

/** How long volumes stay after a deletion that the claim does not mention. A mistake on a Friday is still undone on a Monday. */
const DEFAULT_RETAIN_FOR = '3d';

const retentionOf = (claim: Claim): Pick<EtcdMemberSpec['storage'], 'retention' | 'retainFor'> => {
  const { storage = {} } = claim.spec;
  const { retention, retainFor = retention === undefined ? DEFAULT_RETAIN_FOR : undefined } = storage;
  return { retention: retention ?? 'Delete', ...(isMemory(claim) ? {} : present({ retainFor })) };
};

const memberSpec = (
  claim: Claim,
  ordinal: number,
  imageRepository: string | undefined,
  rendering: Rendering,
): EtcdMemberSpec => {
  const name = slotName(claim, ordinal);
  return {
    clusterName: claim.name,
    version: claim.version,
    storage: { medium: isMemory(claim) ? 'Memory' : '', ...retentionOf(claim) },
    ...optionsOf(claim, rendering),
    ...memberTls(claim),
    template: memberTemplate(claim, name, imageRepository, rendering),
    ...present({ volumeClaimTemplate: volumeClaimTemplate(claim, name) }),
  };
};

const optionsOf = (
  { spec: { options } }: Claim,
  { quota = ETCD_DEFAULT_QUOTA }: Rendering,
): Pick<EtcdMemberSpec, 'options' | 'derivedQuota'> =>
  options?.quotaBackendBytes !== undefined || quota === ETCD_DEFAULT_QUOTA
    ? present({ options })
    : { options: { ...options, quotaBackendBytes: quota }, derivedQuota: true };

const member = (
  claim: Claim,
  ordinal: number,
  spec: EtcdMemberSpec,
  annotations: Record<string, string>,
): EtcdMember => {
  const name = slotName(claim, ordinal);
  const metadata = metadataWith(claim, { ...clusterLabels(claim.name), [LABELS.member]: name });
  return {
    apiVersion: API_VERSION,
    kind: 'EtcdMember',
    metadata: {
      name,
      namespace: claim.namespace,
      ...metadata,
      annotations: { ...metadata.annotations, ...annotations, [ANNOTATIONS.asked]: fingerprint(spec) },
    },
    spec,
  };
};

/**
 * While a cluster forms, no member counts as ready. Otherwise each new member would change the message of the claim's Ready
 * condition. Each such change costs the claim tokens of Crossplane's circuit breaker, which it needs at that time.
 */
const memberReady = (request: RunFunctionRequest, claim: Claim, slot: Slot | undefined): Ready => {
  const observed = slot?.observed;
  const serves =
    observed !== undefined &&
    hasExisted(quorumOf(request), claim) &&
    isTrue(observed, 'Ready') &&
    record(observed.status).phase === 'Voter' &&
    !isDeleting(observed) &&
    !isDeleting(slot?.required);
  return serves ? 'True' : 'False';
};

/** Crossplane may make the EtcdSnapshotSchedule after the EtcdQuorum. So the runtime could not tell from it that there is a store. */
const takeoverOf = ({ spec: { takeover, backup } }: Claim): EtcdQuorum['spec']['takeover'] =>
  takeover === undefined || backup === undefined ? takeover : { ...takeover, snapshotFirst: true };
