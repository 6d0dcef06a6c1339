// `akamu log watch`: prints a line for each certificate for a name logged since the last run.
// Invariant: each certificate is reported once, in log order; any that could not be printed are
// left for the next run. Never here: verifying the log (verify.ts).

import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { domainToASCII } from 'node:url';
import { readEntry } from '../../../../core/features/issuance-log/entry.ts';
import { FORMAT } from '../../../../core/features/issuance-log/format.ts';
import { equalBytes, fromBase64 } from '../../../../core/lib/bytes.ts';
import { errorCode } from '../../../../core/lib/errors.ts';
import { hostInCommonName } from '../../../../core/lib/names/person.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { replaceFiles } from '../../../../io/files/replace.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { findExtension, readAltNames } from '../../../../io/pki/x509/extension-reader.ts';
import { commonNamesOf } from '../../../../io/pki/x509/name.ts';
import { formatDate, plainJson, printable } from '../../../../io/printable.ts';
import { isSpellingOf } from '../../../ca/leaves/leaf-policy.ts';
import { type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { findServer, warn } from '../../../cli/server-command.ts';
import { entriesFor } from '../certificate-proof.ts';
import { readLogEntry } from '../entry.ts';
import type { KnownEntry } from '../schemas.ts';

type LoggedCertificate = ReturnType<typeof readLogEntry>;

const USUAL = 'log-watch.json';
const TILE = 256;
const MAX_MISSING = 10;

export async function watchLog(values: OptionValues, context: Context): Promise<void> {
  const pattern = patternIn(textOption(values, 'PATTERN')!);
  if (pattern === undefined) {
    const fix = 'use a hostname such as www.example.com, with * as a wildcard';
    throw new UsageError({ problem: 'PATTERN must be a single name, not a URL or a list', fix });
  }
  const file = textOption(values, 'seen') ?? operatorPath(context, USUAL);
  const config = await findServer(values, context);
  const from = values.has('whole') ? 0 : readPositions(file).get(pattern);
  const { size } = await tileOf(config, Math.floor((from ?? 0) / TILE));
  if (from === undefined) {
    context.stderr(`now watching for ${pattern}; run this again to see new certificates\n`);
  } else if (size < from) {
    throw new OperatorError({
      problem: `this node's log shrank from ${from} to ${size} entries`,
      fix: 'check it with',
      command: 'akamu log verify URL',
    });
  }
  let index = from ?? size;
  const missing = new MissingCertificates();
  try {
    while (index < size) {
      const { entries } = await tileOf(config, Math.floor(index / TILE));
      const rest = entries.slice(index % TILE);
      if (rest.length === 0) throw new OperatorError(`entry ${index} of the log is missing`);
      for (const entry of rest) showEntry(values, context, pattern, index++, entry, missing);
      writePosition(file, pattern, index);
    }
    writePosition(file, pattern, index);
  } finally {
    context.stderr(missing.report());
  }
}

/** Pruning can remove millions. Only the latest are listed, since it may not explain those. */
export class MissingCertificates {
  readonly #latest: string[] = [];
  #earlier = 0;

  add(index: number, serial: string): void {
    this.#latest.push(`entry ${index}: certificate ${serial} is no longer stored on this node\n`);
    if (this.#latest.length <= MAX_MISSING) return;
    this.#latest.shift();
    this.#earlier++;
  }

  report(): string {
    const rest =
      `this node also lacks ${pluralize(this.#earlier, 'earlier certificate')}\n` +
      'look for pruned certificates in your archives\n';
    return this.#latest.join('') + (this.#earlier > 0 ? rest : '');
  }
}

/** Normalizes a pattern like a certificate's names; undefined if it could never match. */
function patternIn(text: string): string | undefined {
  const name = text.trim().replace(/\.$/, '');
  if (name === '' || /\s|,|:\/\//.test(name)) return undefined;
  return /[^\0-\x7f]/.test(name) ? domainToASCII(name) || undefined : name;
}

function tileOf(config: AdminServer, index: number) {
  return callRoute(config, 'GET /admin/log/entries/{tile}', { tile: String(index) }, 'entries');
}

function showEntry(
  values: OptionValues,
  context: Context,
  pattern: string,
  index: number,
  entry: KnownEntry,
  missing: MissingCertificates,
): void {
  const { serial } = entry;
  if (serial === '') return;
  const certificate = certificateBehind(entry);
  if (certificate === undefined) {
    missing.add(index, serial);
    return;
  }
  if (typeof certificate === 'string') {
    warn(context, `entry ${index}: ${certificate}`);
    return;
  }
  const { notBeforeMs, notAfterMs } = certificate;
  const names = watchedNames(certificate);
  if (!names.some((name) => isWatched(pattern, name))) return;
  if (values.has('json')) {
    const [from, to] = [notBeforeMs, notAfterMs].map((ms) => new Date(ms).toISOString());
    context.print(`${plainJson({ place: index, serial, names, from, to })}\n`);
    return;
  }
  const validity = `from ${formatDate(notBeforeMs)} to ${formatDate(notAfterMs)}`;
  context.print(`${serial} ${printable(names.join(' '))} ${validity}\n`);
}

/** The SANs, after the common name if it is none of them: a TLS client may take that for a hostname. */
export function watchedNames({
  subject,
  extensions,
}: Pick<LoggedCertificate, 'subject' | 'extensions'>): readonly string[] {
  const list = findExtension(extensions, 'subjectAltName');
  const altNames = list ? readAltNames(list.value, 'the certificate') : [];
  const others = commonNamesOf(subject, 'the subject').filter((text) => {
    return !altNames.some((name) => isSpellingOf(text, name));
  });
  const commonNames = others.map((text) => hostInCommonName(text)?.value ?? text);
  return [...commonNames, ...altNames.map(({ value }) => value)];
}

/** The certificate for an entry, or what is wrong with it. Undefined if it is not stored. */
function certificateBehind({
  serial,
  der,
  entry,
}: KnownEntry): LoggedCertificate | string | undefined {
  const bytes = fromBase64(entry)!;
  const logged = readEntry(bytes);
  if (logged?.type === FORMAT.certificateEntry) return readLogEntry(logged.data);
  if (der === null) return undefined;
  const certificate = fromBase64(der)!;
  if (entriesFor(certificate).some((each) => equalBytes(each, bytes)))
    return parseCertificate(certificate);
  return `certificate ${serial} in the database does not match its log entry`;
}

/** `*` matches any characters. A wildcard certificate matches every name that it covers. */
export function isWatched(pattern: string, name: string): boolean {
  const wanted = pattern.toLowerCase();
  const own = name.toLowerCase();
  if (matches(wanted, own)) return true;
  return own.startsWith('*.') && wanted.slice(wanted.indexOf('.')) === own.slice(1);
}

function matches(pattern: string, name: string): boolean {
  const parts = pattern.split('*');
  const first = parts[0]!;
  const last = parts.at(-1)!;
  if (parts.length === 1) return pattern === name;
  if (!name.startsWith(first) || !name.slice(first.length).endsWith(last)) return false;
  // Middle parts match at their first occurrence, so no pattern causes backtracking.
  let rest = name.slice(first.length, name.length - last.length);
  for (const part of parts.slice(1, -1)) {
    const at = rest.indexOf(part);
    if (at < 0) return false;
    rest = rest.slice(at + part.length);
  }
  return true;
}

function readPositions(file: string): Map<string, number> {
  try {
    const positions = new Map(Object.entries(JSON.parse(readFileSync(file, 'utf8')) ?? {}));
    if ([...positions.values()].every(Number.isSafeInteger))
      return positions as Map<string, number>;
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return new Map();
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new OperatorError({
    problem: `${file} is corrupt`,
    fix: 'delete it and run again with --whole',
  });
}

/** Watchers of other patterns may write to the same file. */
function writePosition(file: string, pattern: string, index: number): void {
  const positions = readPositions(file).set(pattern, index);
  if (!existsSync(dirname(file))) {
    throw new OperatorError({
      problem: `the directory for ${file} does not exist`,
      fix: 'create it first',
    });
  }
  const content = `${plainJson(Object.fromEntries(positions))}\n`;
  replaceFiles({ path: file, content, mayTakeOver: true });
}
