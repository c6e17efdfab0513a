/** Builds a cluster in the middle of a rollout, from the few facts in which it differs from a healthy one. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Container, PodSpec } from 'kubernetes-types/core/v1.js';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import type { ServedSettings } from '../../../api/served-settings.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { DEFAULT_SHAPE, memberSpec, parseObserved, START } from '../../../test/simulated/scenarios/notation.ts';
import type { EtcdMemberStatus as EtcdStatus } from '../../ports/etcd.ts';
import { known } from '../cluster/fact.ts';
import type {
  Observed,
  ObservedContainer,
  ObservedMember,
  ObservedPod,
  ObservedQuorum,
  ObservedVolume,
} from '../cluster/observed.ts';
import { classify, type Listed, type Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import type { CertificateRole, ObservedCertificate, ObservedSecret } from '../cluster/trust.ts';
import type { Trial } from './state/experiment.ts';
import type { Rollout } from './state/rollout.ts';
import { metadataRecord } from './state/template-metadata.ts';

type Labels = Record<string, string>;

/** In the notation of the scenarios. A member that is `unready` responds, and one that is `silent` does not. */
const POD_STATES = {
  serving: 'running ready voter proven',
  unready: 'running voter proven',
  silent: 'running voter proven',
  creating: 'waiting=ContainerCreating age=5',
  crashing: 'crashed restarts=9',
};

export type Member = {
  /** Defaults to `serving`. An `empty` slot has neither a Pod nor a volume. */
  readonly is?: keyof typeof POD_STATES | 'podless' | 'empty';
  /** The revision of its Pod. Defaults to `current`. */
  readonly runs?: 'earlier' | 'current' | 'update';
  readonly role?: 'learner' | 'removed';
  readonly isInMemory?: true;
  /** For how many seconds its EtcdMember has not been ready. */
  readonly downFor?: number;
  /** Those of its Pod. They default to the served ones. */
  readonly labels?: Labels;
  readonly member?: Partial<ObservedMember>;
  readonly status?: ObservedMember['status'];
  readonly pod?: Partial<ObservedPod>;
  readonly container?: Partial<ObservedContainer>;
  readonly etcd?: Partial<EtcdStatus>;
  readonly volume?: Partial<ObservedVolume>;
};

export type Revision = Partial<EtcdMemberSpec> & {
  readonly pod?: Partial<PodSpec>;
  readonly etcd?: Partial<Container>;
};

export type Setup = {
  /** Defaults to three that serve. The first is the leader. */
  readonly members?: readonly Member[];
  /** Changes the last of the members, which is the first to restart. */
  readonly last?: Member;
  readonly current?: Revision;
  /** Defaults to the current revision with another option. With `none`, there is no rollout. */
  readonly update?: Revision | 'none';
  /** The labels in the spec, and those with which the members have served. */
  readonly labels?: Labels;
  readonly servedLabels?: Labels;
  readonly served?: { readonly [Field in keyof ServedSettings]?: ServedSettings[Field] | undefined } | 'none';
  readonly trial?: Partial<Trial>;
  readonly metadataTrial?: Partial<Trial>;
  readonly hasQuorum?: false;
  /** Such as `NOSPACE c1`. The members have the IDs `a1`, `b1` and so on. */
  readonly alarm?: string;
  readonly spec?: Partial<ObservedQuorum['spec']>;
  readonly status?: ObservedQuorum['status'];
  readonly observed?: Partial<Observed>;
};

export const ago = (seconds: number): number => START - seconds * 1_000;
export const timeAgo = (seconds: number): string => new Date(ago(seconds)).toISOString();

const letter = (ordinal: number): string => 'abcde'.charAt(ordinal);
const token = (ordinal: number): string => letter(ordinal).repeat(5);

const slotLine = ({ is = 'serving', isInMemory, downFor }: Member, ordinal: number): string => {
  if (is === 'empty') return `slot ${ordinal}`;
  const [inc, id] = [token(ordinal), `${letter(ordinal)}1`];
  const down = downFor === undefined ? '' : ` reason=NotAnswering since=${downFor}`;
  return [
    `slot ${ordinal} inc=${inc} id=${id} cluster=c1 phase=Voter begun=${inc}${down}`,
    ...(is === 'podless' ? [] : [`pod ${inc} age=3600 runs=3600 host=ready ${POD_STATES[is]}`]),
    ...(is === 'serving' || is === 'unready' ? [`answers c1/${id}@9 leader=a1`] : []),
    ...(isInMemory ? [] : [`volume ${inc} id=${id}`]),
  ].join(' | ');
};

