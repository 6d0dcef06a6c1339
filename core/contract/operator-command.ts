// What an operator can want of operators, and by what somebody proves to be one.
// Invariant: credentials are hashes of 256 bits; no token comes in here. Never here: who may ask.

import type { Role } from './role.ts';

/**
 * What an operator wants of operators: see core/operators/operators.ts. `operator` is an id, or where
 * people ask a name; credentials are hashes of 256 bits, base64url.
 */
export type OperatorCommand =
  | { readonly kind: 'operators' }
  | {
      readonly kind: 'create-operator';
      /** The id it is to have. */
      readonly operator: string;
      readonly name: string;
      readonly role: Role;
      /** Ids of CAs: he sees and revokes their certificates, and may do nothing else. */
      readonly cas?: readonly string[];
      readonly credential: string;
      readonly certificate?: string;
      /** Only if there is no operator yet. */
      readonly isFirst?: true;
    }
  | {
      readonly kind: 'change-operator';
      readonly operator: string;
      readonly role?: Role;
      /** As above; none: those of all CAs, and all that his role may do. */
      readonly cas?: readonly string[];
      readonly credential?: string;
      /** Empty: none any more. */
      readonly certificate?: string;
    }
  | { readonly kind: 'disable-operator'; readonly operator: string }
  | { readonly kind: 'delete-operator'; readonly operator: string }
  /** Ends all sessions of an operator, that which began at `sinceMs` included. */
  | { readonly kind: 'end-sessions'; readonly operator: string; readonly sinceMs: number }
  | {
      readonly kind: 'identify';
      readonly proof: OperatorProof;
      /** Other nodes are not asked about a token that this one does not know. */
      readonly isHereOnly?: true;
    };

/** By what somebody wants to be an operator; the shell has found it to be genuine. */
export type OperatorProof =
  | { readonly kind: 'token'; readonly operator: string; readonly credential: string }
  | {
      readonly kind: 'session';
      readonly operator: string;
      /** The beginning of the hash of the token with which it began. */
      readonly mark: string;
      readonly sinceMs: number;
    }
  | {
      readonly kind: 'certificate';
      readonly certificate: string;
      /** Its serial number, as certificates of ours are known by. */
      readonly serial: string;
    };
