// The effects that Akamu's features add to those of the runtime (core/runtime/contract.ts).
// Invariant: effects run in order. One that is visible outside waits until every earlier `persist` is
// durable, unless it reveals nothing (`goesAhead`).

import type { IssueRequest } from '../features/acme/contract/issuance.ts';
import type { CaaQuestion, ValidationRequest } from '../features/acme/contract/validation.ts';
import type { AuditPassage, AuditTold } from '../features/audit/contract.ts';
import type { LogOrder } from '../features/issuance-log/contract.ts';
import type { AuditChain } from '../lib/event.ts';
import type { Json } from '../lib/json.ts';
import type { RuntimeEffect } from '../runtime/contract.ts';
import type { Call } from '../runtime/peer-call.ts';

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

/** Forwards a client's POST to the issuer of its nonce or the creator of its object. */
export type RelayCall = Call<'relay', ForwardedPost> & { readonly request: number };

export interface ForwardedPost {
  /** Path and query, as the client sent them. */
  readonly target: string;
  /** Of the media type `application/jose+json`. */
  readonly body: string;
  /** The sender issued the nonce and has spent it. */
  readonly isSpent: boolean;
  /** As in `WebRequest`. */
  readonly client?: string;
}

/** Has a request's nonce spent by the node that issued it. */
export type RedeemCall = Call<'redeem', Redemption> & { readonly request: number };

export interface Redemption {
  readonly nonces: readonly string[];
  /** A piggybacked sync request for the issuer's writes that the sender lacks. */
  readonly ask: Json;
}

/** Asks a member about the issuance log. */
export type PollCall = Call<'poll', { readonly question: Json }>;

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
  | RelayCall
  | RedeemCall
  | PollCall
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
  event: string;
}>;

export type EffectOf<K extends Effect['kind']> = Extract<Effect, { kind: K }>;

/**
 * True for effects that need not wait for the disk: a sync request for the next delta, calls to
 * peers on behalf of a client request, and the peers' responses to those. They reveal nothing
 * written here, and their vector and cursor only tell the peer what to send. So the next delta is
 * in flight while this one is persisted, and a client does not wait for other clients' writes.
 */
export function goesAhead(effect: Effect): boolean {
  if (effect.kind === 'call') return effect.method !== 'poll';
  if (effect.kind === 'respond') return effect.response.from !== undefined;
  if (effect.kind !== 'send-sync' || effect.push !== null) return false;
  return (effect.ask as { readonly cursor?: Json }).cursor != null;
}
