// A revocation as one text, `ISSUER TIME REASON`, followed by the certificate's expiry if that is
// known.

import { time } from '../../../crdt/shape.ts';
import { isRevocationReason } from '../../../lib/revocation-reason.ts';

export type Revocation = { readonly atMs: number; readonly reason: number };

export interface SerialEntry extends Revocation {
  readonly ca: string;
  readonly notAfterMs?: number | undefined;
}

export function serialEntryText({ ca, atMs, reason, notAfterMs }: SerialEntry): string {
  return [ca, atMs, reason, ...(notAfterMs === undefined ? [] : [notAfterMs])].join(' ');
}

/** Undefined for a malformed entry from a peer, which must not block a CRL. */
export function readSerialEntry(text: string): SerialEntry | undefined {
  const [ca = '', ...numbers] = text.split(' ');
  const [atMs, reason, notAfterMs] = numbers.map(Number);
  if (!time(atMs) || !isRevocationReason(reason)) return undefined;
  return { ca, atMs, reason, ...(time(notAfterMs) && { notAfterMs }) };
}
