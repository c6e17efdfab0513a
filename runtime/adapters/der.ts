/** A minimal DER parser for the certificate fields that Node.js does not expose. Throws a RangeError on invalid DER. */

export type Element = { readonly tag: number; readonly content: Buffer };

export const TAGS = { boolean: 0x01, integer: 0x02, oid: 0x06, printableString: 0x13 } as const;

/** Parses the consecutive elements in `bytes`. */
export const readElements = (bytes: Buffer): Element[] => {
  const elements: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    const first = bytes.readUInt8(at + 1);
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const length = first < 0x80 ? first : bytes.readUIntBE(at + 2, lengthBytes);
    const isShortest = first < 0x80 || length >= Math.max(0x80, 256 ** (lengthBytes - 1));
    const start = at + 2 + lengthBytes;
    if (!isShortest || start + length > bytes.length) throw new RangeError('invalid length');
    elements.push({ tag: bytes.readUInt8(at), content: bytes.subarray(start, start + length) });
    at = start + length;
  }
  return elements;
};

/** The elements inside a SEQUENCE, SET or OCTET STRING, or none if `element` is undefined. */
export const children = (element: Element | undefined): Element[] =>
  element === undefined ? [] : readElements(element.content);

/** An OBJECT IDENTIFIER in dotted form. */
export const readOid = (element: Element | undefined): string => {
  if (element?.tag !== TAGS.oid) throw new RangeError('not an object identifier');
  const arcs: number[] = [];
  let arc = 0;
  for (const byte of element.content) {
    arc = arc * 128 + (byte & 0x7f);
    if (byte >= 0x80) continue;
    arcs.push(arc);
    arc = 0;
  }
  // The first value encodes two arcs.
  const [both = 0, ...rest] = arcs;
  const first = Math.min(2, Math.floor(both / 40));
  return [first, both - 40 * first, ...rest].join('.');
};
