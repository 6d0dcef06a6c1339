// Verifies the chains that a node stores.
// Invariant: a chain passes only if it has every page that the ring has not overwritten, and each
// page follows the one before it, or a line that a fork has kept (core/features/audit/forks.ts).

import {
  isFork,
  lineHash,
  parentChain,
  SHORT_RING_PAGES,
} from '../../../core/features/audit/page.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import type { Progress } from '../../../io/progress.ts';
import type { ChainPart } from './queries.ts';
import type { Verdict } from './verify-copy.ts';

type Parts = AsyncIterable<Pick<ChainPart, 'pages' | 'oldest'>>;

export async function verifyChains(
  names: readonly string[],
  download: (name: string) => Parts,
  progress?: Progress,
): Promise<readonly Verdict[]> {
  const verdicts: Verdict[] = [];
  const forkHashes = new Map<string, Set<string>>();
  // In reverse order, forks come before their parent.
  for (const name of names.toSorted().reverse()) {
    const hashes = forkHashes.getOrInsert(parentChain(name), new Set());
    verdicts.push(await verifyChain(name, download(name), hashes));
    progress?.(verdicts.length, names.length);
  }
  return verdicts.reverse();
}

/** A fork adds the hashes of its lines, and of the line that it branched from, to `forkHashes`. */
async function verifyChain(node: string, parts: Parts, forkHashes: Set<string>): Promise<Verdict> {
  const faults: string[] = [];
  let start: { page: number; first: number; oldest: number } | undefined;
  let next = 0;
  let last = 0;
  let hash = '';
  for await (const { pages, oldest } of parts) {
    for (const { page, first, before, end, lines } of pages) {
      const isLinked = first === last + 1 && before === hash;
      const isExplained = page === next ? forkHashes.has(before) : page <= oldest;
      if (start !== undefined && !isLinked && !isExplained) {
        faults.push(
          first > last + 1
            ? `lines ${last + 1} to ${first - 1} are missing`
            : `an entry before line ${first} was changed`,
        );
      }
      start ??= { page, first, oldest };
      [next, last, hash] = [page + 1, first + lines.length - 1, end];
      const hashes = [before];
      for (const text of lines) hashes.push(lineHash({ sha256 }, hashes.at(-1)!, text));
      if (hashes.at(-1) !== end) faults.push(`one of lines ${first} to ${last} was changed`);
      if (isFork(node)) for (const each of hashes) forkHashes.add(each);
    }
  }
  const { page = 0, first = 1, oldest = Infinity } = start ?? {};
  // No ring is shorter than this, whatever the server says.
  const mayStartAt = Math.min(oldest, next - 1 - SHORT_RING_PAGES);
  const isComplete = page === 0 ? first === 1 || isFork(node) : page <= mayStartAt;
  if (!isComplete) faults.unshift(`lines before ${first} are missing`);
  return { node, first, last, hash, faults };
}
