/** What `up` stores about the local cluster, so that other processes can repair it and restart its programs. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { kubernetesBuild, programPath } from '../../scripts/lib/builds.ts';
import { versions } from '../../scripts/lib/versions.ts';
import { stateFolder } from './places.ts';

export type ClusterRecord = {
  /** The machine's settings before `up`. `down` restores them. */
  readonly before: { readonly forwarding: string };
  /** The add-ons that are installed completely. `base` stands for the parts that every cluster has. */
  readonly applied: readonly string[];
  /** The etcd versions whose images are on the nodes. */
  readonly etcdVersions: readonly string[];
  /** The version of the control plane and the nodes. */
  readonly kubernetes: string;
};

const recordFile = join(stateFolder, 'record.json');

export async function readRecord(): Promise<ClusterRecord | undefined> {
  try {
    const record = JSON.parse(await readFile(recordFile, 'utf8')) as ClusterRecord;
    // A cluster of an earlier commit lacks these fields.
    return { ...record, etcdVersions: record.etcdVersions ?? [], kubernetes: record.kubernetes ?? versions.kubernetes };
  } catch {
    return undefined;
  }
}

export async function writeRecord(record: ClusterRecord): Promise<void> {
  await writeFile(recordFile, JSON.stringify(record));
}

/** The path of a Kubernetes program in the cluster's version. A program that restarts after a fault must keep its version. */
export async function clusterProgram(program: string): Promise<string> {
  const record = await readRecord();
  if (record === undefined) throw new Error('There is no local cluster; start one with "npm run cluster -- up".');
  return programPath(kubernetesBuild(record.kubernetes), program);
}
