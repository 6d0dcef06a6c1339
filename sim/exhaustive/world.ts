// The state and transitions of a replication model: two or three nodes, the messages in flight, the
// writes so far and the remaining fault budget. Transitions are deterministic. The invariants are
// in exhaustive.ts and the models in table.ts.

import { leqFields } from '../../core/crdt/merge.ts';
import { keyText, type StoredRecord } from '../../core/crdt/record.ts';
import { dotText } from '../../core/crdt/version-vector.ts';
import { SCHEMA } from '../../core/modules.ts';
import { memo } from './memo.ts';
import type { Message, Nodes, SmallNode, StepResult } from './node.ts';

/** How many actions of each kind may still occur. This keeps the state space finite. */
export interface Budget {
  /** Sync requests, by any node. */
  readonly asks: number;
  readonly losses: number;
  /** Messages that arrive a second time. */
  readonly copies: number;
  readonly restarts: number;
  /** Restores, each of which resets a node to an empty database. */
  readonly restores: number;
  readonly purges: number;
}

/** A write of a client or an operator at one node. */
export interface SmallWrite {
  readonly node: number;
  readonly kind: string;
  readonly id: string;
  /** The fields after the write, or undefined if it is not possible in this state. */
  readonly fields: (before: StoredRecord | undefined) => StoredRecord['fields'] | undefined;
}

/** A write that all nodes must eventually reflect. */
export interface Event {
  readonly record: StoredRecord;
  /** False once a restore has erased its only copy. */
  readonly mustLast: boolean;
}

export interface SmallWorld {
  readonly nodes: readonly SmallNode[];
  readonly letters: readonly Message[];
  readonly events: ReadonlyMap<string, Event>;
  /** Whether each write has been done. */
  readonly done: readonly boolean[];
  /** How many times each node has restarted. */
  readonly starts: readonly number[];
  readonly budget: Budget;
}

/** A transition to another state. */
export interface Action {
  readonly name: string;
  readonly to: SmallWorld;
  /** The node it changed, if any. */
  readonly at?: number;
  readonly wrong?: string;
}

/** Most transitions write nothing, so their states share one map of events. */
const EVENT_TEXTS = new WeakMap<SmallWorld['events'], string>();

export function firstWorld(
  nodes: Nodes,
  count: number,
  writes: number,
  budget: Budget,
): SmallWorld {
  const indexes = Array.from({ length: count }, (_, index) => index);
  return {
    nodes: indexes.map((index) => nodes.fresh(index)),
    letters: [],
    events: new Map(),
    done: Array.from({ length: writes }, () => false),
    starts: indexes.map(() => 0),
    budget,
  };
}

/** All transitions from a state. */
export function actionsOf(
  nodes: Nodes,
  writes: readonly SmallWrite[],
  world: SmallWorld,
): readonly Action[] {
  return [
    ...writes.flatMap((write, at) => writing(nodes, world, write, at)),
    ...world.letters.flatMap((letter, at) => travelling(nodes, world, letter, at)),
    ...syncActions(nodes, world),
    ...world.nodes.flatMap((_, at) => faultSteps(nodes, world, at)),
  ];
}

/** A key that identifies the state. */
export function worldText({ nodes, letters, events, done, starts, budget }: SmallWorld): string {
  return [
    nodes.map(({ id }) => id).join(),
    letters.map(({ id }) => id).join(),
    memo(EVENT_TEXTS, events, () => eventsText(events)),
    done.map(Number).join(''),
    starts.join(),
    Object.values(budget).join(),
  ].join(' ');
}

function eventsText(events: SmallWorld['events']): string {
  const texts = [...events].map(([dot, { record, mustLast }]) => {
    return `${dot}${mustLast ? '' : '?'}${JSON.stringify(record.fields)}`;
  });
  return texts.sort().join();
}

function writing(
  nodes: Nodes,
  world: SmallWorld,
  { node: at, kind, id, fields }: SmallWrite,
  index: number,
): readonly Action[] {
  if (world.done[index]) return [];
  const before = world.nodes[at]!.records.get(keyText({ kind, id }));
  const wanted = fields(before);
  if (wanted === undefined) return [];
  const taken = nodes.write(world.nodes[at]!, { kind, id, before, fields: wanted });
  const done = world.done.with(index, true);
  return [stepped(`n${at} writes ${kind}/${id} (write ${index})`, { ...world, done }, at, taken)];
}

