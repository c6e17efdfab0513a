/** Builds the result of `certs`: a cluster's certificates, when they expire and who renews them. No Secret is read. */
import type { EtcdQuorumTls } from '../../../api/generated/etcdquorum.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Cause, causeOf, type ExitCode, mergeConditions } from '../../cluster/health.ts';
import { ifKnown, missingIn, type NotShown, type ObservedCluster, type Read } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';

/** The fields of a cert-manager Certificate that the plugin uses. */
export type IssuedCertificate = {
  readonly metadata?: { readonly name?: string };
  readonly spec?: { readonly secretName?: string };
  readonly status?: {
    readonly notAfter?: string;
    readonly renewalTime?: string;
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly reason?: string;
      readonly message?: string;
    }[];
  };
};

export type CertificateInfo = {
  readonly purpose: string;
  readonly secret: string;
  /** Who is responsible for renewing it. */
  readonly renewedBy: 'cert-manager' | 'the operator' | 'you';
  /** Absent without a cert-manager Certificate, because the plugin does not read Secrets. */
  readonly endsAt?: string;
  readonly renewedAt?: string;
  readonly problem?: Cause;
};

export type ClusterCertificates = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterCertificates';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  readonly items: readonly CertificateInfo[];
  /** The earliest expiry among the certificates in use, as reported by the operator. */
  readonly firstEndsAt?: string;
  readonly problem?: Cause;
  readonly notShown: readonly NotShown[];
};

type CertificateUse = { readonly purpose: string; readonly secret: string | undefined; readonly source: string };

const certificatesInUse = ({ client, peer }: EtcdQuorumTls): readonly CertificateUse[] => [
  ...(client === undefined
    ? []
    : [
        { purpose: 'server certificate', secret: client.serverSecretName, source: client.source },
        { purpose: "operator's client certificate", secret: client.operatorClientSecretName, source: client.source },
        { purpose: "applications' client certificate", secret: client.consumerSecretName, source: client.source },
        { purpose: "JSON gateway's client certificate", secret: client.gatewayClientSecretName, source: client.source },
      ]),
  ...(peer === undefined ? [] : [{ purpose: 'peer certificate', secret: peer.secretName, source: peer.source }]),
];

const issuanceProblem = ({ status }: IssuedCertificate): Cause | undefined => {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'False' ? causeOf({ ...ready, reason: ready.reason ?? 'NotReady' }) : undefined;
};

const buildCertificateInfo = (
  issued: readonly IssuedCertificate[],
  { purpose, secret, source }: CertificateUse,
): CertificateInfo[] => {
  if (secret === undefined) return [];
  const found = issued.find(({ spec }) => spec?.secretName === secret);
  // A user-provided Secret may also be managed by a Certificate.
  const issuer = source === 'CertManager' || found !== undefined ? 'cert-manager' : 'you';
  const { notAfter, renewalTime } = found?.status ?? {};
  return [
    {
      purpose,
      secret,
      renewedBy: source === 'Generated' ? 'the operator' : issuer,
      ...omitUndefined({
        endsAt: notAfter,
        renewedAt: renewalTime,
        problem: found === undefined ? undefined : issuanceProblem(found),
      }),
    },
  ];
};

export const buildCertificateReport = (
  observed: ObservedCluster,
  issued: Read<readonly IssuedCertificate[]>,
): ClusterCertificates => {
  const quorum = ifKnown(observed.quorum);
  const used = certificatesInUse(quorum?.spec.tls ?? {});
  const isIssued = used.some(({ source }) => source === 'CertManager');
  const valid = mergeConditions(ifKnown(observed.etcdCluster), quorum).get('CertificatesValid');
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'ClusterCertificates',
    name: observed.name,
    namespace: observed.namespace,
    at: new Date(observed.now).toISOString(),
    items: used.flatMap((certificate) => buildCertificateInfo(ifKnown(issued) ?? [], certificate)),
    ...omitUndefined({
      firstEndsAt: quorum?.status?.certificatesExpireAt,
      problem: valid?.status === 'False' ? causeOf(valid) : undefined,
    }),
    // Unreadable Certificates are not a gap if the user provides the Secrets.
    notShown: missingIn([observed.quorum, ...(isIssued ? [issued] : [])]),
  };
};

/** 2 if a certificate is invalid, was not renewed in time or has expired. */
export const certificatesExitCode = ({ items, firstEndsAt, problem, at, notShown }: ClusterCertificates): ExitCode => {
  const hasExpired = (time: string | undefined): boolean => time !== undefined && Date.parse(time) <= Date.parse(at);
  const isBad = problem !== undefined && problem.reason !== 'CaChanging';
  if (
    isBad ||
    hasExpired(firstEndsAt) ||
    items.some((certificate) => certificate.problem !== undefined || hasExpired(certificate.endsAt))
  )
    return 2;
  return notShown.length > 0 && firstEndsAt === undefined ? 1 : 0;
};
