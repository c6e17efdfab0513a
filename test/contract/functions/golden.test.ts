/**
 * Each directory here is a test case with a composite resource (claim.yaml), its observed objects (observed.yaml) and
 * the objects that the function requires (required.yaml). Crossplane's engine calls the function with them, and the
 * result must equal expected.yaml. Regenerate it with `UPDATE_GOLDEN=1` and review the diff.
 */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { type Renderer, readText, startRenderer } from './render.ts';

const here = import.meta.dirname;
const entries = await readdir(here, { withFileTypes: true });
const cases = entries.flatMap((entry) => (entry.isDirectory() ? [entry.name] : [])).sort();

type Document = {
  kind?: string;
  metadata?: { name: string; annotations?: Record<string, string> };
  spec?: unknown;
  status?: { conditions?: { lastTransitionTime: string }[] };
  message?: unknown;
};

/**
 * Shortens the result to keep diffs readable. Members differ only in name, so only the first is written in full. With
 * `keysOnly`, most objects are reduced to their key and name, because other cases cover the rest.
 */
const abbreviate = (documents: readonly Document[], keysOnly: boolean): object[] => {
  const specs = new Map<string, string>();
  return documents.map((document) => {
    const { kind, metadata, spec } = document;
    if (kind === 'EtcdCluster') return { kind, status: withoutTimestamps(document.status) };
    const name = metadata?.name ?? '';
    if (keysOnly) {
      const key = metadata?.annotations?.['crossplane.io/composition-resource-name'];
      return {
        kind,
        key,
        name,
        ...(['EtcdQuorum', 'EtcdCertificateSet', 'Certificate'].includes(kind ?? '') ? { spec } : {}),
      };
    }
    if (spec === undefined) return document;
    const general = JSON.stringify(spec).replaceAll(`"${name}"`, '"(name)"');
    const same = specs.get(general);
    if (same !== undefined) return { ...document, spec: `(same as ${same}, except for the name)` };
    if (kind === 'EtcdMember') specs.set(general, name);
    return document;
  });
};

const withoutTimestamps = (status: Document['status']): object => ({
  ...status,
  conditions: status?.conditions?.map(({ lastTransitionTime: _, ...condition }) => condition),
});

/** Crossplane reports each unready resource in a separate result. This merges them into one list. */
const summarize = (printed: string, keysOnly: boolean): string => {
  const documents = parseAllDocuments(printed).map((document) => document.toJS() as Document);
  const [header = {}, ...rest] = documents;
  const unready = /^Composed resource "(.*)" is not yet ready$/;
  const messages = rest.filter(({ kind }) => kind === 'Result').map((result) => String(result.message));
  const head = {
    ...header,
    notReady: messages.flatMap((message) => unready.exec(message)?.[1] ?? []).sort(),
    results: messages.filter((message) => !unready.test(message)),
  };
  return [
    head,
    ...abbreviate(
      rest.filter(({ kind }) => kind !== 'Result'),
      keysOnly,
    ),
  ]
    .map((document) => stringify(document, { lineWidth: 0, version: '1.1', aliasDuplicateObjects: false }))
    .join('---\n');
};

const requiredBy = (directory: string): Promise<string> => readText(join(directory, 'required.yaml')).catch(() => '');

describe('compositions as Crossplane renders them', () => {
  let renderer: Renderer;
  before(async () => {
    renderer = await startRenderer();
  });
  after(() => renderer.stop());

  for (const name of cases) {
    const directory = join(here, name);
    test(name, async () => {
      const files = await readdir(directory);
      const etcdCluster = join(directory, 'claim.yaml');
      const kind = parse(await readText(etcdCluster)).kind.toLowerCase();
      const printed = await renderer.render({
        etcdCluster,
        xrd: join(here, `../../../xrds/${kind}.yaml`),
        composition: join(here, `../../../compositions/${kind}.yaml`),
        ...(files.includes('observed.yaml') ? { observed: join(directory, 'observed.yaml') } : {}),
        ...(files.includes('required.yaml') ? { required: join(directory, 'required.yaml') } : {}),
      });
      const exists = files.includes('observed.yaml') || /^kind: EtcdMember$/m.test(await requiredBy(directory));
      const rendered = summarize(printed, exists);
      const expected = join(directory, 'expected.yaml');
      if (process.env.UPDATE_GOLDEN === '1') await writeFile(expected, rendered);
      assert.equal(rendered, await readText(expected));
    });
  }

  test('the cases cover every combination of client and peer TLS: off, user-provided Secret or cert-manager', async () => {
    const how = (plane: object | undefined): string =>
      plane === undefined ? 'off' : 'certManager' in plane ? 'issued' : 'own';
    const observed = new Set<string>();
    for (const name of cases) {
      const { tls } = parse(await readText(join(here, name, 'claim.yaml'))).spec;
      observed.add(`${how(tls?.client)}/${how(tls?.peer)}`);
    }
    const modes = ['off', 'own', 'issued'];
    const all = modes.flatMap((client) => modes.map((peer) => `${client}/${peer}`));
    assert.deepEqual([...observed].sort(), all.sort());
  });

  test('with an unknown renderVersion the function returns a fatal result, and Crossplane applies nothing', async () => {
    const scratch = await mkdtemp(join(tmpdir(), 'golden-'));
    const composition = join(scratch, 'composition.yaml');
    const text = await readText(join(here, '../../../compositions/etcdcluster.yaml'));
    await writeFile(composition, text.replaceAll('renderVersion: 1', 'renderVersion: 99'));
    await assert.rejects(
      renderer.render({ etcdCluster: join(here, 'fresh/claim.yaml'), composition }),
      /pipeline step "policy" returned a fatal result:.*renderVersion is 99/s,
    );
    await rm(scratch, { recursive: true });
  });
});
