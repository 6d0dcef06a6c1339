// Calls to peers, and the input that each outcome becomes.
// Invariant: a call ends in exactly one input, with the response or the reason why there is none.

import type { NodeDescriptor } from '../gossip/descriptor.ts';
import type { Json } from '../lib/json.ts';
import type { EffectOf, Input } from '../modules.ts';
import { type CallOutcome, endOf } from '../runtime/peer-call.ts';

export type PeerCall = EffectOf<'send-sync' | 'send-handshake' | 'call'>;

/** A peer's request, before it has an exchange number. The core answers it with a `reply`. */
export type PeerRequest = Unnumbered<Extract<Input, { exchange: number }>>;
type Unnumbered<T> = T extends unknown ? Omit<T, 'exchange'> : never;

export function inputOf(call: PeerCall, outcome: CallOutcome): Input {
  if (call.kind === 'call') return endOf(call, outcome) as Input;
  if (call.kind === 'send-sync') {
    return 'answer' in outcome
      ? { kind: 'sync-response', from: call.peer, page: outcome.answer as Json }
      : { kind: 'unreachable', peer: call.peer, reason: outcome.reason };
  }
  return 'answer' in outcome
    ? { kind: 'handshake', url: call.url, descriptor: outcome.answer as NodeDescriptor }
    : { kind: 'handshake-failed', url: call.url, reason: outcome.reason };
}
