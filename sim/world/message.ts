// What travels over the simulated network. Endpoints: node 3 is 3, client 3 is CLIENTS + 3.
// Invariant: plain data; `id` counts every message of a run.

import type { WebResponse } from '../../core/contract/effect.ts';
import type { Command, WebRequest } from '../../core/contract/input.ts';
import type { NodeDescriptor } from '../../core/gossip/descriptor.ts';
import type { Json } from '../../core/lib/json.ts';
import type { Endpoint } from '../plan/plan.ts';

interface Introduction {
  readonly exchange: number;
  readonly boot: number;
  readonly descriptor: NodeDescriptor;
  /** When the latest key of the other was made that this node knows of, Unix ms. */
  readonly knownMs: number;
}

export type Content =
  /** A gossip exchange, named by the asker; `boot` tells exchanges of two processes apart. */
  | {
      readonly kind: 'ask';
      readonly exchange: number;
      readonly boot: number;
      readonly ask: Json;
      readonly push: Json | null;
      /** By the clock of the sender, as sealed messages say it. */
      readonly issuedMs: number;
      /** The KEM key that the sender knows the receiver by. */
      readonly sealedTo: string;
    }
  | {
      readonly kind: 'page';
      readonly exchange: number;
      readonly boot: number;
      readonly page: Json;
      readonly issuedMs: number;
      /** As above; a redemption is answered with a key that both got from sealed messages. */
      readonly sealedTo: string | null;
    }
  /** A node wants a nonce of another spent; it is answered by a page. */
  | {
      readonly kind: 'redeem';
      readonly exchange: number;
      readonly boot: number;
      readonly nonce: string;
      readonly ask: Json;
      readonly issuedMs: number;
    }
  /** A node asks about the issuance log; it is answered by a page, or with what it is told apart by. */
  | {
      readonly kind: 'poll';
      /** Only this node has the key for it. */
      readonly peer: string;
      readonly exchange: number;
      readonly boot: number;
      readonly question: Json;
      readonly issuedMs: number;
    }
  /** The node is too old to understand. */
  | { readonly kind: 'misunderstood'; readonly exchange: number; readonly boot: number }
  /** A node hands a client's request on. */
  | {
      readonly kind: 'relay';
      readonly exchange: number;
      readonly boot: number;
      /** The process whose key it goes under: no later one opens it. */
      readonly toBoot: number;
      readonly web: WebRequest;
      readonly isSpent: boolean;
      readonly issuedMs: number;
    }
  | {
      readonly kind: 'relayed';
      readonly exchange: number;
      readonly boot: number;
      readonly answer: WebResponse | 'not understood';
      readonly issuedMs: number;
    }
  /** A node introduces itself, and is answered in kind. */
  | ({ readonly kind: 'introduce' } & Introduction)
  | ({ readonly kind: 'introduction' } & Introduction)
  /** Nobody listens there. */
  | { readonly kind: 'unreachable'; readonly exchange: number; readonly boot: number }
  | { readonly kind: 'request'; readonly call: number; readonly web: WebRequest }
  /** An operator at the admin listener. */
  | { readonly kind: 'command'; readonly call: number; readonly command: Command }
  /** An operator wants the node to have a new KEM key: more than its core can do. */
  | { readonly kind: 'rotate'; readonly call: number }
  /** The client has closed the connection. */
  | { readonly kind: 'hangup'; readonly call: number }
  | { readonly kind: 'response'; readonly call: number; readonly response: WebResponse }
  /** The node died, or is not there. */
  | { readonly kind: 'reset'; readonly call: number; readonly refused: boolean };

export interface Message {
  readonly id: number;
  readonly from: Endpoint;
  readonly to: Endpoint;
  readonly content: Content;
}

/** What the host of a process that is not there answers; undefined: nothing. */
export function refusalOf(content: Content): Content | undefined {
  switch (content.kind) {
    case 'request':
    case 'command':
    case 'rotate':
      return { kind: 'reset', call: content.call, refused: true };
    case 'ask':
    case 'introduce':
    case 'redeem':
    case 'poll':
    case 'relay':
      return { kind: 'unreachable', exchange: content.exchange, boot: content.boot };
    default:
      return undefined;
  }
}
