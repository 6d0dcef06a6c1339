// Reads certificates and keys in the forms that operators have: PEM or DER, with surrounding text,
// concatenated, duplicated, or mixed in one file. The result is plain PEM.
// Invariant: either everything wanted is read from the file, or it is rejected with its name and,
// if it can be converted, the command to do so.

import { X509Certificate } from 'node:crypto';
import { CRL_LABEL, isUnmarkedUtf16, scanPem } from '../../core/lib/pem.ts';
import { decodeText, FileError, readFileBytes } from '../files/operator-file.ts';
import { shellWord } from '../printable.ts';
import { type DerKind, type Known, knownDer, splitDerValues } from './der-kind.ts';
import { fromPem, type PemBlock, toPem } from './pem.ts';

type Wanted = 'certificate' | 'private key';

interface Item extends Known {
  readonly der: Uint8Array;
}

/** Builds the command that converts a file to a supported format. */
type Conversion = (file: string, target: string, isPem: boolean) => string;

/** Unsupported formats, each with the end of the error sentence and its conversion. */
const REFUSED: ReadonlyMap<DerKind, readonly [problem: string, conversion: Conversion]> = new Map<
  DerKind,
  [string, Conversion]
>([
  [
    'PKCS#12',
    [
      'is PKCS#12',
      (file, target) => `convert it with: openssl pkcs12 -in ${file} -nodes -out ${target}`,
    ],
  ],
  [
    'PKCS#7',
    [
      'is PKCS#7',
      (file, target, isPem) =>
        `convert it with: openssl pkcs7${form(isPem)} -in ${file} -print_certs -out ${target}`,
    ],
  ],
  [
    'encrypted key',
    [
      'has an encrypted private key',
      (file, target, isPem) =>
        `decrypt it with: openssl pkey${form(isPem)} -in ${file} -out ${target}`,
    ],
  ],
  [
    'OpenSSH key',
    [
      'has a private key in OpenSSH format',
      (file, target) =>
        `convert a copy: cp ${file} ${target} && ssh-keygen -p -N '' -m PKCS8 -f ${target}`,
    ],
  ],
  [
    'Java keystore',
    [
      'is a Java keystore',
      (file, target) =>
        `convert it to PKCS#12 first: keytool -importkeystore -srckeystore ${file} ` +
        `-destkeystore ${target.replace(/pem$/, 'p12')} -deststoretype PKCS12`,
    ],
  ],
  ['request', ['contains a CSR', () => 'use the certificate that was issued for it']],
]);

/** All certificates and CRLs in a file as PEM, without duplicates. Throws FileError. */
export function readCertificates(file: string, bytes?: Uint8Array): string {
  return [...new Set(pemBlocksOf(itemsIn(file, 'certificate', bytes)))].join('');
}

/**
 * What to copy of a certificate file, given with one character per byte. A private key in it stays
 * behind. Throws FileError.
 */
export function certificatesOnly(file: string, content: string): string {
  const { items } = contentsOf(file, Buffer.from(content, 'latin1'));
  if (items.every(isCertificateOrCrl)) return content;
  return pemBlocksOf(items).join('');
}

/** The certificates and CRLs in a file or a part of one, if any. Throws FileError. */
export function certificatesAndCrls(file: string, bytes: Uint8Array): readonly Item[] {
  return contentsOf(file, bytes).items.filter(isCertificateOrCrl);
}

/** Everything in a file that is recognized, including keys. Throws FileError. */
export function recognizedItems(file: string, bytes: Uint8Array): readonly Item[] {
  return contentsOf(file, bytes).items;
}

function pemBlocksOf(items: readonly Item[]): readonly string[] {
  return items.filter(isCertificateOrCrl).map(({ label, der }) => toPem(label, der));
}

function isCertificateOrCrl({ kind }: Item): boolean {
  return kind === 'certificate' || kind === 'CRL';
}

/** The certificates in a file, parsed; at least one. Throws FileError. */
export function readX509Certificates(file: string): readonly X509Certificate[] {
  const blocks = fromPem(readCertificates(file)).filter(({ label }) => label === 'CERTIFICATE');
  try {
    return blocks.map(({ der }) => new X509Certificate(der));
  } catch {
    throw new FileError(file, 'has a malformed certificate', 'copy the file again');
  }
}

/** PEM of the first private key in a file. Throws FileError. */
export function readPrivateKey(file: string): string {
  const { label, der } = itemsIn(file, 'private key').find(({ kind }) => kind === 'private key')!;
  return toPem(label, der);
}

