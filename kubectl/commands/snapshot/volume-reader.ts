/** Reads a member's database from its volume, which needs neither a running etcd nor a login. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { type HelperSource, helperPod } from '../../../api/helper-pod.ts';
import { helperResources } from '../../../api/helper-resources.ts';
import { API_VERSION, DATA_MOUNT, DATA_VOLUME } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { NodeCommand } from '../../access/exec-output.ts';

export const READER = 'reader';
/** Limits how long the Pod holds the volume if the plugin is killed before deleting it. */
const MAX_SECONDS = 3_600;

/**
 * Prints a file and its SHA-256, which is the format of an etcd snapshot. It is no command of the agent, so that any
 * release's image can run it. A member without quorum does not write to the file, but quorum may return.
 */
const PRINT_DATABASE = `
const fs = require('node:fs'), hash = require('node:crypto').createHash('sha256'), path = process.argv[1];
const changedAt = () => fs.statSync(path, { bigint: true }).mtimeNs;
require('node:stream/promises').pipeline(async function* () {
  const before = changedAt();
  for await (const chunk of fs.createReadStream(path)) { hash.update(chunk); yield chunk; }
  if (changedAt() !== before) throw new Error('etcd wrote to the database while it was read');
  yield hash.digest();
}, process.stdout).catch((error) => { console.error(error.message); process.exit(1); });`;

/** `node` is the path of Node.js in the operator's image. A member's data directory has the name of its volume. */
export const readerCommand = (node: string, volume: string): NodeCommand => [
  node,
  '--eval',
  PRINT_DATABASE,
  `${DATA_MOUNT}/${volume}/member/snap/db`,
];

type Reader = {
  readonly name: string;
  readonly member: EtcdMember;
  readonly volume: string;
  readonly image: string;
  readonly node: string;
  /** The Kubernetes node to which the volume is attached. */
  readonly nodeName: string | undefined;
};

/** Runs as the member's user, who alone may read the data directory. */
export const readerPod = (
  { name, member, volume, image, node, nodeName }: Reader,
  source: HelperSource | undefined,
): Pod => {
  const { metadata, spec } = helperPod(source, {
    labels: { 'app.kubernetes.io/name': 'etcd-download' },
    forMember: { affinity: undefined },
    spec: {
      activeDeadlineSeconds: MAX_SECONDS,
      terminationGracePeriodSeconds: 0,
      containers: [
        {
          name: READER,
          image,
          // The main process only sleeps, because its output would be stored on the node as the container log.
          command: [node, '--eval', 'setInterval(() => {}, 60_000)'],
          volumeMounts: [{ name: DATA_VOLUME, mountPath: DATA_MOUNT, readOnly: true }],
          resources: helperResources(source, 'fetch'),
        },
      ],
      volumes: [{ name: DATA_VOLUME, persistentVolumeClaim: { claimName: volume, readOnly: true } }],
    },
  });
  const { name: owner = '', namespace = '', uid = '' } = member.metadata;
  const ownerReferences = [{ apiVersion: API_VERSION, kind: 'EtcdMember', name: owner, uid }];
  // The volume decides the node. A selector from a change that has failed could exclude it.
  const { nodeSelector: _, ...placed } = spec;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, ...metadata, ownerReferences },
    spec: { ...placed, ...omitUndefined({ nodeName }) },
  };
};
