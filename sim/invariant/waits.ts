// Checks after each step that no task or held answer outlasts its bound, on the node's own clock, and
// that the node has asked for a tick in time to end it. Each open request must be parked.
// Detects: a missing timeout or wake-up, a request that is dropped or answered twice, a task that
// outlives its client. Misses: a task that waits again and again, for different things.

import { keyText } from '../../core/crdt/record.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Waiting } from '../../core/runtime/wait-queue.ts';
import { type Checker, type Observed, perProcess } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';

const BOUNDED = 'every wait ends within its bound';
const ANSWERED = 'every request is answered once, or is parked';

type Step = Observed<'step'>;

interface AtNode {
  /** The requests and commands that have no answer yet. */
  readonly open: Map<number, 'request' | 'command'>;
  /** By request, since when its answer has waited for a peer's disk. */
  readonly held: Map<number, number>;
  loads: number;
  /** When the next tick is due. */
  wakeMs: number;
  /** The waits after the previous step. */
  waits: readonly Waiting[];
  /** Since when the throttle has had a queue, and has let none of it go. */
  throttledMs: number;
}

/** The longest wait, by the kind of its key. Any other kind is that of a record. */
function boundMs(kind: string): number {
  if (kind === 'pause') return Math.max(LIMITS.jobPauseMs, 500);
  if (kind === 'catch-up') return 2 * LIMITS.barrierMs;
  if (kind === 'throttle') return LIMITS.throttleWaitMs;
  if (kind === 'call') return LIMITS.peerCallMs;
  return kind === 'synced' ? 1000 : 10_000;
}

export function waits(): Checker {
  const start = (): AtNode => {
    const times = { wakeMs: Infinity, throttledMs: Infinity };
    return { open: new Map(), held: new Map(), loads: 0, waits: [], ...times };
  };
  const hooks = perProcess(start, (at, step, world) => {
    const { node, parked } = world.nodes[step.node]!;
    const current = node?.waits ?? [];
    if (current.length + at.held.size > 0) world.judged();
    const lost = follow(at, step) ?? unparked(at, current, parked ?? 0);
    const late = lateTask(at, current, step) ?? lateTurn(at, current, step) ?? lateTick(at, step);
    at.waits = current;
    if (lost !== undefined) return nodeFinding(world, ANSWERED, step.node, lost);
    return late === undefined ? undefined : nodeFinding(world, BOUNDED, step.node, late);
  });
  return { name: 'waits', ...hooks };
}

/** Notes what a step opens and closes, and describes an answer that nothing has asked for. */
function follow(at: AtNode, { input, effects, now }: Step): string | undefined {
  const { open, held } = at;
  if (input.kind === 'request' || input.kind === 'command') open.set(input.request, input.kind);
  else if (input.kind === 'loaded') at.loads--;
  else if (input.kind === 'tick') at.wakeMs = Infinity;
  // A command runs to its end.
  else if (input.kind === 'abandon' && open.get(input.request) === 'request')
    open.delete(input.request);
  for (const effect of effects) {
    if (effect.kind === 'load') at.loads++;
    else if (effect.kind === 'wake') at.wakeMs = effect.monoMs;
    else if (effect.kind === 'release') {
      held.delete(effect.request);
      // An error takes the place of the answer.
      if (effect.outcome === 'rejected') open.set(effect.request, 'command');
    } else if (effect.kind === 'respond') {
      if (!open.delete(effect.request))
        return `answers request ${effect.request}, which was answered or abandoned before`;
      if (effect.isHeld) held.set(effect.request, now.monoMs);
    }
  }
  return undefined;
}

function unparked(at: AtNode, current: readonly Waiting[], parked: number): string | undefined {
  const { open, loads } = at;
  if (parked !== loads + current.length)
    return `reports ${parked} parked tasks, but has ${loads} loads and ${current.length} waits`;
  if (open.size > parked) return `has ${open.size} open requests, but ${parked} parked tasks`;
  const left = current.find(({ task }) => task.request !== undefined && !open.has(task.request));
  return left && `keeps request ${left.task.request} waiting, although it has ended`;
}

function lateTask(at: AtNode, current: readonly Waiting[], step: Step): string | undefined {
  if (current.length === 0) return undefined;
  const { monoMs } = step.now;
  const earlier = new Map(at.waits.map((wait) => [wait.task, wait]));
  const woken = keysWokenBy(step);
  for (const wait of current) {
    const { task, key, untilMonoMs } = wait;
    const before = earlier.get(task);
    const hasExpired = step.input.kind === 'tick' && before && before.untilMonoMs <= monoMs;
    const what = `lets its task ${task.name} wait for ${key}`;
    const dueMs = kindOf(wait) === 'throttle' ? monoMs : Math.max(monoMs, untilMonoMs);
    if (at.wakeMs > dueMs + LIMITS.waitCheckMs) return `${what}, but has no tick for it`;
    if (before === wait) {
      if (hasExpired) return `${what} after its timeout`;
      if (woken.includes(key)) return `${what}, although that has happened`;
    } else if (untilMonoMs > Math.min(monoMs + boundMs(kindOf(wait)), task.memory.deadlineMonoMs))
      return `${what} for ${untilMonoMs - monoMs} ms`;
    else if (before?.key === key && !hasExpired && untilMonoMs > before.untilMonoMs)
      return `${what} with a later timeout than before`;
  }
  return undefined;
}

/** The records that a step writes, and the peer whose response it merges. */
function keysWokenBy({ input, effects }: Step): readonly string[] {
  const keys = effects.flatMap((one) => (one.kind === 'persist' ? one.records.map(keyText) : []));
  const isMerged = input.kind === 'sync-response' && !effects.some(({ kind }) => kind === 'load');
  return isMerged ? [...keys, `synced/${input.from}`] : keys;
}

/** However late confirmations are, the throttle admits a request in every slow refill. */
function lateTurn(at: AtNode, current: readonly Waiting[], { now }: Step): string | undefined {
  const isQueued = (wait: Waiting): boolean => kindOf(wait) === 'throttle';
  // The turn may have gone to a request that waits for a load.
  const hasMoved = at.loads > 0 || at.waits.some((one) => isQueued(one) && !current.includes(one));
  if (!current.some(isQueued)) at.throttledMs = Infinity;
  else if (hasMoved || at.throttledMs === Infinity) at.throttledMs = now.monoMs;
  const forMs = now.monoMs - at.throttledMs;
  return forMs > LIMITS.throttleSlowRefillMs
    ? `has admitted no queued request for ${forMs} ms`
    : undefined;
}

function lateTick({ held, wakeMs }: AtNode, { now: { monoMs } }: Step): string | undefined {
  if (wakeMs > monoMs + LIMITS.sweepIntervalMs) return 'has no tick for its next sweep';
  for (const [request, sinceMs] of held) {
    const untilMs = Math.max(monoMs + 1, wakeMs);
    if (untilMs > sinceMs + LIMITS.acknowledgeMs)
      return `holds its answer to request ${request} for ${untilMs - sinceMs} ms`;
  }
  return undefined;
}

function kindOf({ key }: Waiting): string {
  return key.slice(0, key.indexOf('/'));
}
