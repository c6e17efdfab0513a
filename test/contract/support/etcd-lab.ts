/**
 * The interface through which the etcd contract tests run members and inject faults, on both real etcd and the fake.
 */

import type { EtcdPeer } from '../../../runtime/core/pods/etcd-config.ts';
import type { EtcdAlarmKind, EtcdClients, EtcdHealthProbe, MemberId } from '../../../runtime/ports/etcd.ts';

/** The name and URLs of a member. The name also identifies its disk. */
export type MemberAddress = {
  readonly name: string;
  readonly peerURL: string;
  readonly clientURL: string;
  readonly metricsURL: string;
};

export type StartOptions = {
  readonly initialCluster: readonly EtcdPeer[];
  readonly state: 'new' | 'existing';
  readonly token: string;
};

export type ProcessExit = { readonly exitCode: number | null; readonly terminationMessage: string };

export type EtcdLab = AsyncDisposable & {
  readonly clients: EtcdClients;
  readonly probe: EtcdHealthProbe;
  allocateAddress(name: string): Promise<MemberAddress>;
  /** Starts the member's process on its disk, which may be empty or hold data. */
  run(place: MemberAddress, start: StartOptions): Promise<void>;
  /** Resolves when the member's process exits on its own. */
  exited(place: MemberAddress): Promise<ProcessExit>;
  kill(place: MemberAddress): Promise<void>;
  terminate(place: MemberAddress): Promise<void>;
  hang(place: MemberAddress): Promise<void>;
  resume(place: MemberAddress): Promise<void>;
  /** Deletes everything on the disk of a stopped member. */
  wipe(place: MemberAddress): Promise<void>;
  arm(place: MemberAddress, memberId: MemberId, alarm: EtcdAlarmKind): Promise<void>;
  /** Enables authentication and creates two users with this password: `root`, and `nobody`, who has no permissions. */
  enableAuth(place: MemberAddress, password: string): Promise<void>;
  disableAuth(place: MemberAddress, password: string): Promise<void>;
  /** Waits until the members have been connected long enough for etcd to allow membership changes. */
  waitForStableConnections(): Promise<void>;
};

export type EtcdUnderTest = {
  readonly title: string;
  /** The version that `status` must return. */
  readonly version: string;
  open(): Promise<EtcdLab>;
};
