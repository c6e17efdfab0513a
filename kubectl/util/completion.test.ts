import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { grammar } from '../program.ts';
import { completionOf, completionText } from './completion.ts';

/** The last word is the one that is typed. A space at the end begins a new one. */
const after = (line: string) => completionOf(grammar(), line.split(' '));
const words = (line: string) => {
  const { candidates } = after(line);
  return typeof candidates === 'string' ? candidates : candidates.map(({ word }) => word);
};

describe('a shell completes', () => {
  it('commands, with what they do', () => {
    assert.deepEqual(words(''), [
      'status',
      'explain',
      'ui',
      'plan',
      'recover',
      'snapshot',
      'restore',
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
      'report',
      'convert',
      'manifests',
      'version',
    ]);
    assert.deepEqual(words('-n team-a ex'), ['explain']);
    assert.match(completionText(after('ex').candidates as []), /^explain\twhy the operator acts.*\n:4$/);
  });

  it('names of clusters, once, and only where a command takes one', () => {
    for (const line of ['status ', 'explain de', 'recover --yes ', 'ctl ', '-n team-a status ']) {
      assert.equal(words(line), 'clusters', line);
    }
    for (const line of ['status demo ', 'version ', 'nonsense ']) assert.deepEqual(words(line), [], line);
  });

  it('commands of two words, and what each of their words names', () => {
    assert.deepEqual(words('snapshot '), ['list', 'take', 'prove', 'download']);
    assert.equal(words('snapshot take '), 'clusters');
    assert.deepEqual(words('snapshot take demo '), [], 'the name of a new snapshot');
    assert.equal(words('snapshot prove '), 'snapshots');
    assert.equal(words('replace '), 'members');
    const { candidates, cluster } = after('restore demo ');
    assert.deepEqual([candidates, cluster], ['snapshots', 'demo']);
  });

  it('flags of the command and those of all commands', () => {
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

  it('commands of etcdctl that may be run', () => {
    assert.deepEqual(words('ctl demo -- mem'), ['member']);
    assert.deepEqual(words('ctl demo -- member '), ['list']);
    assert.deepEqual(words('ctl demo -- get '), []);
  });

  it('from the API server that the flags so far name', () => {
    assert.deepEqual(after('-n team-a --context=prod status ').given, { namespace: 'team-a', context: 'prod' });
  });
});
