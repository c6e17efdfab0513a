/** The state that `up` stores, so that other processes can repair the local cluster and restart its components. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { binaryPath, kubernetesBuild } from '../../../scripts/lib/builds.ts';
import { stateDirectory } from './layout.ts';

export type ClusterRecord = {
  /** The machine's settings before `up`. `down` restores them. */
  readonly before: { readonly forwarding: string };
  /** The add-ons that are fully installed. `base` represents the components that every cluster has. */
  readonly applied: readonly string[];
  /** The etcd versions whose images are on the nodes. */
  readonly etcdVersions: readonly string[];
  /** The version of the control plane and the nodes. */
  readonly kubernetes: string;
  /** The demo chose that version because the pinned one would have had to be compiled. */
  readonly isSubstitute: boolean;
  readonly isIPv6?: boolean;
};

const recordFile = join(stateDirectory, 'record.json');

export async function readRecord(): Promise<ClusterRecord | undefined> {
  try {
    return JSON.parse(await readFile(recordFile, 'utf8')) as ClusterRecord;
  } catch {
    return undefined;
  }
}

export async function writeRecord(record: ClusterRecord): Promise<void> {
  await writeFile(recordFile, JSON.stringify(record));
}

/** Returns the path of a Kubernetes binary in the cluster's version, which a component must keep when it restarts. */
export async function clusterBinary(program: string): Promise<string> {
  const record = await readRecord();
  if (record === undefined) throw new Error('There is no local cluster; start one with "npm run cluster -- up".');
  return binaryPath(kubernetesBuild(record.kubernetes), program);
}
