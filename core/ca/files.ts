// What was signed for a CA after its files were made: the next issuing certificate, with its key if
// that is a new one, and the next revocation list of the root. An operator hands it to one node, and
// as records it comes to all of them, also to those that join later.
// Invariant: nothing here is ever changed or removed; which of it counts, the certificates say.
// Never here: judging it (server/ca/succession.ts), keys that are not sealed.

import type { WebResponse } from '../contract/effect.ts';
import type { CaFileCommand } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import { first, valueOf } from '../crdt/lattice.ts';
import type { Record } from '../crdt/record.ts';
import { toBase64Url } from '../lib/bytes.ts';
import { audit } from '../object/audit-trail.ts';
import { done, refusal } from '../runtime/result.ts';
import type { Transaction } from '../runtime/transaction.ts';

export interface CaFile {
  readonly ca: string;
  readonly atMs: number;
  readonly pem: string;
  /** PEM of the issuing key, sealed under the first key of the CA, base64url. */
  readonly key?: string;
}

/** What a record of the kind `ca-file` holds. */
export function caFileIn(record: Pick<Record, 'fields'>): CaFile {
  return valueOf(record.fields['made']) as unknown as CaFile;
}

/** Shows an operator what there is, or adds to it. */
export function administerCaFiles(
  tx: Transaction,
  command: CaFileCommand,
  by?: string,
): WebResponse {
  if (command.kind === 'add-ca-file') return add(tx, command, by);
  const files = tx.select({ kind: 'ca-file', limit: LIMITS.selectionPage }).map(caFileIn);
  return done({ files: files.filter(({ ca }) => ca === command.ca).map((file) => ({ ...file })) });
}

function add(
  tx: Transaction,
  { ca, pem, key }: Extract<CaFileCommand, { kind: 'add-ca-file' }>,
  by: string | undefined,
): WebResponse {
  if (pem.length + (key?.length ?? 0) > LIMITS.caFileLength) {
    return refusal(
      'too_large',
      'the file is too large to replicate',
      'use a key type with smaller keys and signatures',
    );
  }
  const id = `${ca}/${toBase64Url(tx.primitives.sha256(pem))}`;
  const isNew = tx.get('ca-file', id) === undefined;
  if (isNew) {
    const made = { ca, atMs: tx.now.wallMs, pem, ...(key !== undefined && { key }) };
    tx.put('ca-file', id, { made: first(tx.timestamp(), made) });
    audit(tx, { kind: 'ca-file-added', id: ca, file: id, by });
  }
  return done({ ca, file: id, changed: isNew });
}
