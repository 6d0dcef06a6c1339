// The database of `openssl ca` and easy-rsa, usually index.txt. Each line has six fields with tabs
// between them: status, expiry, revocation, serial number, file name and subject.

import type { Revocation } from '../../../../core/features/acme/records/serial-entry.ts';
import { repairUtf8 } from '../../../../core/features/acme/records/whole-names.ts';
import { serialOf } from '../../../../core/lib/serial.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { TAG } from '../../../../io/pki/der.ts';
import { readTime } from '../../../../io/pki/der-reader.ts';
import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { ATTRIBUTE_LABELS, attributesOf } from '../../../../io/pki/x509/name.ts';
import { refuse } from '../../../../io/pki/x509/refusal.ts';

export interface IndexLine {
  readonly serial: string;
  readonly notAfterMs: number;
  /** As in the file, such as `/O=Example/CN=alice`. */
  readonly subject: string;
  readonly revocation?: Revocation;
}

/** What a line must agree with. */
export type Indexed = Pick<Certificate, 'serial' | 'notAfterMs' | 'subject'>;

const { unspecified, keyCompromise, cACompromise, certificateHold } = REVOCATION_REASONS;

/** By lower-case name. OpenSSL has three of its own. */
const REASONS: ReadonlyMap<string, number> = new Map([
  ...Object.entries(REVOCATION_REASONS).map(([name, code]) => [name.toLowerCase(), code] as const),
  ['keytime', keyCompromise],
  ['cakeytime', cACompromise],
  ['holdinstruction', certificateHold],
]);

export function isIndexLine(line: string): boolean {
  return /^[VRES]\t\d{12,14}Z\t/.test(line);
}

/** `S` is a suspension, and the reason `removeFromCRL` ends a hold. */
export function isRevokedLine(line: string): boolean {
  return /^[RS]/.test(line) && !/,removeFromCRL$/i.test(line.split('\t')[2] ?? '');
}

/** Throws X509Refusal or DerError. */
export function parseIndexLine(line: string): IndexLine {
  const [, expiry = '', revoked = '', digits = '', , subject] = line.split('\t');
  const serial = serialOf(digits);
  if (!isIndexLine(line) || subject === undefined || serial === undefined) {
    refuse('the line is not in the format of index.txt');
  }
  const certificate = { serial, notAfterMs: parseDate(expiry), subject };
  if (!isRevokedLine(line)) return certificate;
  // A suspension has no date.
  if (line.startsWith('S'))
    return { ...certificate, revocation: { atMs: Date.now(), reason: certificateHold } };
  const [date = '', name] = revoked.split(',');
  const reason = name === undefined ? unspecified : REASONS.get(name.toLowerCase());
  if (reason === undefined) refuse('the line has an unknown revocation reason');
  return { ...certificate, revocation: { atMs: parseDate(date), reason } };
}

export function isHold({ revocation }: IndexLine): boolean {
  return revocation?.reason === certificateHold;
}

/** What differs between a line and the certificate with its serial number, if anything. */
export function mismatch(line: IndexLine, certificate: Indexed): string | undefined {
  if (!hasSubject(line, certificate)) return 'the subject differs';
  return line.notAfterMs === certificate.notAfterMs ? undefined : 'the expiry differs';
}

/** Decodes the letters that OpenSSL has escaped. `openssl req` may have encoded them twice. */
export function readableSubject(subject: string): string {
  return subject.replace(/(?:\\x[89A-F][0-9A-F])+/gi, (escapes) => {
    return repairUtf8(repairUtf8(unescaped(Buffer.from(escapes))));
  });
}

/** The common names and email addresses in a line's subject. */
export function subjectNames(subject: string): readonly string[] {
  return subject
    .split(/(?<!\\)[/+](?=[\w.-]+=)/)
    .flatMap((attribute) => /^(?:CN|emailAddress)=(.+)/.exec(attribute)?.[1] ?? [])
    .map((name) => name.replace(/\\([/+])/g, '$1'));
}

function parseDate(text: string): number {
  const tag = text.length === 13 ? TAG.utcTime : TAG.generalizedTime;
  const content = Buffer.from(text);
  return readTime({ tag, content, bytes: content }, 'a date');
}

function hasSubject({ serial, subject: text }: IndexLine, { subject }: Indexed): boolean {
  const attributes = attributesOf(subject);
  // OpenSSL writes the serial number in place of an empty subject.
  if (attributes.length === 0) return text === '' || serialOf(text) === serial;
  let rest = unescaped(Buffer.from(text));
  for (const { oid, value } of attributes) {
    const [prefix, label] = /^[/+]([\w.-]+)=/.exec(rest) ?? [];
    // OpenSSL has labels for many more attributes than we do.
    if (prefix === undefined || label !== (ATTRIBUTE_LABELS.get(oid) ?? label)) return false;
    const content = unescaped(value.content);
    if (!rest.startsWith(content, prefix.length)) return false;
    rest = rest.slice(prefix.length + content.length);
  }
  return rest === '';
}

/** One character for each byte. OpenSSL writes \xHH for other bytes than ASCII, and since 3.0, \/ and \+. */
function unescaped(bytes: Uint8Array): string {
  return Buffer.from(bytes)
    .toString('latin1')
    .replace(/\\x([0-9A-F]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
    .replace(/\\+([/+])?/g, (_, separator = '\\') => separator);
}
