/** Prints the commands of the quickstart's path for kind as one script. */
import { readShellBlocks } from '../../e2e/support/docs-runner.ts';

for (const heading of ['Try it on kind', 'Create a cluster', 'Write a key', 'Replace a member', 'Delete the cluster']) {
  const script = (await readShellBlocks('getting-started/quickstart.md', heading)).join('');
  console.log(script.replace(/^kubectl etcd replace .*/m, '$& --yes'));
}
