// Builds the commands that the EST listener sends for a device, with or without a mistake.
// Invariant: only the retries of one request share a CSR, so a checker can tell by the CSR which
// request the signer works for.

import { passwordCredential } from '../../../core/features/enrollment/contract.ts';
import { fromBase64, toBase64, toBase64Url } from '../../../core/lib/bytes.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import type { WorldView } from '../../world/world.ts';
import type { SimKey } from '../acme/crypto.ts';
import type { CommandOf } from '../results.ts';
import type { DeviceKey } from './keys.ts';

export type Enroll = CommandOf<'enroll'>;

/** `short` and `closed` are profiles, and `default` and `lab` are CAs. */
export const LABELS = ['none', 'short', 'closed', 'default', 'lab', 'unknown'] as const;
export const ENROLLMENT_MISTAKES = [
  'none',
  'a wrong password',
  'a short password',
  'many wrong passwords',
  'a name without a grant',
] as const;
export const RENEWAL_MISTAKES = [
  'none',
  'an extra name',
  'a missing name',
  'a forged certificate',
  'a certificate without an enrollment',
] as const;
export type Mistake = (typeof ENROLLMENT_MISTAKES | typeof RENEWAL_MISTAKES)[number];

/** The shortest start of a secret that is a password. */
export const PASSWORD_CHARACTERS = 24;

export interface Applicant {
  readonly index: number;
  readonly key: DeviceKey;
}

/** The key pair in the CSR, and the other choices of one request. */
export interface Choices {
  readonly pair: SimKey;
  readonly label: string | undefined;
  readonly mistake: Mistake;
}

/** Devices with an odd number cut their password to the shortest length. */
export function enrollmentOf(world: WorldView, device: Applicant, choices: Choices): Enroll {
  const { kid, secret } = device.key;
  const { mistake } = choices;
  const whole = toBase64Url(secret);
  const usual = device.index % 2 === 0 ? whole.length : PASSWORD_CHARACTERS;
  const start = whole.slice(0, mistake === 'a short password' ? PASSWORD_CHARACTERS - 1 : usual);
  const password = mistake.includes('wrong password') ? `${start.slice(0, -1)}!` : start;
  const credential = passwordCredential(world.crypto.primitives, kid, password);
  return { ...requestOf(world, device, choices), credential };
}

export function renewalOf(
  world: WorldView,
  device: Applicant,
  choices: Choices,
  own: string,
): Enroll {
  const { mistake } = choices;
  const der = mistake === 'a forged certificate' ? forged(own) : own;
  return { ...requestOf(world, device, choices), credential: { type: 'certificate', der } };
}

export function isRightPassword(
  { crypto }: WorldView,
  { kid, secret }: DeviceKey,
  { length, mac }: { readonly length: number; readonly mac: string },
): boolean {
  const right = passwordCredential(crypto.primitives, kid, toBase64Url(secret).slice(0, length));
  return length >= PASSWORD_CHARACTERS && mac === right.mac;
}

function requestOf({ crypto }: WorldView, device: Applicant, { pair, label, mistake }: Choices) {
  const { spkiHash, thumbprint, keyType } = pair;
  const identifiers = namesOf(device, mistake);
  return {
    kind: 'enroll',
    csr: crypto.encodeCsr(identifiers, pair),
    key: { spkiHash, thumbprint, keyType },
    identifiers,
    label,
    client: `203.0.113.${device.index % 256}`,
  } as const;
}

/** They are not sorted. The key grants an extra name, so only the rule for renewals can refuse it. */
function namesOf({ index, key }: Applicant, mistake: Mistake): readonly Identifier[] {
  const host = `d${index}.${key.domain}`;
  const values = [
    ...(mistake === 'a missing name' ? [] : [`vpn.${host}`]),
    host,
    ...(mistake === 'an extra name' ? [`www.${host}`] : []),
    ...(mistake === 'a name without a grant' ? [key.domain] : []),
  ];
  return values.map((value) => ({ type: 'dns', value }));
}

/** It keeps the serial number. */
function forged(der: string): string {
  return toBase64(Uint8Array.of(...fromBase64(der)!, 0x20));
}
