/**
 * Runs etcdctl like an application that uses TLS: in a Pod, through the client Service, with certificates from Secrets.
 */
import type { Pod, Volume, VolumeMount } from 'kubernetes-types/core/v1.js';
import { clientAddress } from '../../../api/names.ts';
import { VERSION } from './etcd-cluster.ts';
import { eventually, notYet } from './eventually.ts';
import { allKinds, type TestNamespace } from './namespace.ts';

export type Flags = {
  /** The `host:port` to connect to instead of the client Service. */
  readonly address?: string | undefined;
  /** The Secret whose `ca.crt` signed the members' certificates. Without it, the client connects in plaintext. */
  readonly ca?: string | undefined;
  /** The Secret with the client's own certificate. */
  readonly certificate?: string | undefined;
  /** The Secret with root's `password`, which etcdctl receives in its environment rather than as an argument. */
  readonly rootSecret?: string | undefined;
};

/** A Pod that runs etcdctl with these arguments. */
export const etcdctlPod = (
  ns: TestNamespace,
  cluster: string,
  name: string,
  flags: Flags,
  args: readonly string[],
): Pod => {
  const mounts = [
    ...(flags.ca === undefined ? [] : [['ca', flags.ca] as const]),
    ...(flags.certificate === undefined ? [] : [['own', flags.certificate] as const]),
  ];
  const volumes = mounts.map(([volume, secretName]): Volume => ({ name: volume, secret: { secretName } }));
  const volumeMounts = mounts.map(([volume]): VolumeMount => ({ name: volume, mountPath: `/tls/${volume}` }));
  const scheme = flags.ca === undefined ? 'http' : 'https';
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: {
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 1000,
        fsGroup: 1000,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      volumes,
      containers: [
        {
          name: 'etcdctl',
          image: `quay.io/coreos/etcd:v${VERSION}`,
          imagePullPolicy: 'IfNotPresent',
          env: [
            {
              name: 'ETCDCTL_ENDPOINTS',
              value: `${scheme}://${flags.address ?? clientAddress(cluster, ns.namespace, undefined)}`,
            },
            ...(flags.ca === undefined ? [] : [{ name: 'ETCDCTL_CACERT', value: '/tls/ca/ca.crt' }]),
            ...(flags.certificate === undefined
              ? []
              : [
                  { name: 'ETCDCTL_CERT', value: '/tls/own/tls.crt' },
                  { name: 'ETCDCTL_KEY', value: '/tls/own/tls.key' },
                ]),
            ...(flags.rootSecret === undefined
              ? []
              : [
                  { name: 'ETCDCTL_USER', value: 'root' },
                  {
                    name: 'ETCDCTL_PASSWORD',
                    valueFrom: { secretKeyRef: { name: flags.rootSecret, key: 'password' } },
                  },
                ]),
          ],
          command: ['etcdctl', '--command-timeout=8s', ...args],
          volumeMounts,
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
        },
      ],
    },
  };
};

/** Returns etcdctl's output, including errors, and whether it succeeded. */
export const secureEtcdctl = async (
  ns: TestNamespace,
  cluster: string,
  flags: Flags,
  ...args: readonly string[]
): Promise<{ readonly ok: boolean; readonly text: string }> => {
  const name = `etcdctl-${Math.random().toString(36).slice(2, 8)}`;
  await ns.apply(etcdctlPod(ns, cluster, name, flags, args));
  const phase = await eventually(
    `etcdctl ${args.join(' ')} has exited`,
    async () => {
      const now = (await ns.get(allKinds.pods, name))?.status?.phase;
      return now === 'Succeeded' || now === 'Failed' ? now : notYet(`its Pod is ${now}`);
    },
    { deadlineMs: 60_000 },
  );
  return { ok: phase === 'Succeeded', text: await ns.kubectl(['logs', name]) };
};
