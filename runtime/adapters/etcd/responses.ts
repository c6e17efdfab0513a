/**
 * Converts etcd responses to the port's types. Responses are untrusted input: a value that etcd cannot have sent throws
 * a RangeError, which reaches the caller as `BrokenAnswer`.
 */
import type { IMember, IPermission, IResponseHeader, IStatusResponse } from 'etcd3';
import { plainText } from '../../../api/util/plain-text.ts';
import {
  type EtcdMember,
  type EtcdMemberStatus,
  type EtcdMembership,
  type EtcdPermission,
  readStatusErrors,
} from '../../ports/etcd.ts';
import type { MessageFields } from './message-fields.ts';

/** Numbers of the fields that etcd3's proto files lack. */
const STATUS_STORAGE_VERSION = 11;
const STATUS_DB_SIZE_QUOTA = 12;
/** A nested message with the downgrade's enabled flag and target version. */
const STATUS_DOWNGRADE_INFO = 13;
const DOWNGRADE_ENABLED = 1;
const DOWNGRADE_TARGET = 2;

/**
 * A cluster has at most nine members, plus one during a replacement. The list may also include another operator's
 * members.
 */
const MAX_MEMBERS = 50;
const MAX_URLS = 20;
/** Twice the maximum length of a DNS name. */
const MAX_URL_LENGTH = 512;
const MAX_NAME_LENGTH = 253;
export const MAX_VERSION_LENGTH = 50;
/** etcd's alarm messages are shorter than 100 characters. */
const MAX_ERROR_LENGTH = 300;

/** Member and cluster IDs are unsigned 64-bit integers, which etcd3 returns in decimal. */
export const hex = (decimal: string): string => BigInt(decimal).toString(16);

/** Parses a size, revision or index. The protocol allows negative values, but etcd never sends them. */
export const parseNonNegative = (decimal: string): bigint => {
  const value = BigInt(decimal);
  if (value < 0n) throw new RangeError(`unexpected negative value ${decimal}`);
  return value;
};

const version = (text: string): string => plainText(text, MAX_VERSION_LENGTH);

/** URLs are validated rather than truncated, because the controller may write them back to etcd. */
const validateURLs = (urls: readonly string[]): readonly string[] => {
  if (urls.length > MAX_URLS) throw new RangeError(`member has too many URLs (${urls.length})`);
  const invalid = urls.find((url) => plainText(url, MAX_URL_LENGTH) !== url);
  if (invalid !== undefined) throw new RangeError(`member has the invalid URL ${plainText(invalid, 100)}`);
  return urls;
};

const toMember = (member: IMember): EtcdMember => ({
  id: hex(member.ID),
  name: plainText(member.name, MAX_NAME_LENGTH),
  peerURLs: validateURLs(member.peerURLs),
  clientURLs: validateURLs(member.clientURLs),
  isLearner: member.isLearner,
});

export const toMembership = (response: { header: IResponseHeader; members: IMember[] }): EtcdMembership => {
  const { header, members } = response;
  if (members.length > MAX_MEMBERS) throw new RangeError(`too many members (${members.length})`);
  return {
    clusterId: hex(header.cluster_id),
    members: members.map(toMember).toSorted((a, b) => (a.id.padStart(16, '0') < b.id.padStart(16, '0') ? -1 : 1)),
  };
};

const ACCESS_BY_TYPE: ReadonlyMap<string, EtcdPermission['access']> = new Map([
  ['READ', 'Read'],
  ['WRITE', 'Write'],
  ['READWRITE', 'ReadWrite'],
]);

export const toPermission = ({ permType, key, range_end }: IPermission): EtcdPermission => {
  const access = ACCESS_BY_TYPE.get(String(permType).toUpperCase());
  if (access === undefined) throw new RangeError(`unknown permission type ${permType}`);
  return { key: Uint8Array.from(key), rangeEnd: Uint8Array.from(range_end), access };
};

export const toStatus = (response: IStatusResponse, fields: MessageFields): EtcdMemberStatus => {
  const downgrade = fields.message(STATUS_DOWNGRADE_INFO);
  const storage = fields.text(STATUS_STORAGE_VERSION);
  const target = downgrade?.number(DOWNGRADE_ENABLED) === 1n ? downgrade.text(DOWNGRADE_TARGET) : undefined;
  return {
    clusterId: hex(response.header.cluster_id),
    memberId: hex(response.header.member_id),
    leaderId: response.leader === '0' ? undefined : hex(response.leader),
    version: version(response.version),
    storageVersion: storage === undefined ? undefined : version(storage),
    downgradeTarget: target === undefined ? undefined : version(target),
    dbSize: parseNonNegative(response.dbSize),
    dbSizeInUse: parseNonNegative(response.dbSizeInUse),
    dbSizeQuota: fields.number(STATUS_DB_SIZE_QUOTA),
    raftIndex: parseNonNegative(response.raftIndex),
    raftAppliedIndex: parseNonNegative(response.raftAppliedIndex),
    raftTerm: parseNonNegative(response.raftTerm),
    isLearner: response.isLearner,
    revision: parseNonNegative(response.header.revision),
    ...readStatusErrors(response.errors.map((error) => plainText(error, MAX_ERROR_LENGTH))),
  };
};
