// Warnings about a profile's key_usage and eku. They are never errors: a released config must load,
// and a certificate that some software rejects may work elsewhere.
// Never here: the key usages that each EKU needs (server/ca/leaves/purposes.ts).

import type { LeafKeyUsage } from '../../../../core/features/ca/issuance.ts';
import type { DottedOid } from '../../../../core/lib/x509.ts';
import { KEY_TYPES, type KeyType } from '../../../../io/pki/x509/key-type.ts';
import { OID } from '../../../../io/pki/x509/oids.ts';
import type { KeyKind } from '../../../../io/pki/x509/public-key.ts';
import { leafKeyUsages } from '../../../ca/leaves/leaf-policy.ts';
import { findPurpose, isTimeStampingOnly, isUsable } from '../../../ca/leaves/purposes.ts';
import type { Config } from '../../../config/config.ts';
import type { Violation } from '../../../config/violation.ts';
import { KEY_USAGES, type ProfileConfig, profilesIn, usagesOf } from './profiles.ts';

interface Warning extends Omit<Violation, 'paths'> {
  readonly key: 'eku' | 'key_usage';
}

/** The longest OID that an order can store. */
const MAX_OID_LENGTH = 128;

export function usageWarnings(config: Config): readonly Violation[] {
  return profilesIn(config).flatMap(({ path, profile }) => {
    const checks = [ekuWarnings, keyUsageWarnings, timeStampingWarnings];
    return checks
      .flatMap((check) => check(profile))
      .map(({ key, ...warning }): Violation => {
        return { paths: [[...path, key], path], reportedAs: 'warning', ...warning };
      });
  });
}

function ekuWarnings(profile: ProfileConfig): readonly Warning[] {
  const { purposes } = usagesOf(profile);
  const errors = purposes
    .filter((oid) => !isEncodable(oid))
    .map((oid): Warning => {
      const message = `${oid} is not a valid OID, so no certificate can be issued`;
      return { key: 'eku', message, fix: 'correct it, or remove it' };
    });
  if (purposes.some(({ length }) => length > MAX_OID_LENGTH)) {
    const message = `ACME orders fail with an OID of over ${MAX_OID_LENGTH} characters`;
    errors.push({ key: 'eku', message, fix: 'use a shorter OID' });
  }
  if (!purposes.includes(OID.anyExtendedKeyUsage) || purposes.some(findPurpose)) return errors;
  const message = 'OpenSSL does not accept anyExtendedKeyUsage for TLS or S/MIME';
  const fix = 'add each usage that you need to eku, such as "server_auth"';
  // Unlike the others, this one is only advice.
  return [...errors, { key: 'eku', message, fix, reportedAs: undefined }];
}

/** X.690 §8.19.4: under the arcs 0 and 1, the second arc is at most 39. */
function isEncodable(oid: DottedOid): boolean {
  const [first, second] = oid.split('.').map(Number);
  return first === 2 || second! < 40;
}

/** Reports an EKU that no allowed key type gets a key usage for, or else the key types that fail. */
function keyUsageWarnings(profile: ProfileConfig): readonly Warning[] {
  const { purposes } = usagesOf(profile);
  const issued = issuedUsages(profile);
  const unmet = purposes
    .flatMap((oid) => findPurpose(oid) ?? [])
    .filter(({ needs }) => !needs.some((usage) => issued.includes(usage)));
  if (unmet.length > 0) {
    return unmet.map(({ name, oid, needs }) => ({
      key: 'key_usage',
      message: `most software rejects these certificates for ${name ?? oid}`,
      fix: `add "${settingOf(needs[0]!)}" to key_usage, or change eku`,
    }));
  }
  const refused = keyTypesOf(profile).filter(
    (type) => !isUsable(purposes, usagesFor(type, profile)),
  );
  if (refused.length === 0) return [];
  const families = new Set(refused.map((type) => type.split(':')[0]));
  const message = `key_usage does not suit these key types: ${[...families].join(', ')}`;
  const fix = 'add "digital_signature", or list other types in allowed_key_types';
  return [{ key: 'key_usage', message, fix }];
}

function timeStampingWarnings(profile: ProfileConfig): readonly Warning[] {
  const { purposes } = usagesOf(profile);
  if (!purposes.includes(OID.timeStamping)) return [];
  if (!isTimeStampingOnly(purposes)) {
    const message = 'OpenSSL rejects time_stamping with any other eku (RFC 3161 §2.3)';
    return [{ key: 'eku', message, fix: 'give time_stamping a profile of its own' }];
  }
  return issuedUsages(profile)
    .filter((usage) => !isUsable(purposes, [usage]))
    .map(settingOf)
    .map((name) => ({
      key: 'key_usage',
      message: `OpenSSL rejects time_stamping with ${name}`,
      fix: `remove "${name}" from key_usage`,
    }));
}

function keyTypesOf({ allowedKeyTypes }: ProfileConfig): readonly KeyType[] {
  return allowedKeyTypes.length > 0 ? allowedKeyTypes : KEY_TYPES;
}

/** The key usages that a certificate for this type of key gets. */
function usagesFor(type: KeyType, profile: ProfileConfig): readonly LeafKeyUsage[] {
  return leafKeyUsages(type.startsWith('rsa:') ? 'rsa' : (type as KeyKind), usagesOf(profile));
}

/** The key usages that at least one allowed type of key gets. */
function issuedUsages(profile: ProfileConfig): readonly LeafKeyUsage[] {
  return [...new Set(keyTypesOf(profile).flatMap((type) => usagesFor(type, profile)))];
}

function settingOf(usage: LeafKeyUsage): string {
  return Object.entries(KEY_USAGES).find(([, each]) => each === usage)![0];
}
