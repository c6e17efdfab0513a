/**
 * Suggested commands for the member, Pod or node that has a problem. None of them deletes the only copy of any data.
 */

import { LABELS } from '../../api/names.ts';
import type { Details } from '../cluster/details.ts';
import type { State } from '../cluster/health.ts';

/** The object that a reason applies to. */
export type Subject = {
  readonly cluster: string;
  /** Whether the cluster serves clients. Undefined if unknown. */
  readonly serving: boolean | undefined;
  /** The running version, if the spec requests a different one. */
  readonly formerVersion?: string | undefined;
  /** The operator's machine-readable details. Advice never depends on the wording of a message. */
  readonly details?: Details | undefined;
  readonly isBootstrapped?: boolean | undefined;
  /** Whether the cluster is still being created from `spec.bootstrap.restore`. */
  readonly isBootstrapRestore?: boolean | undefined;
  /** Whether a new cluster is reading its backup destination, or restoring what it found there. */
  readonly startsFromBackups?: boolean | undefined;
  /** Whether volumes that a backup tool has recreated are kept from serving until they match the backups. */
  readonly isComparingVolumes?: boolean | undefined;
  /** Whether the cluster has a continuous backup. */
  readonly hasArchive?: boolean | undefined;
  /** Whether backups have disappeared from the store. */
  readonly hasLostBackups?: boolean | undefined;
  /** `spec.storage.size` of the EtcdCluster. */
  readonly volumeSize?: string | number | undefined;
  /** Set while a volume has not reached `volumeSize`. */
  readonly smallestVolumeSize?: string | undefined;
  readonly state?: State | undefined;
  /** Whether most members, or all that have a problem, have lost their data. Bringing nodes back does not help then. */
  readonly mostLostData?: boolean | undefined;
  readonly isOnlyMember?: boolean | undefined;
  /** The EtcdCluster's `status.takenNames`. */
  readonly takenNames?: readonly string[] | undefined;
  /** The EtcdQuorum's `status.previousVolumes`. */
  readonly previousVolumes?: readonly string[] | undefined;
  readonly member?: string | undefined;
  readonly pod?: string | undefined;
  readonly node?: string | undefined;
};

export type Action = {
  /** What the command is for, or when to use it. */
  readonly purpose: string;
  readonly command: string;
};

/** Builds a full kubectl command line with the user's context and namespace. */
export type Kubectl = (rest: string, namespace?: string | null) => string;

export const SYSTEM_NAMESPACE = 'etcd-operator-system';
/** The name of the controller's Deployment, ServiceAccount and Lease. */
export const RUNTIME = 'etcd-operator-runtime';
/** Selects all controller Pods. */
export const RUNTIME_LABEL = `app.kubernetes.io/name=${RUNTIME}`;
/** Selects by label, because `kubectl logs deployment/…` reads a single Pod, which may be a standby replica. */
export const RUNTIME_PODS = `-l ${RUNTIME_LABEL} --prefix`;

export type ActionBuilder = (subject: Subject, kubectl: Kubectl) => readonly Action[];

export const editField =
  (what: string, verb = 'correct'): ActionBuilder =>
  ({ cluster }, kubectl) => [
    { purpose: `${verb} ${what} in the EtcdCluster`, command: kubectl(`edit etcdcluster ${cluster}`) },
  ];

/** Status fields are untrusted text, and the user pastes the commands into a shell. */
export const isObjectName = (text: string): boolean => /^[a-z0-9][a-z0-9.-]*$/.test(text);

/** While their Service does not select the adopted members, any other remedy would make things worse. */
export const unlessUnselected =
  (otherwise: ActionBuilder): ActionBuilder =>
  (subject, kubectl) => {
    const { service = '', statefulSet = '' } = subject.details?.unselectedBy ?? {};
    if (![service, statefulSet].every(isObjectName)) return otherwise(subject, kubectl);
    const selector = kubectl(`get statefulset ${statefulSet} --subresource=scale -o jsonpath={.status.selector}`);
    return [
      {
        purpose:
          'restart no Pod; suspend the Helm release or GitOps application that changed the Service, and restore it',
        command: kubectl(`set selector service ${service} "$(${selector})"`),
      },
      {
        purpose: "if it changed their peer Certificate too, add a name that resolves to them, which etcd's peers check",
        command: kubectl(
          `patch certificate PEER_CERTIFICATE --type=json -p '[{"op":"add","path":"/spec/dnsNames/-","value":"${service}"}]'`,
        ),
      },
    ];
  };

