import { kubeContract } from '../../contract/support/kube.contract.ts';
import { kubeInProcess } from '../../tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore } from '../../tools/fakes/fake-kube-store.ts';

kubeContract(
  'the fake without HTTP',
  async () => {
    const store = fakeKubeStore();
    const { kube } = kubeInProcess(store);
    store.compact();
    return { kube, done: async () => {} };
  },
  { forgets: true },
);
