// Chooses the files that `akamu cert renew` writes: the old certificate's and its key's, unless the
// operator names others.
// Invariant: --force allows replacing that certificate and its key, and nothing else. A renewal that
// would lose more is refused before anything is issued.

import { existsSync } from 'node:fs';
import { equalBytes } from '../../../../../core/lib/bytes.ts';
import { hasHardLinks, isSamePath } from '../../../../../io/files/links.ts';
import { FileError, readFileBytes } from '../../../../../io/files/operator-file.ts';
import { type CredentialFile, readCredentialFile } from '../../../../../io/pki/credential-file.ts';
import type { Certificate } from '../../../../../io/pki/x509/certificate.ts';
import { isLabeledFor } from '../../../../../io/pki/x509/pkcs12.ts';
import { truncateList } from '../../../../../io/printable.ts';
import {
  certificateIn,
  copiesOf,
  hasSameNames,
  keysOf,
  possibleKeysOf,
  tryReading,
} from './contents.ts';
import { renewedFile } from './edits.ts';
import { findKey, KEEP_KEY } from './key-search.ts';
import { defaultKeyPath, type KeyOptions } from './options.ts';
import { chainFile, keyFile, type Output, pemOutput, type Target } from './output.ts';

const MAX_LISTED = 5;
const NAME_FILE = 'name the file to write with --out FILE';
const NAME_KEY_FILE = `name the key's file with --key-out FILE, or ${KEEP_KEY}`;

/** For a renewal that signs a CSR. */
export function csrRenewalOutput(out: string, old: Certificate, csr: Uint8Array): Output {
  const file = tryReading(out);
  if (file === undefined || copiesOf(old, file).length === 0)
    return { certificate: chainFile(out) };
  const losesKey =
    keysOf(old, file).length > 0 && !Buffer.from(csr).includes(Buffer.from(old.spki));
  const warning = {
    problem: `the CSR has another key, so ${out} loses the old one`,
    fix: 'add the new key to it',
  };
  return { certificate: edited(file, old, false), ...(losesKey && { warning }) };
}

/** A PKCS#12 file is encrypted, so only its labels show whose it is. Throws FileError. */
export function requireOwnPkcs12(
  { out, isOutGiven }: KeyOptions,
  old: Certificate,
  alias: string,
): void {
  if (isOutGiven || !existsSync(out) || isLabeledFor(readFileBytes(out), old.der, alias)) return;
  throw new FileError(out, 'may hold another certificate', NAME_FILE);
}

/** For a renewal that generates a PEM or DER key. Throws FileError. */
export function renewalOutput(options: KeyOptions, renewed: Certificate, nowMs: number): Output {
  const { out, keyOut, isOutGiven, defaultOut } = options;
  if (!isSamePath(out, defaultOut)) return namedOutput(options, renewed);
  const file = existsSync(out) ? readCredentialFile(out) : undefined;
  const old = file && replacedIn(file, renewed);
  if (file === undefined || old === undefined) {
    if (isOutGiven) return pemOutput(options);
    if (file === undefined) return newOutput(options, renewed);
    throw new FileError(out, 'does not hold the certificate to renew', NAME_FILE);
  }
  if (keyOut !== undefined) return withKeyAt(keyOut, file, old);
  const found = findKey(file, old, nowMs);
  if (found === undefined) {
    const usual = defaultKeyPath(out);
    if (isOutGiven && !existsSync(usual)) return withKeyAt(usual, file, old);
    throw new FileError(
      out,
      'no readable file in its directory, private/ or keys/ holds its key',
      NAME_KEY_FILE,
    );
  }
  for (const { path } of [file, found.file]) requireNoHardLinks(path);
  const output = withKeyAt(found.file.path, file, old);
  if (found.outdated.length === 0) return output;
  const list = truncateList(found.outdated, MAX_LISTED).join(', ');
  return {
    ...output,
    warning: {
      problem: `the old key, or a certificate for it, is also in ${list}`,
      fix: 'if a service reads such a file, update it too',
    },
  };
}

/** The operator names another file, which may be the service's, with its key elsewhere. */
function namedOutput(options: KeyOptions, old: Certificate): Output {
  const output = pemOutput(options);
  if (options.keyOut !== undefined) return output;
  const usual = defaultKeyPath(options.out);
  const [file, key] = [options.out, usual].map(tryReading);
  const holdsCertificate = file !== undefined && copiesOf(old, file).length > 0;
  const holdsKey = key !== undefined && possibleKeysOf(old, key).length > 0;
  if (!holdsCertificate || holdsKey) return output;
  const warning = {
    problem: `the new key goes to ${usual}, but the old one is elsewhere`,
    fix: 'make sure that the service reads the new key',
  };
  return { ...output, warning };
}

/** A script that renews by a fixed serial number finds that certificate's successor in the file. */
function replacedIn(file: CredentialFile, renewed: Certificate): Certificate | undefined {
  if (copiesOf(renewed, file).length > 0) return renewed;
  return file.parts
    .flatMap((part) => certificateIn(part) ?? [])
    .find((each) => equalBytes(each.subject, renewed.subject) && hasSameNames(each, renewed));
}

/** The names come from the certificate, so an existing key file may belong to another. */
function newOutput({ out, keyOut }: KeyOptions, old: Certificate): Output {
  const usual = defaultKeyPath(out);
  if (keyOut !== undefined || !existsSync(usual)) return pemOutput({ out, keyOut });
  const file = readCredentialFile(usual);
  if (keysOf(old, file).length > 0)
    return { certificate: chainFile(out), key: edited(file, old, true) };
  throw new FileError(
    usual,
    "does not hold this certificate's key, or is encrypted",
    NAME_KEY_FILE,
  );
}

function withKeyAt(path: string, file: CredentialFile, old: Certificate): Output {
  if (isSamePath(path, file.path)) return { certificate: edited(file, old, true) };
  const other = tryReading(path);
  const key =
    other && possibleKeysOf(old, other).length > 0 ? edited(other, old, true) : keyFile(path);
  return { certificate: edited(file, old, false), key };
}

function edited(file: CredentialFile, old: Certificate, isKeyFile: boolean): Target {
  if (copiesOf(old, file).some((part) => part.der.length > certificateIn(part)!.der.length)) {
    const problem = "has OpenSSL's trust settings, which would be lost";
    throw new FileError(file.path, problem, 'name another file with --out FILE');
  }
  const fill: Target['fill'] = (issued) => renewedFile(file, old, issued, isKeyFile);
  return { path: file.path, isDer: !file.isPem, fill };
}

function requireNoHardLinks(path: string): void {
  if (!hasHardLinks(path)) return;
  const problem = 'has hard links, which would keep the old contents';
  throw new FileError(path, problem, "to accept that, name the key's file with --key-out FILE");
}
