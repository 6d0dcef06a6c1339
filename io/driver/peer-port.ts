// The way to peers: what the driver has done for it, and how each call becomes one input.
// Invariant: every call ends in exactly one input, with the answer or with the reason why there is
// none.

import type { EffectOf, Relayed } from '../../core/contract/effect.ts';
import type { Input, Unanswered } from '../../core/contract/input.ts';
import type { NodeDescriptor } from '../../core/gossip/descriptor.ts';
import type { Json } from '../../core/lib/json.ts';

/**
 * The way to peers. Every promise settles within a bound; a rejection is an Error whose message
 * says why there is no answer. `page`, `answer` are what the peer's core told.
 */
export interface PeerPort {
  readonly ask: (effect: EffectOf<'send-sync'>) => Promise<Json>;
  readonly introduce: (url: string) => Promise<NodeDescriptor>;
  /** The answer to a request that is handed on, or why there is none. */
  readonly relay: (effect: EffectOf<'relay'>) => Promise<Relayed | Unanswered>;
  readonly redeem: (effect: EffectOf<'redeem'>) => Promise<Json>;
  /** The answer to a question about the log, or why there is none. */
  readonly poll: (effect: EffectOf<'poll'>) => Promise<{ readonly answer: Json } | Unanswered>;
  /** From now on messages of exactly these nodes are taken. */
  readonly members: (effect: EffectOf<'members'>) => void;
}

export type PeerCall = EffectOf<'send-sync' | 'relay' | 'redeem' | 'send-handshake' | 'poll'>;

/** What comes of a call, as an input; never rejects. */
export async function answerTo(effect: PeerCall, peers: PeerPort): Promise<Input> {
  try {
    switch (effect.kind) {
      case 'send-sync':
        return { kind: 'sync-response', from: effect.peer, page: await peers.ask(effect) };
      case 'relay': {
        const { request, peer } = effect;
        const answer = await peers.relay(effect);
        if (typeof answer === 'string') return { kind: 'unrelayed', request, peer, why: answer };
        return { kind: 'relayed', request, from: peer, answer };
      }
      case 'redeem': {
        const { request, peer: from } = effect;
        return { kind: 'redeemed', request, from, answer: await peers.redeem(effect) };
      }
      case 'poll': {
        const { peer, question } = effect;
        const told = await peers.poll(effect);
        if (typeof told === 'string') return { kind: 'unpolled', peer, question, why: told };
        return { kind: 'polled', from: peer, question, answer: told.answer };
      }
      case 'send-handshake': {
        const descriptor = await peers.introduce(effect.url);
        return { kind: 'handshake', url: effect.url, descriptor };
      }
    }
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    switch (effect.kind) {
      case 'send-sync':
        return { kind: 'unreachable', peer: effect.peer, reason };
      case 'relay':
        return { kind: 'unrelayed', request: effect.request, peer: effect.peer, why: 'lost' };
      case 'redeem':
        return { kind: 'unredeemed', request: effect.request, reason };
      case 'poll':
        return { kind: 'unpolled', peer: effect.peer, question: effect.question, why: 'lost' };
      case 'send-handshake':
        return { kind: 'handshake-failed', url: effect.url, reason };
    }
  }
}
