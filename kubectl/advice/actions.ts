/**
 * Suggested commands for the member, Pod or node that has a problem. None of them deletes the only copy of any data.
 */

import { LABELS } from '../../api/names.ts';
import { FIXES, type Fix } from './fixes.ts';
import type { Situation } from './situation.ts';

export type Action = {
  /** What the command is for, or when to use it. */
  readonly purpose: string;
  readonly command: string;
  /** How it affects clients, or why it cannot be undone. */
  readonly warning?: string;
};

/** An action that `explain` suggests. */
export type Suggestion = Action & {
  /** `inspect` if it changes nothing and is no remedy in itself. */
  readonly id: Fix | 'inspect';
  /** Set if it changes the EtcdCluster's spec, which a GitOps tool would revert. */
  readonly editsSpec?: true;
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

export type ActionBuilder = (situation: Situation, kubectl: Kubectl) => readonly Suggestion[];

export const inspect = (purpose: string, command: string): Suggestion => ({ id: 'inspect', purpose, command });

export const fix = (id: Fix, purpose: string, command: string): Suggestion => ({ id, purpose, command });

export const withWarning = (suggestion: Suggestion, situation: Situation): Suggestion => {
  const warning = suggestion.id === 'inspect' ? undefined : FIXES[suggestion.id](situation);
  return warning === undefined ? suggestion : { ...suggestion, warning };
};

/** For a change whose value only the user knows. */
export const editSpec =
  (id: Fix, purpose: string): ActionBuilder =>
  ({ cluster, owner = `etcdcluster ${cluster}` }, kubectl) => [
    { ...fix(id, purpose, kubectl(`edit ${owner}`)), editsSpec: true },
  ];

export const editField = (id: Fix, what: string, verb = 'correct'): ActionBuilder =>
  editSpec(id, `${verb} ${what} in the EtcdCluster`);

export const patchSpec =
  (id: Fix, purpose: string, spec: object): ActionBuilder =>
  (situation, kubectl) => {
    const { cluster, owner } = situation;
    if (owner !== undefined)
      return editSpec(id, `${purpose}. The EtcdCluster's spec needs ${JSON.stringify(spec)}`)(situation, kubectl);
    const command = kubectl(`patch etcdcluster ${cluster} --type=merge -p '${JSON.stringify({ spec })}'`);
    return [{ ...fix(id, purpose, command), editsSpec: true }];
  };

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
      fix(
        'restoreSelector',
        'restart no Pod; suspend the Helm release or GitOps application that changed the Service, and restore it',
        kubectl(`set selector service ${service} "$(${selector})"`),
      ),
      fix(
        'addPeerName',
        "if it changed their peer Certificate too, add a name that resolves to them, which etcd's peers check",
        kubectl(
          `patch certificate PEER_CERTIFICATE --type=json -p '[{"op":"add","path":"/spec/dnsNames/-","value":"${service}"}]'`,
        ),
      ),
    ];
  };

export const freeNames: ActionBuilder = (subject, kubectl) => {
  // Status fields are untrusted text, and the user pastes these commands into a shell.
  const objects = (subject.takenNames ?? []).filter((object) => /^[A-Za-z]+\/[a-z0-9.-]+$/.test(object)).join(' ');
  if (objects === '') return editField('correctField', 'the field that needs the name', 'remove')(subject, kubectl);
  return [
    inspect('check what has the name, and who uses it', kubectl(`describe ${objects}`)),
    fix('freeName', 'only if nothing uses it, free the name; the cluster then continues', kubectl(`delete ${objects}`)),
  ];
};

/** Also offers a rollback, since the running version is the quickest fix. */
export const fixImage: ActionBuilder = (situation, kubectl) => {
  const { formerVersion } = situation;
  const revert = formerVersion === undefined ? '' : `, or revert to the running version ${formerVersion}`;
  const purpose = `correct version, image.repository or imagePullSecrets in the EtcdCluster${revert}`;
  return editSpec('correctImage', purpose)(situation, kubectl);
};

/** Without a limit, the node has run out of memory, and only a request reserves some. */
export const raiseMemory: ActionBuilder = (situation, kubectl) =>
  (situation.memoryLimit === undefined
    ? editField('raiseMemory', 'resources.requests.memory and resources.limits.memory', 'set or raise')
    : editField('raiseMemory', `resources.limits.memory (now ${situation.memoryLimit})`, 'raise'))(situation, kubectl);

const WAIT =
  'wait: this should resolve automatically. Run explain again if nothing changes within five minutes. To follow it';

export const watch: ActionBuilder = ({ cluster, member, serving, state }, kubectl) =>
  // Waiting does not help if the cluster needs the user, or if a member has failed and there is no quorum to replace
  // it.
  (member !== undefined && serving === false) || state === 'NeedsAction'
    ? []
    : [fix('wait', WAIT, kubectl(`etcd status ${cluster} --watch`))];

