/**
 * What an EtcdCertificateSet may ask of cert-manager. The operator writes these objects, but a person with rights in the namespace
 * may write one as well. Crossplane then makes the Certificate with its own rights, whether that person may or not.
 */
import type { EtcdCertificateSetCertificateSpec } from '../../api/generated/etcdcertificateset.gen.ts';
import { quoted, record } from '../composing/cluster.ts';
import { isForeignAddress, isForeignName, isShared } from '../composing/shared-issuer.ts';

/** The compiler reports a field of the definition that is missing here. */
const FIELDS: Readonly<Record<keyof EtcdCertificateSetCertificateSpec, true>> = {
  secretName: true,
  secretTemplate: true,
  issuerRef: true,
  commonName: true,
  dnsNames: true,
  ipAddresses: true,
  usages: true,
  privateKey: true,
  duration: true,
  renewBefore: true,
  revisionHistoryLimit: true,
};

const USAGES: readonly unknown[] = ['digital signature', 'key encipherment', 'server auth', 'client auth'];

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** Why the operator does not make this Certificate. Undefined if nothing is wrong. */
export const limitProblem = (spec: { readonly [key: string]: unknown }, namespace: string): string | undefined => {
  const stray = Object.keys(spec).find((key) => !Object.hasOwn(FIELDS, key));
  if (stray !== undefined) return `spec.${stray} is not allowed`;
  // Without usages, cert-manager chooses some.
  const usages = listOf(spec.usages);
  if (usages.length === 0 || !usages.every((usage) => USAGES.includes(usage))) {
    return `spec.usages is ${quoted(spec.usages)}, but only ${USAGES.join(', ')} are allowed`;
  }
  if (!isShared(record(spec.issuerRef))) return undefined;
  const foreign = [
    ...listOf(spec.dnsNames).filter((name) => isForeignName(String(name), namespace)),
    ...listOf(spec.ipAddresses).filter((address) => isForeignAddress(String(address))),
    ...(spec.commonName === 'root' ? ['root'] : []),
  ];
  return foreign.length === 0
    ? undefined
    : `a ClusterIssuer must not sign ${foreign.join(', ')}, which may belong to another namespace`;
};
