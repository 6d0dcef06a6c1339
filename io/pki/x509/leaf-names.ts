// Reads the names of a certificate that other software has issued, which need not be ones that Akamu would.
// Invariant: a name of an ACME type is canonical. Any other has a type that no client can validate.

import {
  type Identifier,
  identifierKey,
  readIdentifier,
} from '../../../core/lib/names/identifier.ts';
import { sanitizeLine } from '../../printable.ts';
import { TAG } from '../der.ts';
import { type DerValue, readChildren, readDer } from '../der-reader.ts';
import { type Certificate, isCaCertificate } from './certificate.ts';
import { findExtension } from './extension-reader.ts';
import { rawName } from './general-name.ts';
import { commonNamesOf } from './name.ts';
import { unlessMalformed } from './refusal.ts';

const MAX_LENGTH = 250;

/** The SANs, or the common name if none of them can be read or it is a CA. Throws DerError. */
export function leafNames(certificate: Certificate): readonly Identifier[] {
  const { extensions, subject } = certificate;
  const commonNames = unlessMalformed(() => commonNamesOf(subject, 'the subject')) ?? [];
  // An ACME client that controls a host of the same name must not be able to revoke a CA.
  if (isCaCertificate(certificate)) return [...new Set(commonNames)].map(otherName);
  const what = 'subjectAltName';
  const extension = findExtension(extensions, what);
  const values = extension ? readChildren(readDer(extension.value, TAG.sequence, what), what) : [];
  const sans = values.flatMap((value) => altName(value) ?? []);
  const names = sans.length > 0 ? sans : commonNames.map(commonName);
  return [...new Map(names.map((name) => [identifierKey(name), name])).values()];
}

function altName(value: DerValue): Identifier | undefined {
  const raw = unlessMalformed(() => rawName(value));
  if (raw === undefined) return undefined;
  const reading = readIdentifier({ type: raw.type, value: raw.text });
  return reading.ok ? reading.value : otherName(raw.text);
}

function commonName(value: string): Identifier {
  const readings = ['ip', 'dns', 'email'].map((type) => readIdentifier({ type, value }));
  return readings.find((reading) => reading.ok)?.value ?? otherName(value);
}

/** Records accept identifiers of unknown types, which can be searched and shown like the rest. */
function otherName(text: string): Identifier {
  return { type: 'other' as Identifier['type'], value: sanitizeLine(text, MAX_LENGTH) };
}
