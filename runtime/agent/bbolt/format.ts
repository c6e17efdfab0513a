/**
 * The file format of bbolt, etcd's storage engine, in version 2 and little-endian byte order.
 *
 *     page:            id u64, flags u16, element count u16, number of overflow pages u32, elements, keys and values
 *     branch element:  offset of the key from the element u32, key length u32, child page u64
 *     leaf element:    flags u32, offset of the key from the element u32, key length u32, value length u32
 *     bucket (a value in the root tree): root page u64, sequence u64, and a leaf page if the root page is 0
 */

export const PAGE = { flags: 8, count: 10, overflow: 12, elements: 16 };
export const PAGE_TYPE = { branch: 1, leaf: 2, meta: 4 };
export const ELEMENT_BYTES = 16;
export const BUCKET_FLAG = 1;
export const BUCKET_HEADER_BYTES = 16;

/** Offsets in a meta page. Pages 0 and 1 are meta pages, and the one with the higher transaction ID is current. */
export const META = {
  magic: 16,
  version: 20,
  pageSize: 24,
  root: 32,
  freelist: 48,
  pageCount: 56,
  transaction: 64,
  checksum: 72,
  end: 80,
};
export const MAGIC = 0xed0cdaed;
export const VERSION = 2;

/** 64-bit FNV-1a. */
export const metaChecksum = (page: Buffer): bigint =>
  page
    .subarray(META.magic, META.checksum)
    .reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n), 0xcbf29ce484222325n);

export type Entry = { readonly key: Buffer; readonly value: Buffer };
