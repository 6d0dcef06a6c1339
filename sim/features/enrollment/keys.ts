// The EAB keys with which devices enroll. Each belongs to a site, and grants the names below its domain.
// Invariant: the key ID determines the secret, the grants and the profile, so checkers need not trust
// the records.

import { toBase64Url, toUtf8 } from '../../../core/lib/bytes.ts';
import type { CommandOf } from '../results.ts';

/** A `profile` key is for a single use too, and imposes the profile `short`. */
export const KEY_KINDS = ['single', 'shared', 'profile'] as const;
export type KeyKind = (typeof KEY_KINDS)[number];

export interface DeviceKey {
  readonly site: number;
  readonly kid: string;
  /** In base64url. */
  readonly secret: string;
  readonly isShared: boolean;
  /** It is within the name constraints of the CA `lab`. */
  readonly domain: string;
  readonly grant: string;
  readonly profile: string | undefined;
}

const KID = /^site-(\d+)-(\w+)$/;

export function deviceKey(site: number, kind: KeyKind): DeviceKey {
  const kid = `site-${site}-${kind}`;
  const domain = `site-${site}.lab.example`;
  return {
    site,
    kid,
    secret: toBase64Url(toUtf8(kid.padEnd(32, '+'))),
    isShared: kind === 'shared',
    domain,
    grant: `*.${domain}`,
    profile: kind === 'profile' ? 'short' : undefined,
  };
}

/** Undefined unless the ID is that of a device's key. */
export function keyWithId(kid: string | undefined): DeviceKey | undefined {
  const [, site, name] = KID.exec(kid ?? '') ?? [];
  const kind = KEY_KINDS.find((each) => each === name);
  return kind && deviceKey(Number(site), kind);
}

export function creationOf(key: DeviceKey): CommandOf<'create-eab'> {
  const { kid, secret, isShared, grant, profile } = key;
  const imposed = profile !== undefined && { profile };
  return { kind: 'create-eab', kid, secret, isShared, grants: [grant], ...imposed };
}
