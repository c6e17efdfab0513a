/** The schemas of continuous backup that several definitions share. `npm run generate` writes them below their markers. */

import { DEFAULT_KEEP_FOR, MAX_REPORTED } from '../api/backup/archive.ts';
import type { Schema } from '../kubectl/validate/kinds.ts';
import { schemaToYaml } from './schema-yaml.ts';

const time = (description: string): Schema => ({ type: 'string', format: 'date-time', description });
const revision = (description: string): Schema => ({ type: 'string', description: `${description}, in decimal.` });
const keyIDs = (description: string): Schema => ({
  type: 'array',
  maxItems: MAX_REPORTED,
  description,
  items: { type: 'string', description: 'ID of the key.' },
});

const spec: Schema = {
  type: 'object',
  description:
    'Continuous backup, which enables point-in-time recovery. An archiver Pod stores every write in the destination, along with base snapshots of its own. Set it to {} for the defaults.',
  properties: {
    flushInterval: {
      type: 'string',
      enum: ['250ms', '500ms', '1s', '2s', '5s', '10s', '20s', '30s'],
      description:
        'Minimum time between two uploads. Losing the cluster and its archiver loses the writes of up to this long, plus one upload. Defaults to 1s.',
    },
    keepFor: {
      type: 'string',
      maxLength: 20,
      pattern: '^[1-9][0-9]{0,5}(m|h|d)$',
      description: `How far back a restore must be possible, in minutes, hours or days. Defaults to ${DEFAULT_KEEP_FOR}.`,
    },
  },
};

const status: Schema = {
  type: 'object',
  description: 'State of continuous backup when it was last observed. The archive may be further ahead.',
  required: ['uri', 'clusterID'],
  properties: {
    uri: { type: 'string', description: 'Directory of the archive, such as s3://bucket/key or pvc://claim/path.' },
    clusterID: { type: 'string', description: 'ID of the etcd cluster that is being archived.' },
    archivedRevision: revision('Last stored revision'),
    archivedUntil: time('Every write that was acknowledged before this time has been stored, except those in gaps.'),
    lagSeconds: {
      type: 'integer',
      format: 'int64',
      description: 'Age of archivedUntil when it was observed, rounded down. Unset if the archiver does not respond.',
    },
    windows: {
      type: 'array',
      maxItems: MAX_REPORTED,
      description: 'The newest restorable windows, oldest first. Anything between two windows is a gap.',
      items: {
        type: 'object',
        description: 'A range in which every revision can be restored.',
        required: ['fromRevision', 'toRevision', 'from', 'to'],
        properties: {
          fromRevision: revision('First revision'),
          toRevision: revision('Last revision'),
          from: time('Earliest time.'),
          to: time('Latest time.'),
        },
      },
    },
    needsBase: {
      type: 'boolean',
      description: 'Whether new writes cannot be restored until a base snapshot is stored: at first, and after a gap.',
    },
    lastGapTime: time('When the last gap was detected.'),
    lastLossTime: time('When stored data was last found to have disappeared before keepFor.'),
    finalRevision: revision('Revision at which the archive was closed, because the cluster is paused or being deleted'),
    sizeBytes: { type: 'integer', format: 'int64', description: "Size of this cluster ID's base snapshots and log." },
    testedRevision: revision('Revision up to which restore tests have read the log'),
    lastTestTime: time('When the last restore test that included the archive finished.'),
    failure: {
      type: 'object',
      description: 'The last failed verification. It is removed when the archive passes a restore test.',
      required: ['reason', 'message'],
      properties: {
        reason: { type: 'string', enum: ['ArchiveDamaged', 'ArchiveDiffers'], description: 'Reason in BackupHealthy.' },
        message: { type: 'string', description: 'Human-readable details.' },
        snapshot: {
          type: 'string',
          description: 'The EtcdSnapshot whose restore test found it. Unset if the archiver did.',
        },
      },
    },
    damaged: {
      type: 'array',
      maxItems: MAX_REPORTED,
      description: 'Objects of the archive that failed verification. The windows do not rely on them.',
      items: { type: 'string', description: 'File name of the object.' },
    },
    keyIDs: keyIDs('The encryption keys that the windows rely on.'),
    missingKeyIDs: keyIDs(
      'Encryption keys that parts of the archive need, but that the Secret lacks. The windows leave those parts out.',
    ),
  },
};

const HOUR_AND_MINUTE = '([01][0-9]|2[0-3]):[0-5][0-9]';

/**
 * Replaces `format: date-time`, which rejects a space for the T and only says "must be of type date-time". For a date
 * such as 30 February, the conversion fails in the API server, and gives another day in the offline check.
 */
const TIME_RULE =
  `self.matches('^[0-9]{4}(-[0-9]{2}){2}[Tt ]${HOUR_AND_MINUTE}:[0-5][0-9]([.][0-9]+)?([Zz]|[+-]${HOUR_AND_MINUTE})$') && ` +
  "timestamp(self.substring(0, 10) + 'T00:00:00Z').getDate() == int(self.substring(8, 10))";

/** @param path the path of the source that contains this field */
export const archiveTarget = (path: string): Schema => ({
  type: 'object',
  description:
    "Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.",
  'x-kubernetes-validations': [
    {
      rule: '[has(self.time), has(self.revision), has(self.latest) && self.latest, has(self.closed) && self.closed].filter(given, given).size() == 1',
      message: `${path}.archive must have exactly one of time, revision, latest: true and closed: true; set one and remove any others`,
    },
  ],
  properties: {
    time: {
      type: 'string',
      maxLength: 64,
      description:
        'Restores the data as it was at this time, such as 2026-12-24T09:14:00Z or 2026-12-24 10:14:00+01:00.',
      'x-kubernetes-validations': [
        {
          rule: TIME_RULE,
          message: `${path}.archive.time must be an existing date and time with its zone; write it like 2026-12-24T09:14:00Z`,
        },
      ],
    },
    revision: {
      type: 'string',
      maxLength: 15,
      pattern: '^[1-9][0-9]*$',
      description: 'Restores the data as it was at this revision, in decimal and in quotes.',
    },
    latest: { type: 'boolean', description: 'Restores the last archived revision.' },
    closed: {
      type: 'boolean',
      description:
        'Restores the final revision of a cluster that was paused or deleted, so that no write is lost. A new cluster waits until the archive is closed.',
    },
    clusterID: {
      type: 'string',
      maxLength: 16,
      pattern: '^[0-9a-f]+$',
      description:
        "The etcd cluster ID whose history is restored; each restore or recovery starts a new one. For the cluster's own archive, defaults to the ID that is being replaced. Otherwise it is required if several histories contain the time or revision, or if none replaces all the others.",
    },
  },
});

/** The EtcdCluster's status has no constraints, because one invalid value would make the API server reject all of it. */
const unconstrained = (schema: Schema): Schema =>
  JSON.parse(
    JSON.stringify(schema, (key, value) => (['required', 'maxItems', 'enum'].includes(key) ? undefined : value)),
  );

const PARTS = { spec, status, 'unconstrained status': unconstrained(status) };

/** Matches a marker comment and the rest of the mapping that contains it. */
const GENERATED = /^( *)(# Generated by npm run generate from scripts\/archive-schema\.ts: ([a-z ]+)\n)(?:\1.*\n)*/gm;

export const withArchive = (definition: string): string =>
  definition.replace(GENERATED, (_, indent: string, line: string, part: keyof typeof PARTS) =>
    `${line}${schemaToYaml(PARTS[part])}`.replace(/^(?=.)/gm, indent),
  );
