// Commands that manage operators, and the proofs that authenticate them. The shell authorizes
// callers. Invariant: credentials are 256-bit hashes; tokens never reach the core.

import type { Role } from '../../lib/role.ts';
import type { RoleMapping } from './last-login.ts';

/**
 * See core/features/operators/operators.ts. `operator` is an id, or a name in commands typed by people.
 * Credentials are 256-bit hashes in base64url.
 */
export type OperatorCommand =
  /** Here and in `identify`, `mapping` is absent if single sign-on is off. */
  | { readonly kind: 'operators'; readonly mapping?: RoleMapping | undefined }
  | {
      readonly kind: 'create-operator';
      /** The new operator's id. */
      readonly operator: string;
      readonly name: string;
      readonly role: Role;
      /** Restricts the operator to these CAs, with which a `ca_ra` can still issue and revoke. */
      readonly cas?: readonly string[];
      readonly credential: string;
      /** How long the token is valid. By default, or if 0, it never expires. */
      readonly days?: number | undefined;
      readonly certificate?: string;
      /** Only if there is no operator yet. */
      readonly isFirst?: true;
    }
  | {
      readonly kind: 'change-operator';
      readonly operator: string;
      readonly role?: Role;
      /** As above. An empty list removes the restriction. */
      readonly cas?: readonly string[];
      readonly credential?: string;
      /** As above, but by default a new token is valid for as many days as the old one was. */
      readonly days?: number | undefined;
      /** An empty string removes the certificate. */
      readonly certificate?: string;
    }
  | { readonly kind: 'disable-operator'; readonly operator: string }
  | { readonly kind: 'delete-operator'; readonly operator: string }
  /** Ends all sessions of an operator, including the one that began at `sinceMs`. */
  | { readonly kind: 'end-sessions'; readonly operator: string; readonly sinceMs: number }
  | {
      readonly kind: 'identify';
      readonly proof: OperatorProof;
      readonly mapping?: RoleMapping | undefined;
      /** Do not sync with peers if the token is unknown. */
      readonly isHereOnly?: true;
    };

/** A credential that a caller has presented. The shell has already checked its authenticity. */
export type OperatorProof =
  | { readonly kind: 'token'; readonly operator: string; readonly credential: string }
  | {
      readonly kind: 'session';
      readonly operator: string;
      /** Identifies the token that opened the session, or the role that single sign-on gave. */
      readonly mark: string;
      readonly sinceMs: number;
    }
  | {
      readonly kind: 'certificate';
      readonly certificate: string;
      /** Its serial number, in the form of a certificate record's id. */
      readonly serial: string;
      /** The IDs of our issuers that did not sign it, whose revocations do not apply. */
      readonly otherIssuers?: readonly string[];
    };
