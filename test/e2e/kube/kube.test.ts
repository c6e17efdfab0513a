import { kubeAccess } from '../../../runtime/adapters/kube/kube-access.ts';
import { createKube } from '../../../runtime/adapters/kube/kube-client.ts';
import { kubeContract } from '../../contract/support/kube.contract.ts';
import { startFakeKube } from '../../tools/fakes/fake-kube.ts';

kubeContract(
  'the fake',
  async () => {
    const fake = await startFakeKube();
    fake.inject.compact();
    return { kube: fake.kube, done: () => fake.close() };
  },
  { forgets: true },
);

// Runs the same tests against a real API server if KUBECONFIG is set.
if ((process.env.KUBECONFIG ?? '') !== '') {
  kubeContract(
    'a real API server',
    async () => {
      const access = await kubeAccess();
      return { kube: createKube({ access }), done: async () => access.close() };
    },
    { forgets: false },
  );
}
