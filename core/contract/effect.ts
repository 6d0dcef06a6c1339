// Everything a node can want done, as plain data. Invariant: effects run in the order given, one
// log for the whole node; what becomes visible outside (respond, later send) waits until every
// persist before it is durable, but for what only asks (`goesAhead`). A load reads at its place in
// the log: after every persist before it, before every one behind it.

import type { Selection } from '../crdt/columns.ts';
import type { Metadata } from '../crdt/metadata.ts';
import type { Origin, Record, RecordKey } from '../crdt/record.ts';
import type { NodeDescriptor } from '../gossip/descriptor.ts';
import type { Json } from '../lib/json.ts';
import type { AuditPassage, AuditTold } from './audit-command.ts';
import type { AuditChain, EventKind, LogLevel } from './event.ts';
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

/** Records of one origin beyond a number, by number. */
export interface RangeQuery {
  readonly origin: Origin;
  readonly afterSeq: number;
  readonly limit: number;
}

export type Effect =
  /** Make these versions durable, and remove the forgotten keys, all or nothing. */
  | {
      readonly kind: 'persist';
      readonly records: readonly Record[];
      readonly forget: readonly RecordKey[];
      /** Small facts to become durable with them: what the replica is, beside its records. */
      readonly metadata: Metadata;
      /** Records that only this node has: see `isLocal`. */
      readonly local?: readonly Record[];
      /**
       * Goes into the small file beside the log's key, once the rest is durable and before whatever
       * comes next: see core/issuance-log/vote-file.ts.
       */
      readonly sidecar?: string | undefined;
    }
  | { readonly kind: 'respond'; readonly request: number; readonly response: WebResponse }
  /** Read these from the database; comes back as `loaded`. */
  | {
      readonly kind: 'load';
      readonly load: number;
      readonly keys: readonly RecordKey[];
      readonly selections: readonly Selection[];
      readonly ranges: readonly RangeQuery[];
    }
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
   * Ask a peer for what we lack, and hand it what it seems to lack; comes back as `told` or
   * `unreachable`.
   */
  | {
      readonly kind: 'send-sync';
      /** Its node id. */
      readonly peer: string;
      readonly url: string;
      readonly ask: Json;
      /** A page for the peer, to be merged before it answers. */
      readonly push: Json | null;
      /** Between two rounds, and no part of a fetch: it is short, there are many, and they hurry. */
      readonly isBrief: boolean;
    }
  /** Answer a peer's ask, its wish to redeem a nonce, or its question about the log. */
  | { readonly kind: 'reply'; readonly exchange: number; readonly page: Json }
  /** Exchange descriptors with whoever answers there; comes back as introduced or unintroduced. */
  | { readonly kind: 'send-handshake'; readonly url: string }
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
  /** From now on messages of exactly these nodes are taken, with these keys. */
  | {
      readonly kind: 'members';
      readonly members: readonly NodeDescriptor[];
      /** Ids that are refused for ever. */
      readonly removed: readonly string[];
      /** Removed ones among the members, that are being told so: they may answer, and say nothing else. */
      readonly farewells: readonly string[];
    }
  /** Lines were appended to the audit log. `told`: the delivery positions stored before that. */
  | {
      readonly kind: 'audited';
      readonly chain: AuditChain;
      readonly passage: AuditPassage;
      readonly told: AuditTold;
    }
  /** Something worth reaching in a simulation has happened; means nothing in production. */
  | { readonly kind: 'mark'; readonly name: string }
  /** Send `tick` at this monotonic moment; replaces the wish before. */
  | { readonly kind: 'wake'; readonly monoMs: number }
  | {
      readonly kind: 'log';
      readonly level: LogLevel;
      readonly target: string;
      readonly message: string;
      readonly fields: { readonly [name: string]: Json };
      /** Set if the line describes an event. Programs use this, never the message. */
      readonly event?: EventKind;
    };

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
