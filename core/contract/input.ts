// The inputs that Akamu's features add to those of the runtime (core/runtime/contract.ts).

import type { Json } from '../lib/json.ts';
import type { HandedBack, Relayed } from './effect.ts';
import type { IssueAnswer } from './issuance.ts';
import type { LogOrder, SignedLog } from './log.ts';
import type { ValidationRequest, ValidationResult } from './validation.ts';

/** A request to the public listener, with what the HTTP edge already knows about it. */
export interface WebRequest {
  readonly method: string;
  /** Path and query as the client sent them, beginning with a slash. */
  readonly target: string;
  /** Media type without parameters, lower case; empty when there was none. */
  readonly contentType: string;
  /** The body as text, or why there is none. */
  readonly body: string | BodyFault;
  /**
   * The client's address, or its network of 64 bits for IPv6, as one can have all of them. Absent where
   * no rule is about clients.
   */
  readonly client?: string;
}

export const BODY_FAULTS = ['too large', 'not UTF-8'] as const;
export interface BodyFault {
  readonly fault: (typeof BODY_FAULTS)[number];
}

/** Another node hands a request on: this one made its nonce, or what it is about. */
export interface Via {
  /** Node id of that node, as its message proves. */
  readonly from: string;
  /** The nonce was that node's, which has spent it. */
  readonly isSpent: boolean;
}

/**
 * Why another node has not answered a request: it has handed it back; it does not know what a request
 * handed on is; or nobody can tell. What never got there was `not taken`.
 */
export type Unanswered = HandedBack | 'not understood' | 'lost';

export type InputOf<K extends FeatureInput['kind']> = Extract<FeatureInput, { kind: K }>;

export type FeatureInput =
  /** `entropy`: 32 unpredictable bytes, from which every id this request makes is drawn. */
  | {
      readonly kind: 'request';
      readonly request: number;
      readonly web: WebRequest;
      readonly entropy: Uint8Array;
      /** Absent when it came from its client. */
      readonly via?: Via;
    }
  | {
      readonly kind: 'validated';
      readonly authorization: string;
      readonly attempt: ValidationRequest;
      readonly result: ValidationResult;
    }
  | {
      readonly kind: 'issued';
      readonly order: string;
      /** What it was made of, as in the request. */
      readonly csr: string;
      readonly result: IssueAnswer;
    }
  | {
      readonly kind: 'crl-built';
      readonly ca: string;
      readonly number: number;
      readonly der: Uint8Array;
      /** Serials whose keys were reported as compromised to a version that did not note the keys. */
      readonly unnoted?: readonly string[];
    }
  /** What another node has answered to a request that was handed on to it, or that it did not. */
  | {
      readonly kind: 'relayed';
      readonly request: number;
      readonly from: string;
      readonly answer: Relayed;
    }
  | {
      readonly kind: 'unrelayed';
      readonly request: number;
      readonly peer: string;
      readonly why: Unanswered;
    }
  /** A peer wants nonces of ours spent; to be answered with a `tell` of the same exchange. */
  | {
      readonly kind: 'redeem-asked';
      readonly exchange: number;
      readonly from: string;
      readonly nonces: readonly string[];
      readonly ask: Json;
    }
  /** What the issuer of a request's nonce answered, or that it did not. */
  | {
      readonly kind: 'redeemed';
      readonly request: number;
      readonly from: string;
      readonly answer: Json;
    }
  | { readonly kind: 'unredeemed'; readonly request: number; readonly reason: string }
  /** A member asks about the issuance log; to be answered with a `tell` of the same exchange. */
  | {
      readonly kind: 'poll-asked';
      readonly exchange: number;
      readonly from: string;
      readonly question: Json;
    }
  /** What a member answered to our question about the log, or that it did not. */
  | {
      readonly kind: 'polled';
      readonly from: string;
      readonly question: Json;
      readonly answer: Json;
    }
  | {
      readonly kind: 'unpolled';
      readonly peer: string;
      readonly question: Json;
      readonly why: Unanswered;
    }
  | { readonly kind: 'log-signed'; readonly order: LogOrder; readonly signed: SignedLog };
