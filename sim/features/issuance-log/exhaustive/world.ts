// The state and transitions of an issuance log model: voters, messages in flight and chosen
// batches. Write slot holders write, even two in one epoch; messages arrive late, out of order or
// never; processes restart; votes are lost. A message is pruned only if it can no longer change
// anything, or could only rule out behavior that is possible without it. The invariants are in
// search.ts.

import {
  agrees,
  type Batch,
  firstVotes,
  hasAllVotes,
} from '../../../../core/features/issuance-log/votes.ts';
import type { SlotInput } from '../../../../core/features/issuance-log/write-slot.ts';
import type { LogEvent, SmallVoter, Voters } from './voter.ts';

export interface SmallLog {
  /** A sentence that describes the model. */
  readonly name: string;
  /** For each log index, the numbers of the nodes that vote on it. */
  readonly voters: readonly (readonly number[])[];
  /** By node, the epochs in which it may hold the write slot. */
  readonly epochs: readonly (readonly number[])[];
  readonly budget: LogBudget;
}

/** How many faults of each kind may still occur. */
export interface LogBudget {
  /** Messages that arrive a second time. */
  readonly copies: number;
  readonly restarts: number;
  /** Disks that lose every vote. */
  readonly losses: number;
  /** The second of two nodes is removed, and the first becomes the sole voter. */
  readonly removals: number;
}

export const NOTHING_WRONG: LogBudget = { copies: 0, restarts: 0, losses: 0, removals: 0 };

export interface LogWorld {
  readonly voters: readonly SmallVoter[];
  readonly messages: readonly LogEvent[];
  /** How many times each node has restarted. */
  readonly processes: readonly number[];
  /** The chosen batches, by log index. Each has one entry. */
  readonly log: readonly Batch[];
  readonly budget: LogBudget;
}

export interface LogStep {
  readonly name: string;
  readonly to: LogWorld;
  readonly wrong?: string;
}

export function firstLog(nodes: Voters, small: SmallLog): LogWorld {
  const votes = firstVotes(votersAt(small, 0));
  return {
    voters: small.epochs.map((_, at) => nodes.start(`n${at}`, votes)),
    messages: [],
    processes: small.epochs.map(() => 0),
    log: [],
    budget: small.budget,
  };
}

export function stepsOf(nodes: Voters, small: SmallLog, world: LogWorld): readonly LogStep[] {
  return [
    ...world.messages.flatMap((message) => arrivals(nodes, world, message)),
    ...world.voters.flatMap((voter, at) => {
      return possibleInputs(small, world, voter, at).map((input) => {
        return applyEvent(nodes, world, nodes.event(at, world.processes[at]!, input));
      });
    }),
    ...world.voters.flatMap((_, at) => faultSteps(nodes, small, world, at)),
  ];
}

/** A key that identifies the state. */
export function logText(world: LogWorld): string {
  const { voters, messages, processes, log, budget } = world;
  const ids = [voters, messages].map((all) => all.map(({ id }) => id).join());
  const chosen = log.map(({ entries }) => entries[0]).join();
  return [...ids, processes.join(), chosen, Object.values(budget).join()].join(' ');
}

function arrivals(nodes: Voters, world: LogWorld, message: LogEvent): readonly LogStep[] {
  const { budget } = world;
  const messages = world.messages.filter((other) => other !== message);
  const steps = [applyEvent(nodes, { ...world, messages }, message)];
  if (budget.copies > 0) {
    const again = { ...world, budget: { ...budget, copies: budget.copies - 1 } };
    const { name, ...step } = applyEvent(nodes, again, message);
    steps.push({ name: `${name} (duplicated)`, ...step });
  }
  return steps;
}

/** The inputs that a node's host can give it in this state. */
function possibleInputs(
  small: SmallLog,
  { voters, processes, log }: LogWorld,
  { slot: { votes, asking } }: SmallVoter,
  at: number,
): readonly SlotInput[] {
  const { place } = votes;
  const inputs: SlotInput[] = [];
  if (voters.some(({ slot }) => slot.votes.place > place)) {
    inputs.push({ kind: 'learned', place, batch: log[place]! });
  }
  if (!hasAllVotes(votes)) return asking === null ? [...inputs, { kind: 'recall' }] : inputs;
  if (place === small.voters.length) return inputs;
  const question = asking?.question;
  for (const epoch of small.epochs[at]!) {
    // Writing again in this epoch would only repeat messages.
    if (question?.kind !== undefined && 'ballot' in question && question.ballot.epoch === epoch) {
      continue;
    }
    const entries = [`${at}.${processes[at]}.${epoch}`];
    const batch = { entries, voters: votersAt(small, place + 1) };
    inputs.push({ kind: 'write', epoch, batch });
  }
  return inputs;
}