export const freeNames: ActionBuilder = (subject, kubectl) => {
  // Status fields are untrusted text, and the user pastes these commands into a shell.
  const objects = (subject.takenNames ?? []).filter((object) => /^[A-Za-z]+\/[a-z0-9.-]+$/.test(object)).join(' ');
  if (objects === '') return editField('the field that needs the name', 'remove')(subject, kubectl);
  return [
    { purpose: 'check what has the name, and who uses it', command: kubectl(`describe ${objects}`) },
    {
      purpose: 'only if nothing uses it, free the name; the cluster then continues',
      command: kubectl(`delete ${objects}`),
    },
  ];
};

/** Also offers a rollback, since the running version is the quickest fix. */
export const fixImage: ActionBuilder = ({ cluster, formerVersion }, kubectl) => {
  const correct = 'correct version, image.repository or imagePullSecrets in the EtcdCluster';
  return [
    {
      purpose: formerVersion === undefined ? correct : `${correct}, or revert to the running version ${formerVersion}`,
      command: kubectl(`edit etcdcluster ${cluster}`),
    },
  ];
};

/** Exported so that the web UI, which refreshes automatically, can omit this action. */
export const WATCH_PURPOSE =
  'wait: this should resolve automatically. Run explain again if nothing changes within five minutes. To follow it';

export const watch: ActionBuilder = ({ cluster, member, serving, state }, kubectl) =>
  // Waiting does not help if the cluster needs the user, or if a member has failed and there is no quorum to replace
  // it.
  (member !== undefined && serving === false) || state === 'NeedsAction'
    ? []
    : [{ purpose: WATCH_PURPOSE, command: kubectl(`etcd status ${cluster} --watch`) }];

const PLACEMENT_FIELDS = 'resources, affinity, topologySpreadConstraints, tolerations or nodeSelector';

export const makeSchedulable: ActionBuilder = (subject, kubectl) =>
  // The operator has found the problem before it stopped a member, so there is no pending Pod to look at.
  subject.member === undefined && subject.serving === true && subject.state === 'NeedsAction'
    ? editField(PLACEMENT_FIELDS, 'undo or correct the change of')(subject, kubectl)
    : [
        ...describePod(subject, kubectl),
        ...editField(PLACEMENT_FIELDS, 'free up capacity on a node, or change')(subject, kubectl),
      ];

/** Describes the Pod of the member if it is known, otherwise all Pods of the cluster. */
export const describePod: ActionBuilder = ({ cluster, pod }, kubectl) => [
  {
    purpose: 'check the status and events of the Pod',
    command: kubectl(pod === undefined ? `describe pod -l ${LABELS.cluster}=${cluster}` : `describe pod ${pod}`),
  },
];

export const showEtcdLogs =
  (options: string): ActionBuilder =>
  ({ pod }, kubectl) =>
    pod === undefined
      ? []
      : [{ purpose: 'check the latest etcd logs', command: kubectl(`logs ${pod} --tail=50${options}`) }];

/** A hung process and a stalled disk cannot be told apart from outside. */
export const diagnoseUnresponsive: ActionBuilder = (subject, kubectl) => [
  ...watch(subject, kubectl).map(({ command }) => ({
    purpose: 'wait two minutes, and do not delete anything',
    command,
  })),
  ...showEtcdLogs('')(subject, kubectl).map(({ command }) => ({
    purpose:
      'if it persists or recurs, check the etcd logs. If they show "slow fdatasync" or "took too long", reduce other load on the node\'s disk or raise the CPU limit',
    command,
  })),
];

export const checkOperator: ActionBuilder = (_, kubectl) => [
  { purpose: 'check that the operator is running', command: kubectl(`get deployment/${RUNTIME}`, SYSTEM_NAMESPACE) },
  { purpose: 'check the operator logs', command: kubectl(`logs ${RUNTIME_PODS} --tail=50`, SYSTEM_NAMESPACE) },
];

export const handleLostNode: ActionBuilder = ({ node: name, serving, state, details }, kubectl) => [
  {
    purpose:
      details?.etcdReachable === true
        ? 'the machine is still running, so do not delete its Node. Find out why the kubelet is not reporting, and restart it'
        : `${state === 'Deleting' ? 'the deletion waits for this node, usually for ten minutes, and then completes automatically. Alternatively, ' : ''}find out why the node is unavailable and bring it back`,
    command: kubectl(name === undefined ? 'get nodes' : `describe node ${name}`, null),
  },
  // Without quorum no member is replaced, and the node may hold the only copy of the latest writes, so it should be
  // brought back. Deleting the Node also counts as unsafe if it is unknown whether etcd still runs there.
  ...(name === undefined || serving !== true || details?.etcdReachable !== false
    ? []
    : [
        {
          purpose: `only if your provider or the machine's console confirms that it is powered off and will stay off: ${state === 'Deleting' ? 'finish the deletion' : 'replace the member'} immediately`,
          command: kubectl(`delete node ${name}`, null),
        },
      ]),
];

