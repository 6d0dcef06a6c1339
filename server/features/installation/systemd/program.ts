// Makes Node.js and Akamu runnable by the service. An installation that the service cannot see or
// read, such as a checkout or nvm in a home directory, is copied to /usr/local/lib/akamu.
// Invariant: an earlier copy is replaced only by one that the service's user has run successfully.

import {
  chmodSync,
  copyFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { isSameInode } from '../../../../io/files/links.ts';
import { makeDurable } from '../../../../io/files/sync.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { runAsService } from './installed-service.ts';
import { isHidden, isWithin, makeDirectory, mustRun, type System, servicePaths } from './system.ts';

export type Program = Pick<System, 'node' | 'package'>;

export const MAIN = 'dist/server/main.js';
const SHIPPED = [
  ...['package.json', 'akamu.example.toml', 'README.md', 'LICENSE', 'deploy', 'docs', 'scenarios'],
  ...['dist/io', 'dist/server', 'dist/sim'],
];
const NOT_SHIPPED = /^\.compile-cache$/;
const MAX_PACKAGES = 1_000;

/** Returns the paths at which the service runs the program. */
export function installProgram(system: System): Program {
  const { program: target } = servicePaths(system);
  const isUsable = (path: string, ...command: readonly string[]): boolean => {
    return !isHidden(system, path) && runAsService(system, ...command) === undefined;
  };
  const keepsNode = isUsable(system.node, system.node, '--version');
  const main = join(system.package, MAIN);
  const keepsPackage =
    isUsable(system.package, 'test', '-r', main) &&
    dependenciesOf(system.package).every(([, path]) => isUsable(path, 'test', '-x', path));
  if (keepsNode && keepsPackage) return system;
  const at = (directory: string): Program => ({
    node: keepsNode ? system.node : join(directory, 'bin/node'),
    package: keepsPackage ? system.package : directory,
  });
  const staged = `${target}.new`;
  rmSync(staged, { recursive: true, force: true });
  try {
    // Whatever runs from the earlier copy must be part of the new one.
    if (!keepsNode || isWithin(target, system.node)) copy(system.node, join(staged, 'bin/node'));
    if (!keepsPackage || system.package === target) copyPackage(system.package, staged);
    const trial = at(staged);
    const failure = runAsService(system, trial.node, join(trial.package, MAIN), '--version');
    if (failure !== undefined) {
      throw new OperatorError({
        problem: `the service cannot run a copy of ${system.node} and ${system.package}`,
        fix: 'install Node.js for all users, and run this command with it',
        details: [failure],
      });
    }
    // Only the owner can fill the compile cache. The service also runs without one.
    system.run(trial.node, join(trial.package, MAIN), '--version');
    mustRun(system, 'sync', '-f', staged);
    rmSync(target, { recursive: true, force: true });
    renameSync(staged, target);
    makeDurable(target);
  } finally {
    rmSync(staged, { recursive: true, force: true });
  }
  return at(target);
}

/** Explains a copy that this installation has left as it was, which may be an older release. */
export function earlierCopyNote(system: System, program: Program): string | undefined {
  const { program: target } = servicePaths(system);
  if (system.package === target) {
    return `this command ran from the copy in ${target}; to upgrade, run: node NEW_PACKAGE/${MAIN} service install`;
  }
  const isUsed = isWithin(target, program.node) || isWithin(target, program.package);
  if (isUsed || !existsSync(target)) return undefined;
  // A running node, a drop-in or a script may still need it.
  return `the unit no longer uses ${target}; you can delete it once the node has restarted`;
}

/** Whether the command is the link of deploy/install.sh, and a job's PATH would give it no Node.js or another. */
export function linkMissesNode(system: System, program: Program): boolean {
  if (program.package !== join(system.root, 'opt/akamu')) return false;
  const isLink = isSameInode(servicePaths(system).command, join(program.package, MAIN));
  const onPath = ['usr/local/bin', 'usr/bin'].map((each) => join(system.root, each, 'node'));
  return isLink && !isSameInode(onPath.find((each) => existsSync(each)) ?? '', program.node);
}

/** Copies the package with its runtime dependencies, wherever the package manager has put them. */
function copyPackage(source: string, target: string): void {
  for (const name of SHIPPED) copy(join(source, name), join(target, name), NOT_SHIPPED);
  /** The source of each copy, by the copy's path. Iteration also visits the entries it adds. */
  const copies = new Map([[target, source]]);
  for (const [to, from] of copies) {
    if (copies.size > MAX_PACKAGES) throw new OperatorError(`${source} has too many dependencies`);
    for (const [name, path] of dependenciesOf(from)) {
      const visible = lookupPaths(to, name).find((each) => copies.has(each));
      if (visible !== undefined && copies.get(visible) === path) continue;
      // A second version of a package goes below the package that needs it.
      const destination = join(visible === undefined ? target : to, 'node_modules', name);
      copies.set(destination, path);
      copy(path, destination, /^node_modules$/);
    }
  }
}

/** The names and real paths of a package's installed dependencies. */
function dependenciesOf(directory: string): readonly (readonly [string, string])[] {
  const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  return Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies }).flatMap(
    (name) => {
      const path = lookupPaths(directory, name).find((each) => existsSync(each));
      return path === undefined ? [] : [[name, realpathSync(path)] as const];
    },
  );
}

/** Where Node.js looks for a package, in order. */
function lookupPaths(directory: string, name: string): readonly string[] {
  const ancestors = dirname(directory) === directory ? [] : lookupPaths(dirname(directory), name);
  return [join(directory, 'node_modules', name), ...ancestors];
}

/** Copies a file or a tree, readable by all and writable only by its new owner. */
function copy(from: string, to: string, skipped?: RegExp): void {
  const status = statSync(from, { throwIfNoEntry: false });
  if (status?.isDirectory()) {
    for (const name of readdirSync(from)) {
      if (!skipped?.test(name)) copy(join(from, name), join(to, name), skipped);
    }
  } else if (status?.isFile()) {
    makeDirectory(dirname(to));
    copyFileSync(from, to);
    chmodSync(to, status.mode & 0o100 ? 0o755 : 0o644);
  }
}
