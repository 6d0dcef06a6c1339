// What an operator wants of the CA: to revoke a certificate, to deactivate an account, to withdraw an
// external account key, or to make one. Whoever asks is believed: the shell lets in operators only.
// Invariant: to ask again changes nothing and shows what stands; nothing is refused for want of what
// another node has written before that one was asked. Never here: who may ask, how it is printed.

import type { WebResponse } from '../contract/effect.ts';
import type { CaCommand, KeyCommand } from '../contract/input.ts';
import type { Policy } from '../contract/policy.ts';
import { isWithin } from '../contract/role.ts';
import { sameJson } from '../crdt/canonical.ts';
import { unreachable } from '../lib/assert.ts';
import { fromBase64Url } from '../lib/bytes.ts';
import type { Json } from '../lib/json.ts';
import {
  accountStatus,
  certificateSpec,
  issuedCertificate,
  registerMember,
  storedStatus,
} from '../object/records.ts';
import { isRevocationReason, REVOCATION_REASONS } from '../object/revocation-reason.ts';
import { standingRecall } from '../revocation/recall.ts';
import { done, notReady, peersUnreachable, refusal } from '../runtime/result.ts';
import type { Transaction } from '../runtime/transaction.ts';
import { deactivate } from './account.ts';
import { cancelWith } from './auto-renewal.ts';
import { revoke } from './certificate.ts';
import { revocationReason } from './compromise.ts';
import { createKey, withdrawKey } from './external-account.ts';
import type { Held } from './held.ts';

/** Who the log says it was, when it was whoever is on the host. */
const LOCAL = 'local operator';
/** RFC 5280 §4.1.2.2: at most 20 bytes. */
const SERIAL = /^(?:[0-9a-f]{2}){1,20}$/;
const ACCOUNT = /^[A-Za-z0-9_-]{1,128}$/;
/** Bytes of a secret: as many as HS256 puts out (RFC 2104 §3). */
const MIN_SECRET = 32;
/** As [server.eab_keys] takes it. */
const KID = /^[\x21-\x7e]{1,255}$/;
/** Browsers take these out of a path, so nobody could withdraw such a key on the web page. */
const STEPS: readonly string[] = ['.', '..'];

/** Carries out a command. `unready`: why this node does not serve, if it does not. */
export function administerCa(
  tx: Transaction,
  policy: Policy,
  unready: string | undefined,
  command: CaCommand,
  by: string = LOCAL,
): WebResponse {
  if (unready !== undefined) return notReady(unready);
  switch (command.kind) {
    case 'revoke':
      return revokeSerial(tx, command, by);
    case 'deactivate':
      return deactivateAccount(tx, command.account, by);
    case 'revoke-eab':
      return withdraw(tx, policy, command.kid, by);
    default:
      return unreachable(command);
  }
}

/** Makes an external account key, which all nodes know as soon as this one. */
export function createBinding(
  tx: Transaction,
  held: Pick<Held, 'policy' | 'sealingKey'>,
  unready: string | undefined,
  { kid, secret, isShared }: KeyCommand,
  by: string = LOCAL,
): WebResponse {
  if (unready !== undefined) return notReady(unready);
  if (!KID.test(kid) || STEPS.includes(kid)) {
    const fix = 'use 1 to 255 printable ASCII characters without spaces, other than "." and ".."';
    return refusal('invalid_request', 'invalid EAB key ID', fix);
  }
  const content = fromBase64Url(secret);
  if (content === undefined || content.length < MIN_SECRET) {
    return refusal(
      'invalid_request',
      'the HMAC key is too short',
      `send at least ${MIN_SECRET} bytes, base64url-encoded`,
    );
  }
  // Whoever has it on another node would find that his secret is void.
  if (!tx.syncBarrier('a key is bound')) {
    return peersUnreachable('the key ID may be in use on another node');
  }
  if (!createKey(tx, held, { kid, content, isShared }, by)) {
    const fix = 'choose another key ID; used and revoked IDs cannot be reused';
    return refusal('already_exists', 'an EAB key with this ID already exists', fix);
  }
  return done({ kid, state: isShared ? 'shared' : 'free' });
}

function revokeSerial(
  tx: Transaction,
  {
    serial,
    reason = REVOCATION_REASONS.unspecified,
    recall,
    cas,
  }: Extract<CaCommand, { kind: 'revoke' }>,
  by: string,
): WebResponse {
  if (!SERIAL.test(serial)) {
    const fix = 'use lowercase hex with an even number of digits and no colons';
    return refusal('invalid_request', 'invalid serial number', fix);
  }
  if (!isRevocationReason(reason)) {
    return refusal(
      'invalid_request',
      'invalid revocation reason',
      'use 0 to 6, 9 or 10 (RFC 5280 §5.3.1)',
    );
  }
  const certificate = issuedCertificate(tx, serial);
  if (!certificate || !isWithin(cas, certificateSpec(certificate).ca)) {
    return unknown(tx, 'certificate not found', 'check the serial number with: akamu cert list');
  }
  const stands = (standingRecall(tx, certificate) ?? null) as Json;
  const isWanted = recall === undefined || sameJson(stands, recall);
  const isNew =
    isWanted &&
    revoke(tx, certificate, reason, { by, ...(recall !== undefined && { via: 'recall' }) });
  // Where another is to take its place the renewals go on, unless all of them have a lost key.
  const isReplaced = reason === REVOCATION_REASONS.superseded || recall !== undefined;
  const goesOn = isReplaced && reason !== REVOCATION_REASONS.keyCompromise;
  if (isNew && !goesOn) cancelWith(tx, certificate);
  const current = tx.get('certificate', serial)!;
  return done({
    serial,
    names: certificateSpec(current).identifiers.map(({ value }) => value),
    status: storedStatus(current, 'status'),
    reason: revocationReason(current) ?? REVOCATION_REASONS.unspecified,
    revokedMs: registerMember(current, 'revocation', 'atMs') ?? null,
    changed: isNew,
  });
}

function deactivateAccount(tx: Transaction, id: string, by: string): WebResponse {
  if (!ACCOUNT.test(id)) {
    return refusal('invalid_request', 'invalid account ID', 'use the last part of the account URL');
  }
  const account = tx.get('account', id);
  if (account === undefined) {
    return unknown(tx, 'account not found', 'check the ID with: akamu account list');
  }
  const isNew = accountStatus(tx, account) === 'valid';
  if (isNew) deactivate(tx, account, { by });
  const status = accountStatus(tx, tx.get('account', id)!);
  return done({ account: id, status, changed: isNew });
}

function withdraw(tx: Transaction, policy: Policy, kid: string, by: string): WebResponse {
  if (!KID.test(kid)) {
    return refusal(
      'invalid_request',
      'invalid EAB key ID',
      'check the key ID with: akamu eab list',
    );
  }
  const withdrawal = withdrawKey(tx, policy, kid, by);
  if (withdrawal === undefined) {
    return unknown(tx, 'EAB key not found', 'check the key ID with: akamu eab list');
  }
  const { usedBy, isNew } = withdrawal;
  return done({ kid, status: 'revoked', usedBy, changed: isNew });
}

/** Refuses what this node does not know, once the cluster has been asked. */
function unknown(tx: Transaction, error: string, fix: string): WebResponse {
  if (!tx.syncBarrier('a refusal')) return peersUnreachable(`${error} on this node`);
  const elsewhere = tx.isSingleNode ? '' : ', or try another node in case this one is partitioned';
  return refusal('not_found', error, fix + elsewhere);
}
