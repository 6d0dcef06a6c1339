// Chooses and opens the signing key in another CA's folder, and asks the operator where it must.
// Invariant: it asks for a password only after it has settled on that key, and names the file.

import { readPassphrase } from '../../../../io/files/passphrase.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { readAnyPrivateKey } from '../../../../io/pki/credentials.ts';
import { decryptKey, unsupportedCipher } from '../../../../io/pki/signer/key-file.ts';
import { formatSubject } from '../../../../io/pki/x509/certificate.ts';
import { type CaKey, readCaKey } from '../../../../io/pki/x509/keys.ts';
import { printable } from '../../../../io/printable.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { type Candidate, findCandidates, isAbove, ownerOf, shortlist } from './candidates.ts';
import { type Folder, skippedLines } from './folder.ts';
import type { OldCa } from './old-ca.ts';

export interface SigningKey {
  readonly file: string;
  readonly key: CaKey;
  readonly wasEncrypted: boolean;
  readonly ca: OldCa;
  /** The files that hold its parents' keys, or seem to. */
  readonly parentKeyFiles: readonly string[];
}

interface Search extends Pick<Context, 'prompt' | 'stderr'> {
  readonly folder: Folder;
  /** From `--from-password-file`. */
  readonly password: string | undefined;
  readonly nowMs: number;
}

const MAX_LISTED = 20;
const PASSWORD_TRIES = 3;
const CANCELLED = 'cancelled; no file was written';

/** Throws an OperatorError. */
export async function findSigningKey(
  folder: Folder,
  values: OptionValues,
  { prompt, stderr }: Context,
  nowMs: number,
): Promise<SigningKey> {
  if (folder.cas.length === 0) {
    throw notFound(folder, 'no CA certificate', "specify the directory with the old CA's files");
  }
  const passwordFile = textOption(values, 'from-password-file');
  const password = passwordFile === undefined ? undefined : readPassphrase(passwordFile);
  const search = { folder, password, nowMs, prompt, stderr };
  const candidates = findCandidates(folder, nowMs);
  const named = textOption(values, 'from-key');
  const { file, pem, wasEncrypted, ca } =
    named === undefined ? await pick(search, candidates) : await open(search, named);
  if (ca === undefined) {
    const fix = 'choose another key with --from-key FILE';
    throw notFound(folder, `no CA certificate for the key in ${file}`, fix);
  }
  const key = readCaKey(pem!);
  if (!key.ok) throw failure(`${file}: ${key.reason}`);
  if (ca.flaw !== undefined) throw failure(`cannot take over the CA of ${file}: ${ca.flaw}`);
  const parentKeyFiles = candidates
    .filter((each) => each.file !== file && isAbove(each, ca))
    .map((each) => each.file);
  return { file, key: key.value, wasEncrypted, ca, parentKeyFiles };
}

/** Returns an open key. Opening one can prove a guess wrong, so the choice is then made again. */
async function pick(search: Search, found: readonly Candidate[]): Promise<Candidate> {
  const { folder } = search;
  for (let candidates = found; ; ) {
    const { keys, isSure } = shortlist(folder, candidates);
    if (keys.length === 0) {
      const fix = 'if it is elsewhere, name it with --from-key FILE';
      throw notFound(folder, 'no key for a CA certificate', fix);
    }
    const [first] = keys;
    if (isSure && first!.pem !== undefined) return first!;
    const opened = isSure ? [await open(search, first!.file)] : openWithoutAsking(search, keys);
    if (opened.length === 0) {
      const chosen = await choose(search, keys);
      return chosen.pem === undefined ? open(search, chosen.file) : chosen;
    }
    const others = candidates.filter(({ file }) => !opened.some((each) => each.file === file));
    candidates = [...others, ...opened.filter(({ ca }) => ca !== undefined)];
  }
}

/** The encrypted keys that the given password opens, which tells whose they are. */
function openWithoutAsking(search: Search, keys: readonly Candidate[]): readonly Candidate[] {
  const { password } = search;
  if (password === undefined || keys.length > MAX_LISTED) return [];
  return keys.flatMap(({ file, pem }) => {
    if (pem !== undefined) return [];
    const result = decryptKey(readAnyPrivateKey(file).pem, password);
    return typeof result === 'object' ? [identified(search, file, result.pem, true)] : [];
  });
}

async function open(search: Search, file: string): Promise<Candidate> {
  const { pem, isEncrypted } = readAnyPrivateKey(file);
  const plain = isEncrypted ? await decrypt(search, file, pem) : pem;
  return identified(search, file, plain, isEncrypted);
}

function identified(search: Search, file: string, pem: string, wasEncrypted: boolean): Candidate {
  return { file, pem, wasEncrypted, ca: ownerOf(search.folder, pem, search.nowMs) };
}

async function decrypt(search: Search, file: string, pem: string): Promise<string> {
  const attempt = (password: string): string | undefined => {
    const result = decryptKey(pem, password);
    if (result === 'cipher') throw unsupportedCipher(file);
    return typeof result === 'object' ? result.pem : undefined;
  };
  const { password, prompt, stderr } = search;
  if (password !== undefined) {
    const plain = attempt(password);
    if (plain !== undefined) return plain;
    throw failure(
      `${file}: the password in --from-password-file does not decrypt it; ` +
        "put this key's password on the first line of that file",
    );
  }
  if (prompt === undefined)
    throw failure(`${file}: is encrypted; give its password with --from-password-file FILE`);
  for (let tries = 1; ; tries++) {
    const answer = await prompt(`Password of ${printable(file)}: `, { isSecret: true });
    if (answer === undefined) throw failure(CANCELLED);
    const plain = attempt(answer);
    if (plain !== undefined) return plain;
    if (tries === PASSWORD_TRIES) throw failure(`${file}: wrong password; no file was written`);
    stderr('That password does not decrypt the key.\n');
  }
}

async function choose(search: Search, keys: readonly Candidate[]): Promise<Candidate> {
  const { folder, prompt, stderr } = search;
  const doubt =
    keys.length === 1
      ? 'this CA has a subordinate CA, whose key was not found'
      : "several keys could be the CA's signing key";
  const list = keys
    .slice(0, MAX_LISTED)
    .flatMap(({ file, ca }, index) => [
      `  ${index + 1}. ${file}`,
      `     ${ca ? formatSubject(ca.certificate) : 'encrypted, so its CA is unknown'}`,
    ]);
  if (keys.length > MAX_LISTED) list.push(`  and ${keys.length - MAX_LISTED} more`);
  const lines = [`${doubt}:`, ...list, ...(keys.length === 1 ? skippedLines(folder) : [])];
  if (prompt === undefined || keys.length > MAX_LISTED)
    throw failure(...lines, 'Name the key that signs certificates with --from-key FILE.');
  stderr(`${lines.map((line) => printable(line)).join('\n')}\n`);
  for (;;) {
    const answer = await prompt('Enter the number of the key that signs certificates: ');
    if (answer === undefined) throw failure(CANCELLED);
    const chosen = keys[Number(answer) - 1];
    if (chosen !== undefined) return chosen;
  }
}

function notFound(folder: Folder, what: string, fix: string): OperatorError {
  return failure(`${folder.path} has ${what}; ${fix}`, ...skippedLines(folder));
}

/** File names can contain anything. */
function failure(...lines: readonly string[]): OperatorError {
  return new OperatorError(lines.map((line) => printable(line)).join('\n'));
}
