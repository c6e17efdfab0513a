/**
 * The interface through which the etcd contract tests run members and inject faults, on both real etcd and the fake.
 */

import type { EtcdPeer } from '../../runtime/core/pods/etcd-config.ts';
import type { EtcdAlarmKind, EtcdClients, EtcdHealthProbe, MemberId } from '../../runtime/ports/etcd.ts';

/** The name and URLs of a member. The name also identifies its disk. */
export type Place = {
  readonly name: string;
  readonly peerURL: string;
  readonly clientURL: string;
  readonly metricsURL: string;
};

export type Start = {
  readonly initialCluster: readonly EtcdPeer[];
  readonly state: 'new' | 'existing';
  readonly token: string;
};

export type LastWords = { readonly exitCode: number | null; readonly terminationMessage: string };

export type EtcdLab = AsyncDisposable & {
  readonly clients: EtcdClients;
  readonly probe: EtcdHealthProbe;
  place(name: string): Promise<Place>;
  /** Starts the member's process on its disk, which may be empty or hold data. */
  run(place: Place, start: Start): Promise<void>;
  /** Resolves when the member's process exits on its own. */
  ended(place: Place): Promise<LastWords>;
  kill(place: Place): Promise<void>;
  terminate(place: Place): Promise<void>;
  hang(place: Place): Promise<void>;
  resume(place: Place): Promise<void>;
  /** Deletes everything on the disk of a stopped member. */
  wipe(place: Place): Promise<void>;
  arm(place: Place, memberId: MemberId, alarm: EtcdAlarmKind): Promise<void>;
  /** Enables authentication and creates two users with this password: `root`, and `nobody`, who has no permissions. */
  enableAuth(place: Place, password: string): Promise<void>;
  disableAuth(place: Place, password: string): Promise<void>;
  /** Waits until the members have been connected long enough for etcd to allow membership changes. */
  matureConnections(): Promise<void>;
};

export type EtcdUnderTest = {
  readonly title: string;
  /** The version that `status` must return. */
  readonly version: string;
  open(): Promise<EtcdLab>;
};