const listLine = (members: readonly Member[]): string =>
  `list ${members
    .flatMap(({ is, role }, at) =>
      is === 'empty' || role === 'removed' ? [] : `${at}-${token(at)}=${letter(at)}1/${role}`,
    )
    .join(' ')}`;

const specOf = ({ pod, etcd, ...rest }: Revision, labels: Labels): EtcdMemberSpec =>
  ({
    ...memberSpec(DEFAULT_SHAPE),
    ...rest,
    template: { metadata: { labels }, spec: { containers: [{ name: 'etcd', image: 'etcd', ...etcd }], ...pod } },
  }) as EtcdMemberSpec;

const withPod = (
  pod: ObservedPod,
  { runs = 'current', labels, container, etcd, ...member }: Member,
  served: Labels,
): ObservedPod => ({
  ...pod,
  restartHash: runs,
  templateHash: runs,
  readySince: pod.ready ? ago(3_600) : undefined,
  metadata: metadataRecord({ labels: labels ?? served }),
  container: { ...pod.container, ...container },
  etcd: pod.etcd.known ? known({ ...pod.etcd.value, ...etcd }) : pod.etcd,
  ...member.pod,
});

const servedSettings = ({ current = {}, servedLabels: labels = {}, served }: Setup) => {
  const { version, options, tls, template } = specOf(current, labels);
  const settings = {
    restartHash: 'current',
    version,
    options,
    tls,
    pod: template.spec,
    metadata: { labels, annotations: {} },
  };
  return served === 'none' ? undefined : omitUndefined({ ...settings, ...served });
};

export const observe = (setup: Setup): Observed => {
  const { current = {}, update = { ...current, options: { snapshotCount: 5_000 } }, servedLabels = {}, trial } = setup;
  const members = setup.members ?? [{}, {}, setup.last ?? {}];
  const lines = [setup.hasQuorum === false ? '' : listLine(members), setup.alarm ? `alarm ${setup.alarm}` : ''];
  const parsed = parseObserved(['formed c1', `want ${members.length}`, ...lines, ...members.map(slotLine)].join('\n'));
  const [hash, revision] = update === 'none' ? (['current', current] as const) : (['update', update] as const);
  const toMember = (base: ObservedMember, member: Member = {}): ObservedMember => ({
    ...base,
    spec: specOf(revision, setup.labels ?? servedLabels),
    restartHash: hash,
    templateHash: hash,
    status: { ...base.status, isVoter: member.role === undefined, version: DEFAULT_SHAPE.version, ...member.status },
    pods: base.pods.map((pod) => withPod(pod, member, servedLabels)),
    volumes: base.volumes.map((volume) => ({ ...volume, ...member.volume })),
    ...member.member,
  });
  const quorum = parsed.quorum ?? assert.fail('the notation has an EtcdQuorum');
  const records = {
    servedSettings: servedSettings(setup),
    trial: trial && { restartHash: 'update', members: [], ...trial },
  };
  const status = { ...quorum.status, ...omitUndefined(records), ...setup.status } as ObservedQuorum['status'];
  const observed = {
    ...parsed,
    members: parsed.members.map((member, at) => toMember(member, members[at])),
    quorum: { ...quorum, spec: { ...quorum.spec, ...setup.spec }, status },
    ...setup.observed,
  };
  if (setup.metadataTrial === undefined) return observed;
  const metadataTrial = { ...classify(observed).metadataChange?.trial, ...setup.metadataTrial };
  return {
    ...observed,
    quorum: { ...quorum, ...observed.quorum, status: { ...status, metadataTrial } as typeof status },
  };
};

export const lastSlot = ({ slots }: Listed): Slot => slots.at(-1) ?? assert.fail('there is no member');
export const rolloutOf = ({ rollout }: Listed): Rollout => rollout ?? assert.fail('there is no rollout');

