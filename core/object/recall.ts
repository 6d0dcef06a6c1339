// Reads the recall (forced renewal) of a certificate. core/revocation/recall.ts writes it.

import type { Transaction } from '../contract/akamu.ts';
import type { Value } from '../crdt/kind.ts';
import type { Draft, Record, RecordKey } from '../crdt/record.ts';
import { CERTIFICATE } from './kinds.ts';

export type Recall = Value<typeof CERTIFICATE, 'recall'>;

/** The recall that a certificate is under. */
export function recallOf(certificate: Pick<Record, 'fields'>): Recall | undefined {
  const recall = CERTIFICATE.read(certificate, 'recall');
  return recall === undefined || recall.isOver === true ? undefined : recall;
}

/**
 * Where it stands when a recall of this name was begun for the last certificates, and when it was ended as a
 * whole: among notices, which all nodes know.
 */
export function endKey(recall: string): RecordKey & { readonly kind: 'notice' } {
  return { kind: 'notice', id: `recall/${recall}` };
}

/** Whether a recall had begun when one of its name was ended, by the record at `endKey`. */
export function isEnded({ atMs }: Recall, end: Pick<Record, 'fields'> | undefined): boolean {
  return atMs <= Number(end?.fields['over'] ?? -1);
}

/** When it was found that a certificate under recall had been replaced, Unix ms. */
export function replacedMsOf({ fields }: Pick<Record, 'fields'>): number | undefined {
  return fields['renewed'] as number | undefined;
}

/** The recall that a certificate is under, unless it was ended since, as a whole. */
export function standingRecall(tx: Transaction, certificate: Draft): Recall | undefined {
  const recall = recallOf(certificate);
  return recall && !isEnded(recall, findEnd(tx, recall.id)) ? recall : undefined;
}

export function findEnd(tx: Transaction, recall: string): Draft | undefined {
  const { kind, id } = endKey(recall);
  return tx.get(kind, id);
}
