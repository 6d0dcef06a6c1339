// Takes stock of another CA's folder: its CA certificates, keys and CRLs, recognized by content.
// Invariant: it only reads, decrypts nothing, and keeps little of each leaf, because there can be
// very many.

import { readFileSync, statSync } from 'node:fs';
import { FileError, MAX_FILE_BYTES, systemError } from '../../../../io/files/operator-file.ts';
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
import { filesBelow } from '../../revocation/import/files.ts';
import { Leaves } from './leaves.ts';
import { Namesakes } from './namesakes.ts';

export interface KeyFile {
  readonly file: string;
  /** Undefined if the key is encrypted. */
  readonly pem: string | undefined;
}

export interface Folder {
  readonly path: string;
  readonly cas: Certificate[];
  readonly keys: KeyFile[];
  readonly crls: AnyCrl[];
  readonly leaves: Leaves;
  readonly namesakes: Namesakes;
  /** Why files could not be read. They matter only if something is missing. */
  readonly skipped: FileError[];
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
  };
  let files = 0;
  for (const file of filesBelow(path)) {
    if (++files % FILES_PER_REPORT === 0) report(files);
    if (file === path)
      throw new FileError(path, 'is not a directory', "specify the old CA's directory");
    try {
      if (file instanceof FileError) throw file;
      addFile(folder, file);
    } catch (error) {
      if (!(error instanceof FileError) || error.file === path) throw error;
      folder.skipped.push(error);
    }
  }
  const cas = new Map(folder.cas.map((each) => [Buffer.from(each.der).toString('base64'), each]));
  return { ...folder, cas: [...cas.values()] };
}

/** Lines for a message that says that something was not found. */
export function skippedLines({ skipped }: Folder): readonly string[] {
  if (skipped.length === 0) return [];
  const lines = truncateList(
    skipped.map(({ message }) => message),
    MAX_SKIPPED_SHOWN,
  );
  return ['These files were skipped:', ...lines.map((line) => `  ${line}`)];
}

function addFile(folder: Folder, file: string): void {
  const bytes = readSmallFile(file);
  const items = recognizedItems(file, bytes);
  const certificates: Certificate[] = [];
  for (const { kind, label, der } of items) {
    const reading = attempt(`its ${kind}`, () => {
      if (kind === 'certificate') certificates.push(addCertificate(folder, der));
      else if (kind === 'CRL') folder.crls.push(parseAnyCrl(der));
      else if (kind === 'private key') folder.keys.push({ file, pem: toPem(label, der) });
      else if (kind === 'encrypted key') folder.keys.push({ file, pem: undefined });
      // This throws an error that says how to convert the file.
      else if (kind === 'PKCS#7' || kind === 'PKCS#12') readCertificates(file, bytes);
    });
    if (!reading.ok) folder.skipped.push(new FileError(file, reading.reason, 'copy it again'));
  }
  const publicPart =
    lowestOf(certificates)?.spki ??
    items.find(({ kind }) => kind === 'request' || kind === 'public key')?.der ??
    (SSH_PUBLIC_KEY.test(bytes.toString('latin1', 0, 16)) ? bytes : undefined);
  if (publicPart !== undefined) folder.namesakes.add(file, publicPart);
}

function addCertificate({ cas, leaves }: Folder, der: Uint8Array): Certificate {
  const certificate = parseCertificate(der);
  // A root of version 1 has no extensions.
  const isOldRoot = certificate.version === 1 && isSelfIssued(certificate);
  if (isOldRoot || isCaCertificate(certificate)) cas.push(certificate);
  else leaves.add(certificate);
  return certificate;
}

/** The certificate that a chain is for, whatever its order. */
function lowestOf(chain: readonly Certificate[]): Certificate | undefined {
  const text = (name: Uint8Array): string => Buffer.from(name).toString('latin1');
  const issuers = new Set(chain.map(({ issuer }) => text(issuer)));
  return chain.find(({ subject }) => !issuers.has(text(subject))) ?? chain[0];
}

/** `readFileBytes` would allocate its whole limit for each file. */
function readSmallFile(file: string): Buffer {
  try {
    if (statSync(file).size <= MAX_FILE_BYTES) return readFileSync(file);
  } catch (error) {
    throw systemError(file, error as NodeJS.ErrnoException);
  }
  const fix = "copy the CA's key or certificates out of it, if it has any";
  throw new FileError(file, `is larger than ${MAX_FILE_BYTES >> 20} MiB`, fix);
}
