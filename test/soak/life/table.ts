/**
 * What must be true when an event in a cluster's life meets a feature, also in the middle of its work. Whatever the cell
 * says, the checks in checks.ts hold afterwards. See docs/development/life-test.md.
 */

/** The columns, with what each event destroys. Whatever must survive an event cannot be kept only there. */
export const EVENTS = {
  pause: 'the Pods',
  suspend: 'nothing, but the controller stops between two steps',
  reinstall: 'the EtcdCluster, its status and everything that it owns',
  reinstallTwice: 'the same, again before the controller has repaired the first loss',
  namespaceLost: 'everything except Git and the stores',
  namespaceRestored: 'UIDs, owners, every status, and whatever is newer than the backup',
  namespaceCopied: 'nothing, but a second cluster has the same volumes and Secrets',
  detach: 'the EtcdCluster, the EtcdQuorum and the EtcdMembers, while the Pods keep running',
  operatorRestart: "the controller's memory",
  secretLost: 'one Secret, or its contents',
  storeDown: 'access to a store, for a while',
  quota: 'the ability to create Pods and volumes, for a while',
} as const;

export type Event = keyof typeof EVENTS;

/**
 * - `completes`: the work finishes without being requested again.
 * - `ends`: it may also report a failure, or disappear with the object that requested it. It never hangs.
 */
export type Outcome = 'completes' | 'ends';

type Row = { readonly keptIn: string; readonly after: Readonly<Record<Event, Outcome>> };

/** What Git declares comes back with the manifests, so no event can cancel it. */
const DECLARED = {
  pause: 'completes',
  suspend: 'completes',
  reinstall: 'completes',
  reinstallTwice: 'completes',
  namespaceLost: 'completes',
  namespaceRestored: 'completes',
  namespaceCopied: 'completes',
  detach: 'completes',
  operatorRestart: 'completes',
  secretLost: 'completes',
  storeDown: 'completes',
  quota: 'completes',
} as const;

/** A request that is not in Git is lost with its namespace, and must not run a second time in a restored one. */
const REQUESTED = { ...DECLARED, namespaceLost: 'ends', namespaceRestored: 'ends' } as const;

/** A request that needs the members may fail if they go away. */
const NEEDS_MEMBERS = { ...REQUESTED, pause: 'ends', reinstall: 'ends', reinstallTwice: 'ends' } as const;

/** The rows that operations.ts starts on the real cluster. test/simulated/combined/life/table.ts has the others. */
export const FEATURES = {
  snapshot: {
    keptIn: 'the EtcdSnapshot, its origin annotation, and the manifest in the store',
    after: { ...NEEDS_MEMBERS, secretLost: 'ends', storeDown: 'ends' },
  },
  restoreTest: {
    keptIn: "the EtcdSnapshot's annotation and status",
    after: { ...REQUESTED, reinstall: 'ends', reinstallTwice: 'ends', secretLost: 'ends', storeDown: 'ends' },
  },
  continuousBackup: { keptIn: 'the store; the archiver only buffers what etcd still has', after: DECLARED },
  secondStore: { keptIn: 'that store, independently of the first', after: DECLARED },
  restoreInPlace: {
    keptIn: "the EtcdRestore, the EtcdQuorum's status, and the notes on the old and new volumes",
    after: { ...NEEDS_MEMBERS, quota: 'ends' },
  },
  keyRestore: { keptIn: "the EtcdRestore's spec, and the revisions of the keys in etcd", after: NEEDS_MEMBERS },
  rebuild: { keptIn: "the store's history records; a search or download can start again", after: DECLARED },
  caRotation: {
    keptIn: "the CA's Secret, the in-use copies, and the CAs that each Pod was started with",
    after: REQUESTED,
  },
  certificateRenewal: { keptIn: 'the issued Secret and its in-use copy', after: REQUESTED },
  passwordRotation: { keptIn: 'the generated Secret and its in-use copy, which the volumes own', after: REQUESTED },
  keyRotation: { keptIn: "the user's Secret, and the key ID in each stored object", after: DECLARED },
  growth: { keptIn: 'the PersistentVolumeClaims', after: DECLARED },
  resize: { keptIn: 'the Pods', after: DECLARED },
  defragmentation: { keptIn: "the EtcdDefrag's status", after: NEEDS_MEMBERS },
  rollout: { keptIn: 'the hash on each Pod', after: DECLARED },
  scaling: { keptIn: "etcd's member list, the notes on the volumes, and the EtcdQuorum's operation", after: DECLARED },
  replacement: { keptIn: "the EtcdMember's deletion, and then the same as scaling", after: NEEDS_MEMBERS },
  user: { keptIn: "the EtcdUser, its Secret, and etcd's users and roles", after: DECLARED },
} as const satisfies Record<string, Row>;

export type Feature = keyof typeof FEATURES;