const PLACEMENT_FIELDS = 'resources, affinity, topologySpreadConstraints, tolerations or nodeSelector';

export const makeSchedulable: ActionBuilder = (subject, kubectl) =>
  // The operator has found the problem before it stopped a member, so there is no pending Pod to look at.
  (subject.member ?? subject.pod) === undefined && subject.serving === true && subject.state === 'NeedsAction'
    ? editField('correctPlacement', PLACEMENT_FIELDS, 'undo or correct the change of')(subject, kubectl)
    : [
        ...describePod(subject, kubectl),
        ...editField('correctPlacement', PLACEMENT_FIELDS, 'free up capacity on a node, or change')(subject, kubectl),
      ];

/** Describes the Pod of the member if it is known, otherwise all Pods of the cluster. */
export const describePod: ActionBuilder = ({ cluster, pod }, kubectl) => [
  inspect(
    'check the status and events of the Pod',
    kubectl(pod === undefined ? `describe pod -l ${LABELS.cluster}=${cluster}` : `describe pod ${pod}`),
  ),
];

export const showEtcdLogs =
  (options: string): ActionBuilder =>
  ({ pod }, kubectl) =>
    pod === undefined ? [] : [inspect('check the latest etcd logs', kubectl(`logs ${pod} --tail=50${options}`))];

/**
 * Close to its limit, etcd can hang instead of being killed, because the kernel keeps evicting its code and data. The
 * operator does not restart a member that hangs, so only a new Pod gets the new limit.
 */
const checkMemoryLimit: ActionBuilder = (situation, kubectl) =>
  situation.memoryLimit === undefined || situation.isInMemory !== false
    ? []
    : editSpec(
        'raiseMemory',
        `etcd can hang close to its memory limit. If it uses that much, raise resources.limits.memory (now ${situation.memoryLimit}) in the EtcdCluster, and then delete the Pods that hang. Their volumes keep the data`,
      )(situation, kubectl);

/** A hung process and a stalled disk cannot be told apart from outside. */
export const diagnoseUnresponsive: ActionBuilder = (subject, kubectl) => [
  ...watch(subject, kubectl).map((action) => ({
    ...action,
    purpose: 'wait two minutes, and do not delete anything',
  })),
  ...showEtcdLogs('')(subject, kubectl).map((action) => ({
    ...action,
    purpose:
      'if it persists or recurs, check the etcd logs. If they show "slow fdatasync" or "took too long", reduce other load on the node\'s disk or raise the CPU limit',
  })),
  ...checkMemoryLimit(subject, kubectl),
];

export const checkOperator: ActionBuilder = (_, kubectl) => [
  inspect('check that the operator is running', kubectl(`get deployment/${RUNTIME}`, SYSTEM_NAMESPACE)),
  inspect('check the operator logs', kubectl(`logs ${RUNTIME_PODS} --tail=50`, SYSTEM_NAMESPACE)),
];

export const handleLostNode: ActionBuilder = ({ node: name, serving, state, details }, kubectl) => [
  fix(
    'bringNodeBack',
    details?.etcdReachable === true
      ? 'the machine is still running, so do not delete its Node. Find out why the kubelet is not reporting, and restart it'
      : `${state === 'Deleting' ? 'the deletion waits for this node, usually for ten minutes, and then completes automatically. Alternatively, ' : ''}find out why the node is unavailable and bring it back`,
    kubectl(name === undefined ? 'get nodes' : `describe node ${name}`, null),
  ),
  // Without quorum no member is replaced, and the node may hold the only copy of the latest writes, so it should be
  // brought back. Deleting the Node also counts as unsafe if it is unknown whether etcd still runs there.
  ...(name === undefined || serving !== true || details?.etcdReachable !== false
    ? []
    : [
        {
          id: 'deleteNode' as const,
          purpose: `only if your provider or the machine's console confirms that it is powered off and will stay off: ${state === 'Deleting' ? 'finish the deletion' : 'replace the member'} immediately`,
          command: kubectl(`delete node ${name}`, null),
        },
      ]),
];

export const listNodes =
  (purpose: string): ActionBuilder =>
  (_, kubectl) => [fix('bringNodeBack', purpose, kubectl('get nodes', null))];

/** Warns against deleting Nodes, because each NodeLost message mentions a replacement, which requires quorum. */
export const bringNodesBack: ActionBuilder = (subject, kubectl) =>
  subject.mayBeNodes === false
    ? []
    : listNodes(
        'find the nodes that are not ready and bring them back. Do not delete them, because members cannot be replaced without quorum',
      )(subject, kubectl);

