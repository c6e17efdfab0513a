/** Makes what `certs` answers: which certificates a cluster uses, when they end, and who renews them. No Secret is read for that. */
import type { EtcdQuorumTls } from '../../../api/generated/etcdquorum.gen.ts';
import { present } from '../../../api/present.ts';
import { type Cause, causeOf, conditionsOf, type ExitCode } from '../../cluster/health.ts';
import { ifKnown, missingIn, type NotShown, type ObservedCluster, type Read } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';

/** The part of a Certificate of cert-manager that is read here. */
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
  /** Who has to renew it. */
  readonly renewedBy: 'cert-manager' | 'you';
  /** Absent if only the certificate in the Secret has it, since this program reads no Secret. */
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
  /** When the first certificate that the members use now ends, by the operator. */
  readonly firstEndsAt?: string;
  readonly problem?: Cause;
  readonly notShown: readonly NotShown[];
};

type Used = { readonly purpose: string; readonly secret: string | undefined; readonly source: string };

const usedIn = ({ client, peer }: EtcdQuorumTls): readonly Used[] => [
  ...(client === undefined
    ? []
    : [
        { purpose: 'members show it to clients', secret: client.serverSecretName, source: client.source },
        { purpose: 'the operator shows it to members', secret: client.operatorClientSecretName, source: client.source },
        { purpose: 'applications show it to members', secret: client.consumerSecretName, source: client.source },
      ]),
  ...(peer === undefined
    ? []
    : [{ purpose: 'members show it to each other', secret: peer.secretName, source: peer.source }]),
];

const problemOf = ({ status }: IssuedCertificate): Cause | undefined => {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'False' ? causeOf({ ...ready, reason: ready.reason ?? 'NotReady' }) : undefined;
};

const infoOf = (issued: readonly IssuedCertificate[], { purpose, secret, source }: Used): CertificateInfo[] => {
  if (secret === undefined) return [];
  const found = issued.find(({ spec }) => spec?.secretName === secret);
  const { notAfter, renewalTime } = found?.status ?? {};
  return [
    {
      purpose,
      secret,
      // A person's own Secret may be filled by a Certificate, too.
      renewedBy: source === 'CertManager' || found !== undefined ? 'cert-manager' : 'you',
      ...present({
        endsAt: notAfter,
        renewedAt: renewalTime,
        problem: found === undefined ? undefined : problemOf(found),
      }),
    },
  ];
};

export const certificatesOf = (
  observed: ObservedCluster,
  issued: Read<readonly IssuedCertificate[]>,
): ClusterCertificates => {
  const quorum = ifKnown(observed.quorum);
  const used = usedIn(quorum?.spec.tls ?? {});
  const isIssued = used.some(({ source }) => source === 'CertManager');
  const valid = conditionsOf(ifKnown(observed.etcdCluster), quorum).get('CertificatesValid');
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'ClusterCertificates',
    name: observed.name,
    namespace: observed.namespace,
    at: new Date(observed.now).toISOString(),
    items: used.flatMap((one) => infoOf(ifKnown(issued) ?? [], one)),
    ...present({
      firstEndsAt: quorum?.status?.certificatesExpireAt,
      problem: valid?.status === 'False' ? causeOf(valid) : undefined,
    }),
    // A Kubernetes cluster without cert-manager lacks nothing if a person makes the Secrets.
    notShown: missingIn([observed.quorum, ...(isIssued ? [issued] : [])]),
  };
};

/** 2 if a person should look: a certificate is not valid, was not renewed in time, or has ended. */
export const certificatesCode = ({ items, firstEndsAt, problem, at, notShown }: ClusterCertificates): ExitCode => {
  const isLate = (time: string | undefined): boolean => time !== undefined && Date.parse(time) <= Date.parse(at);
  const isBad = problem !== undefined && problem.reason !== 'CaChanging';
  if (isBad || isLate(firstEndsAt) || items.some((one) => one.problem !== undefined || isLate(one.endsAt))) return 2;
  return notShown.length > 0 && firstEndsAt === undefined ? 1 : 0;
};
