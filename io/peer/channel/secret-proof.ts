// The proof that the sender of a sealed message has a cluster secret: an HMAC of the header and the
// content. A message has one for each enforced secret, because its recipient may lack the newer ones.
// Invariant: a proof fits no other message.

import { createHmac } from 'node:crypto';
import type { SealedHeader } from '../../../core/channel/sessions.ts';
import { canonical } from '../../../core/crdt/canonical.ts';
import { equalBytes, toUtf8 } from '../../../core/lib/bytes.ts';
import { bodyHash } from './content.ts';

const PROOF_BYTES = 16;

/** An authentic message. Its content stays packed until its header has been accepted. */
export interface Opened {
  readonly header: SealedHeader & { readonly proofs?: readonly string[] };
  readonly packed: Uint8Array;
}

export function proofsOf(
  keys: readonly Uint8Array[],
  { header, packed }: Opened,
): readonly string[] {
  const { kind, from, boot, to, toBoot, number, issueMs, inAnswerTo, fastKey } = header;
  const fields = [kind, from, boot, to, toBoot, number, issueMs, inAnswerTo, fastKey];
  const transcript = canonical([...fields, bodyHash(packed)]);
  return keys.map((key) => {
    return createHmac('sha256', key)
      .update(transcript)
      .digest()
      .toString('base64url', 0, PROOF_BYTES);
  });
}

export function hasProof(key: Uint8Array, message: Opened): boolean {
  const expected = toUtf8(proofsOf([key], message)[0]!);
  return (message.header.proofs ?? []).some((proof) => equalBytes(toUtf8(proof), expected));
}