const saveSurvivor: ActionBuilder = ({ survivor = '' }, kubectl) =>
  isObjectName(survivor)
    ? [fix('saveSurvivor', "save the survivor's data to a local file", kubectl(`etcd snapshot save ${survivor}`))]
    : [];

export const startRecovery: ActionBuilder = ({ cluster }, kubectl) => [
  fix('recover', 'start the guided recovery from quorum loss', kubectl(`etcd recover ${cluster}`)),
];

const diagnoseRunningMembers: ActionBuilder = (subject, kubectl) =>
  subject.hasMemberProblems === false
    ? [
        inspect(
          'if all nodes are ready, check the etcd logs for a slow disk or unreachable peers',
          kubectl(`etcd logs ${subject.cluster} --since 10m`),
        ),
        ...checkMemoryLimit(subject, kubectl),
      ]
    : [];

/** Members that restart at the same time, or that only their settings keep from starting, need no recovery. */
export const regainQuorum: ActionBuilder = (subject, kubectl) => {
  const { cluster, details, hasDataToRecover } = subject;
  const nodes = bringNodesBack(subject, kubectl);
  if (details?.quorumMayReturn === true) {
    const purpose = 'wait a minute first, because the members may still be starting';
    return [fix('wait', purpose, kubectl(`etcd status ${cluster} --watch`)), ...nodes];
  }
  const canRecover = details?.recoveryOptions !== undefined || hasDataToRecover !== false;
  return [
    ...nodes,
    ...diagnoseRunningMembers(subject, kubectl),
    ...saveSurvivor(subject, kubectl),
    ...(canRecover ? startRecovery(subject, kubectl) : []),
  ];
};

export const retryMember =
  (id: Fix, purpose: string): ActionBuilder =>
  ({ member }, kubectl) =>
    member === undefined ? [] : [fix(id, purpose, kubectl(`etcd retry ${member}`))];

/** Confirming by hand would skip the preparation, without which the old members' scripts may remove them. */
export const continueTakeover: ActionBuilder = (situation, kubectl) =>
  situation.isMigrationPreparing === true
    ? [
        inspect(
          'do not edit spec.takeover. If kubectl etcd migrate is no longer running, run it again, or with --undo. To follow it',
          kubectl(`etcd status ${situation.cluster} --watch`),
        ),
      ]
    : editField('correctField', 'takeover')(situation, kubectl);

export const correctChange: ActionBuilder = (subject, kubectl) => [
  ...editField('correctChange', 'the change', 'correct or revert')(subject, kubectl),
  ...(subject.details?.members ?? [])
    .filter(isObjectName)
    .map((member) =>
      fix(
        'retryChange',
        'only if the change is right and its cause is fixed, try it again',
        kubectl(`etcd retry ${member}`),
      ),
    ),
];

export const moveMember: ActionBuilder = (subject, kubectl) => [
  inspect(
    'check that another node or zone can take a member, and add or uncordon a node if not',
    kubectl('get nodes -L topology.kubernetes.io/zone', null),
  ),
  ...(subject.member === undefined
    ? []
    : [fix('moveMember', 'then move a member', kubectl(`etcd replace ${subject.member}`))]),
];

export const listSnapshots: ActionBuilder = ({ cluster }, kubectl) => [
  inspect('list the snapshots and check which are usable', kubectl(`etcd snapshot list ${cluster}`)),
];

export const showPolicies: ActionBuilder = ({ cluster }, kubectl) => [
  inspect('show the defaults and limits that policies apply', kubectl(`etcd policy ${cluster}`)),
];

/** Only a policy or a webhook can add something to a member Pod that the EtcdCluster has no field for. */
export const findPodPatch: ActionBuilder = ({ cluster }, kubectl) => [
  inspect(
    'if the message or an event names a missing object, create it. Otherwise, find the EtcdPolicy that patches the Pods and ask its owner to revert the patch. If there is none, the cause is a webhook or the node',
    kubectl(`etcd policy ${cluster}`),
  ),
];

export const combine =
  (...builders: readonly ActionBuilder[]): ActionBuilder =>
  (subject, kubectl) =>
    builders.flatMap((build) => build(subject, kubectl));

export const listStorageClasses: ActionBuilder = (_, kubectl) => [
  inspect('list the StorageClasses and check whether they allow expansion', kubectl('get storageclasses', null)),
];

/** A new cluster restores without an EtcdRestore. */
export const describeRestores: ActionBuilder = ({ cluster, isBootstrapRestore, startsFromBackups }, kubectl) => [
  inspect(
    'check the progress of the restore',
    kubectl(isBootstrapRestore || startsFromBackups ? `describe etcdcluster ${cluster}` : 'describe etcdrestores'),
  ),
];

export const describeDefrags: ActionBuilder = (_, kubectl) => [
  inspect('check the progress of the defragmentation', kubectl('describe etcddefrags')),
];
