// Finds the key of a certificate that is renewed in place, and the other files that depend on it.
// Invariant: a name only says where to look first. In doubt it refuses, because the key is overwritten.

import { readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { equalBytes } from '../../../../../core/lib/bytes.ts';
import { isSamePath, realPathOf } from '../../../../../io/files/links.ts';
import { FileError } from '../../../../../io/files/operator-file.ts';
import type { CredentialFile } from '../../../../../io/pki/credential-file.ts';
import { stemOf } from '../../../../../io/pki/file-stem.ts';
import type { Certificate } from '../../../../../io/pki/x509/certificate.ts';
import { printable } from '../../../../../io/printable.ts';
import { certificateIn, encryptedKeysIn, hasSameNames, keysOf, tryReading } from './contents.ts';
import { defaultKeyPath } from './options.ts';

export interface FoundKey {
  readonly file: CredentialFile;
  /** Other files that hold the old key, or a certificate for it. */
  readonly outdated: readonly string[];
}

export const KEEP_KEY = 'keep the key with --csr FILE --out FILE';

const DIRECTORIES = ['.', 'private', 'keys', '../private', '../keys', '../certs', '../issued'];
/** One of these extensions, or none. */
const CREDENTIAL_NAME = /\.(?:key|pem|der|pk?8|crt|cer|cert)$|^[^.]+$/i;
const BACKUP_NAME = /(?:^|[-_. ])(?:bak|backup|copy|old|orig)(?:$|[-_. ])|~$/i;
/** Parsing a key takes a millisecond, so of the files with unrelated names, only this many are read. */
const MAX_UNRELATED = 500;

/** Undefined if no nearby file has the key. Throws FileError if it must not be replaced. */
export function findKey(
  own: CredentialFile,
  old: Certificate,
  nowMs: number,
): FoundKey | undefined {
  const { usual, namesakes, unrelated } = filesNear(own.path);
  const groups = [[own], usual, namesakes, unrelated];
  const withKey = groups.flat().filter((each) => keysOf(old, each).length > 0);
  const file = likeliest(withKey, groups);
  if (file === undefined) return undefined;
  const others = [...usual, ...namesakes, ...unrelated].filter((each) => each !== file);
  const copies = withKey.filter((each) => each !== file);
  const usersIn = ({ parts }: CredentialFile): readonly Certificate[] =>
    parts
      .flatMap((part) => certificateIn(part) ?? [])
      .filter(({ spki, notAfterMs }) => equalBytes(spki, old.spki) && notAfterMs > nowMs);
  const users = others.filter((each) => usersIn(each).length > 0);

  // Of two equal keys in different directories, either may be the one that the service reads.
  const twin = copies.find((each) => namesakes.includes(each) && !isBeside(each, file));
  if (twin !== undefined && file !== own && !users.some((each) => isNamesake(each, twin)))
    throw ambiguity(file, twin);
  const dependents = users.filter((each) => !copies.some((copy) => isNamesake(each, copy)));
  // Scripts rebuild bundles from the files that `cert create` wrote. In another layout, such as
  // cert.pem and fullchain.pem, the service may be reading the other file.
  const isOwnLayout = file === own || usual.includes(file);
  const isBackup = (each: CredentialFile) =>
    isBeside(each, own) && equalBytes(each.bytes, own.bytes);
  const stranded =
    [own, file, ...dependents].find((each) =>
      usersIn(each).some((one) => !hasSameNames(one, old)),
    ) ?? dependents.find((each) => !isOwnLayout && !isBackup(each));
  if (stranded !== undefined) {
    const problem = `is also the key of a certificate in ${printable(stranded.path)}`;
    throw refusal(file, problem, `${KEEP_KEY}, or name the new key's file with --key-out FILE`);
  }
  return { file, outdated: [...new Set([...copies, ...users])].map(({ path }) => printable(path)) };
}

/** `groups` are in order of likelihood. */
function likeliest(
  withKey: readonly CredentialFile[],
  groups: readonly (readonly CredentialFile[])[],
): CredentialFile | undefined {
  for (const group of groups) {
    const [first, second] = group.filter((each) => withKey.includes(each));
    if (first !== undefined && second !== undefined) throw ambiguity(first, second);
    if (first !== undefined) return first;
    const encrypted = group.find((each) => encryptedKeysIn(each).length > 0);
    if (encrypted !== undefined && group !== groups.at(-1)) {
      const problem = 'has an encrypted key, and a new key would have no password';
      throw refusal(encrypted, problem, `${KEEP_KEY}, or accept that with --key-out FILE`);
    }
  }
  return undefined;
}

/** The other files around a certificate's file and its link's target, each once. */
function filesNear(path: string) {
  const starts = [path, realPathOf(path)];
  const seen = new Set([realPathOf(path)]);
  const read = (paths: readonly string[]): readonly CredentialFile[] =>
    paths.flatMap((each) => {
      const real = realPathOf(each);
      if (seen.has(real)) return [];
      seen.add(real);
      const file = tryReading(each);
      // Hundreds of other files, of up to 1 MiB each, must not stay in memory.
      return file?.parts.some(({ kind }) => kind !== undefined) ? file : [];
    });
  const stems = starts.map(stemOf);
  const nearby = starts
    .flatMap((start) => DIRECTORIES.map((directory) => join(dirname(start), directory)))
    .filter((each, index, all) => all.findIndex((other) => isSamePath(each, other)) === index)
    .flatMap(filesIn);
  const likely = nearby.filter((each) => {
    return CREDENTIAL_NAME.test(basename(each)) && !BACKUP_NAME.test(basename(each));
  });
  return {
    usual: read([defaultKeyPath(path)]),
    namesakes: read(nearby.filter((each) => stems.includes(stemOf(each)))),
    unrelated: read(likely.slice(0, MAX_UNRELATED)),
  };
}

function filesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory)
      .sort()
      .map((name) => join(directory, name));
  } catch {
    return [];
  }
}

function isNamesake(a: CredentialFile, b: CredentialFile): boolean {
  return stemOf(a.path) === stemOf(b.path);
}

function isBeside(a: CredentialFile, b: CredentialFile): boolean {
  return isSamePath(dirname(a.path), dirname(b.path));
}

function ambiguity(first: CredentialFile, second: CredentialFile): FileError {
  const problem = `has the same key as ${printable(second.path)}`;
  return refusal(first, problem, 'name the one to replace with --key-out FILE');
}

function refusal({ path }: CredentialFile, problem: string, fix: string): FileError {
  return new FileError(printable(path), problem, fix);
}
