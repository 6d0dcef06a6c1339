// Checks what a node says about its own clock against the readings that it was given. It logs
// exactly the jumps, doubts its clock only for a cause and for at most an hour, and keeps the doubt
// on its disk. A large jump always begins a doubt, unless a peer's clock agrees with the new time.
// Misses: the host's verdict (wrong-clock.ts); how soon peers end a doubt.

import { LIMITS } from '../../core/lib/limits.ts';
import { CLOCK_DOUBT, ownClock } from '../../core/runtime/clock-guard.ts';
import type { Context } from '../../core/runtime/context.ts';
import { type Checker, type Observed, perProcess } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';

const INVARIANT = 'a node doubts its clock exactly when it has a reason to';

interface Process {
  /** The wall clock minus the monotonic clock at its last step. */
  offsetMs?: number;
  /** When something last happened that may begin a doubt. */
  causeMonoMs: number;
  /** The most that its jumps can add up to. */
  jumpedMs: number;
  isStored: boolean;
}

export function clockStatus(): Checker {
  const start = ({ disk }: Observed<'start'>): Process => {
    const isStored = disk.metadata.has(CLOCK_DOUBT);
    return { causeMonoMs: -Infinity, jumpedMs: isStored ? Infinity : 0, isStored };
  };
  const hooks = perProcess(start, (at, step, world) => {
    const context = world.nodes[step.node]!.node?.context;
    const error = context && judge(at, step, context);
    if (at.causeMonoMs === step.now.monoMs) world.judged();
    return error ? nodeFinding(world, INVARIANT, step.node, error) : undefined;
  });
  return { name: 'clock-status', ...hooks };
}

function judge(at: Process, step: Observed<'step'>, context: Context): string | undefined {
  const { input, effects, now } = step;
  const isFirst = at.offsetMs === undefined;
  const jumpMs = Math.abs(now.wallMs - now.monoMs - (at.offsetMs ?? now.wallMs - now.monoMs));
  const hasJumped = jumpMs >= LIMITS.clockJumpMs;
  const mustDoubt = jumpMs - at.jumpedMs > LIMITS.clockGapMs;
  const isOverruled = input.kind === 'probe-peers' && input.hasStopped;
  at.offsetMs = now.wallMs - now.monoMs;
  if (hasJumped) at.jumpedMs += jumpMs;
  if (hasJumped || isOverruled || (isFirst && at.isStored)) at.causeMonoMs = now.monoMs;
  let isLogged = false;
  for (const effect of effects) {
    if (effect.kind === 'log') isLogged ||= effect.message === 'the clock jumped';
    if (effect.kind === 'persist' && effect.metadata.has(CLOCK_DOUBT))
      at.isStored = effect.metadata.get(CLOCK_DOUBT) !== null;
  }
  const isInDoubt = ownClock(context) === 'doubted';
  if (!isFirst && isLogged !== hasJumped)
    return `${isLogged ? 'logs' : 'does not log'} a jump of its clock by ${jumpMs} ms`;
  if (isInDoubt !== at.isStored && ownClock(context) !== 'confirmed')
    return isInDoubt ? 'does not store its doubt' : 'keeps a stored doubt that has ended';
  if (isInDoubt && now.monoMs >= at.causeMonoMs + LIMITS.clockMemoryMs)
    return 'doubts its clock, although nothing has happened to it for an hour';
  // Any other input may confirm the clock, or replace the reading that did.
  if (isInDoubt || !mustDoubt || input.kind !== 'tick' || hasWitness(context)) return undefined;
  return `trusts its clock after a jump of ${jumpMs} ms`;
}

function hasWitness({ gossip, now }: Context): boolean {
  return (gossip?.membership.peers ?? []).some((peer) => {
    return Math.abs(gossip!.skewMsOf(peer, now) ?? Infinity) <= LIMITS.clockGapMs;
  });
}