/** A soak of this member that began so many seconds ago. */
export const soakOf = (ordinal: number, seconds: number) => {
  const name = `demo-${ordinal}-${token(ordinal)}`;
  return { podUID: `pod-${name}`, containerID: `containerd://${name}-1`, since: timeAgo(seconds) };
};

export const PASSED: Partial<Trial> = { soak: { ...soakOf(2, 60), passed: true } };
export const UPDATED: Member = { runs: 'update' };
export const SLOW: Member = { status: { slowness: { cause: 'Fsync', milliseconds: 200, quorumMilliseconds: 2 } } };
const mounting = (name: string): Revision => ({
  pod: { volumes: [{ name }] },
  etcd: { volumeMounts: [{ name, mountPath: `/${name}` }] },
});
export const PEER_TLS: Revision = { ...mounting('peer-tls'), tls: { peer: { secretName: 'peer' } } };
export const MEMORY: Revision = { storage: { medium: 'Memory', retention: 'Delete' } };
export const NODE_DOWN: Partial<ObservedPod> = { host: { is: 'notReady', since: ago(60) } };
export const OUT_OF_MEMORY = { code: 137, reason: 'OOMKilled', message: '', signal: undefined };
export const SIDECAR = { name: 'agent', state: 'running', ready: false, restarts: 0, startedAt: START } as NonNullable<
  ObservedPod['unreadyOther']
>;

export const all = (member: Member): Setup => ({ members: [member, member, member] });
export const clientTls = (mutual: boolean): Revision => ({
  ...mounting('client-tls'),
  tls: { client: { secretName: 'server', mutual } },
});
export const limits = (values: Labels): Revision => ({ etcd: { resources: { limits: values } } });
export const quota = (quotaBackendBytes: number): Revision => ({ options: { quotaBackendBytes } });

export const failure = (reason: string, more: object = {}) => ({
  member: 'demo-2',
  reason,
  message: 'it failed',
  time: timeAgo(10),
  ...more,
});

export const operation = (kind: string, target = 'demo-2'): ObservedQuorum['status'] => ({
  operation: { id: 'op-1', kind, target, incarnation: token(Number(target.at(-1))), step: 'begun', since: timeAgo(5) },
});

/** A valid certificate of the CA `<ca>` with its copy. One that is `missing` has neither. */
export const certificate = (role: CertificateRole, is: 'valid' | 'missing' = 'valid'): ObservedCertificate => {
  const names = ['*.demo.team-a.svc', 'demo.team-a.svc', 'demo-client.team-a.svc'];
  const notAfter = ago(-1_000_000);
  const leaf = { fingerprint: role, subject: role, issuer: 'ca', notBefore: 0, notAfter, names, usages: undefined };
  const secret: ObservedSecret = {
    type: 'Opaque',
    missing: [],
    unreadable: undefined,
    leaf: { ...leaf, keyMatches: true, trustedBy: 'ca' },
    authorities: [{ fingerprint: 'ca', subject: 'ca', notAfter, pem: '<ca>' }],
  };
  const copy = { name: `${role}-in-use`, version: '1', ours: true, changedAt: undefined, secret };
  const isValid = is === 'valid';
  return {
    role,
    secretName: role,
    secret: known(isValid ? secret : undefined),
    inUse: known(isValid ? copy : undefined),
  };
};

/** A step on one line, such as `Wait RollingOut 200: pulling the image`. */
export const summarize = (step: Step | undefined): string | undefined => {
  if (step === undefined) return undefined;
  const { reason, recheckMs, pods = [], message, why } = step as Record<string, string> & { pods?: { name: string }[] };
  return `${[step.do, reason, recheckMs, ...pods.map(({ name }) => name)].filter(Boolean).join(' ')}: ${message ?? why ?? ''}`;
};

/** Registers a test for each row. A regular expression has to match the result, and any other value to equal it. */
export const table = (
  title: string,
  resultOf: (s: Listed) => unknown,
  rows: Record<string, readonly [Setup, unknown]>,
): void =>
  void describe(title, () => {
    for (const [name, [setup, expected]] of Object.entries(rows)) {
      it(name, () => {
        const result = resultOf(classify(observe(setup)) as Listed);
        if (expected instanceof RegExp) assert.match(String(result), expected);
        else assert.deepEqual(result, expected);
      });
    }
  });
