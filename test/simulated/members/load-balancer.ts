/** A cluster whose clients come through a load balancer that takes two minutes for a new target. */
import { externalServiceName } from '../../../api/names.ts';
import type { ClientExperience } from '../../tools/fakes/fake-network.ts';
import { INSTANT_PLATFORM, type Platform, SLOW_PLATFORM } from '../../tools/fakes/fake-platform.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';

export const SLOW_NETWORK: Platform = {
  ...INSTANT_PLATFORM,
  serviceMs: SLOW_PLATFORM.serviceMs,
  loadBalancerMs: SLOW_PLATFORM.loadBalancerMs,
};

/** The name is one that the server certificate has. */
const EXPOSED = { tls: fullTls, externalService: { type: 'LoadBalancer', names: ['demo-client.team-a.svc'] } };

export const UNDISTURBED: ClientExperience = { withoutTargetMs: 0, withDeadTargetMs: 0 };

/** Runs a test with a client that starts once the load balancer uses every member. */
export const behindLoadBalancer = (
  spec: Record<string, unknown>,
  test: (harness: Harness, client: Readonly<ClientExperience>) => Promise<void>,
  prepare?: (harness: Harness) => void,
): (() => Promise<void>) =>
  withCluster(
    { ...EXPOSED, ...spec },
    async (harness) => {
      const service = externalServiceName(CLUSTER);
      await harness.until(({ network, size }) => network.targets(service).length === size, 'all members are targets');
      await test(harness, harness.network.watchClient(service));
    },
    (harness) => {
      putCertificates(harness);
      harness.slowDown(SLOW_NETWORK);
      prepare?.(harness);
    },
  );
