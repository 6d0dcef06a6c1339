// Checks that each audit line follows the previous one across crashes: it has the next number and
// the hash of the last visible line.
// Detects: lost lines and reused numbers. Misses: lines with false content.

import type { AuditPassage } from '../../../core/features/audit/contract.ts';
import { lineHash } from '../../../core/features/audit/page.ts';
import type { Checker, Finding } from '../../check/checker.ts';
import { nodeFinding } from '../../check/explanation.ts';
import type { WorldView } from '../../world/world.ts';

/** The tail of a chain: the next line number and the hash of the last line. */
interface End {
  readonly next: number;
  readonly hash: string;
  /** The process that wrote it, which may have written more before it died. */
  readonly boot: number;
}

export function auditLog(): Checker {
  const ends = new Map<string, End>();
  return {
    name: 'audit-log',
    watches: ['visible'],
    assumesHonestPeers: true,
    observe: (observation, world) => {
      if (observation.kind !== 'visible' || observation.effect.kind !== 'audited') return undefined;
      return follow(ends, observation.effect.passage, world, observation.node);
    },
  };
}

function follow(
  ends: Map<string, End>,
  { chain, first, before, lines }: AuditPassage,
  world: WorldView,
  node: number,
): Finding | undefined {
  const key = `${node} ${chain}`;
  const end = ends.get(key);
  const { primitives } = world.crypto;
  const hash = lines.reduce((last, text) => lineHash(primitives, last, text), before);
  const { boot } = world.nodes[node]!;
  ends.set(key, { next: first + lines.length, hash, boot });
  if (end === undefined) return undefined;
  world.judged();
  if (first === end.next && before === end.hash) return undefined;
  if (world.excused('unprinted-audit-lines', first > end.next && boot > end.boot)) return undefined;
  const { past, id = '' } = world.ledger.volume(node);
  const mayFork = past.length > 0 || world.ledger.wasDisplaced(id);
  if (world.excused('lost-disk', mayFork)) return undefined;
  const what = `writes line ${first} of the audit log ${chain}, after ${end.next - 1}`;
  return nodeFinding(world, 'each line of an audit log follows the one before', node, what);
}
