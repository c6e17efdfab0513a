/**
 * Determines with a TLS handshake which certificate each member currently presents. The mounted Secret is not enough,
 * because the kubelet propagates changes to the Pod with a delay.
 */

import { PORTS, peerHost } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Fact, known, unknown, unknownFromError } from '../../core/cluster/fact.ts';
import type { Observed, ObservedMember, ObservedPod } from '../../core/cluster/observed.ts';
import type { ControllerContext } from '../context.ts';

const DEADLINE_MS = 1_000;

const fetchPresentedCertificate = async (
  ctx: ControllerContext,
  { cluster, namespace }: Observed,
  pod: ObservedPod,
  port: number,
  signal: AbortSignal,
): Promise<Fact<string>> => {
  if (pod.ip === undefined || pod.deleting || pod.container.state !== 'running') return unknown('etcd is not running');
  const address = { host: pod.ip, port, serverName: peerHost(cluster, namespace, pod.name) };
  try {
    return known(await ctx.handshake(address, { signal, deadlineMs: DEADLINE_MS }));
  } catch (error) {
    return unknownFromError(error);
  }
};

export const withPresentedCertificates = async (
  ctx: ControllerContext,
  observed: Observed,
  signal: AbortSignal,
): Promise<Observed> => {
  const observeMember = async (member: ObservedMember): Promise<ObservedMember> => {
    const { client, peer } = member.spec.tls ?? {};
    const pods = member.pods.map(async (pod): Promise<ObservedPod> => {
      const [server, peers] = await Promise.all([
        client === undefined ? undefined : fetchPresentedCertificate(ctx, observed, pod, PORTS.client, signal),
        peer === undefined ? undefined : fetchPresentedCertificate(ctx, observed, pod, PORTS.peer, signal),
      ]);
      return {
        ...pod,
        shows: omitUndefined({ server, peer: peers }),
      };
    });
    return { ...member, pods: await Promise.all(pods) };
  };
  return { ...observed, members: await Promise.all(observed.members.map(observeMember)) };
};
