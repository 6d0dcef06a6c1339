// Reads the recall (forced renewal) of a certificate. core/features/revocation/recall.ts writes it.

import type { Value } from '../../../crdt/kind.ts';
import type { Draft, RecordKey, StoredRecord } from '../../../crdt/record.ts';
import { time } from '../../../crdt/shape.ts';
import type { Transaction } from '../app.ts';
import { CERTIFICATE, NOTICE } from './kinds.ts';

export type Recall = Value<typeof CERTIFICATE, 'recall'>;

/** Servers need some time to start using a new certificate. */
const REPLACED_GRACE_MS = 3_600_000;

/** A certificate's active recall, if any. */
export function recallOf(certificate: Pick<StoredRecord, 'fields'>): Recall | undefined {
  const recall = CERTIFICATE.read(certificate, 'recall');
  return recall === undefined || recall.isOver === true ? undefined : recall;
}

/**
 * The record that says when a recall last started and when it was ended as a whole. It is a
 * `notice`, because all versions know that kind.
 */
export function endKey(recall: string): RecordKey & { readonly kind: 'notice' } {
  return { kind: 'notice', id: `recall/${recall}` };
}

/**
 * When a recall started, Unix ms. Its `atMs` must follow the end of the last recall of that name,
 * and so is in the future if a clock was ahead then. `startedMs` is stored only in that case.
 */
export function recallStartMs(recall: Recall): number {
  const { startedMs } = recall as { readonly startedMs?: unknown };
  return time(startedMs) ? startedMs : recall.atMs;
}

/** Whether a recall started before one with its name was ended. `end` is the `endKey` record. */
export function isEnded({ atMs }: Recall, end: Pick<StoredRecord, 'fields'> | undefined): boolean {
  return atMs <= ((end && NOTICE.read(end, 'over')) ?? -1);
}

/** When a recalled certificate was found to have been replaced, Unix ms. */
export function replacedMsOf(certificate: Pick<StoredRecord, 'fields'>): number | undefined {
  return CERTIFICATE.read(certificate, 'renewed');
}

/** When its recall revokes a certificate, Unix ms. Infinity while no time is set. */
export function revocationDueMs(certificate: Pick<StoredRecord, 'fields'>): number {
  const { revokeMs = Infinity, revokesReplaced } = recallOf(certificate) ?? {};
  const replacedMs = replacedMsOf(certificate) ?? Infinity;
  return revokesReplaced ? Math.min(revokeMs, replacedMs + REPLACED_GRACE_MS) : revokeMs;
}

/** A certificate's active recall, unless that has since been ended as a whole. */
export function activeRecall(tx: Transaction, certificate: Draft): Recall | undefined {
  const recall = recallOf(certificate);
  return recall && !isEnded(recall, findEnd(tx, recall.id)) ? recall : undefined;
}

export function findEnd(tx: Transaction, recall: string): Draft | undefined {
  const { kind, id } = endKey(recall);
  return tx.get(kind, id);
}