/** Like `readPrivateKey`, but also accepts an encrypted key. */
export function readAnyPrivateKey(
  file: string,
  bytes?: Uint8Array,
): {
  readonly pem: string;
  readonly isEncrypted: boolean;
} {
  const { text, items, isPem } = contentsOf(file, bytes);
  const plain = items.find(({ kind }) => kind === 'private key');
  if (plain !== undefined) return { pem: toPem(plain.label, plain.der), isEncrypted: false };
  const item = items.find(({ kind }) => kind === 'encrypted key');
  if (item === undefined) throw withoutWanted(file, 'private key', text, items, isPem);
  // The legacy format names its cipher in a header (RFC 1421).
  const cipher = /^[ \t\u00a0\ufffd]*(DEK-Info:.*\S)/m.exec(text)?.[1];
  const headers = cipher === undefined ? '\n' : `\nProc-Type: 4,ENCRYPTED\n${cipher}\n\n`;
  return { pem: toPem(item.label, item.der).replace('\n', () => headers), isEncrypted: true };
}

/** All recognized items in a file, including at least one of the wanted kind. */
function itemsIn(file: string, wanted: Wanted, bytes?: Uint8Array): readonly Item[] {
  const { text, items, isPem } = contentsOf(file, bytes);
  if (items.some(({ kind }) => kind === wanted)) return items;
  throw withoutWanted(file, wanted, text, items, isPem);
}

function contentsOf(
  file: string,
  bytes: Uint8Array = readFileBytes(file),
): { text: string; items: readonly Item[]; isPem: boolean } {
  const text = decodeText(bytes);
  const blocks = fromPem(text);
  const broken = blocks.find(({ der, encrypted }) => der.length === 0 && !encrypted);
  if (broken !== undefined) {
    throw new FileError(
      file,
      `its PEM block "${broken.label}" is corrupted`,
      'copy the file again',
    );
  }
  const cut = scanPem(text).truncated;
  if (cut !== undefined) {
    throw new FileError(file, `its PEM block "${cut}" is truncated`, 'copy the whole file again');
  }
  const items =
    blocks.length > 0 ? blocks.flatMap(itemOf) : splitDerValues(bytes).flatMap(knownItem);
  return { text, items, isPem: blocks.length > 0 };
}

function itemOf({ label, der, encrypted }: PemBlock): readonly Item[] {
  if (encrypted) return [{ kind: 'encrypted key', label, der }];
  // OpenSSL's "TRUSTED CERTIFICATE" appends trust settings to the certificate.
  const value = label.startsWith('TRUSTED') ? splitDerValues(der)[0]! : der;
  const known = knownItem(value);
  if (known.length > 0) return known;
  // Pass on an unrecognized block with the right label, so that its parser can report the error.
  if (label === 'CERTIFICATE') return [{ kind: 'certificate', label, der }];
  if (label === CRL_LABEL) return [{ kind: 'CRL', label, der }];
  return label.endsWith('PRIVATE KEY') ? [{ kind: 'private key', label, der }] : [];
}

function knownItem(der: Uint8Array): readonly Item[] {
  const known = knownDer(der);
  return known === undefined ? [] : [{ ...known, der }];
}

function withoutWanted(
  file: string,
  wanted: Wanted,
  text: string,
  items: readonly Item[],
  isPem: boolean,
): FileError {
  const target = shellWord(`${file.replace(/\.\w{1,5}$/, '')}-converted.pem`);
  for (const { kind } of items) {
    const [problem, conversion] = REFUSED.get(kind) ?? [];
    if (problem === undefined || conversion === undefined) continue;
    return new FileError(file, problem, conversion(shellWord(file), target, isPem));
  }
  const [other] = items;
  if (other !== undefined) {
    const problem = `has a ${other.kind}, but no ${wanted}`;
    return new FileError(file, problem, `use the file that contains the ${wanted}`);
  }
  if (text.trim() === '') return new FileError(file, 'is empty', `put the ${wanted} in it`);
  if (isUnmarkedUtf16(text))
    return new FileError(file, 'is UTF-16 without a byte order mark', 'save it as UTF-8');
  if (text.startsWith('LS0tLS1CRUdJTi')) {
    const fix = { fix: 'decode it with', command: `base64 -d ${shellWord(file)} > ${target}` };
    return new FileError(file, 'is base64-encoded PEM', fix);
  }
  const fix = 'use PEM, which starts with "-----BEGIN", or DER';
  return new FileError(file, `contains no ${wanted}`, fix);
}

function form(isPem: boolean): string {
  return isPem ? '' : ' -inform DER';
}
