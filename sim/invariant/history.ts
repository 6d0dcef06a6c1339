// Checks the history of requests and answers against the contract in
// docs/internals/reference/guarantees.md. It pairs each answer with its request, however long that
// waited, and checks that another machine has stored what the answer acknowledges. durability.ts then
// sees to it that the write reaches every node. The workload says what an answer acknowledges, and adds
// the rules for what it reads.

import { keyText, nodeOf, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import { replacedBy } from '../../core/gossip/members/replacement.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { CONTRACT } from '../check/contract.ts';
import { Downloads } from '../check/downloads.ts';
import { nodeFinding, recordFinding, recordText } from '../check/explanation.ts';
import { type Syncs, syncsOf } from '../check/syncs.ts';
import { type Overlay, overlayOn } from '../check/writes.ts';
import { endUs } from '../plan/plan.ts';
import { durabilityOf } from '../world/build.ts';
import type { Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

type CallEnded = Extract<Input, { kind: 'call-ended' }>;

interface Request {
  readonly input: Extract<Input, { kind: 'request' | 'command' }>;
  readonly arrived: { readonly atUs: number; readonly step: number; readonly monoMs: number };
  /** Its last call to a peer, and how that ended. */
  call?: 'sent' | CallEnded;
}

/** An answer in the step that emits it. */
export interface Answer extends Request {
  readonly node: number;
  readonly server: Process;
  readonly monoMs: number;
  readonly response: WebResponse;
  /** The records of the last commit before it, in the same step. */
  readonly written: readonly StoredRecord[];
}

/** An answer that has not left its node yet. */
interface Unsent {
  readonly records: readonly StoredRecord[];
  readonly monoMs: number;
  mayBeOnOneDisk: boolean;
}

interface Process extends Overlay {
  readonly startUs: number;
  readonly syncs: Syncs;
  readonly downloads: Downloads;
  readonly open: Map<number, Request>;
  readonly unsent: Map<number, Unsent>;
}

/** The run so far. */
export interface Past {
  /** By key: each version that an answer has acknowledged, and when that first left a node. */
  readonly acknowledged: Map<string, Map<StoredRecord, number>>;
  /** Until when a fault has lasted, a process was starting, or a link between nodes was unsteady. */
  disturbedUs: number;
}

export type Acknowledges = (answer: Answer, world: WorldView) => readonly RecordKey[];
export type Rule = (answer: Answer, world: WorldView, past: Past) => Finding | undefined;

export function historyChecker(acknowledges: Acknowledges, reads?: Rule): Checker {
  const processes: Process[] = [];
  const past: Past = { acknowledged: new Map(), disturbedUs: 0 };
  const disturb = (untilUs: number): void => {
    past.disturbedUs = Math.max(past.disturbedUs, untilUs);
  };
  const answered = (request: number, answer: Answer, world: WorldView): Finding | undefined => {
    const { server, response, monoMs } = answer;
    // A forwarded response was held by the node that produced it.
    const keys = response.from === undefined ? acknowledges(answer, world) : [];
    const records = keys.flatMap((key) => server.held(key) ?? []);
    // The links include former members that another node has replaced.
    const isAlone = server.syncs.links.every(({ peer }) => {
      return replacedBy(server.held({ kind: 'node', id: peer })) !== undefined;
    });
    server.unsent.set(request, { records, monoMs, mayBeOnOneDisk: isAlone });
    return reads?.(answer, world, past);
  };
  return {
    name: 'history',
    watches: ['start', 'step', 'visible', 'fault', 'crash', 'stop', 'dropped'],
    observe: (seen, world) => {
      if (seen.kind === 'step' || seen.kind === 'visible') {
        const server = processes[seen.node]!;
        const { syncs } = server;
        if (seen.kind === 'step') syncs.see(seen);
        const isSteady =
          seen.kind === 'step' ? syncs.wasSteady : syncs.links.every((link) => link.isSteady);
        if (!isSteady) disturb(seen.atUs);
        return seen.kind === 'step'
          ? follow(server, seen, world, answered)
          : send(server, seen, world, past);
      }
      disturb(seen.kind === 'fault' ? Math.max(seen.atUs, endUs(seen.decision)) : seen.atUs);
      if (seen.kind === 'start') {
        const empty = {
          syncs: syncsOf(seen),
          downloads: new Downloads(),
          open: new Map(),
          unsent: new Map(),
        };
        processes[seen.node] = { ...empty, ...overlayOn(seen.disk), startUs: seen.atUs };
      }
      return undefined;
    },
  };
}

function follow(
  server: Process,
  step: Observed<'step'>,
  world: WorldView,
  answered: (request: number, answer: Answer, world: WorldView) => Finding | undefined,
): Finding | undefined {
  const { syncs, open } = server;
  const { node, input, atUs } = step;
  const { monoMs } = step.now;
  server.downloads.see(step);
  if (input.kind === 'request' || input.kind === 'command')
    open.set(input.request, { input, arrived: { atUs, monoMs, step: syncs.now } });
  if (input.kind === 'abandon') open.delete(input.request);
  if (input.kind === 'call-ended' && 'request' in input && open.has(input.request))
    open.get(input.request)!.call = input;
  let finding: Finding | undefined;
  let written: readonly StoredRecord[] = [];
  for (const effect of step.effects) {
    if (effect.kind === 'persist') {
      written = effect.records;
      server.store(effect);
    } else if (effect.kind === 'call' && 'request' in effect) {
      const request = open.get(effect.request);
      if (request !== undefined) request.call = 'sent';
    } else if (effect.kind === 'release' && effect.outcome !== 'replicated') {
      finding = giveUp(server, effect.request, step, world) ?? finding;
    } else if (effect.kind === 'respond') {
      const request = open.get(effect.request);
      open.delete(effect.request);
      const { response } = effect;
      const answer = request && { ...request, node, server, monoMs, response, written };
      finding = (answer && answered(effect.request, answer, world)) ?? finding;
      written = [];
    }
  }
  return finding;
}

/** A node stops waiting for a second disk. That takes a timeout, overload, or no peer that could confirm. */
function giveUp(
  { unsent, syncs, downloads }: Process,
  request: number,
  step: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  const answer = unsent.get(request);
  if (answer === undefined) return undefined;
  answer.mayBeOnOneDisk = true;
  const waitedMs = step.now.monoMs - answer.monoMs;
  if (waitedMs >= LIMITS.acknowledgeMs || unsent.size > LIMITS.parkedInputs) return undefined;
  const isStrict = durabilityOf(world.options) === 'strict';
  const link = syncs.links.find((each) => {
    if (!each.isSteady || isDisplaced(each.peer, world)) return false;
    const isTooSlow = !isStrict && downloads.isTooSlow(each, step, syncs.now, world);
    return !world.excused('slow-download', isTooSlow);
  });
  if (link === undefined || isForged(world)) return undefined;
  const what = `stops waiting after ${waitedMs} ms, although ${link.peer} responds`;
  return nodeFinding(world, CONTRACT.acknowledgements, step.node, what);
}

function send(
  { unsent }: Process,
  { node, effect, atUs }: Observed<'visible'>,
  world: WorldView,
  { acknowledged }: Past,
): Finding | undefined {
  if (effect.kind !== 'respond') return undefined;
  const answer = unsent.get(effect.request);
  unsent.delete(effect.request);
  const { ledger, nodes, options } = world;
  // In strict mode, a 503 can take the place of a held answer.
  if (!answer || effect.response.status === 503) return undefined;
  if (nodes.length < 2) return undefined;
  const durability = durabilityOf(options);
  for (const record of answer.records) {
    const versions = acknowledged.get(keyText(record)) ?? new Map<StoredRecord, number>();
    if (!versions.has(record)) acknowledged.set(keyText(record), versions.set(record, atUs));
    if (durability === 'local') continue;
    world.judged();
    if (ledger.holders(record).some((volume) => volume.node !== node)) continue;
    if (world.excused('one-disk', answer.mayBeOnOneDisk && durability !== 'strict')) continue;
    if (nodes.some(({ index }) => index !== node && ledger.mayLack(index, record))) continue;
    // Unlike a real one, a simulated clone keeps its disk when it gets an ID of its own. It then
    // takes its earlier writes for the original's.
    const author = nodeOf(record.dot.origin);
    if (author !== nodes[node]!.id && isDisplaced(author, world)) continue;
    if (isForged(world)) continue;
    const what = `acknowledges ${recordText(record)}, which no other machine has`;
    return recordFinding(world, CONTRACT.acknowledgements, node, record, what);
  }
  return undefined;
}

/** A forged vector or record can mislead any node. Counts the allowance. */
export function isForged(world: WorldView): boolean {
  return world.excused('forged-data', world.ledger.hasForgery);
}

/** Calls miss a member whose URL or ID another node has taken. Counts the allowance. */
export function isDisplaced(peer: string, world: WorldView): boolean {
  return world.excused('displaced-member', world.ledger.wasDisplaced(peer));
}
