/** The Pod that pulls and starts a new etcd image on a member's node. */

import type { Pod } from 'kubernetes-types/core/v1.js';
import { helperPod } from '../../../api/helper-pod.ts';
import { helperResources } from '../../../api/helper-resources.ts';
import {
  ANNOTATIONS,
  API_VERSION,
  CONTAINER,
  EVICTION_ANNOTATIONS,
  IMAGE_CHECK_ROLE,
  LABELS,
  withNameSuffix,
} from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ObservedMember } from '../cluster/observed.ts';
import { etcdContainer } from '../rollout/state/revision.ts';

export const imageCheckName = (member: string): string => withNameSuffix(member, `-${IMAGE_CHECK_ROLE}`);

/**
 * Makes etcd log its version and then exit, because it cannot create its data directory. `--version` would not do: the
 * controller cannot read logs, and a container that succeeds has no termination message unless it writes one.
 */
export const versionArguments = (messageFile: string): readonly string[] => [
  `--log-outputs=${messageFile}`,
  '--data-dir=/proc/none',
  ...['listen-peer', 'listen-client', 'advertise-client'].map((urls) => `--${urls}-urls=http://127.0.0.1:0`),
];

export type CheckOutcome = {
  readonly hasRun: boolean;
  /** Undefined if etcd did not get that far, for example because the image sets a variable that conflicts with a flag. */
  readonly version: string | undefined;
};

/** The image can run on the node if its program has succeeded, or has got far enough to write etcd's log. */
export const checkOutcome = ({ code, message }: { readonly code: number; readonly message: string }): CheckOutcome => ({
  hasRun: code === 0 || (code === 1 && message.includes('{"level":"')),
  version: /"etcd-version":"(\d+\.\d+\.\d+)/.exec(message)?.[1],
});

/**
 * The Pod has the pull Secrets of the new settings, but neither their resources, which may not fit beside the member,
 * nor the cluster's label, with which it would count against the members' anti-affinity.
 */
export const imageCheckPod = (
  namespace: string,
  { name, uid }: ObservedMember,
  nodeName: string,
  { spec: wanted, restartHash }: ObservedMember,
): Pod => {
  const { image, imagePullPolicy, securityContext } = etcdContainer(wanted) ?? {};
  const { imagePullSecrets, serviceAccountName } = wanted.template.spec;
  const { metadata, spec } = helperPod(wanted, {
    // The controller watches only Pods that have the member label. Its empty value selects no member.
    labels: { [LABELS.member]: '', [LABELS.role]: IMAGE_CHECK_ROLE },
    annotations: { [ANNOTATIONS.restart]: restartHash, [EVICTION_ANNOTATIONS.safeToEvict]: 'true' },
    spec: {
      nodeName,
      ...omitUndefined({ imagePullSecrets, serviceAccountName }),
      terminationGracePeriodSeconds: 0,
      containers: [
        {
          name: CONTAINER,
          command: ['/usr/local/bin/etcd', ...versionArguments('/dev/termination-log')],
          resources: helperResources(wanted, 'etcdctl'),
          ...omitUndefined({ image, imagePullPolicy, securityContext }),
        },
      ],
    },
  });
  // `kubectl drain` refuses to evict a Pod without a controller.
  const ownerReferences = [{ apiVersion: API_VERSION, kind: 'EtcdMember', name, uid, controller: true }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: imageCheckName(name), namespace, ownerReferences, ...metadata },
    spec,
  };
};
