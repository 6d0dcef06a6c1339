// Detects that a node was rebuilt. A node that loses its database returns with a new ID, so its old
// ID would otherwise stay a member that never answers. A member is *displaced* by a successor if
//
// 1. the successor has answered one of our own calls at the member's URL (a caller can claim any
//    URL), and
// 2. we have not heard from the member since we first heard from the successor's current process,
//    or for five minutes. So two running nodes that share a URL, by mistake or behind a load
//    balancer, displace each other at most until the next message.
//
// This node stops calling a displaced member. If it stays silent, replacement.ts tells the cluster.
// Invariant: nothing here is durable, and any message from a member ends its displacement.

import { assert } from '../../lib/assert.ts';
import type { MemberTable } from './member-table.ts';

/** A member's last messages can arrive after its successor's first, so they count only this long. */
const OVERLAP_MS = 300_000;

/** What this process has seen of a node. */
interface Evidence {
  /** Its first and last message since it restarted, numbered across all nodes. */
  first?: number | undefined;
  last?: number | undefined;
  /** Undefined if only another node heard from it. */
  lastMonoMs?: number | undefined;
  /** The URL at which it last responded to a call. */
  url?: string | undefined;
  /** While it is displaced: when its silence began. */
  silentSinceMonoMs?: number | undefined;
}

export class RebuildDetector {
  readonly #table: MemberTable;
  readonly #evidence = new Map<string, Evidence>();
  #messages = 0;

  constructor(table: MemberTable) {
    this.#table = table;
  }

  lastUrlOf(node: string): string | undefined {
    return this.#evidence.get(node)?.url;
  }

  /** Notes that a node is alive. Returns true if it was displaced. */
  noteContact(node: string, monoMs: number | undefined): boolean {
    const evidence = this.#evidence.getOrInsert(node, {});
    evidence.last = ++this.#messages;
    evidence.first ??= evidence.last;
    evidence.lastMonoMs = monoMs ?? evidence.lastMonoMs;
    return this.#table.step(node, { kind: 'resume' });
  }

  /**
   * Notes that a node that was just heard from answered at `url`, where `expected` were thought to
   * be. Returns true if that displaces any of them.
   */
  noteResponse(successor: string, url: string, expected: readonly string[]): boolean {
    const successorEvidence = this.#evidence.getOrInsert(successor, {});
    successorEvidence.url = url;
    const { first, lastMonoMs: nowMs = 0 } = successorEvidence;
    assert(first !== undefined, 'contact with a node must be recorded before its response');
    const displaced = this.#table.inState('displaced');
    const before = displaced.size;
    for (const node of expected) {
      const evidence = this.#evidence.getOrInsert(node, {});
      const { last = 0, lastMonoMs } = evidence;
      const overlaps = last > first && nowMs < (lastMonoMs ?? Infinity) + OVERLAP_MS;
      if (overlaps || displaced.get(node)?.successor === successor) continue;
      this.#table.step(node, { kind: 'displace', successor });
      evidence.silentSinceMonoMs = lastMonoMs;
    }
    return displaced.size > before;
  }

  /**
   * The members that `successor` has displaced and that have been silent for `silenceMs`. For one
   * that was never heard from, the silence begins with the first call of this method.
   */
  overdue(successor: string, monoMs: number, silenceMs: number): readonly string[] {
    const overdue: string[] = [];
    for (const [node, displacement] of this.#table.inState('displaced')) {
      if (displacement.successor !== successor) continue;
      const evidence = this.#evidence.getOrInsert(node, {});
      evidence.silentSinceMonoMs ??= monoMs;
      if (monoMs - evidence.silentSinceMonoMs >= silenceMs) overdue.push(node);
    }
    return overdue;
  }

  /** A restarted node may have taken its URL back from a later one. Call it before `noteContact`. */
  noteRestart(node: string): void {
    const evidence = this.#evidence.get(node);
    if (evidence === undefined) return;
    this.#evidence.set(node, { url: evidence.url, silentSinceMonoMs: evidence.silentSinceMonoMs });
  }

  /** A node has announced a new URL, so it may no longer be where it was displaced. */
  noteNewUrl(node: string): void {
    this.#evidence.getOrInsert(node, {}).url = undefined;
    this.#table.step(node, { kind: 'resume' });
  }

  /** A node is no longer a member. If it returns, it counts as a newcomer. */
  forget(node: string): void {
    this.#evidence.delete(node);
    for (const [other, { successor }] of this.#table.inState('displaced')) {
      if (successor === node) this.#table.step(other, { kind: 'resume' });
    }
  }
}
