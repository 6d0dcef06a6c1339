// Recalls (forced renewal): after a problem with a key, a CA or the issuance process, an operator
// has certificates renewed now, and revoked later or once replaced. Clients learn of it through ARI
// (RFC 9773 §4.2). A recall is written into each of its certificates, so all nodes agree and later
// certificates are never part of it. Ending a recall first writes a single record, which stops its
// revocations while the certificates are still being updated. Invariant: nothing is revoked here.

import { sameJson } from '../../crdt/canonical.ts';
import { timestampMs } from '../../crdt/hlc.ts';
import { last } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import { LIMITS } from '../../lib/limits.ts';
import { isRevocationReason } from '../../lib/revocation-reason.ts';
import { CLOCK_FIX, clockDoubt } from '../../runtime/clock-guard.ts';
import { done, type Refusal, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../acme/app.ts';
import { missingCrl } from '../acme/certificates/missing-crl.ts';
import { CERTIFICATE, NOTICE } from '../acme/records/kinds.ts';
import { endKey, findEnd, isEnded, recallOf, recallStartMs } from '../acme/records/recall.ts';
import { issuedCertificate } from '../acme/records/records.ts';
import { audit } from './events.ts';
import { isValid } from './replacement.ts';

export const INVALID_REASON = refusal(
  'invalid_request',
  'invalid revocation reason',
  'use 0 to 6, 9 or 10 (RFC 5280 §5.3.1)',
);

/** Certificates recalled by one command: one page, in one transaction. */
export const RECALL_PAGE = 200;

export type RecallCommand =
  | {
      readonly kind: 'recall';
      /** The name of the recall. */
      readonly recall: string;
      readonly serials: readonly string[];
      readonly reason: number;
      readonly explanationUrl?: string;
      readonly revokeMs?: number;
      readonly revokesReplaced?: boolean;
      /** For the clock guard. */
      readonly skewedPeers?: readonly string[];
    }
  | {
      readonly kind: 'end-recall';
      readonly recall: string;
      readonly serials: readonly string[];
      /** Stops all revocations under this recall, even of certificates that are updated later. */
      readonly isWhole?: true;
    }
  /** Marks these certificates as replaced. */
  | { readonly kind: 'note-replaced'; readonly serials: readonly string[] };

const ID = /^[A-Za-z0-9_-]{1,64}$/;
const MAX_URL = 1_000;

export function changeRecall(tx: Transaction, command: RecallCommand, by = 'local operator') {
  const error = validate(command) ?? checkClock(tx, command);
  if (error !== undefined) return error;
  const { serials } = command;
  tx.need(serials.map((id) => ({ kind: 'certificate', id })));
  const found = serials.map((serial) => issuedCertificate(tx, serial));
  const current = found.filter(
    (one): one is Draft => one !== undefined && isValid(one, tx.now.wallMs),
  );
  const endsRecall = command.kind === 'end-recall' && command.isWhole === true;
  if (endsRecall) endRecall(tx, command.recall);
  const changed = current.filter((certificate) => write(tx, certificate, command));
  if ((changed.length > 0 || endsRecall) && command.kind !== 'note-replaced') {
    const kind = command.kind === 'recall' ? 'recall-started' : 'recall-ended';
    audit(tx, { kind, recall: command.recall, count: changed.length, by });
  }
  const missing = revokes(command) ? current.flatMap((one) => missingCrl(tx, one) ?? []) : [];
  const unlisted = missing[0] && { ...missing[0], count: missing.length };
  return done({ changed: changed.length, current: current.length, ...(unlisted && { unlisted }) });
}

function revokes(command: RecallCommand): boolean {
  if (command.kind !== 'recall') return false;
  return command.revokeMs !== undefined || command.revokesReplaced === true;
}

function validate(command: RecallCommand): Refusal | undefined {
  if (command.serials.length > RECALL_PAGE) {
    const fix = `send at most ${RECALL_PAGE} at a time`;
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
  if (!isRevocationReason(command.reason)) return INVALID_REASON;
  const { explanationUrl: url } = command;
  // Clients display this, so it must be a URL and not arbitrary text (RFC 9773 §4.2).
  if (url === undefined || (/^https?:\/\/[\x21-\x7e]+$/.test(url) && url.length <= MAX_URL)) {
    return undefined;
  }
  return refusal(
    'invalid_request',
    'the explanation is not a valid URL',
    `use an http:// or https:// URL of at most ${MAX_URL} characters`,
  );
}

/** A deadline or a start time from a clock that is behind would revoke early once it is corrected. */
function checkClock(tx: Transaction, command: RecallCommand): Refusal | undefined {
  if (command.kind !== 'recall') return undefined;
  const doubt = revokes(command) ? clockDoubt(tx.node, command.skewedPeers) : undefined;
  if (doubt === undefined) return undefined;
  return refusal('conflict', `cannot schedule revocations, because ${doubt}`, CLOCK_FIX);
}

/** The end is never recorded before the start, even if the starting node's clock was ahead. */
function endRecall(tx: Transaction, recall: string): void {
  tx.put(NOTICE, endKey(recall).id, {
    over: Math.max(timestampMs(tx.timestamp()), begunMs(findEnd(tx, recall))),
  });
}

/** The start time of the most recently recalled certificates. */
function begunMs(end: Draft | undefined): number {
  return (end && NOTICE.read(end, 'told')) ?? 0;
}

/** Returns false if the certificate is already in that state. */
function write(tx: Transaction, certificate: Draft, command: RecallCommand): boolean {
  const { id, fields } = certificate;
  const before = recallOf(certificate);
  if (command.kind === 'note-replaced') {
    if (CERTIFICATE.read(certificate, 'renewed') !== undefined) return false;
    tx.put(CERTIFICATE, id, { renewed: tx.now.wallMs });
    return true;
  }
  if (command.kind === 'end-recall') {
    if (before === undefined || before.id !== command.recall) return false;
    const end = findEnd(tx, command.recall);
    // A new recall with the same name has started since.
    if (end && NOTICE.read(end, 'over') !== undefined && !isEnded(before, end)) return false;
    const over = { ...before, isOver: true };
    tx.put(CERTIFICATE, id, {
      recall: last(CERTIFICATE.stored({ fields }, 'recall'), tx.timestamp(), over),
    });
    return true;
  }
  const { recall, reason, explanationUrl, revokeMs, revokesReplaced } = command;
  const end = findEnd(tx, recall);
  const isSameRecall = before?.id === recall && !isEnded(before, end);
  const endedMs = (end && NOTICE.read(end, 'over')) ?? 0;
  const atMs = isSameRecall ? before.atMs : Math.max(tx.now.wallMs, endedMs + 1);
  const startedMs = isSameRecall ? recallStartMs(before) : tx.now.wallMs;
  const next = {
    id: recall,
    atMs,
    ...(atMs > startedMs + LIMITS.timestampLeadMs && { startedMs }),
    reason,
    ...(explanationUrl !== undefined && { explanationUrl }),
    ...(revokeMs !== undefined && { revokeMs }),
    ...(revokesReplaced !== undefined && { revokesReplaced }),
  };
  if (before !== undefined && sameJson(before, next)) return false;
  tx.put(CERTIFICATE, id, {
    recall: last(CERTIFICATE.stored({ fields }, 'recall'), tx.timestamp(), next),
  });
  tx.put(NOTICE, endKey(recall).id, { told: Math.max(atMs, begunMs(end)) });
  return true;
}
