// Certificate revocation lists, version 2 (RFC 5280 §5).
// Invariant: time and memory are linear in the entries. Nearly all of the time goes into encoding
// them, which a caller can do in batches, so that a large CRL does not block the event loop.

import { assert } from '../../../core/lib/assert.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { encode, explicit, integer, sequence, TAG, time, unsignedInteger } from '../der.ts';
import { readDer } from '../der-reader.ts';
import { authorityKeyIdentifier, extension } from './extensions.ts';
import type { Issuer } from './issuer.ts';
import { withSignature } from './signer.ts';

export interface RevokedEntry {
  /** Hexadecimal, as `CertificateInfo.serial`. */
  readonly serial: string;
  readonly atMs: number;
  /** A value of REVOCATION_REASONS; 0 is written by leaving the reason out (RFC 5280 §5.3.1). */
  readonly reason: number;
}

export interface CrlContent {
  /** Increases with every CRL (RFC 5280 §5.2.3); less than 2^159. */
  readonly number: bigint | number;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
  /** Each serial number once: the entries, or batches of them from `encodeEntries`. */
  readonly revoked: Iterable<RevokedEntry> | { readonly batches: readonly Uint8Array[] };
}

type CrlPlan = CrlContent & { readonly issuer: Issuer };

/** A signed CRL as DER. Blocks while a token signs. */
export function buildCrl(plan: CrlPlan): Uint8Array {
  const tbs = encodeTbs(plan);
  return withSignature(tbs, plan.issuer.key, plan.issuer.key.sign(tbs));
}

export async function buildCrlAsync(plan: CrlPlan): Promise<Uint8Array> {
  const tbs = encodeTbs(plan);
  return withSignature(tbs, plan.issuer.key, await plan.issuer.key.signAsync(tbs));
}

function encodeTbs(content: CrlPlan): Uint8Array {
  const { issuer, number, revoked } = content;
  assert(
    content.thisUpdateMs < content.nextUpdateMs,
    "a CRL's nextUpdate must be after its thisUpdate",
  );
  const batches = 'batches' in revoked ? revoked.batches : [encodeEntries(revoked)];
  const entries = Buffer.concat(batches);
  return sequence(
    integer(1),
    issuer.key.signatureAlgorithm,
    issuer.certificate.subject,
    time(content.thisUpdateMs),
    time(content.nextUpdateMs),
    // An empty list must be absent (RFC 5280 §5.1.2.6).
    ...(entries.length === 0 ? [] : [encode(TAG.sequence, entries)]),
    explicit(
      0,
      sequence(
        authorityKeyIdentifier(issuer.keyId),
        extension('crlNumber', 'not critical', integer(number)),
      ),
    ),
  );
}

export function encodeEntries(revoked: Iterable<RevokedEntry>): Uint8Array {
  return Buffer.concat(Array.from(revoked, encodeEntry));
}

export function encodeEntry({ serial, atMs, reason }: RevokedEntry): Uint8Array {
  return sequence(encodeSerial(serial), time(atMs), reasonExtensions(reason));
}

/** A root CRL from another tool may list negative serial numbers. */
function encodeSerial(serial: string): Uint8Array {
  const digits = serial.startsWith('-') ? serial.slice(1) : serial;
  // Buffer stops at the first character that is not hexadecimal.
  const magnitude = Buffer.from(digits, 'hex');
  assert(
    magnitude.length > 0 && 2 * magnitude.length === digits.length,
    'a serial number in a CRL must be whole bytes in hexadecimal',
  );
  if (digits === serial) return unsignedInteger(magnitude);
  // In two's complement, -n has the inverted bits of n - 1.
  const { content } = readDer(integer(BigInt(`0x${digits}`) - 1n), TAG.integer, 'a serial');
  return encode(
    TAG.integer,
    content.map((byte) => ~byte),
  );
}

const REASON_EXTENSIONS: ReadonlyMap<number, Uint8Array> = new Map(
  Object.values(REVOCATION_REASONS).map((reason) => {
    const value = encode(TAG.enumerated, Uint8Array.of(reason));
    return [
      reason,
      reason === 0 ? new Uint8Array() : sequence(extension('reasonCode', 'not critical', value)),
    ];
  }),
);

function reasonExtensions(reason: number): Uint8Array {
  const extensions = REASON_EXTENSIONS.get(reason);
  assert(extensions !== undefined, `a CRL entry must have a supported reason code, not ${reason}`);
  return extensions;
}
