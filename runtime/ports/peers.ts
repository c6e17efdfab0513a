/**
 * Simulates what a new member does first when it joins: resolve its peers' names and connect to them with its
 * certificate.
 */
import type { EtcdTls } from './etcd.ts';

export type PeerGreeting = {
  /**
   * The OpenSSL error code with which the new member would reject the peer's certificate, or undefined if it would
   * accept it.
   */
  readonly distrusted: string | undefined;
  /** Whether the peer rejects the new member's certificate. */
  readonly refuses: boolean;
};

/** Both methods reject if there is no response. The signal must include a deadline. */
export type Peers = {
  /**
   * Whether cluster DNS reports no address for the name to Pods in this namespace. Always false outside a Pod, where
   * cluster DNS is not available.
   */
  isNameMissing(host: string, namespace: string, signal: AbortSignal): Promise<boolean>;
  greet(
    address: { readonly host: string; readonly port: number },
    tls: EtcdTls,
    signal: AbortSignal,
  ): Promise<PeerGreeting>;
};
