// The effects that Akamu's features add to those of the runtime (core/runtime/contract.ts).
// Invariant: effects run in order. One that is visible outside waits until every earlier `persist` is
// durable, unless it reveals nothing (`goesAhead`).

import type { IssueRequest } from '../features/acme/contract/issuance.ts';
import type { CaaQuestion, ValidationRequest } from '../features/acme/contract/validation.ts';
import type { AuditPassage, AuditTold } from '../features/audit/contract.ts';
import type { LogOrder } from '../features/issuance-log/contract.ts';
import type { Json } from '../lib/json.ts';
import type { RuntimeEffect } from '../runtime/contract.ts';
import type { AuditChain, EventKind } from './event.ts';

export interface WebResponse {
  readonly status: number;
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: string | Uint8Array;
  /** Name of the route that answered, for metrics. */
  readonly route: string;
  /** Problem type when the answer is a problem document, for metrics. */
  readonly problem?: string;
  /** The node that produced the response, if the request was forwarded. */
  readonly from?: string;
  /** The forwarding node must serve the request itself; the other members are then ignored. */
  readonly handedBack?: HandedBack;
}

/**
 * Why a forwarded request is handed back. `not taken`: it was not processed. `yours`: its nonce is
 * now spent, and the forwarding node created the object that it refers to.
 */
export type HandedBack = 'not taken' | 'yours';

/** The response to a forwarded request, as it is sent between nodes. */
export type Relayed = Pick<WebResponse, 'status' | 'headers' | 'body'>;

export type FeatureEffect =
  /** Make one validation attempt; comes back as `validated`. */
  | {
      readonly kind: 'validate';
      readonly authorization: string;
      readonly request: ValidationRequest;
    }
  /** Sign a certificate if all the CAA checks pass; comes back as `issued`. */
  | {
      readonly kind: 'issue';
      readonly request: IssueRequest;
      readonly caa: readonly CaaQuestion[];
    }
  /** Sign a CRL of all revocations that are durable by now; comes back as `crl-built`. */
  | {
      readonly kind: 'build-crl';
      readonly ca: string;
      readonly number: number;
      /** 32 bits that distinguish nodes: the CRL number is `number` followed by these. */
      readonly tag: number;
      /** `thisUpdate` of the CRL that was served last. */
      readonly shownMs: number;
      readonly thisUpdateMs: number;
      readonly nextUpdateMs: number;
    }
  /**
   * Forward a client's POST to the issuer of its nonce or the creator of its object; comes back as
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
      /** This node issued the nonce and has spent it. */
      readonly isSpent: boolean;
      /** As in `WebRequest`. */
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
      /** A piggybacked sync request for the issuer's writes that this node lacks. */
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
 * True for effects that need not wait for the disk: a sync request for the next delta, calls to
 * peers on behalf of a client request, and the peers' responses to those. They reveal nothing
 * written here, and their vector and cursor only tell the peer what to send. So the next delta is
 * in flight while this one is persisted, and a client does not wait for other clients' writes.
 */
export function goesAhead(effect: Effect): boolean {
  if (effect.kind === 'relay' || effect.kind === 'redeem') return true;
  if (effect.kind === 'respond') return effect.response.from !== undefined;
  if (effect.kind !== 'send-sync' || effect.push !== null) return false;
  return (effect.ask as { readonly cursor?: Json }).cursor != null;
}
