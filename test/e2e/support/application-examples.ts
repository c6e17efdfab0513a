/** Reads the manifests in examples/applications. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../../runtime/ports/kube.ts';

type SecretKey = { readonly secretReference: { readonly namespace: string; readonly name: string } };
type KeyPair = { readonly certificate: SecretKey; readonly privateKey: SecretKey };

/** Kamaji's description of an etcd cluster. */
export type DataStore = {
  readonly spec: {
    readonly endpoints: readonly string[];
    readonly tlsConfig: { readonly certificateAuthority: KeyPair; readonly clientCertificate: KeyPair };
  };
};

export type Example = {
  readonly objects: readonly KubeObject[];
  /** The first object of this kind and, if given, this name. */
  find<T>(kind: string, name?: string): T;
};

/** `replace` substitutes text, such as the namespace that the example was written for. */
export const readExample = async (file: string, replace: Readonly<Record<string, string>> = {}): Promise<Example> => {
  const original = await readFile(join(import.meta.dirname, '../../../examples/applications', file), 'utf8');
  const text = Object.entries(replace).reduce((so, [from, to]) => so.replaceAll(from, to), original);
  const objects = parseAllDocuments(text).map((document): KubeObject => document.toJS());
  return {
    objects,
    find: <T>(kind: string, name?: string): T =>
      (objects.find((object) => object.kind === kind && (name === undefined || object.metadata?.name === name)) ??
        assert.fail(`${file} has no ${kind} ${name ?? ''}`)) as T,
  };
};