export const listNodes =
  (purpose: string): ActionBuilder =>
  (_, kubectl) => [{ purpose, command: kubectl('get nodes', null) }];
/** Warns against deleting Nodes, because each NodeLost message mentions a replacement, which requires quorum. */
export const bringNodesBack: ActionBuilder = (subject, kubectl) =>
  subject.mostLostData === true
    ? []
    : listNodes(
        'find the nodes that are not ready and bring them back. Do not delete them, because members cannot be replaced without quorum',
      )(subject, kubectl);

/** Members that restart at the same time look like a quorum loss for a few seconds. */
export const waitForQuorum: ActionBuilder = ({ cluster, details }, kubectl) =>
  details?.quorumMayReturn === true
    ? [
        {
          purpose: 'wait a minute first, because the members may still be starting',
          command: kubectl(`etcd status ${cluster} --watch`),
        },
      ]
    : [];

export const startRecovery: ActionBuilder = ({ cluster }, kubectl) => [
  { purpose: 'start the guided recovery from quorum loss', command: kubectl(`etcd recover ${cluster}`) },
];

export const retryMember =
  (purpose: string): ActionBuilder =>
  ({ member }, kubectl) =>
    member === undefined ? [] : [{ purpose, command: kubectl(`etcd retry ${member}`) }];

export const correctChange: ActionBuilder = (subject, kubectl) => [
  ...editField('the change', 'correct or revert')(subject, kubectl),
  ...(subject.details?.members ?? []).filter(isObjectName).map((member) => ({
    purpose: 'only if the change is right and its cause is fixed, try it again',
    command: kubectl(`etcd retry ${member}`),
  })),
];

export const moveMember: ActionBuilder = (subject, kubectl) => [
  {
    purpose: 'check that another node or zone can take a member, and add or uncordon a node if not',
    command: kubectl('get nodes -L topology.kubernetes.io/zone', null),
  },
  ...(subject.member === undefined
    ? []
    : [{ purpose: 'then move a member', command: kubectl(`etcd replace ${subject.member}`) }]),
  ...editField('spec.rebalance', 'to have the operator move members, set')(subject, kubectl),
];

export const listSnapshots: ActionBuilder = ({ cluster }, kubectl) => [
  { purpose: 'list the snapshots and check which are usable', command: kubectl(`etcd snapshot list ${cluster}`) },
];

export const showPolicies: ActionBuilder = ({ cluster }, kubectl) => [
  { purpose: 'show the defaults and limits that policies apply', command: kubectl(`etcd policy ${cluster}`) },
];

/** Only a policy or a webhook can add something to a member Pod that the EtcdCluster has no field for. */
export const findPodPatch: ActionBuilder = ({ cluster }, kubectl) => [
  {
    purpose:
      'if the message or an event names a missing object, create it. Otherwise, find the EtcdPolicy that patches the Pods and ask its owner to revert the patch. If there is none, the cause is a webhook or the node',
    command: kubectl(`etcd policy ${cluster}`),
  },
];

export const showSecretRefs: ActionBuilder = ({ cluster }, kubectl) => [
  { purpose: 'check which Secrets the EtcdCluster references', command: kubectl(`get etcdcluster ${cluster} -o yaml`) },
];

export const checkCertManager: ActionBuilder = (_, kubectl) => [
  {
    purpose: 'check the status of the cert-manager resources',
    command: kubectl('describe certificates,certificaterequests'),
  },
];

export const combine =
  (...builders: readonly ActionBuilder[]): ActionBuilder =>
  (subject, kubectl) =>
    builders.flatMap((build) => build(subject, kubectl));

export const listStorageClasses: ActionBuilder = (_, kubectl) => [
  {
    purpose: 'list the StorageClasses and check whether they allow expansion',
    command: kubectl('get storageclasses', null),
  },
];

/** A new cluster restores without an EtcdRestore. */
export const describeRestores: ActionBuilder = ({ cluster, isBootstrapRestore, startsFromBackups }, kubectl) => [
  {
    purpose: 'check the progress of the restore',
    command: kubectl(
      isBootstrapRestore || startsFromBackups ? `describe etcdcluster ${cluster}` : 'describe etcdrestores',
    ),
  },
];

export const describeDefrags: ActionBuilder = (_, kubectl) => [
  { purpose: 'check the progress of the defragmentation', command: kubectl('describe etcddefrags') },
];
