// The inputs that Akamu's features add to those of the runtime (core/runtime/contract.ts).

import type { IssueAnswer } from '../features/acme/contract/issuance.ts';
import type { ValidationRequest, ValidationResult } from '../features/acme/contract/validation.ts';
import type { LogOrder, SignedLog } from '../features/issuance-log/contract.ts';
import type { Json } from '../lib/json.ts';
import type { CallEnded, IncomingCall } from '../runtime/peer-call.ts';
import type { PollCall, RedeemCall, RelayCall, Relayed } from './effect.ts';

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
   * The client's address, or its /64 network for IPv6, since one client can control all of that.
   * Absent unless a per-client rate limit is configured.
   */
  readonly client?: string;
}

export const BODY_FAULTS = ['too large', 'not UTF-8'] as const;
export interface BodyFault {
  readonly fault: (typeof BODY_FAULTS)[number];
}

/** Marks a forwarded request: this node issued its nonce or created its object. */
export interface Via {
  /** The authenticated id of the forwarding node. */
  readonly from: string;
  /** That node issued the nonce and has spent it. */
  readonly isSpent: boolean;
}

export type InputOf<K extends FeatureInput['kind']> = Extract<FeatureInput, { kind: K }>;

export type FeatureInput =
  /** `entropy`: 32 random bytes from which all ids created by this request are derived. */
  | {
      readonly kind: 'request';
      readonly request: number;
      readonly web: WebRequest;
      readonly entropy: Uint8Array;
      /** Absent if the request came directly from the client. */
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
      /** The CSR, as in the request. */
      readonly csr: string;
      readonly result: IssueAnswer;
    }
  /** The signer is unavailable, so there is no certificate or CRL yet. */
  | { readonly kind: 'unsigned'; readonly order: string }
  | { readonly kind: 'crl-unsigned'; readonly ca: string; readonly number: number }
  | {
      readonly kind: 'crl-built';
      readonly ca: string;
      readonly number: number;
      readonly der: Uint8Array;
      /** Serials revoked for key compromise by an older version, which did not record the keys. */
      readonly unnoted?: readonly string[];
    }
  | CallEnded<RelayCall, Relayed>
  | CallEnded<RedeemCall, Json>
  | IncomingCall<RedeemCall>
  | CallEnded<PollCall, Json>
  | IncomingCall<PollCall>
  | { readonly kind: 'log-signed'; readonly order: LogOrder; readonly signed: SignedLog };
