/** A dedicated S3 server with a volume, which a test can kill without affecting other tests. */
import { CreateBucketCommand, ListMultipartUploadsCommand, S3Client } from '@aws-sdk/client-s3';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { createS3Store, type S3Destination } from '../../../runtime/adapters/s3/s3-store.ts';
import type { StoreFields } from '../../../runtime/core/store/location.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import type { SnapshotStore } from '../../../runtime/ports/snapshot-store.ts';
import { s3Image } from '../../tools/cluster/images.ts';
import { eventually } from './eventually.ts';
import { killPods } from './kill-pods.ts';
import { allKinds, type TestNamespace } from './namespace.ts';

const NAME = 'store';
const PORT = 7070;
const BUCKET = 'snapshots';

export type DedicatedStore = {
  /** The location to use in an EtcdCluster or EtcdSnapshot. It refers to the credentials in the Secret `s3`. */
  readonly location: NonNullable<StoreFields['s3']>;
  readonly destination: S3Destination;
  /** Opens the store from the test process. The caller must close it. */
  open(): SnapshotStore;
  /** The keys of uploads that were neither completed nor aborted. */
  uploads(): Promise<readonly string[]>;
  /** Force-deletes the server's Pod. Its replacement serves the same objects. */
  kill(): Promise<void>;
  waitUntilReady(): Promise<void>;
};

const objects = (secret: Secret): readonly KubeObject[] => [
  secret,
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: NAME },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  } as KubeObject,
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: NAME },
    spec: {
      selector: { matchLabels: { app: NAME } },
      strategy: { type: 'Recreate' },
      template: {
        metadata: { labels: { app: NAME } },
        spec: {
          securityContext: {
            runAsNonRoot: true,
            runAsUser: 1000,
            fsGroup: 1000,
            seccompProfile: { type: 'RuntimeDefault' },
          },
          terminationGracePeriodSeconds: 1,
          containers: [
            {
              name: 'versitygw',
              image: s3Image,
              imagePullPolicy: 'IfNotPresent',
              args: ['--port', `:${PORT}`, '--region', 'us-east-1', 'posix', '/data'],
              env: [
                {
                  name: 'ROOT_ACCESS_KEY',
                  valueFrom: { secretKeyRef: { name: 's3', key: 'AWS_ACCESS_KEY_ID' } },
                },
                {
                  name: 'ROOT_SECRET_KEY',
                  valueFrom: { secretKeyRef: { name: 's3', key: 'AWS_SECRET_ACCESS_KEY' } },
                },
              ],
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
              readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 1 },
              volumeMounts: [{ name: 'data', mountPath: '/data' }],
            },
          ],
          volumes: [{ name: 'data', persistentVolumeClaim: { claimName: NAME } }],
        },
      },
    },
  } as KubeObject,
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: NAME },
    spec: { type: 'NodePort', selector: { app: NAME }, ports: [{ port: PORT, targetPort: PORT }] },
  } as KubeObject,
];

/** @param reachable a URL whose host is a node address that this machine can reach */
export const startDedicatedStore = async (ns: TestNamespace, reachable: string): Promise<DedicatedStore> => {
  const credentials = { accessKeyId: 'access', secretAccessKey: 'only-for-tests' };
  await ns.apply(
    ...objects({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 's3' },
      stringData: {
        AWS_ACCESS_KEY_ID: credentials.accessKeyId,
        AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
      },
    }),
  );
  const nodePort = await ns.kubectl(['get', 'service', NAME, '-o', 'jsonpath={.spec.ports[0].nodePort}']);
  const endpoint = `http://${new URL(reachable).hostname}:${nodePort.trim()}`;
  const region = 'us-east-1';
  const admin = new S3Client({ endpoint, region, credentials, forcePathStyle: true });
  const waitUntilReady = (): Promise<void> =>
    eventually(
      'the S3 server is ready',
      async () => {
        await admin.send(new ListMultipartUploadsCommand({ Bucket: BUCKET }));
      },
      { deadlineMs: 120_000 },
    );
  await eventually(
    'the bucket is created',
    async () => {
      await admin.send(new CreateBucketCommand({ Bucket: BUCKET })).catch((error: Error) => {
        if (!error.name.startsWith('BucketAlready')) throw error;
      });
    },
    { deadlineMs: 120_000 },
  );
  const destination = { endpoint, bucket: BUCKET, region, credentials };
  return {
    destination,
    location: {
      endpoint: `http://${NAME}.${ns.namespace}.svc:${PORT}`,
      bucket: BUCKET,
      region,
      credentialsSecretRef: { name: 's3' },
    },
    open: () => createS3Store(destination),
    uploads: async () => {
      const { Uploads = [] } = await admin.send(new ListMultipartUploadsCommand({ Bucket: BUCKET }));
      return Uploads.map(({ Key = '' }) => Key);
    },
    kill: async () => {
      await killPods(ns, await ns.list(allKinds.pods, `app=${NAME}`));
    },
    waitUntilReady,
  };
};
