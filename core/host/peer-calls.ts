// Calls to peers, and the input that each outcome becomes.
// Invariant: a call ends in exactly one input, with the response or the reason why there is none.

import type { EffectOf, Relayed } from '../contract/effect.ts';
import type { Unanswered } from '../contract/input.ts';
import type { NodeDescriptor } from '../gossip/descriptor.ts';
import type { Json } from '../lib/json.ts';
import type { Input } from '../modules.ts';

export type PeerCall = EffectOf<'send-sync' | 'relay' | 'redeem' | 'send-handshake' | 'poll'>;

/** A relay is answered with a `Relayed`, a handshake with a descriptor, and the rest with JSON. */
export type CallOutcome =
  | { readonly answer: Json | Relayed | NodeDescriptor }
  /** `reason` is for the operator's log. */
  | { readonly why: Unanswered; readonly reason: string };

/** A peer's request, before it has an exchange number. The core answers it with a `reply`. */
export type PeerRequest = Unnumbered<Extract<Input, { exchange: number }>>;
type Unnumbered<T> = T extends unknown ? Omit<T, 'exchange'> : never;

export function inputOf(call: PeerCall, outcome: CallOutcome): Input {
  return 'answer' in outcome
    ? answered(call, outcome.answer)
    : unanswered(call, outcome.why, outcome.reason);
}

function answered(call: PeerCall, answer: Json | Relayed | NodeDescriptor): Input {
  switch (call.kind) {
    case 'send-sync':
      return { kind: 'sync-response', from: call.peer, page: answer as Json };
    case 'relay':
      return { kind: 'relayed', request: call.request, from: call.peer, answer: answer as Relayed };
    case 'redeem':
      return { kind: 'redeemed', request: call.request, from: call.peer, answer: answer as Json };
    case 'poll':
      return { kind: 'polled', from: call.peer, question: call.question, answer: answer as Json };
    case 'send-handshake':
      return { kind: 'handshake', url: call.url, descriptor: answer as NodeDescriptor };
  }
}

function unanswered(call: PeerCall, why: Unanswered, reason: string): Input {
  switch (call.kind) {
    case 'send-sync':
      return { kind: 'unreachable', peer: call.peer, reason };
    case 'relay':
      return { kind: 'unrelayed', request: call.request, peer: call.peer, why };
    case 'redeem':
      return { kind: 'unredeemed', request: call.request, reason };
    case 'poll':
      return { kind: 'unpolled', peer: call.peer, question: call.question, why };
    case 'send-handshake':
      return { kind: 'handshake-failed', url: call.url, reason };
  }
}
