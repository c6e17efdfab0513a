/** One run of a cell: the manifest in Git, the writes that etcd has acknowledged, and a user who follows advice. */
import assert from 'node:assert/strict';
import { parse } from 'yaml';
import { LABELS, ROLE_VOTER } from '../../../../api/names.ts';
import type { EtcdMemberClient } from '../../../../runtime/ports/etcd.ts';
import type { Harness } from '../../support/harness.ts';
import { condition } from '../../support/observe.ts';
import { urlOf } from '../../takeover/old-stateful-set.ts';
import { setRootPassword } from '../../users/auth.crashes.ts';

type Spec = Record<string, unknown>;

export type Life = {
  readonly harness: Harness;
  /** The EtcdCluster's spec in Git. */
  git: Spec;
  /** The keys that must be readable at the end. */
  acknowledged: string[];
  /** The keys in the stored snapshot. */
  backedUp: readonly string[];
};

export const PASSWORD = 'secret';
export const AUTH = { auth: { enabled: true, allowPlaintext: true, rootCredentialsSecretRef: { name: 'root' } } };
export const BACKUP_URI = 'pvc://backups/nightly.db';
export const BACKUP = { pvc: { claimName: 'backups', subPath: 'nightly.db' } };

/** Applies what Git has. */
export const sync = ({ harness, git }: Life): void => {
  setRootPassword(harness, PASSWORD);
  if (harness.etcdCluster === undefined) harness.apply(git);
  else harness.edit(git);
};

/** Changes these fields in Git, and removes those that are null. */
export const commit = (life: Life, change: Spec): void => {
  life.harness.edit(change);
  life.git = Object.fromEntries(Object.entries({ ...life.git, ...change }).filter(([, value]) => value !== null));
};

export const clientAt = ({ etcd }: Harness, url: string): EtcdMemberClient =>
  etcd.clients.dial({ url, auth: { username: 'root', password: PASSWORD } });

/** The members behind the client Service, and those of a StatefulSet, which have their own Service. */
const clients = (harness: Harness): EtcdMemberClient[] =>
  harness.pods
    .flatMap(({ metadata: { name, labels = {} }, status }) => {
      if (labels[LABELS.member] === undefined) return urlOf(name);
      return labels[LABELS.role] === ROLE_VOTER && status?.podIP !== undefined ? harness.kubelet.clientURL(name) : [];
    })
    .filter((url) => harness.etcd.process(url)?.running === true)
    .map((url) => clientAt(harness, url));

let keys = 0;

/** Writes to every member that a client can reach, so that a second cluster would acknowledge a key of its own. */
export const write = async ({ harness, acknowledged }: Life): Promise<void> => {
  for (const client of clients(harness)) {
    const key = `key-${++keys}`;
    await client.put(key, '').then(
      () => acknowledged.push(key),
      () => undefined,
    );
  }
};

export const assertNothingLost = async ({ harness, acknowledged }: Life): Promise<void> => {
  const all = clients(harness);
  assert.ok(all.length >= 3 && acknowledged.length > 0, 'the members serve');
  for (const client of all)
    for (const key of acknowledged) assert.ok(await client.get(key), `the acknowledged ${key} is lost`);
};

export const storeBackup = (life: Life, disk: string): void => {
  life.harness.etcd.copyDisk(disk, BACKUP_URI);
  life.backedUp = [...life.acknowledged];
};

type Action = (life: Life, match: RegExpExecArray) => Promise<void> | void;

const ADVICE: readonly (readonly [RegExp, Action])[] = [
  [
    /remove it from the EtcdCluster, then add it again/,
    async (life) => {
      const { recovery } = life.git;
      commit(life, { recovery: null });
      await life.harness.advance(5_000);
      commit(life, { recovery });
    },
  ],
  [
    /recovery: (\{survivor.*?\})/,
    async (life, [, recovery = '']) => {
      commit(life, { recovery: null });
      await life.harness.advance(5_000);
      commit(life, { recovery: parse(recovery) });
    },
  ],
  [
    /remove spec.takeover to bootstrap/,
    (life) => {
      life.acknowledged = [...life.backedUp];
      commit(life, { takeover: null, bootstrap: { restore: { source: BACKUP } } });
    },
  ],
  [/remove spec.takeover from this copy/, (life) => commit(life, { takeover: null })],
];

/** What the `Stalled` condition asks the user to do. Undefined if it asks for nothing that is listed above. */
export const adviceOf = (life: Life): (() => Promise<void> | void) | undefined => {
  const { status, message = '' } = condition(life.harness, 'Stalled') ?? {};
  for (const [pattern, action] of status === 'True' ? ADVICE : []) {
    const match = pattern.exec(message);
    if (match !== null) return () => action(life, match);
  }
  return undefined;
};
