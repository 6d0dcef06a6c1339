// The protocol version, the features that depend on it, and how a sync message carries it.
// Invariant: a node that announces nothing speaks version 0, and is sent nothing that it rejects.
// Version 0 rejects a message with an unknown member, but skips unknown names in a request's
// `knows`. So a request lists the version there, and only the response to such a request has a
// `protocol` member.

import { count } from '../../crdt/shape.ts';
import { isJsonObject, type Json, type JsonObject } from '../../lib/json.ts';

/** Raise it when a release adds to FEATURES. From version 1 on, unknown members are ignored. */
export const PROTOCOL = 5;

/** Each gated feature, with the first version that supports it. */
export const FEATURES = {
  /** Nodes compare their shared settings. */
  'settings-check': 1,
  /** Chain records, which give a CA a new chain or root (core/features/ca/files.ts). */
  'ca-chains': 1,
  /** EAB keys grant names and impose profiles. */
  'eab-policy': 1,
  /** Nodes take over a rotated cluster secret. */
  'cluster-rekey': 1,
  /** An order without a profile has terms if its lifetime is short. Release 0.1 cannot sign it. */
  'short-lifetimes': 1,
  /** Typed CA records, and keys that operators put on each node (core/features/ca/records.ts). */
  'ca-records': 2,
  /** New leaves expire no later than their whole chain. */
  'chain-expiry': 2,
  /** A forwarded request carries its client's address and user agent. */
  'client-details': 2,
  /** A repair fetches only the records that differ (repair.ts). */
  'repair-sketches': 2,
  /** Operator tokens can expire. */
  'token-expiry': 2,
  /** The audit log uses small pages in a longer ring. */
  'small-audit-pages': 2,
  /** Expired certificates are deleted below a watermark (core/crdt/pruning.ts). */
  pruning: 2,
  /** Operators import certificates and CRLs. */
  'certificate-import': 3,
  /** Operators who log in through an identity provider, and cannot be deleted. */
  'single-sign-on': 3,
  /** Operators issue certificates for URIs, UPNs and any common name. */
  'identity-names': 4,
  /** The root key signs CAs that others run. */
  'subordinate-cas': 4,
  /** After the next rekey, sealed messages prove the cluster secret (core/channel/secrets.ts). */
  'secret-proofs': 5,
} as const;

export type Feature = keyof typeof FEATURES;

/** The first version whose cursors carry checkpoints. Each pair of nodes decides for itself. */
export const CHECKPOINT_PROTOCOL = 2;

/** Cannot be the name of a vector, which has no space. */
const PREFIX = 'protocol ';

/** What a node adds to `knows` in its requests. */
export function protocolNames(protocol: number): readonly string[] {
  return protocol === 0 ? [] : [`${PREFIX}${protocol}`];
}

/** The sender's version. `request` must have passed `decodeRequest`. */
export function protocolOfRequest(request: Json): number {
  const names = (request as JsonObject)['knows'] as readonly string[];
  const protocol = Number(names.find((name) => name.startsWith(PREFIX))?.slice(PREFIX.length));
  return count(protocol) ? protocol : 0;
}

/** Adds our version and wall clock to a response, unless the requester would reject it. */
export function withProtocol(response: Json, ours: number, theirs: number, wallMs: number): Json {
  if (ours === 0 || theirs === 0) return response;
  return { ...(response as JsonObject), protocol: ours, now: Math.floor(wallMs) };
}

/** The sender's wall clock in a response, Unix ms. Earlier releases send none. */
export function readClock(response: Json): number | undefined {
  const { now } = response as JsonObject;
  return count(now) ? now : undefined;
}

/** The version in a response or an announcement. */
export function readProtocol(json: Json | undefined): number {
  const protocol = isJsonObject(json) ? json['protocol'] : undefined;
  return count(protocol) ? protocol : 0;
}
