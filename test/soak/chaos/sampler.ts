/**
 * Asks every member for its status several times a second. Only the Pods' addresses and metadata come from the API
 * server, and they are remembered, so sampling continues without it.
 */
import type { Pod } from 'kubernetes-types/core/v1.js';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import type { EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { watchReadyEndpoints } from '../../e2e/support/client.ts';
import { recordHistory } from '../../e2e/support/history.ts';
import { allKinds } from '../../e2e/support/namespace.ts';
import { endpointAt } from './connection.ts';
import { append, now } from './journal.ts';
import type { MemberSample, Sample } from './records.ts';
import { CLUSTER, type Subject } from './subject.ts';

const INTERVAL_MS = 250;
const CALL = { deadlineMs: 1_000 };
/** A Pod that was force-deleted may keep running, so an address is only dropped once it is silent. */
const FORGET_AFTER_MS = 5_000;

export type Sampler = AsyncDisposable & { latest(): Sample | undefined };

type Probe = {
  member: MemberSample;
  readonly ip: string;
  readonly client: EtcdMemberClient;
  activeAt: number;
  wasVoter?: true;
};
type Response = { readonly member: MemberSample; readonly voters?: readonly string[] };

export const runsEtcd = ({ spec }: Pod): boolean =>
  spec?.containers.some(({ name, readinessProbe }) => name === 'etcd' && readinessProbe !== undefined) === true;

const describePod = ({ metadata, spec, status }: Stored<Pod>, isGone: boolean): MemberSample => {
  const cause = status?.conditions?.some(({ reason }) => reason === 'EvictionByEvictionAPI') ? 'evicted' : 'deleted';
  const stopping = isGone || metadata.deletionTimestamp !== undefined ? cause : undefined;
  return { pod: metadata.name, uid: metadata.uid, node: spec?.nodeName ?? '', stopping };
};

const ask = async (probe: Probe, clusterId: string): Promise<Response> => {
  try {
    const status = await probe.client.status(CALL);
    if (status.clusterId !== clusterId) return { member: probe.member };
    const etcd = {
      id: status.memberId,
      leader: status.leaderId,
      term: Number(status.raftTerm),
      applied: Number(status.raftAppliedIndex),
    };
    // A learner does not serve the member list. If a voter's address leads to one, it has been reassigned.
    if (status.isLearner) return { member: probe.wasVoter ? probe.member : { ...probe.member, etcd } };
    const { members } = await probe.client.memberList({ linearizable: false }, CALL);
    // After a power loss, the address may belong to another member.
    if (members.find(({ id }) => id === etcd.id)?.name !== probe.member.pod) return { member: probe.member };
    probe.activeAt = now();
    probe.wasVoter = true;
    const voters = members.flatMap(({ isLearner, name, id }) => (isLearner ? [] : name || id)).sort();
    return { member: { ...probe.member, etcd }, voters };
  } catch {
    return { member: probe.member };
  }
};

export const startSampler = async ({ ns, tls, clusterId }: Subject, directory: string): Promise<Sampler> => {
  const probes = new Map<string, Probe>();
  const forget = (uid: string): void => {
    probes.get(uid)?.client.close();
    probes.delete(uid);
  };
  const endpoints = await watchReadyEndpoints(ns, CLUSTER);
  const pods = await recordHistory(ns.kube, allKinds.pods, { namespace: ns.namespace }, ({ type, object }) => {
    const member = describePod(object, type === 'DELETED');
    const known = probes.get(member.uid);
    if (known !== undefined) Object.assign(known, { member, activeAt: now() });
    const ip = object.status?.podIP;
    if (ip === undefined || ip === known?.ip || !runsEtcd(object)) return;
    for (const [uid, other] of probes) {
      if (uid === member.uid || (other.ip === ip && other.member.pod === member.pod)) forget(uid);
      // The watch misses deletions while it reconnects.
      else if (other.member.pod === member.pod)
        other.member = { ...other.member, stopping: other.member.stopping ?? 'deleted' };
    }
    probes.set(member.uid, { member, ip, client: createMemberClient(endpointAt(ip, tls)), activeAt: now() });
  });

  let latest: Sample | undefined;
  let membership = { applied: 0, voters: [] as readonly string[] };
  let recorded = Promise.resolve();
  const sample = async (previous: Promise<void>): Promise<void> => {
    const start = { at: now(), endpoints: endpoints.members().length };
    for (const [uid, { member, activeAt }] of probes) {
      if (member.stopping !== undefined && start.at - activeAt > FORGET_AFTER_MS) forget(uid);
    }
    const responses = await Promise.all([...probes.values()].map((probe) => ask(probe, clusterId)));
    await previous;
    for (const {
      member: { etcd },
      voters,
    } of responses) {
      if (voters !== undefined && etcd !== undefined && etcd.applied >= membership.applied)
        membership = { applied: etcd.applied, voters };
    }
    latest = { ...start, members: responses.map(({ member }) => member), voters: membership.voters };
    append(directory, 'samples', latest);
  };
  const timer = setInterval(() => {
    recorded = sample(recorded);
  }, INTERVAL_MS);
  return {
    latest: () => latest,
    [Symbol.asyncDispose]: async () => {
      clearInterval(timer);
      await Promise.all([recorded, pods.stop(), endpoints[Symbol.asyncDispose]()]);
      for (const { client } of probes.values()) client.close();
    },
  };
};
