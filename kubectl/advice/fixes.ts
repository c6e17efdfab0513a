/**
 * Every kind of change that `explain` suggests, with what the user must know before making it. The compiler asks for a
 * row in test/simulated/kubectl/advice/advice.test.ts for each one.
 */
import { clientServiceName } from '../../api/names.ts';
import type { Situation } from './situation.ts';

/** Undefined if the change neither affects this cluster's clients nor is hard to undo. */
type Warning = (situation: Situation) => string | undefined;

const harmless: Warning = () => undefined;

const always =
  (text: string): Warning =>
  () =>
    text;

const both =
  (...warnings: readonly Warning[]): Warning =>
  (situation) =>
    warnings.flatMap((warning) => warning(situation) ?? []).join(' ');

/** With three members or more, the others keep serving. */
const mayRestart: Warning = ({ serving, replicas }) =>
  serving === true && replicas !== undefined && replicas < 3
    ? 'With fewer than three members, requests fail while one restarts.'
    : undefined;

const HIDES_BACKUPS = 'The cluster then runs without that data, and only a restore brings it back.';

export const FIXES = {
  /** The operator or Kubernetes resolves the problem. */
  wait: harmless,

  // The spec
  correctField: mayRestart,
  correctChange: mayRestart,
  retryChange: mayRestart,
  correctVersion: mayRestart,
  correctImage: mayRestart,
  correctPlacement: mayRestart,
  raiseMemory: mayRestart,
  addMembers: harmless,
  unpause: harmless,
  resume: harmless,
  resumeCrossplane: harmless,
  reapply: harmless,
  correctPolicy: always('This can change every cluster that the policy selects.'),
  overridePolicy: mayRestart,
  freeName: always('The deleted objects cannot be restored.'),

  // TLS and passwords
  encryptClients: ({ cluster }) =>
    `This locks out every client that uses http, and until all members have restarted, other requests fail too. Clients then need a certificate if you use spec.tls.managed, and an address that the members' certificate has, such as ${clientServiceName(cluster)}. A revert is rejected; the way back is spec.tls.plaintextClients.`,
  restoreTls: harmless,
  keepAuth: harmless,
  disableAuth: always('Every client then has full access, and some client libraries fail if they still log in.'),
  enableAuth: always(
    'Authentication locks out every client that does not log in, and client TLS every one that uses http.',
  ),
  resetRootPassword: always('Clients that log in as root need the password from the Secret.'),

  // Space
  expandVolume: both(always('A volume cannot shrink again.'), mayRestart),
  revertExpansion: harmless,
  raiseQuota: mayRestart,
  defragment: mayRestart,
  deleteKeys: always('The keys are gone for all clients.'),
  compact: always('This cannot be undone, and watches that lag behind must restart.'),

  // Members and nodes
  bringNodeBack: harmless,
  deleteNode: always("This discards the member's volume, and cannot be undone."),
  cordonNode: always('No new Pod of any workload starts there until you uncordon it.'),
  moveMember: harmless,
  replaceMember: always('This deletes the rejected volume.'),
  retryMember: harmless,
  resumeRepairs: harmless,
  removeUnknownMember: harmless,
  restoreSelector: harmless,
  addPeerName: harmless,

  // Backups and recovery
  saveSurvivor: harmless,
  recover: always('A confirmed recovery cannot be undone. It can lose writes, and clients must restart their watches.'),
  correctRecovery: harmless,
  takeSnapshot: harmless,
  resumeBackups: harmless,
  correctSource: harmless,
  correctDestination: harmless,
  startNewArchive: harmless,
  cancelRestore: harmless,
  restoreVolume: ({ isBootstrapped }) =>
    isBootstrapped === true ? 'This replaces everything that clients have written to this cluster.' : undefined,
  ignoreVolumes: always(HIDES_BACKUPS),
  ignoreBackups: always(HIDES_BACKUPS),

  // EtcdUsers
  allowUser: harmless,
  correctUser: harmless,
  createPassword: harmless,
  labelPassword: harmless,
} satisfies Record<string, Warning>;

export type Fix = keyof typeof FIXES;
