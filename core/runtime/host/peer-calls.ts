// Calls to peers, and the input that each outcome becomes.
// Invariant: a call ends in exactly one input, with the response or the reason why there is none.

import type { Handshake, NetworkEffect, NetworkInput } from '../../gossip/contract.ts';
import type { NodeDescriptor } from '../../gossip/members/descriptor.ts';
import type { Json } from '../../lib/json.ts';
import type { App } from '../contract.ts';
import {
  type Call,
  type CallEnded,
  type CallOutcome,
  callEnded,
  type IncomingCall,
} from '../peer-call.ts';

export type SyncCall = Extract<NetworkEffect, { kind: 'send-sync' }>;
export type SyncRequest = Omit<Extract<NetworkInput, { kind: 'sync-request' }>, 'exchange'>;

/** The response to a handshake. */
export type Introduction = NodeDescriptor & Pick<Handshake, 'sightings'>;

export type PeerCall<A extends App = App> =
  Extract<NetworkEffect, { url: string }> | Extract<A['effect'], Call>;

/** A peer's request, before it has an exchange number. The core answers it with a `reply`. */
export type PeerRequest = SyncRequest | Omit<IncomingCall, 'exchange'>;

export function inputOf(call: PeerCall | Call, outcome: CallOutcome): NetworkInput | CallEnded {
  if (call.kind === 'call') return callEnded(call, outcome);
  if (call.kind === 'send-sync') {
    const { peer, requestMonoMs } = call;
    return 'answer' in outcome
      ? { kind: 'sync-response', from: peer, page: outcome.answer as Json, requestMonoMs }
      : { kind: 'unreachable', peer, reason: outcome.reason };
  }
  const { url, inquiry } = call;
  if (!('answer' in outcome)) return { kind: 'handshake-failed', url, reason: outcome.reason };
  const { sightings = [], ...descriptor } = outcome.answer as Introduction;
  return { kind: 'handshake', url, descriptor, ...(inquiry && { sightings }) };
}
