/** Tries what a new member does first when it joins others: it resolves their names, and connects with its certificate. */
import type { EtcdTls } from './etcd.ts';

export type PeerGreeting = {
  /** Why the new member would refuse the peer's certificate, as a code of OpenSSL. Undefined if it would accept it. */
  readonly distrusted: string | undefined;
  /** Whether the peer refuses the certificate of the new member. */
  readonly refuses: boolean;
};

/** Both calls reject if there is no answer. The signal has to include a deadline. */
export type Peers = {
  /** Whether DNS tells Pods of this namespace that the name has no address. False outside of a Pod, where that DNS is unknown. */
  isNameMissing(host: string, namespace: string, signal: AbortSignal): Promise<boolean>;
  greet(
    address: { readonly host: string; readonly port: number },
    tls: EtcdTls,
    signal: AbortSignal,
  ): Promise<PeerGreeting>;
};
