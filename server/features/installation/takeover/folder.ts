// Scans another CA's folder for CA certificates, keys and CRLs, which it recognizes by content.
// Invariant: it only reads, decrypts nothing, and keeps little data per leaf, because there can be
// many thousands.

import { readFileSync, statSync } from 'node:fs';
import { CRL_LABEL } from '../../../../core/lib/pem.ts';
import { decodeText, FileError, systemError } from '../../../../io/files/operator-file.ts';
import { readCertificates, recognizedItems } from '../../../../io/pki/credentials.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import {
  type Certificate,
  isCaCertificate,
  isSelfIssued,
  parseCertificate,
} from '../../../../io/pki/x509/certificate.ts';
import { type AnyCrl, parseAnyCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { attempt } from '../../../../io/pki/x509/refusal.ts';
import { truncateList } from '../../../../io/printable.ts';
import { MAX_TEXT_LENGTH } from '../../revocation/import/contract.ts';
import { filesBelow } from '../../revocation/import/files.ts';
import { Leaves } from './leaves.ts';
import { Namesakes } from './namesakes.ts';

export interface KeyFile {
  readonly file: string;
  /** Undefined if the key is encrypted. */
  readonly pem: string | undefined;
}

export interface CrlFile extends AnyCrl {
  readonly file: string;
}

export interface Folder {
  readonly path: string;
  readonly cas: Certificate[];
  readonly keys: KeyFile[];
  readonly crls: CrlFile[];
  readonly leaves: Leaves;
  readonly namesakes: Namesakes;
  /** Why files could not be read. They matter only if something is missing. */
  readonly skipped: FileError[];
  /** Those of them that may be about a CRL, going by the file's path or content. */
  readonly skippedCrls: FileError[];
}

const FILES_PER_REPORT = 1000;
const MAX_SKIPPED_SHOWN = 5;
const SSH_PUBLIC_KEY = /^(?:ssh-|ecdsa-sha2-)/;

/** Throws FileError unless `path` is a directory that can be listed. */
export function readFolder(path: string, report: (files: number) => void): Folder {
  const folder: Folder = {
    path,
    cas: [],
    keys: [],
    crls: [],
    leaves: new Leaves(),
    namesakes: new Namesakes(),
    skipped: [],
    skippedCrls: [],
  };
  let files = 0;
  for (const file of filesBelow(path)) {
    if (++files % FILES_PER_REPORT === 0) report(files);
    if (file === path)
      throw new FileError(path, 'is not a directory', "specify the old CA's directory");
    let bytes: Buffer | undefined;
    try {
      if (file instanceof FileError) throw file;
      bytes = readBounded(file);
      addFile(folder, file, bytes);
    } catch (error) {
      if (!(error instanceof FileError) || error.file === path) throw error;
      skip(folder, error, bytes !== undefined && decodeText(bytes).includes(CRL_LABEL));
    }
  }
  return folder;
}

/** Lists the skipped files, for an error about something that was not found. */
export function skippedLines({ skipped }: Folder): readonly string[] {
  if (skipped.length === 0) return [];
  const lines = truncateList(
    skipped.map(({ message }) => message),
    MAX_SKIPPED_SHOWN,
  );
  return ['These files were skipped:', ...lines.map((line) => `  ${line}`)];
}

function skip({ skipped, skippedCrls }: Folder, error: FileError, hasCrl: boolean): void {
  skipped.push(error);
  if (hasCrl || /crl/i.test(error.file)) skippedCrls.push(error);
}

function addFile(folder: Folder, file: string, bytes: Buffer): void {
  const items = recognizedItems(file, bytes);
  const certificates: Certificate[] = [];
  for (const { kind, label, der } of items) {
    const reading = attempt(`its ${kind}`, () => {
      if (kind === 'certificate') certificates.push(addCertificate(folder, der));
      else if (kind === 'CRL') addCrl(folder, file, der);
      else if (kind === 'private key') folder.keys.push({ file, pem: toPem(label, der) });
      else if (kind === 'encrypted key') folder.keys.push({ file, pem: undefined });
      // This throws an error that says how to convert the file.
      else if (kind === 'PKCS#7' || kind === 'PKCS#12') readCertificates(file, bytes);
    });
    if (!reading.ok)
      skip(folder, new FileError(file, reading.reason, 'copy it again'), kind === 'CRL');
  }
  const publicPart =
    endOfChain(certificates)?.spki ??
    items.find(({ kind }) => kind === 'request' || kind === 'public key')?.der ??
    (SSH_PUBLIC_KEY.test(bytes.toString('latin1', 0, 16)) ? bytes : undefined);
  if (publicPart !== undefined) folder.namesakes.add(file, publicPart);
}

function addCertificate({ cas, leaves }: Folder, der: Uint8Array): Certificate {
  // Each client's bundle has a copy of the CA certificate.
  const known = cas.find((each) => Buffer.compare(each.der, der) === 0);
  if (known !== undefined) return known;
  const certificate = parseCertificate(der);
  // A root of version 1 has no extensions.
  const isOldRoot = certificate.version === 1 && isSelfIssued(certificate);
  if (isOldRoot || isCaCertificate(certificate)) cas.push(certificate);
  else leaves.add(certificate);
  return certificate;
}

function addCrl({ crls }: Folder, file: string, der: Uint8Array): void {
  const isKnown = crls.some((each) => Buffer.compare(each.der, der) === 0);
  if (!isKnown) crls.push({ ...parseAnyCrl(der), file });
}

/** The certificate that has issued none of the others, wherever it is in the file. */
function endOfChain(chain: readonly Certificate[]): Certificate | undefined {
  const text = (name: Uint8Array): string => Buffer.from(name).toString('latin1');
  const issuers = new Set(chain.map(({ issuer }) => text(issuer)));
  return chain.find(({ subject }) => !issuers.has(text(subject))) ?? chain[0];
}

/** Reads any file that `akamu cert import` could take for a CRL. */
function readBounded(file: string): Buffer {
  try {
    if (statSync(file).size <= MAX_TEXT_LENGTH) return readFileSync(file);
  } catch (error) {
    throw systemError(file, error as NodeJS.ErrnoException);
  }
  const fix = "copy the CA's key or certificates out of it, if it has any";
  throw new FileError(file, `is larger than ${MAX_TEXT_LENGTH >> 20} MiB`, fix);
}
