/** CRC-32C, which etcd's HashKV uses and Node.js lacks. It processes four bytes per step, as databases are large. */

const POLYNOMIAL = 0x82f63b78;

/** Entry `256 * n + byte` is the remainder of that byte followed by n zero bytes. */
const TABLE = Int32Array.from({ length: 4 * 256 }, (_, index) => {
  let crc = index & 0xff;
  for (let bit = 0; bit < 8 * ((index >> 8) + 1); bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  return crc;
});

const lookUp = (zeros: number, byte: number): number => TABLE[256 * zeros + (byte & 0xff)] ?? 0;

/** @param previous the checksum of the preceding bytes */
export const crc32c = (bytes: Buffer, previous = 0): number => {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let crc = ~previous;
  let at = 0;
  for (; at + 4 <= bytes.length; at += 4) {
    crc ^= view.getInt32(at, true);
    crc = lookUp(3, crc) ^ lookUp(2, crc >> 8) ^ lookUp(1, crc >> 16) ^ lookUp(0, crc >> 24);
  }
  for (; at < bytes.length; at += 1) crc = (crc >>> 8) ^ lookUp(0, crc ^ view.getUint8(at));
  return ~crc >>> 0;
};
