/**
 * Turns etcd's answers into the values of the port. Numbers and texts may be a stranger's: what etcd cannot have sent throws a
 * RangeError, and the caller gets `BrokenAnswer`.
 */
import type { IMember, IResponseHeader, IStatusResponse } from 'etcd3';
import { plainText } from '../../../api/plain-text.ts';
import type { EtcdMember, EtcdMemberStatus, EtcdMembership } from '../../ports/etcd.ts';
import type { MessageFields } from './message-fields.ts';

/** Numbers of fields that are newer than etcd3's protocol files. */
const STATUS_STORAGE_VERSION = 11;
const STATUS_DB_SIZE_QUOTA = 12;
/** This field is a message of its own: whether a downgrade is enabled, and to which version. */
const STATUS_DOWNGRADE_INFO = 13;
const DOWNGRADE_ENABLED = 1;
const DOWNGRADE_TARGET = 2;

/** A cluster has nine members at most, and one more while it replaces one. Members of another operator may be listed too. */
const MAX_MEMBERS = 50;
const MAX_URLS = 20;
/** Twice the length of the longest DNS name. */
const MAX_URL_LENGTH = 512;
const MAX_NAME_LENGTH = 253;
export const MAX_VERSION_LENGTH = 50;
/** etcd's messages about alarms have fewer than a hundred characters. */
const MAX_ERROR_LENGTH = 300;

/** IDs of members and clusters are unsigned 64-bit numbers, and etcd3 returns them in decimal. */
export const hex = (decimal: string): string => BigInt(decimal).toString(16);

/** A size, a revision or an index. The protocol has room for negative ones, but etcd never sends any. */
export const amount = (decimal: string): bigint => {
  const value = BigInt(decimal);
  if (value < 0n) throw new RangeError(`${decimal} is no amount`);
  return value;
};

const version = (text: string): string => plainText(text, MAX_VERSION_LENGTH);

/** Never shortened: the runtime may write a URL back to etcd as it is. */
const checkedURLs = (urls: readonly string[]): readonly string[] => {
  if (urls.length > MAX_URLS) throw new RangeError(`a member with ${urls.length} URLs`);
  const odd = urls.find((url) => plainText(url, MAX_URL_LENGTH) !== url);
  if (odd !== undefined) throw new RangeError(`a member with the URL ${plainText(odd, 100)}`);
  return urls;
};

const toMember = (member: IMember): EtcdMember => ({
  id: hex(member.ID),
  name: plainText(member.name, MAX_NAME_LENGTH),
  peerURLs: checkedURLs(member.peerURLs),
  clientURLs: checkedURLs(member.clientURLs),
  isLearner: member.isLearner,
});

export const toMembership = (answer: { header: IResponseHeader; members: IMember[] }): EtcdMembership => {
  const { header, members } = answer;
  if (members.length > MAX_MEMBERS) throw new RangeError(`a list of ${members.length} members`);
  return {
    clusterId: hex(header.cluster_id),
    members: members.map(toMember).toSorted((a, b) => (a.id.padStart(16, '0') < b.id.padStart(16, '0') ? -1 : 1)),
  };
};

export const toStatus = (answer: IStatusResponse, fields: MessageFields): EtcdMemberStatus => {
  const downgrade = fields.message(STATUS_DOWNGRADE_INFO);
  const storage = fields.text(STATUS_STORAGE_VERSION);
  const target = downgrade?.number(DOWNGRADE_ENABLED) === 1n ? downgrade.text(DOWNGRADE_TARGET) : undefined;
  return {
    clusterId: hex(answer.header.cluster_id),
    memberId: hex(answer.header.member_id),
    leaderId: answer.leader === '0' ? undefined : hex(answer.leader),
    version: version(answer.version),
    storageVersion: storage === undefined ? undefined : version(storage),
    downgradeTarget: target === undefined ? undefined : version(target),
    dbSize: amount(answer.dbSize),
    dbSizeInUse: amount(answer.dbSizeInUse),
    dbSizeQuota: fields.number(STATUS_DB_SIZE_QUOTA),
    raftIndex: amount(answer.raftIndex),
    raftAppliedIndex: amount(answer.raftAppliedIndex),
    raftTerm: amount(answer.raftTerm),
    isLearner: answer.isLearner,
    revision: amount(answer.header.revision),
    errors: answer.errors.map((error) => plainText(error, MAX_ERROR_LENGTH)),
  };
};
