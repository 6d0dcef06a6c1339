// X.509 extensions (RFC 5280 §4.2): the encodings this CA writes.
// Invariant: each function returns one whole Extension, with the criticality RFC 5280 asks for.
// Never here: which certificate gets which extension (server/ca/profile.ts), reading
// (extension-reader.ts).

import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { GENERAL_NAME } from '../../../core/lib/names/name-types.ts';
import type { DottedOid } from '../../../core/lib/x509.ts';
import {
  boolean,
  characterString,
  contextTag,
  encode,
  explicit,
  integer,
  namedBits,
  nullValue,
  octetString,
  sequence,
} from '../der.ts';
import { generalName } from './general-name.ts';
import { encodedOid, type Oid, type OidName } from './oids.ts';

/** Bit numbers of keyUsage (RFC 5280 §4.2.1.3) that this CA sets. */
export const KEY_USAGE = {
  digitalSignature: 0,
  contentCommitment: 1,
  keyEncipherment: 2,
  dataEncipherment: 3,
  keyAgreement: 4,
  keyCertSign: 5,
  crlSign: 6,
} as const;
export type KeyUsage = keyof typeof KEY_USAGE;

/** Encodes one Extension. DER omits `criticality` when it has its default value, false. */
export function extension(
  name: Oid,
  criticality: 'critical' | 'not critical',
  value: Uint8Array,
): Uint8Array {
  const critical = criticality === 'critical' ? [boolean(true)] : [];
  return sequence(encodedOid(name), ...critical, octetString(value));
}

export function basicConstraintsCa(pathLength?: number): Uint8Array {
  const limit = pathLength === undefined ? [] : [integer(pathLength)];
  return extension('basicConstraints', 'critical', sequence(boolean(true), ...limit));
}

export function basicConstraintsLeaf(): Uint8Array {
  return extension('basicConstraints', 'critical', sequence());
}

export function keyUsage(usages: readonly KeyUsage[]): Uint8Array {
  return extension('keyUsage', 'critical', namedBits(usages.map((usage) => KEY_USAGE[usage])));
}

export function extKeyUsage(
  purposes: readonly (OidName | DottedOid)[],
  criticality: 'critical' | 'not critical' = 'not critical',
): Uint8Array {
  return extension('extKeyUsage', criticality, sequence(...purposes.map(encodedOid)));
}

export function subjectKeyIdentifier(keyId: Uint8Array): Uint8Array {
  return extension('subjectKeyIdentifier', 'not critical', octetString(keyId));
}

export function authorityKeyIdentifier(keyId: Uint8Array): Uint8Array {
  const value = sequence(encode(contextTag(0, 'primitive'), keyId));
  return extension('authorityKeyIdentifier', 'not critical', value);
}

export function certificatePolicies(...policies: readonly (OidName | DottedOid)[]): Uint8Array {
  const entries = policies.map((policy) => sequence(encodedOid(policy)));
  return extension('certificatePolicies', 'not critical', sequence(...entries));
}

/** Critical exactly when the subject is empty (RFC 5280 §4.2.1.6). */
export function subjectAltName(
  names: readonly Identifier[],
  criticality: 'critical' | 'not critical',
): Uint8Array {
  return extension('subjectAltName', criticality, sequence(...names.map(generalName)));
}

/** RFC 6960 §4.2.2.2.1: clients need not check a responder's certificate for revocation. */
export function ocspNoCheck(): Uint8Array {
  return extension('ocspNoCheck', 'not critical', nullValue());
}

export function crlDistributionPoints(url: string): Uint8Array {
  const point = sequence(explicit(0, explicit(0, uri(url))));
  return extension('crlDistributionPoints', 'not critical', sequence(point));
}

/** Says that no revocation information is available (RFC 9608 §2). */
export function noRevAvail(): Uint8Array {
  return extension('noRevAvail', 'not critical', nullValue());
}

/** The OCSP and issuer URLs; at least one must be given. */
export function authorityInfoAccess(urls: { ocsp?: string; caIssuers?: string }): Uint8Array {
  const rows: readonly [OidName, string | undefined][] = [
    ['accessOcsp', urls.ocsp],
    ['accessCaIssuers', urls.caIssuers],
  ];
  const descriptions = rows
    .filter(([, url]) => url !== undefined)
    .map(([method, url]) => sequence(encodedOid(method), uri(url!)));
  return extension('authorityInfoAccess', 'not critical', sequence(...descriptions));
}

function uri(url: string): Uint8Array {
  return characterString(GENERAL_NAME.uri, url);
}
