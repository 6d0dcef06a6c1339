// The file format of an invitation: JSON, encrypted with a key from a passphrase (scrypt), as text
// that survives copy and paste. A checksum tells a damaged file from a wrong passphrase.
// Invariant: everything, including the expiry time, is authenticated before it is used.

import { hash, randomBytes, scryptSync } from 'node:crypto';
import { OperatorError } from '../../../../io/operator-error.ts';
import { seal, unseal } from '../../../../io/pki/crypto/sealing.ts';
import { formatMinute } from '../../../../io/printable.ts';

export interface Invitation {
  readonly expiresMs: number;
  /** The gossip URLs of the cluster's nodes, starting with the one that wrote the invitation. */
  readonly urls: readonly string[];
  /** The config file for a new node, still with the inviting node's listen addresses. */
  readonly settings: string;
  /** `path` is relative to the new node's directory; `content` is base64. */
  readonly files: readonly { readonly path: string; readonly content: string }[];
}

const BEGIN = '-----BEGIN AKAMU INVITATION-----';
const END = '-----END AKAMU INVITATION-----';
const VERSION = 1;
const CONTEXT = 'cluster invitation v1';
/** RFC 7914: 128 MiB and some tenths of a second for each guess. */
const SCRYPT = { N: 131_072, r: 8, p: 1, maxmem: 268_435_456 } as const;
const SALT_BYTES = 16;
const CHECKSUM_BYTES = 8;

export function sealBundle(invitation: Invitation, passphrase: string): string {
  const salt = randomBytes(SALT_BYTES);
  const box = seal(keyOf(passphrase, salt), CONTEXT, Buffer.from(JSON.stringify(invitation)));
  const body = Buffer.concat([Buffer.of(VERSION), salt, box]);
  const text = Buffer.concat([body, checksumOf(body)]).toString('base64');
  return `${BEGIN}\n${text.replace(/.{1,64}/g, '$&\n')}${END}\n`;
}

/** The encrypted content of a bundle. Throws an OperatorError unless the file is intact. */
export function readBundle(text: string, file: string): Buffer {
  const start = text.indexOf(BEGIN);
  const end = text.indexOf(END);
  if (start < 0) {
    throw new OperatorError({
      problem: `${file} is not an invitation`,
      fix: 'create one with',
      command: 'akamu cluster invite',
    });
  }
  if (end < start)
    throw new OperatorError({ problem: `${file} is truncated`, fix: 'copy it again' });
  const encoded = text.slice(start + BEGIN.length, end).replace(/\s/g, '');
  const bytes = Buffer.from(encoded, 'base64');
  const body = bytes.subarray(0, -CHECKSUM_BYTES);
  const isIntact = checksumOf(body).equals(bytes.subarray(-CHECKSUM_BYTES));
  if (!isIntact || bytes.toString('base64') !== encoded) {
    throw new OperatorError({ problem: `${file} is damaged or was edited`, fix: 'copy it again' });
  }
  if (body[0] !== VERSION) {
    throw new OperatorError({
      problem: `${file} is from a newer version of Akamu`,
      fix: 'install that version here',
    });
  }
  return body.subarray(1);
}

/** Throws an OperatorError if the passphrase is wrong or the invitation has expired. */
export function openBundle(sealed: Buffer, passphrase: string, nowMs: number): Invitation {
  const key = keyOf(passphrase, sealed.subarray(0, SALT_BYTES));
  const content = unseal(key, CONTEXT, sealed.subarray(SALT_BYTES));
  if (content === undefined) {
    throw new OperatorError({
      problem: 'wrong passphrase, or the invitation was tampered with',
      fix: 'use the passphrase from the `akamu cluster invite` that wrote this file',
    });
  }
  const invitation: Invitation = JSON.parse(Buffer.from(content).toString());
  if (nowMs < invitation.expiresMs) return invitation;
  throw new OperatorError({
    problem:
      `the invitation expired at ${formatMinute(invitation.expiresMs)} UTC, and this host's ` +
      `clock says ${formatMinute(nowMs)} UTC`,
    fix: 'create a new one with',
    command: 'akamu cluster invite',
  });
}

function keyOf(passphrase: string, salt: Uint8Array): Uint8Array {
  return scryptSync(passphrase.normalize('NFC').trim(), salt, 32, SCRYPT);
}

function checksumOf(body: Uint8Array): Buffer {
  return hash('sha256', body, 'buffer').subarray(0, CHECKSUM_BYTES);
}
