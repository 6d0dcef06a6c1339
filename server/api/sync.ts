// Handlers read this node's database directly, so the node first fetches what its peers have.
// Invariant: unless a route opts out, its answer covers every node or names those that it does not.

import { withUnreachable } from '../../core/runtime/result.ts';
import { within } from '../../io/timeout.ts';
import type { OperatorView } from '../node/engine.ts';
import type { Answer } from './answer.ts';
import type { Route, RouteRequest } from './route.ts';

/** Longer than a sync barrier can take. A node whose disk hangs can still answer some searches. */
const TIMEOUT_MS = 5_000;

/** Syncs if the request needs that. Returns the names of the unreachable nodes, by URL. */
export async function syncFor(
  { method, syncsFirst = method === 'GET' }: Route,
  query: RouteRequest['query'],
  node: OperatorView,
): Promise<ReadonlyMap<string, string>> {
  // The first page has synced for the whole search.
  if (!syncsFirst || query['after'] !== undefined) return new Map();
  if (node === 'stopped' || node.cluster === undefined) return new Map();
  const result = await within(TIMEOUT_MS, node.command({ kind: 'sync' }));
  const { peerUrls, peerNameAt } = node.cluster;
  const urls = result?.ok ? result.value.unreachable : peerUrls();
  return new Map(urls.map((url) => [url, peerNameAt(url)]));
}

/** Says in a "not found" error that one of these nodes may have the object. */
export function qualified(answer: Answer, unreachable: readonly string[]): Answer {
  const isAbsence = 'ok' in answer && !answer.ok && answer.code === 'not_found';
  return isAbsence ? withUnreachable(answer, unreachable) : answer;
}
