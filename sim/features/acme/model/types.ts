// The types that all parts of the reference model share.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';
import type { WebRequest } from '../../../../core/lib/web.ts';
import type { Answered } from '../../outcome.ts';
import type { RequestMetadata } from '../client/exchange-metadata.ts';

/** One node's records at a point in time. */
export interface ModelStore {
  /** The node's ID. */
  readonly node: string;
  /** The node's current policy. */
  readonly policy: Policy;
  get(kind: string, id: string): StoredRecord | undefined;
  /** Accounts that have or had a key, by its thumbprint. */
  accountsOf(thumbprint: string): readonly StoredRecord[];
  /** The ID of the account that a key created, even if this node lacks it. */
  createdBy(thumbprint: string): string | undefined;
  authorizationsOf(account: string): readonly StoredRecord[];
  /** Orders that claim to replace the certificate with this serial number. */
  ordersReplacing(serial: string): readonly StoredRecord[];
  /** The renewals of a STAR order. */
  renewalsOf(order: string): readonly StoredRecord[];
}

/** A status, or a problem type with its status: `200`, `401 unauthorized`. */
export type StatusText = string;

/** A request with its response, and the node that gave it. */
export interface Exchange extends RequestMetadata, Answered {
  readonly web: WebRequest;
  /** The record that the response is about. */
  readonly id: string;
}

/** A response, without the headers that all responses have. An object stands for a JSON body. */
export interface Document {
  readonly body: unknown;
  readonly headers?: { readonly [name: string]: unknown };
  readonly links?: readonly string[];
}
