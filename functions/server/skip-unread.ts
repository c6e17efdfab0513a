/**
 * Hides the parts of an encoded request that no step reads, but that take most of the time to decode: the schemas of
 * CRDs, and all `managedFields` but those of the composite resource. Each gets a field number that the decoder does not
 * know and therefore skips.
 */

/** A length-delimited protobuf field, by the offsets of its tag and its content. */
type Field = { readonly number: number; readonly tagAt: number; readonly start: number; readonly end: number };

/** A number selects a field of a message, and a name an entry of a google.protobuf.Struct. */
type Path = readonly (number | string)[];

const LENGTH_DELIMITED = 2;
const UNKNOWN_TAG = (15 << 3) | LENGTH_DELIMITED;

// Field numbers from struct.proto and run_function.proto.
const MAP = { key: 1, value: 2 };
const VALUE = { struct: 5, list: 6 };
const REQUEST = { observed: 2, requiredResources: 8 };
const STATE = { resources: 2 };
/** The first field of Struct, ListValue, Resource and Resources holds their content. */
const CONTENT = 1;

const REQUIRED: Path = [REQUEST.requiredResources, MAP.value, CONTENT, CONTENT];
const MANAGED_FIELDS: Path = ['metadata', MAP.value, VALUE.struct, 'managedFields'];
const UNREAD: readonly Path[] = [
  [REQUEST.observed, STATE.resources, MAP.value, CONTENT, ...MANAGED_FIELDS],
  [...REQUIRED, ...MANAGED_FIELDS],
  [...REQUIRED, 'spec', MAP.value, VALUE.struct, 'versions', MAP.value, VALUE.list, CONTENT, VALUE.struct, 'schema'],
];

/** Stops at any other kind of field and at damage, which leaves the rest to the decoder. */
const fieldsOf = (bytes: Buffer, message: Field): Field[] => {
  const fields: Field[] = [];
  for (let at = message.start; at < message.end;) {
    const tagAt = at;
    const tag = bytes[at++] ?? 0;
    if (tag >= 0x80 || (tag & 7) !== LENGTH_DELIMITED) break;
    let length = 0;
    for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 0x80) {
      byte = bytes[at++] ?? 0;
      length += (byte & 0x7f) * scale;
    }
    if (!(at + length <= message.end)) break;
    fields.push({ number: tag >> 3, tagAt, start: at, end: at + length });
    at += length;
  }
  return fields;
};

const matches = (bytes: Buffer, field: Field, step: Path[number]): boolean =>
  typeof step === 'number'
    ? field.number === step
    : field.number === CONTENT &&
      fieldsOf(bytes, field).some(
        ({ number, start, end }) =>
          number === MAP.key && end - start === step.length && bytes.toString('utf8', start, end) === step,
      );

/** Modifies `request` in place. */
export const skipUnread = (request: Buffer): void => {
  for (const path of UNREAD) {
    let found: readonly Field[] = [{ number: 0, tagAt: 0, start: 0, end: request.length }];
    for (const step of path) {
      found = found.flatMap((message) => fieldsOf(request, message)).filter((field) => matches(request, field, step));
    }
    for (const { tagAt } of found) request[tagAt] = UNKNOWN_TAG;
  }
};
