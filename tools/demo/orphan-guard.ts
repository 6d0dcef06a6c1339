// Ends the process that imports it once its parent has died, since a parent that gets SIGKILL
// cannot clean up. The demo imports it to follow npm's shell, and preloads it into its children.

import { isMainThread } from 'node:worker_threads';

const POLL_MS = 200;

/** For a child's Node.js. It names the parent, which may die before the child has loaded this. */
export const ORPHAN_GUARD_FLAG: string = `--import=${import.meta.url}?parent=${process.pid}`;

const parent = Number(new URL(import.meta.url).searchParams.get('parent') ?? process.ppid);

if (isMainThread) {
  setInterval(() => {
    if (process.ppid !== parent) process.exit(1);
  }, POLL_MS).unref();
}
