// Chooses and opens the signing key in another CA's folder, and asks the operator where it must.
// Invariant: it asks for a password only after it has settled on that key, and names the file.

import { type Explained, withContext } from '../../../../core/lib/explanation.ts';
import { FileError } from '../../../../io/files/operator-file.ts';
import { OperatorError, unlessThrown } from '../../../../io/operator-error.ts';
import { readAnyPrivateKey } from '../../../../io/pki/credentials.ts';
import { decryptKey } from '../../../../io/pki/signer/key-file.ts';
import { formatSubject } from '../../../../io/pki/x509/certificate.ts';
import { type CaKey, readCaKey } from '../../../../io/pki/x509/keys.ts';
import { explainReading } from '../../../../io/pki/x509/refusal.ts';
import { printable, printableData } from '../../../../io/printable.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { withKeyPassword } from '../../ca/cli/key-password.ts';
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

interface Search {
  readonly folder: Folder;
  readonly values: OptionValues;
  readonly context: Context;
  readonly nowMs: number;
}

const MAX_LISTED = 20;
const ENCRYPTED = 'encrypted, so its CA is unknown';
const NO_CERTIFICATE = 'no CA certificate was found for it';
const PASSWORD_OPTION = 'from-password-file';

/** Throws an OperatorError. */
export async function findSigningKey(
  folder: Folder,
  values: OptionValues,
  context: Context,
  nowMs: number,
): Promise<SigningKey> {
  if (folder.cas.length === 0) {
    throw notFound(folder, 'no CA certificate', "specify the directory with the old CA's files");
  }
  const search = { folder, values, context, nowMs };
  const candidates = findCandidates(folder, nowMs);
  const named = textOption(values, 'from-key');
  const { file, pem, wasEncrypted, ca } =
    named === undefined ? await pick(search, candidates) : await open(search, named);
  if (ca === undefined) {
    const fix = 'choose another key with --from-key FILE';
    throw notFound(folder, `no CA certificate for the key in ${file}`, fix);
  }
  const key = readCaKey(pem!);
  if (!key.ok) throw failure(withContext(file, explainReading(key)));
  if (ca.flaw !== undefined)
    throw failure(withContext(`cannot take over the CA of ${file}`, ca.flaw));
  const parentKeyFiles = candidates
    .filter((each) => each.file !== file && isAbove(each, ca))
    .map((each) => each.file);
  return { file, key: key.value, wasEncrypted, ca, parentKeyFiles };
}

/** Returns an open key. Opening one can prove a guess wrong, so the choice is then made again. */
async function pick(search: Search, found: readonly Candidate[]): Promise<Candidate> {
  const { folder } = search;
  for (let candidates = found; ;) {
    const { keys, isSure } = shortlist(folder, candidates, search.nowMs);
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
    // A key without a CA may belong to an issuer whose certificate is missing.
    const missesIssuer = folder.leaves.hasIssuerBesides(folder.cas);
    candidates = [...others, ...opened.filter(({ ca }) => ca !== undefined || missesIssuer)];
  }
}

/** Tries the password file on encrypted keys, which identifies those that it opens. */
function openWithoutAsking(search: Search, keys: readonly Candidate[]): readonly Candidate[] {
  const keyPasswordFile = textOption(search.values, PASSWORD_OPTION);
  if (keyPasswordFile === undefined || keys.length > MAX_LISTED) return [];
  const access = { keyPasswordFile, passwordOption: `--${PASSWORD_OPTION}` };
  return keys.flatMap(({ file, pem }) => {
    if (pem !== undefined) return [];
    const decrypt = () => decryptKey(file, readAnyPrivateKey(file).pem, access);
    return unlessThrown(FileError, () => identified(search, file, decrypt(), true)) ?? [];
  });
}

async function open(search: Search, file: string): Promise<Candidate> {
  const { pem, isEncrypted } = readAnyPrivateKey(file);
  const plain = await withKeyPassword({ ...search, ca: {} }, PASSWORD_OPTION, (access) => {
    return isEncrypted ? decryptKey(file, pem, access) : pem;
  });
  return identified(search, file, plain, isEncrypted);
}

function identified(search: Search, file: string, pem: string, wasEncrypted: boolean): Candidate {
  return { file, pem, wasEncrypted, ca: ownerOf(search.folder, pem, search.nowMs) };
}

async function choose(search: Search, keys: readonly Candidate[]): Promise<Candidate> {
  const { folder } = search;
  const { prompt, stderr } = search.context;
  const doubt =
    keys.length === 1
      ? 'the issuer may be another CA or a subordinate CA, whose key was not found'
      : "several keys could be the CA's signing key";
  const list = keys
    .slice(0, MAX_LISTED)
    .flatMap(({ file, pem, ca }, index) => [
      `  ${index + 1}. ${file}`,
      `     ${ca ? formatSubject(ca.certificate) : pem ? NO_CERTIFICATE : ENCRYPTED}`,
    ]);
  if (keys.length > MAX_LISTED) list.push(`  and ${keys.length - MAX_LISTED} more`);
  const problem = `${doubt}:`;
  const lines = [...list, ...(keys.length === 1 ? skippedLines(folder) : [])];
  if (prompt === undefined || keys.length > MAX_LISTED)
    throw failure({
      problem,
      details: [...lines, 'Name the key that signs certificates with --from-key FILE.'],
    });
  stderr(`${[problem, ...lines].map((line) => printable(line)).join('\n')}\n`);
  for (;;) {
    const answer = await prompt('Enter the number of the key that signs certificates: ');
    if (answer === undefined) throw failure('cancelled; no file was written');
    const chosen = keys[Number(answer) - 1];
    if (chosen !== undefined) return chosen;
  }
}

function notFound(folder: Folder, what: string, fix: string): OperatorError {
  return failure({ problem: `${folder.path} has ${what}`, fix, details: skippedLines(folder) });
}

/** File names can contain anything. */
function failure(reason: Explained): OperatorError {
  return new OperatorError(printableData(reason));
}
