// The effects that Akamu's features add to those of the runtime (core/runtime/contract.ts).
// Invariant: effects run in order. One that is visible outside waits until every earlier `persist` is
// durable, unless it reveals nothing (`goesAhead`).

import type { Json } from '../lib/json.ts';
import type { RuntimeEffect } from '../runtime/contract.ts';
import type { AuditPassage, AuditTold } from './audit-command.ts';
import type { AuditChain, EventKind } from './event.ts';
import type { IssueRequest } from './issuance.ts';
import type { LogOrder } from './log.ts';
import type { CaaQuestion, ValidationRequest } from './validation.ts';

export interface WebResponse {
  readonly status: number;
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: string | Uint8Array;
  /** Name of the route that answered, for metrics. */
  readonly route: string;
  /** Problem type when the answer is a problem document, for metrics. */
  readonly problem?: string;
  /** The node that has answered, where that was another one. */
  readonly from?: string;
  /** The node that has handed the request on is to answer it; the rest is of no meaning then. */
  readonly handedBack?: HandedBack;
}

/**
 * Why a request comes back to the node that has handed it on: nobody has looked at it; or its nonce is
 * spent, and it is about something which that node has made itself.
 */
export type HandedBack = 'not taken' | 'yours';

/** An answer of another node, as it travels. */
export type Relayed = Pick<WebResponse, 'status' | 'headers' | 'body'>;

export type FeatureEffect =
  /** Probe a challenge, once; comes back as `validated`. */
  | {
      readonly kind: 'validate';
      readonly authorization: string;
      readonly request: ValidationRequest;
    }
  /** Sign a certificate, once CAA has allowed all that is asked of it; comes back as `issued`. */
  | {
      readonly kind: 'issue';
      readonly request: IssueRequest;
      readonly caa: readonly CaaQuestion[];
    }
  /** Sign a revocation list over all that is durable by now; comes back as `crl-built`. */
  | {
      readonly kind: 'build-crl';
      readonly ca: string;
      readonly number: number;
      /** 32 bits that tell nodes apart: the list's number is `number` followed by these. */
      readonly tag: number;
      /** `thisUpdate` of the list that was shown last. */
      readonly shownMs: number;
      readonly thisUpdateMs: number;
      readonly nextUpdateMs: number;
    }
  /**
   * Hand a POST of a client on to the node that made its nonce or what it is about; comes back as
   * `relayed` or `unrelayed`.
   */
  | {
      readonly kind: 'relay';
      readonly request: number;
      readonly peer: string;
      readonly url: string;
      /** Path and query, as the client sent them. */
      readonly target: string;
      /** Of the media type `application/jose+json`. */
      readonly body: string;
      /** Its nonce was this node's, and is spent. */
      readonly isSpent: boolean;
      /** As the request has it. */
      readonly client?: string;
    }
  /** Have a request's nonce spent by the node that issued it; comes back as `redeemed` or `unredeemed`. */
  | {
      readonly kind: 'redeem';
      readonly request: number;
      readonly peer: string;
      readonly url: string;
      /** As the client sent it. */
      readonly nonce: string;
      /** What we lack of the issuer's, as in an ask. */
      readonly ask: Json;
    }
  /** Ask a member about the issuance log; comes back as `polled` or `unpolled`. */
  | {
      readonly kind: 'poll';
      readonly peer: string;
      readonly url: string;
      readonly question: Json;
    }
  /** Sign the issuance log as it is here; comes back as `log-signed`. */
  | { readonly kind: 'sign-log'; readonly order: LogOrder }
  /** Lines were appended to the audit log. `told`: the delivery positions stored before that. */
  | {
      readonly kind: 'audited';
      readonly chain: AuditChain;
      readonly passage: AuditPassage;
      readonly told: AuditTold;
    };

/** Everything that a node can ask its host to do. */
export type Effect = RuntimeEffect<{
  effect: FeatureEffect;
  response: WebResponse;
  event: EventKind;
}>;

export type EffectOf<K extends Effect['kind']> = Extract<Effect, { kind: K }>;

/**
 * True for an ask for the next page of a fetch, for what requests want of other nodes, and for what
 * other nodes have answered to them. These need not wait for the disk: they hand nothing over that was
 * written here, and the vector and the cursor that they name mean nothing to the peer but what to
 * send. So the next page is on its way while this one becomes durable, and a client does not wait for
 * what others have written.
 */
export function goesAhead(effect: Effect): boolean {
  if (effect.kind === 'relay' || effect.kind === 'redeem') return true;
  if (effect.kind === 'respond') return effect.response.from !== undefined;
  if (effect.kind !== 'send-sync' || effect.push !== null) return false;
  return (effect.ask as { readonly cursor?: Json }).cursor != null;
}
