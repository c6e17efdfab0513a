/** How a release must start etcd before its members can be taken over. */

export const PREPARATION = 'Prepare the release first, in the order given in docs/guides/preparing-bitnami.md';

/** etcd logs the values of the ETCD_* variables that it does not know. */
const UNSET_PASSWORD = /^(\S*\/)?env -u ETCD_ROOT_PASSWORD /;

export const unsetsPassword = (command: readonly string[]): boolean => UNSET_PASSWORD.test(command.join(' '));

export const startsEtcd = (command: readonly string[]): boolean =>
  /^(\S*\/)?etcd( |$)/.test(command.join(' ').replace(UNSET_PASSWORD, ''));
