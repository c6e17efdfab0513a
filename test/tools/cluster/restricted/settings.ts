/** The values that the parts of the restricted profile and its test share. */
import type { Affinity, Toleration } from 'kubernetes-types/core/v1.js';
import { hostAddress, type NodeName, serviceAddress } from '../layout.ts';

/** The namespace that the profile creates and restricts. */
export const restrictedNamespace = 'restricted';

/** The user and group IDs that Pods may use. OpenShift gives each namespace such a range. */
export const idRange = { first: 1_000_680_000, last: 1_000_689_999 } as const;

/** The kubelet sorts container statuses by name, so this one precedes all of the operator's. */
export const sidecarName = 'a-mesh-proxy';

export const dnsCacheAddress = serviceAddress(53);
export const webhookPort = 9443;

export const privateRegistry = `${hostAddress}:5001`;
/** The Secret in the restricted namespace that holds the login for {@link privateRegistry}. */
export const pullSecretName = 'registry-login';

/** Every node has this taint. */
export const taint = { key: 'etcd-operator.test/dedicated', effect: 'NoSchedule' } as const;
export const tolerations: Toleration[] = [{ ...taint, operator: 'Exists' }];

/** Only these nodes have the label {@link poolLabel}, so a toleration alone does not keep a Pod on them. */
export const poolNodes: readonly NodeName[] = ['n2', 'n3'];
export const poolLabel = 'etcd-operator.test/pool';
export const poolAffinity = {
  nodeAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: [{ matchExpressions: [{ key: poolLabel, operator: 'Exists' }] }],
    },
  },
} satisfies Affinity;

/** Returns the name of an image in {@link privateRegistry}. The image must be named with its registry. */
export const mirrored = (image: string): string => image.replace(/^[^/]+/, privateRegistry);
