// A node descriptor holds a node's URL and public keys. Nodes exchange them in the handshake.
// Invariant: `node` is derived from the certificate's public key, which binds the ID to the keys.
// Never here: how a descriptor is authenticated, or which ones are accepted.

import { sameJson } from '../../crdt/canonical.ts';
import type { Reapplied } from '../../crdt/journal-rule.ts';
import { field, kind } from '../../crdt/kind.ts';
import type { Draft } from '../../crdt/record.ts';
import { fromBase64Url, toUtf8 } from '../../lib/bytes.ts';
import { isJsonObject, type Json } from '../../lib/json.ts';
import { LIMITS } from '../../lib/limits.ts';

/** A node as its peers pin it. Plain data, stored in its `node` record. */
export interface NodeDescriptor {
  /**
   * The node ID: the first 20 bytes of SHA-256 over the DER SubjectPublicKeyInfo of its signing
   * key, in unpadded base64url (27 characters).
   */
  readonly node: string;
  /** Its gossip URL, without a trailing slash. */
  readonly url: string;
  /** ML-KEM-768 encapsulation key, unpadded base64url of 1184 bytes (FIPS 203). */
  readonly kem: string;
  /**
   * Its self-signed ECDSA P-256 certificate, as DER in unpadded base64url. It contains the URL, the
   * hash of the KEM key and `madeMs`, so only the node itself can change any of them.
   */
  readonly certificate: string;
  /** Creation time, Unix ms in whole seconds. A node's later descriptor replaces this one. */
  readonly madeMs: number;
}

/** Never deleted, because a removed node must stay rejected. */
export const NODE = kind('node', {
  fields: {
    descriptor: field.last(),
    status: field.status('member', 'removed'),
    /** Only stored records have it. */
    incarnation: field.max,
    /** See announcements.ts. */
    announcement: field.opaque(),
    /** See aliases.ts. */
    aliases: field.opaque(),
    /** No longer written, but stored records have it. */
    missing: field.opaque(),
  },
  journal: {
    entry: (node) => (isRemoved(node) ? { status: 'removed' } : undefined),
    reapply: reapplyRemoval,
    isRoutine: (node) => !isRemoved(node),
  },
  isUrgent: true,
});

function reapplyRemoval(entry: Draft, stored: Draft | undefined): readonly Reapplied[] {
  const url = descriptorFromRecord(stored)?.url;
  return [{ ...entry, noun: 'node removal', name: url ? `${entry.id} (${url})` : entry.id }];
}

function isRemoved({ fields }: Draft): boolean {
  return fields['status'] === 'removed';
}

export const NODE_ID: RegExp = /^[A-Za-z0-9_-]{1,64}$/;
const URL = /^https?:\/\/[\x21-\x7e]*[\x21-\x2e\x30-\x7e]$/;
const BASE64URL = /^[A-Za-z0-9_-]+$/;

/** Parses a descriptor from a peer or a record; undefined if it is malformed. */
export function readDescriptor(json: unknown): NodeDescriptor | undefined {
  if (!isJsonObject(json)) return undefined;
  const { node, url, kem, certificate, madeMs } = json;
  if (typeof node !== 'string' || !NODE_ID.test(node)) return undefined;
  if (!isNodeUrl(url) || !isKey(kem) || !isKey(certificate)) return undefined;
  if (typeof madeMs !== 'number' || !Number.isSafeInteger(madeMs) || madeMs < 0) return undefined;
  return { node, url, kem, certificate, madeMs };
}

/** The descriptor in a `node` record; undefined if it has no valid one. */
export function descriptorFromRecord(record: Draft | undefined): NodeDescriptor | undefined {
  return readDescriptor(record && NODE.read(record, 'descriptor'));
}

/** The stored form of a descriptor. */
export function descriptorToJson({ node, url, kem, certificate, madeMs }: NodeDescriptor): Json {
  return { node, url, kem, certificate, madeMs };
}

export function sameDescriptor(a: NodeDescriptor | undefined, b: NodeDescriptor): boolean {
  return a !== undefined && sameJson(descriptorToJson(a), descriptorToJson(b));
}

export function sameKeys(a: NodeDescriptor, b: NodeDescriptor): boolean {
  return a.kem === b.kem && a.certificate === b.certificate;
}

/**
 * The bytes that identify a node in its nonces: the first 8 of its ID. An ID that is not 20 bytes
 * in base64url, as in tests, is read as text.
 */
export function nonceIssuerId(node: string): Uint8Array {
  const bytes = fromBase64Url(node);
  const issuer = new Uint8Array(8);
  issuer.set((bytes?.length === 20 ? bytes : toUtf8(node)).subarray(0, 8));
  return issuer;
}

export function isNodeUrl(json: Json | undefined): json is string {
  return typeof json === 'string' && json.length <= LIMITS.nodeUrlLength && URL.test(json);
}

function isKey(json: Json | undefined): json is string {
  return typeof json === 'string' && json.length <= LIMITS.nodeKeyLength && BASE64URL.test(json);
}
