export { convertClusterSpec, convertStore, type Subject, warnUnconverted } from '../../conversion/aenix.ts';
export { type Reject, takeFields, type Warn } from '../../conversion/manifest.ts';
