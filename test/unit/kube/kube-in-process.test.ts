import { kubeContract } from '../../contract/support/kube.contract.ts';
import { kubeInProcess } from '../../tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore } from '../../tools/fakes/fake-kube-store.ts';

kubeContract(
  'the fake without HTTP',
  async () => {
    const store = fakeKubeStore();
    const { kube } = kubeInProcess(store);
    store.compact();
    // The fake's timers do not keep the process alive, as a server's socket would.
    const keepAlive = setInterval(() => {}, 60_000);
    return { kube, done: async () => clearInterval(keepAlive) };
  },
  { forgets: true },
);
