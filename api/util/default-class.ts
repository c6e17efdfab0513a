import type { StorageClass } from 'kubernetes-types/storage/v1.js';

export const isDefaultClass = ({ metadata }: StorageClass): boolean =>
  metadata?.annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true';