function travelling(
  nodes: Nodes,
  world: SmallWorld,
  letter: Message,
  index: number,
): readonly Action[] {
  const { budget } = world;
  const without = { ...world, letters: world.letters.toSpliced(index, 1) };
  const actions = [arrival(nodes, without, letter, 'reaches')];
  if (budget.copies > 0) {
    const again = { ...world, budget: { ...budget, copies: budget.copies - 1 } };
    actions.push(arrival(nodes, again, letter, 'is duplicated and reaches'));
  }
  if (budget.losses > 0) {
    const to = { ...without, budget: { ...budget, losses: budget.losses - 1 } };
    actions.push({ name: `the ${letterName(letter)} is lost`, to });
  }
  return actions;
}

function arrival(nodes: Nodes, world: SmallWorld, letter: Message, how: string): Action {
  const { to: at } = letter;
  const name = `the ${letterName(letter)} ${how} n${at}`;
  if (letter.kind === 'page') return stepped(name, world, at, nodes.take(world.nodes[at]!, letter));
  const answer = nodes.answer(world.nodes[at]!, letter);
  return { name, to: { ...world, letters: withLetter(world.letters, answer) } };
}

/** A node may send a peer a sync request only if it has none outstanding with that peer. */
function syncActions(nodes: Nodes, world: SmallWorld): readonly Action[] {
  const { budget } = world;
  if (budget.asks === 0) return [];
  return world.nodes.flatMap((node, from) => {
    return world.nodes.flatMap((_, to): Action[] => {
      const isInProgress = world.letters.some((letter) => {
        return letter.kind === 'ask'
          ? letter.from === from && letter.to === to
          : letter.from === to && letter.to === from;
      });
      if (from === to || isInProgress) return [];
      const letters = withLetter(world.letters, nodes.syncRequest(node, from, to));
      const next = { ...world, letters, budget: { ...budget, asks: budget.asks - 1 } };
      return [{ name: `n${from} asks n${to}`, to: next }];
    });
  });
}

function faultSteps(nodes: Nodes, world: SmallWorld, at: number): readonly Action[] {
  const { budget } = world;
  const node = world.nodes[at]!;
  const actions: Action[] = [];
  if (budget.restarts > 0) {
    const next = { ...world, budget: { ...budget, restarts: budget.restarts - 1 } };
    actions.push({ name: `n${at} restarts`, to: restarted(nodes, next, at, node), at });
  }
  if (budget.restores > 0) {
    const next = { ...world, budget: { ...budget, restores: budget.restores - 1 } };
    const to = forgotten(restarted(nodes, next, at, nodes.fresh(at)), at);
    actions.push({ name: `n${at} restarts with an empty disk`, to, at });
  }
  const purged = budget.purges > 0 ? nodes.purge(node) : node;
  if (purged !== node) {
    const next = { ...world, budget: { ...budget, purges: budget.purges - 1 } };
    const to = { ...next, nodes: world.nodes.with(at, purged) };
    actions.push({ name: `n${at} purges its tombstones`, to, at });
  }
  return actions;
}

/** Restarts a node from the state `on`, and drops its previous process's syncs in flight. */
function restarted(nodes: Nodes, world: SmallWorld, at: number, on: SmallNode): SmallWorld {
  const start = world.starts[at]! + 1;
  return {
    ...world,
    starts: world.starts.with(at, start),
    nodes: world.nodes.with(at, nodes.restart(on, at, start)),
    letters: world.letters.filter(({ kind, from, to }) => {
      return kind === 'page' ? to !== at : from !== at;
    }),
  };
}

/** After a restore, events that no other node holds are allowed to be lost. */
function forgotten(world: SmallWorld, at: number): SmallWorld {
  const others = world.nodes.filter((_, index) => index !== at);
  const events = new Map(world.events);
  for (const [dot, { record }] of world.events) {
    const isHeld = others.some(({ records }) => {
      const held = records.get(keyText(record));
      return held !== undefined && leqFields(SCHEMA, record.kind, record.fields, held.fields);
    });
    if (!isHeld) events.set(dot, { record, mustLast: false });
  }
  return { ...world, events };
}

function stepped(
  name: string,
  world: SmallWorld,
  at: number,
  { node, events, wrong }: StepResult,
): Action {
  const known = events.length === 0 ? world.events : new Map(world.events);
  let reused: string | undefined;
  for (const record of events) {
    const dot = dotText(record.dot);
    if (known.has(dot)) reused = `the dot ${dot} is used twice`;
    (known as Map<string, Event>).set(dot, { record, mustLast: true });
  }
  const to = { ...world, nodes: world.nodes.with(at, node), events: known };
  const why = wrong ?? reused;
  return { name, to, at, ...(why !== undefined && { wrong: why }) };
}

function withLetter(letters: readonly Message[], letter: Message): readonly Message[] {
  return [...letters, letter].sort((a, b) => a.id - b.id);
}

function letterName({ kind, from, to }: Message): string {
  return kind === 'ask' ? `sync request from n${from}` : `sync response from n${from} to n${to}`;
}
