import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { grammar } from '../program.ts';
import { completionText, computeCompletion } from './completion.ts';

/** The last word is the one being completed. A trailing space starts a new word. */
const after = (line: string) => computeCompletion(grammar(), line.split(' '));
const words = (line: string) => {
  const { candidates } = after(line);
  return typeof candidates === 'string' ? candidates : candidates.map(({ word }) => word);
};

describe('shell completion offers', () => {
  it('commands with their descriptions', () => {
    assert.deepEqual(words(''), [
      'status',
      'explain',
      'ui',
      'plan',
      'validate',
      'recover',
      'snapshot',
      'restore',
      'history',
      'replace',
      'retry',
      'lead',
      'defrag',
      'space',
      'timeline',
      'certs',
      'policy',
      'logs',
      'ctl',
      'check',
      'drill',
      'report',
      'migrate',
      'convert',
      'manifests',
      'version',
    ]);
    assert.deepEqual(words('-n team-a ex'), ['explain']);
    assert.match(completionText(after('ex').candidates as []), /^explain\tExplain what the operator is doing.*\n:4$/);
  });

  it('names of clusters, once, and only where a command takes one', () => {
    for (const line of ['status ', 'explain de', 'recover --yes ', 'ctl ', '-n team-a status ']) {
      assert.equal(words(line), 'clusters', line);
    }
    for (const line of ['status demo ', 'version ', 'nonsense ']) assert.deepEqual(words(line), [], line);
  });

  it('subcommands and their arguments', () => {
    assert.deepEqual(words('snapshot '), ['list', 'take', 'prove', 'download', 'save']);
    assert.equal(words('snapshot take '), 'clusters');
    assert.deepEqual(words('snapshot take demo '), [], 'the name of a new snapshot');
    assert.equal(words('snapshot prove '), 'snapshots');
    assert.equal(words('replace '), 'members');
    const { candidates, cluster } = after('restore demo ');
    assert.deepEqual([candidates, cluster], ['snapshots', 'demo']);
  });

  it('command flags and global flags', () => {
    assert.deepEqual(words('status --w'), ['--watch']);
    assert.deepEqual(words('version --w'), []);
    assert.deepEqual(words('status --names'), ['--namespace']);
  });

  it('values of flags', () => {
    assert.deepEqual(words('status -o '), ['text', 'json', 'yaml']);
    assert.equal(words('status --namespace te'), 'namespaces');
    assert.equal(words('--kubeconfig '), 'files');
    assert.deepEqual(words('status --context '), []);
  });

  it('the allowed etcdctl commands', () => {
    assert.deepEqual(words('ctl demo -- mem'), ['member']);
    assert.deepEqual(words('ctl demo -- member '), ['list']);
    assert.deepEqual(words('ctl demo -- get '), []);
  });

  it('names from the API server selected by the preceding flags', () => {
    assert.deepEqual(after('-n team-a --context=prod status ').given, { namespace: 'team-a', context: 'prod' });
  });
});