function faultSteps(
  nodes: Voters,
  small: SmallLog,
  world: LogWorld,
  at: number,
): readonly LogStep[] {
  const { budget } = world;
  const { restarts, losses, removals } = budget;
  const begun = (voter: SmallVoter): LogWorld => {
    const processes = world.processes.with(at, world.processes[at]! + 1);
    return alive({ ...world, processes, voters: world.voters.with(at, voter) });
  };
  const steps: LogStep[] = [];
  if (removals > 0 && at === 0 && world.voters[at]!.slot.votes.voters.length === 2) {
    const left = nodes.event(at, world.processes[at]!, { kind: 'left' });
    steps.push(
      applyEvent(nodes, { ...world, budget: { ...budget, removals: removals - 1 } }, left),
    );
  }
  if (restarts > 0) {
    const to = begun(nodes.restart(world.voters[at]!));
    steps.push({
      name: `n${at} restarts`,
      to: { ...to, budget: { ...budget, restarts: restarts - 1 } },
    });
  }
  if (losses > 0) {
    const to = begun(nodes.startForgetful(`n${at}`, firstVotes(votersAt(small, 0))));
    steps.push({
      name: `n${at} forgets its votes`,
      to: { ...to, budget: { ...budget, losses: losses - 1 } },
    });
  }
  return steps;
}

/** Applies an event to its voter and returns the resulting step. */
export function applyEvent(nodes: Voters, world: LogWorld, event: LogEvent): LogStep {
  const { to: at, input } = event;
  const { voter, effects } = nodes.take(world.voters[at]!, event);
  const messages = new Set(world.messages);
  let { log } = world;
  let wrong: string | undefined;
  for (const effect of effects) {
    if (effect.kind === 'append') {
      const { place, batch } = effect;
      if (log[place] === undefined) log = [...log, batch];
      else if (log[place].entries[0] !== batch.entries[0]) {
        wrong = `index ${place} has two different entries`;
      }
    } else if (effect.kind === 'ask') {
      const request: SlotInput = { kind: 'asked', from: `n${at}`, question: effect.question };
      messages.add(nodes.event(numberOf(effect.to), world.processes[at]!, request));
    } else if (effect.kind === 'tell') {
      const reply: SlotInput = { kind: 'told', from: `n${at}`, votes: effect.votes };
      messages.add(nodes.event(numberOf(effect.to), event.process, reply));
    }
  }
  const sorted = [...messages].sort((a, b) => a.id - b.id);
  const to = { ...world, voters: world.voters.with(at, voter), messages: sorted, log };
  return { name: nameOf(at, input), to: alive(to), ...(wrong !== undefined && { wrong }) };
}

/** Prunes the messages that no longer matter. */
function alive(world: LogWorld): LogWorld {
  return { ...world, messages: world.messages.filter((message) => matters(message, world)) };
}

function matters({ to, process, input, question }: LogEvent, world: LogWorld): boolean {
  const { votes, asking } = world.voters[to]!.slot;
  if (input.kind === 'told') {
    return (
      process === world.processes[to] && asking !== null && agrees(input.votes, asking.question)
    );
  }
  if (input.kind !== 'asked') return false;
  // A Paxos promise that is no longer awaited only restricts the voter; its reply is unused.
  const isAwaited = question === world.voters[numberOf(input.from)]!.question;
  if (input.question.kind !== 'accept' && !isAwaited) return false;
  // A voter that loses its votes returns to earlier indexes.
  return input.question.place >= votes.place || world.budget.losses > 0;
}

function nameOf(at: number, input: SlotInput): string {
  switch (input.kind) {
    case 'asked': {
      const { question } = input;
      const ballot = question.kind === 'recall' ? '' : ` ${question.ballot.epoch}`;
      return `n${at} gets a request from ${input.from}: ${question.kind}${ballot}`;
    }
    case 'told':
      return `n${at} gets a response from ${input.from}`;
    case 'learned':
      return `n${at} learns what was chosen at ${input.place}`;
    case 'write':
      return `n${at} writes in epoch ${input.epoch}`;
    case 'left':
      return `n${at} continues as the only voter`;
    case 'recall':
      return `n${at} starts to recover its votes`;
  }
}

function votersAt({ voters }: SmallLog, index: number): readonly string[] {
  return (voters[index] ?? voters.at(-1)!).map((node) => `n${node}`);
}

function numberOf(node: string): number {
  return Number(node.slice(1));
}
