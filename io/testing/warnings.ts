// Fails a test on any warning, error or tolerated failure that it has not allowed.
// Invariant: an allowance covers what its test and the earlier ones of its file have started, such
// as a shared node, and nothing that a later test starts. One outside a test covers the whole file.

import { AsyncLocalStorage } from 'node:async_hooks';

type Pattern = string | RegExp;

/** The machine's load, free space or DNS can cause these in any test. */
const OF_THE_MACHINE: readonly Pattern[] = [
  'slow peer is delaying requests',
  'acknowledging writes that no peer has stored',
  /(?:peer is unreachable|no KEM key for peer).*time/,
  // It becomes a warning if a peer takes 30 seconds to hear of a new node.
  'X-Akamu-Node-Id header rejected by peer',
  'code="disk-low"',
  /^TOLERATED .*(?:ENOTFOUND|EAI_AGAIN)/,
];

/** What may follow when a node stops: at its peers, and in the work that it leaves unfinished. */
export const NODE_STOPS: readonly Pattern[] = [
  /^WARN gossip: /,
  /^TOLERATED .*(?:is closed|is destroyed|connection refused)$/,
];

/** What may follow when a test moves the clock, since a message can be in flight just then. */
export const CLOCK_MOVES: RegExp = /the clock jumped|^WARN gossip: /;
/** Which of these a removal causes depends on which node hears of it first. */
export const NODE_REMOVED: RegExp = /node permanently removed|removed node|this node was removed/;
export const DATA_LOST: RegExp = /database has lost|journal replayed|code="data-loss"/;

/** The number of the test that started the current work. */
const starter = new AsyncLocalStorage<number>();
let testNumber = 0;
let fileStart = 0;
let isInTest = false;
let allowed: { readonly pattern: Pattern; readonly upTo: number }[] = [];
const unexpected = new Set<string>();

function matches(text: string, pattern: Pattern): boolean {
  return typeof pattern === 'string' ? text.includes(pattern) : pattern.test(text);
}

/** Allows these from now on. A string matches any line that contains it. */
export function allowWarnings(...patterns: readonly Pattern[]): void {
  const upTo = isInTest ? testNumber : Infinity;
  allowed.push(...patterns.map((pattern) => ({ pattern, upTo })));
}

/** For a test that waits for a line, which may have been logged already. */
export function expectWarning(pattern: Pattern): void {
  allowWarnings(pattern);
  for (const text of unexpected) if (matches(text, pattern)) unexpected.delete(text);
}

export function reportWarning(text: string): void {
  const from = starter.getStore() ?? fileStart;
  const isAllowed = allowed.some(({ pattern, upTo }) => from <= upTo && matches(text, pattern));
  if (from >= fileStart && !isAllowed) unexpected.add(text);
}

/** Runs a test file, and from then on ignores whatever earlier files have left running. */
export function watchFile(run: () => Promise<void>): Promise<void> {
  [fileStart, allowed] = [++testNumber, []];
  unexpected.clear();
  allowWarnings(...OF_THE_MACHINE);
  return starter.run(fileStart, run);
}

export async function watchTest(run: () => unknown): Promise<void> {
  isInTest = true;
  try {
    await starter.run(++testNumber, run);
    // Node.js emits its own warnings a tick later.
    await new Promise((resolve) => process.nextTick(resolve));
    if (unexpected.size > 0) throw new Error('a test must allow each warning that it causes');
  } catch (error) {
    // They may also be the cause of another failure. uvu would print them twice if the stack had them.
    if (unexpected.size > 0 && error instanceof Error) {
      const lines = [error.message, 'fix these, or pass them to allowWarnings:', ...unexpected];
      Object.assign(error, { stack: error.stack, message: lines.join('\n') });
    }
    throw error;
  } finally {
    isInTest = false;
    unexpected.clear();
  }
}
