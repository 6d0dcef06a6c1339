// Most steps of a run are idle: the node only gossips, reads or sets a timer. It stores nothing, logs
// nothing and does nothing for a client, so the checkers of writes and responses skip these steps.
// Invariant: an input or effect that is not listed here reaches every checker.

import type { Observation } from '../world/observation.ts';
import type { Effect, Input } from '../world/types.ts';

const INPUTS = new Set<Input['kind']>([
  'tick',
  'loaded',
  'sync-request',
  'sync-response',
  'unreachable',
  'handshake',
  'handshake-failed',
  'incoming-call',
  'call-ended',
]);

const EFFECTS = new Set<Effect['kind']>(['wake', 'load', 'reply', 'send-sync', 'send-handshake']);

export function isIdleStep(seen: Observation): boolean {
  return seen.kind === 'step' && INPUTS.has(seen.input.kind) && seen.effects.every(isIdleEffect);
}

function isIdleEffect(effect: Effect): boolean {
  if (effect.kind === 'mark') return !effect.name.startsWith('a sync barrier ran');
  return effect.kind === 'call' ? effect.method === 'poll' : EFFECTS.has(effect.kind);
}
