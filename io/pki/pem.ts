// Converts between DER and PEM, the text form of keys and certificates (RFC 7468).
// Invariant: a block's content is strict base64, or else is treated as empty.

import { fromBase64 } from '../../core/lib/bytes.ts';
import { pemBlock, scanPem } from '../../core/lib/pem.ts';

export interface PemBlock {
  /** Such as `CERTIFICATE`. */
  readonly label: string;
  /** Empty if the content is not valid base64. */
  readonly der: Uint8Array;
  /** True when RFC 1421 headers say that the content is encrypted. */
  readonly encrypted: boolean;
}

/** One PEM block, newline at the end. */
export function toPem(label: string, der: Uint8Array): string {
  return pemBlock(label, Buffer.from(der).toString('base64'));
}

/** All blocks, in order. */
export function fromPem(text: string): PemBlock[] {
  return scanPem(text).sections.map(({ label, base64, encrypted }) => {
    return { label, der: fromBase64(base64) ?? new Uint8Array(), encrypted };
  });
}
