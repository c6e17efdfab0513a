/** Installs the dependencies before each npm script, so that the scripts work on a fresh clone. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, lstatSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');
const directory = join(root, 'node_modules');
// Compare the lock file's content, because its modification time changes with each checkout.
const stamp = join(directory, '.installed-lock');
const lock = hash('sha256', readFileSync(join(root, 'package-lock.json')));
const isInstalled = (): boolean => existsSync(stamp) && readFileSync(stamp, 'utf8') === lock;
// Worktrees may share node_modules through a symlink, and npm ci would empty it while the others use it.
const isShared = (): boolean => existsSync(directory) && lstatSync(directory).isSymbolicLink();

if (!isInstalled() && isShared()) {
  console.log(
    'node_modules is a link to a directory that was installed from another package-lock.json: run npm ci in that worktree',
  );
} else if (!isInstalled()) {
  const started = Date.now();
  console.log('installing dependencies (npm ci)…');
  try {
    execFileSync('npm', ['ci', '--loglevel=error'], { cwd: root, stdio: 'inherit' });
  } catch {
    console.error('error: the dependencies could not be installed');
    process.exit(1);
  }
  writeFileSync(stamp, lock);
  console.log(`dependencies installed in ${Math.round((Date.now() - started) / 1000)} s`);
}
