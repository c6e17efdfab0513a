/**
 * Commands for running etcd on a copy of the data in order to save or verify it. It listens only on the loopback
 * interface, so nothing outside its Pod can reach it.
 */

import { DOCS_BASE_URL } from '../../../api/docs.ts';

export const PRIVATE_CLIENT = 'http://127.0.0.1:2379';
const PRIVATE_PEER = 'http://127.0.0.1:2380';

type Copy = {
  /** Name of the only member. */
  readonly name: string;
  readonly dataDirectory: string;
};

/** The command that restores a snapshot into a data directory. */
export const restoreCommand = (
  { name, dataDirectory, snapshot, peer = PRIVATE_PEER }: Copy & { readonly snapshot: string; readonly peer?: string },
  ...options: readonly string[]
): readonly string[] => [
  '/usr/local/bin/etcdutl',
  'snapshot',
  'restore',
  snapshot,
  `--data-dir=${dataDirectory}`,
  `--name=${name}`,
  `--initial-cluster=${name}=${peer}`,
  `--initial-advertise-peer-urls=${peer}`,
  ...options,
];

export const privateEtcdCommand = ({ name, dataDirectory }: Copy, ...options: readonly string[]): readonly string[] => [
  '/usr/local/bin/etcd',
  `--name=${name}`,
  `--data-dir=${dataDirectory}`,
  `--listen-client-urls=${PRIVATE_CLIENT}`,
  `--advertise-client-urls=${PRIVATE_CLIENT}`,
  `--listen-peer-urls=${PRIVATE_PEER}`,
  `--initial-advertise-peer-urls=${PRIVATE_PEER}`,
  `--initial-cluster=${name}=${PRIVATE_PEER}`,
  ...options,
];

/** The file with the key that signs the agent's root token. */
export const TOKEN_KEY = 'token.key';

/** Makes etcd accept the tokens that the agent signs, so that reading the copy needs no password. */
export const agentTokenOption = (work: string): string =>
  `--auth-token=jwt,priv-key=${work}/${TOKEN_KEY},sign-method=HS256`;

/**
 * Explains a container that could not start because its image lacks one of etcd's programs, as hardened images often
 * do. Container runtimes report that only in their message.
 */
export const missingProgram = (message: string): string | undefined => {
  const program = /(\/usr\/local\/bin\/etcd(?:utl)?)\W[^\n]{0,80}(?:no such file|not found)/i.exec(message)?.[1];
  return (
    program &&
    `the etcd image lacks ${program}; use an image that has it: ${DOCS_BASE_URL}docs/guides/configuring-etcd.md#images`
  );
};
