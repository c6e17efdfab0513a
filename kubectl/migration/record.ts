/** Stores a migration in a Secret, because it can contain a password and decides what the command writes. */
import type { Secret } from 'kubernetes-types/core/v1.js';
import { CommandError } from '../cli/command-error.ts';
import { hasOnlyAllowedWrites } from './core/allowed-writes.ts';
import { MIGRATION, type Migration, PHASES, type Plan, recordName } from './core/migration.ts';
import { ALL_KINDS, distinct, type Id, type Live } from './core/objects.ts';
import { issuedSecrets } from './core/plan.ts';

const KEY = 'migration.v1.json';

export const encodeRecord = (migration: Migration, namespace: string): Secret => ({
  metadata: { name: recordName(migration.plan.target), namespace, labels: { [MIGRATION]: migration.plan.name } },
  type: MIGRATION,
  data: { [KEY]: Buffer.from(JSON.stringify(migration)).toString('base64') },
});

/** The objects that a migration waits for. */
export const awaitedObjects = ({ plan, phase }: Migration): Id[] => [
  { kind: 'secret', name: recordName(plan.target) },
  { kind: 'cluster', name: plan.target },
  { kind: 'quorum', name: plan.target },
  ...(phase === 'Checking' ? issuedSecrets(plan.prerequisites) : [...podsOf(plan), ...plan.leftovers]),
  ...(phase === 'Undoing' ? plan.retired : []),
];

const podsOf = ({ pods }: Plan): Id[] => pods.map((name) => ({ kind: 'pod', name }));

export const involvedObjects = (migration: Migration): Id[] => {
  const { cluster, prerequisites, kept, owned, services, retired, schedules, detached, leftovers } = migration.plan;
  return distinct(
    [
      awaitedObjects(migration),
      podsOf(migration.plan),
      issuedSecrets(prerequisites),
      cluster,
      prerequisites,
      kept,
      owned,
      services,
      retired,
      schedules,
      detached,
      leftovers,
    ].flat(),
  );
};

export const decodeRecord = ({ metadata, data }: Live<'secret'>): Migration => {
  try {
    const migration: Migration = JSON.parse(Buffer.from(data?.[KEY] ?? '', 'base64').toString());
    // An administrator may run this record, so it must not lead out of its namespace.
    const isLocal = involvedObjects(migration).every(
      ({ kind, name }) => ALL_KINDS.includes(kind) && /^[a-z\d][a-z\d.-]*$/.test(name),
    );
    if (
      isLocal &&
      hasOnlyAllowedWrites(migration.plan) &&
      PHASES.includes(migration.phase) &&
      recordName(migration.plan.target) === metadata.name
    )
      return migration;
  } catch {
    // The parser's message would quote the Secret.
  }
  throw new CommandError(
    `Secret ${metadata.name} does not hold a migration that this version of the command can read.`,
  );
};
