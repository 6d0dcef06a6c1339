// Model-checks replication by visiting every state of a small model (world.ts defines the
// transitions). Safety: a node holds at least the content of every event that its version vector
// covers, no dot is reused, and no record regresses. Liveness: from any state, if all messages in
// flight are lost and no more faults occur, the nodes converge without losing a write. The result
// depends only on the model and the engine.

import { sameJson } from '../../core/crdt/canonical.ts';
import { leqFields } from '../../core/crdt/merge.ts';
import { keyText } from '../../core/crdt/record.ts';
import { vectorOf } from '../../core/crdt/replica.ts';
import { covers, sameVector } from '../../core/crdt/version-vector.ts';
import { SCHEMA } from '../../core/modules.ts';
import { fieldTexts } from '../check/versions.ts';
import { type Explored, visit } from './breadth-first.ts';
import { memo } from './memo.ts';
import { type Engine, Nodes, REAL_ENGINE, type SmallNode } from './node.ts';
import {
  type Action,
  actionsOf,
  type Budget,
  type Event,
  firstWorld,
  type SmallWorld,
  type SmallWrite,
  worldText,
} from './world.ts';

export interface SmallModel {
  /** A sentence that describes the model. */
  readonly name: string;
  readonly nodes: number;
  readonly pageRecords: number;
  readonly writes: readonly SmallWrite[];
  readonly budget: Budget;
}

/** Rounds of all-pairs sync within which a healed model must converge. */
const CLOSING_ROUNDS = 8;
/** Maximum deltas per sync in a healed model. */
const CLOSING_PAGES = 60;

export function explore(
  small: SmallModel,
  maxStates: number,
  engine: Engine = REAL_ENGINE,
): Explored {
  const search = new Search(small, engine);
  return search.run(maxStates);
}

class Search {
  readonly #small: SmallModel;
  readonly #nodes: Nodes;
  /** Memoizes `#close` by the nodes' initial states. */
  readonly #closed = new Map<string, readonly SmallNode[] | string>();

  constructor(small: SmallModel, engine: Engine) {
    this.#small = small;
    this.#nodes = new Nodes(engine, small.pageRecords);
  }

  run(maxStates: number): Explored {
    const { nodes, writes, budget } = this.#small;
    const rules = {
      stepsOf: (world: SmallWorld) => actionsOf(this.#nodes, writes, world),
      textOf: worldText,
      judge: (action: Action) => this.#judge(action),
    };
    return visit(firstWorld(this.#nodes, nodes, writes.length, budget), rules, maxStates);
  }

  /** The invariant that a step violates, if any. */
  #judge({ to, at, wrong }: Action): string | undefined {
    if (wrong !== undefined) return wrong;
    if (at === undefined) return undefined;
    const uncovered = uncoveredBy(to.nodes[at]!, to.events);
    if (uncovered !== undefined) return `n${at} has seen ${uncovered} and does not hold it`;
    const end = this.#end(to);
    return typeof end === 'string' ? end : lost(end, to.events);
  }

  /** The nodes' final states after healing, or the reason that they do not converge. */
  #end(world: SmallWorld): readonly SmallNode[] | string {
    const key = world.nodes.map(({ id }) => id).join();
    return memo(this.#closed, key, () => this.#close(world.nodes));
  }

  #close(began: readonly SmallNode[]): readonly SmallNode[] | string {
    let nodes = began;
    for (let round = 0; round < CLOSING_ROUNDS; round++) {
      if (isSettled(nodes)) return sameContents(nodes) ?? nodes;
      for (let from = 0; from < nodes.length; from++) {
        for (let to = 0; to < nodes.length; to++) {
          if (from === to) continue;
          const fetched = this.#fetch(nodes, from, to);
          if (typeof fetched === 'string') return fetched;
          nodes = fetched;
        }
      }
      if (round >= 1) nodes = nodes.map((node) => this.#nodes.settle(node).node);
    }
    return isSettled(nodes) ? (sameContents(nodes) ?? nodes) : 'the nodes do not settle';
  }

  /** Syncs `from` with `to` until it has everything. */
  #fetch(nodes: readonly SmallNode[], from: number, to: number): readonly SmallNode[] | string {
    let node = nodes[from]!;
    for (let page = 0; page < CLOSING_PAGES; page++) {
      const answer = this.#nodes.answer(nodes[to]!, this.#nodes.syncRequest(node, from, to));
      const taken = this.#nodes.take(node, answer);
      if (taken.wrong !== undefined) return taken.wrong;
      const isOver = taken.node === node || taken.node.replica.pulls.size === 0;
      node = taken.node;
      if (isOver) break;
    }
    return nodes.with(from, node);
  }
}

/** The first event that the node's version vector covers but whose content it lacks. */
function uncoveredBy(
  { replica, records }: SmallNode,
  events: ReadonlyMap<string, Event>,
): string | undefined {
  const vector = vectorOf(replica);
  for (const [dot, { record }] of events) {
    if (!covers(vector, record.dot)) continue;
    const held = records.get(keyText(record));
    if (held === undefined && SCHEMA.isDeletable(record.kind)) continue;
    if (held === undefined || !leqFields(SCHEMA, record.kind, record.fields, held.fields))
      return dot;
  }
  return undefined;
}

function isSettled(nodes: readonly SmallNode[]): boolean {
  const first = vectorOf(nodes[0]!.replica);
  return nodes.every(({ replica }) => {
    return replica.ahead.size === 0 && sameVector(first, vectorOf(replica));
  });
}

/** Describes a difference between settled nodes, or returns undefined if there is none. */
function sameContents(nodes: readonly SmallNode[]): string | undefined {
  for (const a of nodes) {
    for (const b of nodes) {
      for (const record of a.records.values()) {
        const other = b.records.get(keyText(record));
        if (other === undefined && SCHEMA.isTombstone(record)) continue;
        if (other !== undefined && sameJson(record.fields, other.fields)) continue;
        const { path, texts } = fieldTexts({ record, other });
        const values = [record, other].map((one, at) =>
          one ? `${texts[at]} from ${one.dot.origin}` : texts[at],
        );
        return `settled nodes differ in ${keyText(record)}, at ${path}: ${values.join(' and ')}`;
      }
    }
  }
  return undefined;
}

/** Describes a lost write or a resurrected record, if there is one. */
function lost(nodes: readonly SmallNode[], events: ReadonlyMap<string, Event>): string | undefined {
  const deleted = new Set<string>();
  for (const { record, mustLast } of events.values()) {
    if (mustLast && SCHEMA.isTombstone(record)) deleted.add(keyText(record));
  }
  for (const { record, mustLast } of events.values()) {
    const key = keyText(record);
    const held = nodes[0]!.records.get(key);
    if (deleted.has(key)) {
      if (held !== undefined && !SCHEMA.isTombstone(held))
        return `${key} was deleted and comes back`;
      continue;
    }
    if (!mustLast) continue;
    if (held === undefined) return `${key} is lost`;
    if (!leqFields(SCHEMA, record.kind, record.fields, held.fields))
      return `a write of ${key} is lost`;
  }
  return undefined;
}
