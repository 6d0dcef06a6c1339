// Upgrades a cluster from an earlier release to this build, node by node, under client load.
// Invariant: each node is taken out of the balancer before it is stopped, so no client's
// connection breaks.

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { TestCluster } from './cluster.ts';

const DEPENDENCIES = fileURLToPath(new URL('../../../node_modules', import.meta.url));
/** Time for the node's in-flight requests to finish. */
const DRAIN_MS = 500;

/**
 * Stands in for better-sqlite3, which release fdf05c6 imports unconditionally. The version that we
 * depend on crashes Node.js 20, so this shim must shadow it. Later releases choose their own driver.
 */
const SQLITE = `import Database from 'libsql';
const { prototype } = new Database(':memory:').prepare('SELECT 1').constructor;
prototype.pluck = function () {
  return { get: (...values) => this.raw().get(...values)?.[0] };
};
export default Database;
`;

/** Unpacks a release below `directory` and returns its entry point. It uses our dependencies. */
export function unpackRelease(archive: string, directory: string): string {
  const release = join(directory, 'release');
  mkdirSync(release, { recursive: true });
  execFileSync('tar', ['-xzf', archive, '-C', release]);
  if (!existsSync(join(release, 'dist/io/store/sql/sqlite-driver.js'))) {
    const sqlite = join(release, 'node_modules', 'better-sqlite3');
    mkdirSync(sqlite, { recursive: true });
    writeFileSync(join(sqlite, 'package.json'), '{ "type": "module", "exports": "./index.js" }');
    writeFileSync(join(sqlite, 'index.js'), SQLITE);
  }
  symlinkSync(DEPENDENCIES, join(directory, 'node_modules'));
  return join(release, 'dist', 'server', 'main.js');
}

export async function upgradeNode(cluster: TestCluster, node: number): Promise<void> {
  const akamu = cluster.nodes[node]!;
  cluster.balancer.use(node, false);
  await sleep(DRAIN_MS);
  await akamu.stop();
  akamu.upgrade();
  await akamu.start();
  cluster.balancer.use(node, true);
}
