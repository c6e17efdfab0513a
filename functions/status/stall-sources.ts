/**
 * Finds the values behind a stall that the controller or another step reports. Their messages name fields of the
 * effective spec, which the EtcdCluster may not have.
 */
import { imageFields } from '../../api/etcd-image.ts';
import type { EtcdMember, EtcdMemberSpec } from '../../api/generated/etcdmember.gen.ts';
import { CONTAINER } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import { withServedSettings } from '../../api/served-settings.ts';
import { POD_SPEC_FIELDS } from '../../api/spec-fields.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { asRecord, type Cluster } from '../composing/cluster.ts';
import { observedQuorum } from '../composing/cluster-state.ts';
import type { RunFunctionRequest } from '../composing/protocol.ts';
import { existingSlots } from '../composing/slots.ts';
import { changedFields } from '../policy/decide.ts';
import { fieldSources, patchSources, type Source } from './sources.ts';

type FieldsByReason = { readonly [reason: string]: readonly string[] | undefined };

const PLACEMENT = ['affinity', 'nodeSelector', 'tolerations', 'topologySpreadConstraints'] as const;

/** Problems of the members' Pods, which a patch of EtcdMember can cause too. */
const POD_FIELDS: FieldsByReason = {
  RolloutFailed: [],
  RolloutHeld: [],
  ContainerNotCreated: [],
  OtherContainerFails: [],
  Unschedulable: ['resources', ...PLACEMENT],
  ImagePullFailed: ['version', 'image', 'imageTagSuffix', 'imagePullSecrets'],
  OutOfMemory: ['resources.limits.memory'],
  OptionsRefused: ['options', 'extraArgs'],
  PodRefused: ['resources', 'priorityClassName', 'podMetadata', 'additionalMetadata'],
} satisfies { [R in Reason]?: string[] };

const OTHER_FIELDS: FieldsByReason = {
  UpgradeRefused: ['version'],
  StorageKept: ['storage.size', 'storage.storageClassName'],
  VolumeNotProvisioned: ['storage.size', 'storage.storageClassName'],
  VolumeNotGrown: ['storage.size'],
  SpaceExhausted: ['options.quotaBackendBytes'],
  SecretMissing: ['tls', 'auth.rootCredentialsSecretRef', 'auth.jwt.secretRef'],
  ReplacementHeld: ['storage.size', 'storage.storageClassName'],
  NamesRefused: ['tls.client', 'externalService.names'],
  ExternalServiceRefused: ['externalService'],
} satisfies { [R in Reason]?: string[] };

/** A member's settings under the names that they have in the EtcdCluster's spec. */
const asClusterSpec = ({ version, options, tls, jwt, template: { metadata, spec } }: EtcdMemberSpec): object => {
  const { image, resources } = spec.containers.find(({ name }) => name === CONTAINER) ?? {};
  return {
    ...Object.fromEntries(POD_SPEC_FIELDS.map((field) => [field, spec[field]])),
    ...{ version, options, tls, auth: { jwt }, ...imageFields(image, version), resources },
    extraArgs: options?.extraArgs,
    ...{ podMetadata: metadata, additionalMetadata: metadata },
  };
};

/** The value at a JSON pointer, where `-` stands for the last item of a list. */
const valueAt = (object: unknown, pointer: string): unknown =>
  pointer
    .split('/')
    .slice(1)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'))
    .reduce(
      (value, key) => (Array.isArray(value) ? value.at(key === '-' ? -1 : Number(key)) : asRecord(value)[key]),
      object,
    );

/** The sources of the values in which the update revision differs from the current one. */
const rolloutSources = (request: RunFunctionRequest, cluster: Cluster): Source[] => {
  const served = observedQuorum(request)?.status?.servedSettings;
  const member = existingSlots(request, cluster).find(({ observed }) => observed !== undefined)?.observed;
  if (served === undefined || member === undefined) return [];
  const update = (member as EtcdMember).spec;
  const current = withServedSettings(update, served);
  return [
    ...fieldSources(request, changedFields(asClusterSpec(current), asClusterSpec(update), '')),
    ...patchSources(
      request,
      'EtcdMember',
      ({ path }) => !equalJson(valueAt({ spec: current }, path), valueAt({ spec: update }, path)),
    ),
  ];
};

/** During a rollout, only the values that it changes count. Otherwise all that can cause the reason do. */
export const stallSources = (request: RunFunctionRequest, cluster: Cluster, reason: string): Source[] => {
  const podFields = POD_FIELDS[reason];
  if (podFields === undefined) return fieldSources(request, OTHER_FIELDS[reason] ?? []);
  const changed = rolloutSources(request, cluster);
  return changed.length > 0 ? changed : [...fieldSources(request, podFields), ...patchSources(request, 'EtcdMember')];
};
