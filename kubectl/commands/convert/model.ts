export type { Conversion, Manifest } from '../../conversion/manifest.ts';
export { convert, OLD_VERSION } from '../../conversion/objects.ts';
