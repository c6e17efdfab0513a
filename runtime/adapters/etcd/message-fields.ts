/**
 * Reads protobuf fields by number. etcd3 drops fields that its proto files lack, so those added in etcd 3.6
 * (storageVersion, dbSizeQuota, downgradeInfo, hash_revision) are decoded here from the raw response.
 */

const VARINT = 0;
const FIXED64 = 1;
const BYTES = 2;
const FIXED32 = 5;

const utf8 = new TextDecoder();

export type MessageFields = {
  /** Undefined if the field is absent, which in proto3 can also mean 0. */
  number(field: number): bigint | undefined;
  text(field: number): string | undefined;
  /** A nested message. */
  message(field: number): MessageFields | undefined;
};

/**
 * More fields than a genuine response has, even with hundreds of alarms. The limit bounds memory: an empty member takes
 * two bytes on the wire but several hundred once decoded.
 */
const MAX_FIELDS = 1_000;

/**
 * Integers are read as unsigned 64-bit values, and the last value of a repeated field wins. Throws a RangeError if the
 * message is malformed or has more than `maxFields` fields.
 */
export const parseMessageFields = (message: Uint8Array, maxFields = MAX_FIELDS): MessageFields => {
  const numbers = new Map<number, bigint>();
  const strings = new Map<number, Uint8Array>();
  let at = 0;
  let count = 0;

  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = message[at];
      at += 1;
      if (byte === undefined) break;
      value |= BigInt(byte & 0x7f) << shift;
      if ((byte & 0x80) === 0) return BigInt.asUintN(64, value);
    }
    throw new RangeError('unterminated varint');
  };
  const take = (bytes: bigint): Uint8Array => {
    const end = at + Number(bytes);
    if (end > message.length) throw new RangeError('a field is longer than the message');
    const field = message.subarray(at, end);
    at = end;
    return field;
  };

  while (at < message.length) {
    count += 1;
    if (count > maxFields) throw new RangeError(`the message has more than ${maxFields} fields`);
    const tag = varint();
    const field = Number(tag >> 3n);
    const kind = Number(tag & 7n);
    if (kind === VARINT) numbers.set(field, varint());
    else if (kind === BYTES) strings.set(field, take(varint()));
    else if (kind === FIXED64) take(8n);
    else if (kind === FIXED32) take(4n);
    else throw new RangeError(`field ${field} has unknown wire type ${kind}`);
  }

  return {
    number: (field) => numbers.get(field),
    text: (field) => {
      const bytes = strings.get(field);
      return bytes === undefined ? undefined : utf8.decode(bytes);
    },
    message: (field) => {
      const bytes = strings.get(field);
      return bytes === undefined ? undefined : parseMessageFields(bytes);
    },
  };
};
