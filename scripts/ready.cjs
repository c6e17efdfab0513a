// Installs the dependencies before each npm script, so that the scripts work on a fresh clone. Node.js 24 is one of
// those dependencies, so this file is plain CommonJS that runs on the system's older Node.js.
'use strict';
const { execFileSync } = require('node:child_process');
const { createHash } = require('node:crypto');
const { existsSync, lstatSync, readFileSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');

const root = join(__dirname, '..');
const directory = join(root, 'node_modules');
// Compare the lock file's content, because its modification time changes with each checkout.
const stamp = join(directory, '.installed-lock');
const lock = createHash('sha256')
  .update(readFileSync(join(root, 'package-lock.json')))
  .digest('hex');
const isInstalled = () => existsSync(stamp) && readFileSync(stamp, 'utf8') === lock;
// Worktrees may share node_modules through a symlink, and npm ci would empty it while the others use it.
const isShared = () => existsSync(directory) && lstatSync(directory).isSymbolicLink();

if (!isInstalled() && isShared()) {
  console.log(
    'node_modules is a link to a directory that was installed from another package-lock.json: run npm ci in that worktree',
  );
} else if (!isInstalled()) {
  const started = Date.now();
  console.log('installing dependencies (npm ci)…');
  execFileSync('npm', ['ci', '--no-audit', '--no-fund', '--loglevel=error'], { cwd: root, stdio: 'inherit' });
  writeFileSync(stamp, lock);
  console.log(`dependencies installed in ${Math.round((Date.now() - started) / 1000)} s`);
}
