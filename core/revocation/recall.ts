// Recalls: an operator wants certificates renewed now, since a key, a CA or the way to issue was bad, and
// revoked later or once they are replaced. Clients hear of it as renewal information (RFC 9773 §4.2).
// A recall is written into each of its certificates: so all nodes say the same, and a certificate
// that is issued later is never part of it. That a recall was ended stands in one record first: so nothing
// of it is revoked any more while many certificates are yet to be written.
// Invariant: nothing is revoked here.

import type { WebResponse } from '../contract/effect.ts';
import type { RecallCommand } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import { sameJson } from '../crdt/canonical.ts';
import { timestampMs } from '../crdt/hlc.ts';
import { last, valueOf } from '../crdt/lattice.ts';
import type { Record, RecordKey } from '../crdt/record.ts';
import type { Json } from '../lib/json.ts';
import { audit } from '../object/audit-trail.ts';
import { certificateSpec, issuedCertificate, storedStatus } from '../object/records.ts';
import { isRevocationReason } from '../object/revocation-reason.ts';
import { done, notReady, refusal } from '../runtime/result.ts';
import type { Draft, Transaction } from '../runtime/transaction.ts';

/** What the field `recall` of a certificate holds. */
export interface Recall {
  readonly id: string;
  readonly atMs: number;
  /** With which it is to be revoked. */
  readonly reason: number;
  /** For people: clients show it (RFC 9773 §4.2). */
  readonly explanationUrl?: string;
  /** When it is revoked, replaced or not. */
  readonly revokeMs?: number;
  /** Whether it is revoked once it was replaced. */
  readonly revokesReplaced?: boolean;
  /** The operator has thought better of it. */
  readonly isOver?: boolean;
}

const ID = /^[A-Za-z0-9_-]{1,64}$/;
const MAX_URL = 1_000;

/** The recall that a certificate is under. */
export function recallOf({ fields }: Pick<Record, 'fields'>): Recall | undefined {
  const recall = valueOf(fields['recall']) as unknown as Recall | undefined;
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

/** Carries out a command. `unready`: why this node does not serve, if it does not. */
export function administerRecalls(
  tx: Transaction,
  unready: string | undefined,
  command: RecallCommand,
  by: string = 'local operator',
): WebResponse {
  if (unready !== undefined) return notReady(unready);
  const fault = faultOf(command);
  if (fault !== undefined) return fault;
  const { serials } = command;
  tx.need(serials.map((id) => ({ kind: 'certificate', id })));
  const found = serials.map((serial) => issuedCertificate(tx, serial));
  const current = found.filter((one): one is Draft => one !== undefined && isCurrent(tx, one));
  const isWhole = command.kind === 'end-recall' && command.isWhole === true;
  if (isWhole) endWhole(tx, command.recall);
  const changed = current.filter((certificate) => write(tx, certificate, command));
  if ((changed.length > 0 || isWhole) && command.kind !== 'note-replaced') {
    const kind = command.kind === 'recall' ? 'recall-started' : 'recall-ended';
    audit(tx, { kind, recall: command.recall, count: changed.length, by });
  }
  return done({ changed: changed.length, current: current.length });
}

function faultOf(command: RecallCommand): WebResponse | undefined {
  if (command.serials.length > LIMITS.recalledAtOnce) {
    const fix = `send at most ${LIMITS.recalledAtOnce} at a time`;
    return refusal('too_large', 'too many certificates in one request', fix);
  }
  if (command.kind === 'note-replaced') return undefined;
  if (!ID.test(command.recall)) {
    return refusal(
      'invalid_request',
      'invalid recall name',
      'use up to 64 letters, digits, _ and -',
    );
  }
  if (command.kind === 'end-recall') return undefined;
  if (!isRevocationReason(command.reason)) {
    return refusal(
      'invalid_request',
      'invalid revocation reason',
      'use 0 to 6, 9 or 10 (RFC 5280 §5.3.1)',
    );
  }
  const { explanationUrl: url } = command;
  // Clients print it: what is no URL could be anything (RFC 9773 §4.2).
  if (url === undefined || (/^https?:\/\/[\x21-\x7e]+$/.test(url) && url.length <= MAX_URL)) {
    return undefined;
  }
  return refusal(
    'invalid_request',
    'the explanation is not a valid URL',
    `use an http:// or https:// URL of at most ${MAX_URL} characters`,
  );
}

/** Whether there is anything left to renew or revoke. */
function isCurrent(tx: Transaction, certificate: Draft): boolean {
  const { notAfterMs } = certificateSpec(certificate);
  return storedStatus(certificate, 'status') !== 'revoked' && notAfterMs > tx.now.wallMs;
}

/** No clock decides whether it comes after the beginning: that one may have been ahead. */
function endWhole(tx: Transaction, recall: string): void {
  const { kind, id } = endKey(recall);
  tx.put(kind, id, { over: Math.max(timestampMs(tx.timestamp()), begunMs(findEnd(tx, recall))) });
}

/** Of the certificates that were recalled last. */
function begunMs(end: Draft | undefined): number {
  return Number(end?.fields['told'] ?? 0);
}

/** False when it stands so already. */
function write(tx: Transaction, certificate: Draft, command: RecallCommand): boolean {
  const { id, fields } = certificate;
  const before = recallOf(certificate);
  if (command.kind === 'note-replaced') {
    if (fields['renewed'] !== undefined) return false;
    tx.put('certificate', id, { renewed: tx.now.wallMs });
    return true;
  }
  if (command.kind === 'end-recall') {
    if (before === undefined || before.id !== command.recall) return false;
    const end = findEnd(tx, command.recall);
    // Another one of this name has begun since.
    if (end?.fields['over'] !== undefined && !isEnded(before, end)) return false;
    const over = { ...before, isOver: true };
    tx.put('certificate', id, { recall: last(fields['recall'], tx.timestamp(), over) });
    return true;
  }
  const { kind: _, serials: __, recall, ...terms } = command;
  const end = findEnd(tx, recall);
  const isMore = before?.id === recall && !isEnded(before, end);
  const atMs = isMore ? before.atMs : Math.max(tx.now.wallMs, Number(end?.fields['over'] ?? 0) + 1);
  const next = { id: recall, atMs, ...terms };
  if (before !== undefined && sameJson(before as unknown as Json, next)) return false;
  tx.put('certificate', id, { recall: last(fields['recall'], tx.timestamp(), next) });
  const { kind: notice, id: key } = endKey(recall);
  tx.put(notice, key, { told: Math.max(atMs, begunMs(end)) });
  return true;
}

function findEnd(tx: Transaction, recall: string): Draft | undefined {
  const { kind, id } = endKey(recall);
  return tx.get(kind, id);
}
