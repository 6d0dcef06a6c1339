// Checks that nothing leaves a node before it is durable there. Each visible effect must wait for
// all earlier commits, and the contents of responses, sync requests and deltas must be on disk.
// Requests for the next delta need not wait. These rules are stated apart from the host's.
// Detects: effects that overtake a commit, responses and deltas emitted before their persist, a
// vector ahead of the disk.

import { keyText } from '../../core/crdt/record.ts';
import { originalVector } from '../../core/gossip/sync/vector-codec.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import { pluralize } from '../../core/lib/time.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import { type Checker, countPersists, type Finding, type Observed, on } from '../check/checker.ts';
import { includes } from '../check/content.ts';
import { lostTombstone, nodeFinding, recordFinding, seenSeq } from '../check/explanation.ts';
import { nameOf } from '../trace/line.ts';
import type { DiskView } from '../world/observation.ts';
import type { Effect } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'nothing leaves a node before it is durable';

interface AtNode {
  /** How many persists the core has emitted, and how many are durable. */
  emitted: number;
  durable: number;
  /** Pending effects, each with the number of persists that must be durable first. */
  readonly waits: Map<Effect, number>;
  /** The last vector that passed the check, and the value of `durable` at that time. */
  lastChecked?: { readonly vector: object; readonly durable: number };
  /** Keys of records removed from its disk. */
  readonly forgotten: Set<string>;
}

/** What an application adds to the rules. */
export interface OutputRules {
  /** True if this effect of the application need not wait for the disk. */
  goesAhead(effect: Effect): boolean;
  /** Finds something in a response that the node's disk lacks. */
  responseAhead(response: WebResponse, seen: Seen): Ahead | undefined;
}

export function durableBeforeVisibleChecker(rules?: OutputRules): Checker {
  const nodes: AtNode[] = [];
  return {
    name: 'durable-before-visible',
    ...on({
      start: ({ node }) => {
        nodes[node] = { emitted: 0, durable: 0, waits: new Map(), forgotten: new Set() };
      },
      step: ({ node, effects }) => emit(nodes[node]!, effects, rules),
      durable: (seen, { ledger }) => {
        const { node } = seen;
        nodes[node]!.durable += countPersists(seen);
        for (const { key, after } of ledger.lastCommit)
          if (!after) nodes[node]!.forgotten.add(keyText(key));
      },
      visible: (seen, world) => shows(nodes[seen.node]!, rules, seen, world),
    }),
  };
}

function emit(at: AtNode, effects: readonly Effect[], rules: OutputRules | undefined): void {
  for (const effect of effects) {
    if (effect.kind === 'persist') at.emitted++;
    else if (isShown(effect, rules)) at.waits.set(effect, at.emitted);
  }
}

/** Effects that stay within the node. */
const LOCAL = new Set<Effect['kind']>(['load', 'wake', 'mark', 'log', 'members', 'release']);

function isShown(effect: Effect, rules: OutputRules | undefined): boolean {
  // A handshake carries no replicated state.
  if (LOCAL.has(effect.kind) || effect.kind === 'send-handshake') return false;
  return !requestsNextDelta(effect) && !rules?.goesAhead(effect);
}

export function requestsNextDelta(effect: Effect): boolean {
  if (effect.kind !== 'send-sync' || effect.push !== null) return false;
  return isJsonObject(effect.ask) && effect.ask['cursor'] != null;
}

function shows(
  at: AtNode,
  rules: OutputRules | undefined,
  { node, effect }: Observed<'visible'>,
  world: WorldView,
): Finding | undefined {
  if (!isShown(effect, rules)) return undefined;
  world.judged();
  const needed = at.waits.get(effect) ?? 0;
  at.waits.delete(effect);
  if (at.durable < needed) {
    const what = `performs "${nameOf(effect.kind)}" with ${pluralize(needed - at.durable, 'earlier commit')} not yet durable`;
    return nodeFinding(world, INVARIANT, node, what);
  }
  const seen = { at, disk: world.nodes[node]!.disk, world };
  const ahead =
    effect.kind === 'respond'
      ? rules?.responseAhead(effect.response, seen)
      : effectAhead(effect, seen);
  if (ahead === undefined) return undefined;
  const what = `sends ${ahead.what}, which its disk does not have`;
  return recordFinding(world, INVARIANT, node, ahead.id, what);
}

/** The state that a node's output is checked against. */
export interface Seen {
  readonly at: AtNode;
  readonly disk: DiskView;
  readonly world: WorldView;
}

export interface Ahead {
  readonly id: string;
  readonly what: string;
}

function effectAhead(effect: Effect, seen: Seen): Ahead | undefined {
  if (effect.kind === 'reply') return pageAhead(effect.page, seen);
  if (effect.kind !== 'send-sync') return undefined;
  const ahead = vectorAhead((effect.ask as Members)['vector'], seen);
  return ahead ?? (effect.push === null ? undefined : pageAhead(effect.push, seen));
}

type Members = { readonly [member: string]: Json };

/** Checks a delta's records and, if it is the last of its sync, its vector. */
function pageAhead(page: Json, seen: Seen): Ahead | undefined {
  const { disk, at, world } = seen;
  // Other replies have no records. Those to polls are left to the checkers of their module.
  const { records = [], complete = null } = page as Members;
  for (const entry of records as readonly Json[]) {
    const [kind, id, origin, seq, fields] = entry as [string, string, string, number, Members];
    const held = disk.get(kind, id) ?? lostTombstone(disk, world.schema, keyText({ kind, id }));
    // It was durable when the delta was built.
    if (!held && at.forgotten.has(keyText({ kind, id }))) continue;
    if (!includes(world.schema, held, { kind, id, fields, dot: { origin, seq } }))
      return { id, what: `${kind}/${id} version ${origin}:${seq}` };
  }
  return complete === null ? undefined : vectorAhead((complete as Members)['vector'], seen);
}

/** Skips the check in the common case that neither the vector nor the disk has changed. */
function vectorAhead(json: Json | undefined, { at, disk }: Seen): Ahead | undefined {
  const vector = entriesOf(json);
  if (at.lastChecked?.vector === vector && at.lastChecked.durable === at.durable) return undefined;
  for (const [origin, seq] of vector) {
    if (seq > seenSeq(disk, origin))
      return { id: origin, what: `a vector that covers ${origin}:${seq}` };
  }
  at.lastChecked = { vector, durable: at.durable };
  return undefined;
}

/** A vector's entries, with delta encoding resolved. A mutant may send a plain array instead. */
function entriesOf(vector: Json | undefined): Iterable<readonly [string, number]> {
  const decoded = vector === undefined ? undefined : originalVector(vector);
  return decoded ?? (vector as unknown as readonly (readonly [string, number])[]);
}
