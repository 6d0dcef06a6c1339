// Reads the names of a certificate that other software has issued, which need not be ones that Akamu would.
// Invariant: a name of an ACME type is canonical. Any other has a type that no client can validate.

import {
  type Identifier,
  identifierKey,
  readIdentifier,
} from '../../../core/lib/names/identifier.ts';
import { MAX_IMPORTED_NAME, primaryNames } from '../../../core/lib/names/imported-names.ts';
import { hostInCommonName } from '../../../core/lib/names/person.ts';
import { sanitizeLine } from '../../printable.ts';
import { TAG } from '../der.ts';
import { readChildren, readDer } from '../der-reader.ts';
import { type Certificate, isCaCertificate } from './certificate.ts';
import { findExtension } from './extension-reader.ts';
import { type RawName, rawName } from './general-name.ts';
import { commonNamesOf } from './name.ts';
import { unlessMalformed } from './refusal.ts';

/** The names that an import stores. Throws DerError. */
export function leafNames(certificate: Certificate): readonly Identifier[] {
  const { extensions, subject } = certificate;
  const commonNames = unlessMalformed(() => commonNamesOf(subject, 'the subject')) ?? [];
  // An ACME client that controls a host of the same name must not be able to revoke a CA.
  if (isCaCertificate(certificate)) return [...new Set(commonNames)].map(otherName);
  const what = 'subjectAltName';
  const extension = findExtension(extensions, what);
  const values = extension ? readChildren(readDer(extension.value, TAG.sequence, what), what) : [];
  const sans = values.flatMap((value) => unlessMalformed(() => rawName(value)) ?? []);
  // Active Directory has a common name for each container. The holder's comes last.
  const own = commonNames.filter(
    (text, at) => at === commonNames.length - 1 || hostInCommonName(text),
  );
  const all = [...sans, ...own.map((text): RawName => ({ type: 'cn', text }))];
  const names = primaryNames(all).map((name) =>
    name.type === 'cn' ? commonName(name.text) : altName(name),
  );
  return [...new Map(names.map((name) => [identifierKey(name), name])).values()];
}

function altName({ type, text }: RawName): Identifier {
  const reading = readIdentifier({ type, value: text });
  return reading.ok ? reading.value : otherName(text);
}

function commonName(value: string): Identifier {
  const readings = ['ip', 'dns', 'email'].map((type) => readIdentifier({ type, value }));
  return readings.find((reading) => reading.ok)?.value ?? otherName(value);
}

/** Records accept identifiers of unknown types, which can be searched and shown like the rest. */
function otherName(text: string): Identifier {
  return { type: 'other' as Identifier['type'], value: sanitizeLine(text, MAX_IMPORTED_NAME) };
}
