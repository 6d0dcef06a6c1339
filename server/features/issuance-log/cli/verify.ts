// `akamu log verify`: audits a CA's issuance log, trusting only its anchor. Invariant: state is
// saved only after a successful audit; a failure prints what to do and exits with 1. Never here:
// the verification itself (server/features/issuance-log/auditor/audit.ts).

import { resolve } from 'node:path';
import { entryHash } from '../../../../core/features/issuance-log/tree-hash.ts';
import { logIdOf, trustAnchorName } from '../../../../core/features/issuance-log/trust-anchor.ts';
import { equalBytes, fromBase64 } from '../../../../core/lib/bytes.ts';
import { withContext, withSuffix } from '../../../../core/lib/explanation.ts';
import { replaceFiles } from '../../../../io/files/replace.ts';
import { OperatorError, unlessThrown } from '../../../../io/operator-error.ts';
import { sha256 } from '../../../../io/pki/crypto/primitives.ts';
import { isCaCertificate } from '../../../../io/pki/x509/certificate.ts';
import { attempt, explainReading } from '../../../../io/pki/x509/refusal.ts';
import { shellWord, truncateList } from '../../../../io/printable.ts';
import { readCertFile } from '../../../ca/files/read.ts';
import { type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, operatorPath, textOption } from '../../../cli/command.ts';
import { findServer, show } from '../../../cli/server-command.ts';
import {
  type AuditOptions,
  auditLog,
  signedCheckpoint,
  type VerifiedTile,
} from '../auditor/audit.ts';
import { WantedEntries } from '../auditor/entry-search.ts';
import { LogError } from '../auditor/errors.ts';
import { type AuditState, readAuditState, writeAuditState } from '../auditor/saved-state.ts';
import { openSource } from '../auditor/source.ts';
import { type LogAuthority, readLogAuthority } from '../authority-certificate.ts';
import { entriesFor } from '../certificate-proof.ts';
import type { KnownCertificate } from '../schemas.ts';

interface Verified {
  readonly log: string;
  readonly entries: number;
  readonly new: number;
  /** The log index of the certificate given with --certificate. */
  readonly place?: number;
  readonly certificates?: Compared;
}

/** A node's certificates, and which of them are missing from the log. */
interface Compared {
  readonly found: number;
  /** Issued too recently to be expected in the log yet. */
  readonly tooNew: number;
  readonly missing: readonly string[];
}

/** At most this many serial numbers are listed; the rest are only counted. */
const MAX_REPORTED = 100;
/** How many checkpoint intervals may pass before a certificate counts as missing. */
const GRACE_INTERVALS = 2;
/** Certificates are backdated by an hour. */
const GRACE_MS = 3_600_000 + 300_000;

const USUAL = 'log-anchor.pem';

export async function verifyLog(values: OptionValues, context: Context): Promise<void> {
  const config = values.has('config') ? await findServer(values, context) : undefined;
  const anchor = textOption(values, 'anchor') ?? operatorPath(context, USUAL);
  const authority = readAnchor(anchor);
  const file = `${anchor}.seen`;
  const seen = readAuditState(file);
  // The state file may belong to an anchor that has since been replaced.
  if (seen && !unlessThrown(LogError, () => signedCheckpoint(authority, seen.note))) {
    const problem = `${file} belongs to a log that this anchor did not sign`;
    throw new OperatorError({
      problem,
      fix: 'if you replaced the anchor on purpose, move this file away',
    });
  }
  const source = openSource(textOption(values, 'LOG')!);
  const certificate = textOption(values, 'certificate');
  try {
    const options = { source, authority, seen, isFull: values.has('whole') };
    const { after, place } = await findInLog(options, certificate);
    const certificates = config && (await compare(config, { ...options, seen: after }));
    writeAuditState(file, after);
    const verified: Verified = {
      log: trustAnchorName(logIdOf(authority.id, 1)),
      entries: after.size,
      new: after.size - (seen?.size ?? 0),
      ...(place !== undefined && { place }),
      ...(certificates && { certificates }),
    };
    show(values, context, verified, textOf);
    await requireAll(config, certificates);
  } catch (error) {
    throw withEvidence(error, `${anchor}.contradiction`);
  } finally {
    source.close();
  }
}

/** Audits the log and looks for one certificate in it. */
async function findInLog(
  options: AuditOptions,
  file: string | undefined,
): Promise<{ readonly after: AuditState; readonly place: number | undefined }> {
  if (file === undefined) return { after: await auditLog(options), place: undefined };
  const certificate = readCertFile('the certificate', file)?.certificates[0];
  if (certificate === undefined) throw new OperatorError(`${file} does not exist`);
  if (isCaCertificate(certificate)) {
    throw new OperatorError(
      `${file} starts with a CA certificate; the log contains only leaf certificates`,
    );
  }
  const entries = attempt('the certificate', () => entriesFor(certificate.der));
  if (!entries.ok) throw new OperatorError(withContext(file, explainReading(entries)));
  const wanted = entries.value.map((entry) => entryHash(sha256, entry));
  let index: number | undefined;
  const visit = ({ start, hashes }: VerifiedTile): void => {
    const at = hashes.findIndex((hash) => wanted.some((each) => equalBytes(hash, each)));
    if (at >= 0) index = start + at;
  };
  const after = await auditLog({ ...options, isFull: true, visit });
  if (index !== undefined) return { after, place: index };
  const issuer = `openssl x509 -noout -issuer -startdate -in ${shellWord(file)}`;
  throw new OperatorError(
    [
      `${file} is not in the log (${entriesText(after.size)}, all verified).`,
      'The log has no certificates that were imported from other CA software.',
      'Check who issued it, and when:',
      `  ${issuer}`,
      'If this CA issued it more than a few hours ago, the CA key is compromised.',
      "Tell the CA's operators, who can replace the key with:",
      '  akamu ca renew --new-key',
    ].join('\n'),
  );
}

/** Reads the log once for each million certificates that the node has. */
async function compare(config: AdminServer, options: AuditOptions): Promise<Compared> {
  const graceMs = GRACE_INTERVALS * config.mtc.checkpointIntervalSecs * 1000 + GRACE_MS;
  const compared = { found: 0, tooNew: 0, missing: [] as string[] };
  for (let after: string | undefined = ''; after !== undefined;) {
    const wanted = new WantedEntries();
    const first: string = after;
    let last = first;
    await eachCertificate(config, first, ({ serial, hashes }) => {
      if (wanted.size + hashes.length > WantedEntries.capacity) return false;
      for (const hash of hashes) wanted.add(fromBase64(hash)!);
      last = serial;
      return true;
    });
    const visit = ({ hashes }: VerifiedTile): void => {
      for (const hash of hashes) wanted.meet(hash);
    };
    await auditLog({ ...options, isFull: true, visit });
    after = undefined;
    await eachCertificate(config, first, ({ serial, hashes, notBeforeMs }) => {
      if (serial > last) {
        after = last;
        return false;
      }
      const isMet = hashes.some((hash) => wanted.isMet(fromBase64(hash)!));
      if (isMet) compared.found++;
      else if (notBeforeMs > Date.now() - graceMs) compared.tooNew++;
      else compared.missing.push(serial);
      return true;
    });
  }
  return compared;
}

/** Visits the running node's certificates after a serial number, until `visit` stops. */
async function eachCertificate(
  config: AdminServer,
  beyond: string,
  visit: (certificate: KnownCertificate) => boolean,
): Promise<void> {
  for (let after: string | null = beyond; after !== null;) {
    const query: { after?: string } = after === '' ? {} : { after };
    const page = await callRoute(config, 'GET /admin/log/certificates', query, 'certificates');
    for (const each of page.certificates) if (!visit(each)) return;
    after = page.last;
  }
}

function textOf({ log, entries, new: added, place, certificates }: Verified): string {
  const lines = [`${log} has ${entriesText(entries)} (${added} new)`];
  // On the first audit, all entries are new.
  if (added < entries) lines.push('all entries are signed, and earlier entries are unchanged');
  else lines.push('all entries are signed; later runs will detect any change to them');
  if (place !== undefined) lines.push(`the certificate is entry ${place}`);
  if (certificates !== undefined) {
    const { found, tooNew } = certificates;
    lines.push(`${found} of this node's certificates are in the log`);
    if (tooNew > 0) lines.push(`${tooNew} are too recent to be in the log yet`);
  }
  if (place === undefined) {
    lines.push('Certificates signed elsewhere with a stolen CA key never appear in the log.');
    lines.push('To check a specific certificate, use --certificate FILE.');
  }
  return `${lines.join('\n')}\n`;
}

function entriesText(count: number): string {
  return count === 1 ? '1 entry' : `${count} entries`;
}

async function requireAll(
  config: AdminServer | undefined,
  certificates: Compared | undefined,
): Promise<void> {
  const { missing = [] } = certificates ?? {};
  if (config === undefined || missing.length === 0) return;
  const status = await callRoute(config, 'GET /admin/log', {}, 'isOn');
  const stopped = status.isOn ? status.stopped : 'it is not running on this node';
  const why =
    stopped === null
      ? 'The log is not stalled, so find out who added them to the database.'
      : `The log is stalled: ${stopped}.`;
  const many = `${missing.length} of this node's certificates are missing from the log:`;
  throw new OperatorError([many, ...truncateList(missing, MAX_REPORTED), why].join('\n'));
}

/** Saves the evidence when two signed checkpoints contradict each other. */
function withEvidence(error: unknown, file: string): unknown {
  if (!(error instanceof LogError) || error.evidence === undefined) return error;
  replaceFiles({ path: file, content: error.evidence, mayTakeOver: true });
  return new OperatorError(withSuffix(error, `; the conflicting checkpoint was saved to ${file}`));
}

/** The anchor never comes from the log itself. Throws an OperatorError that says how to get one. */
function readAnchor(file: string): LogAuthority {
  const certificate = readCertFile('the anchor', file)?.certificates[0];
  if (certificate === undefined) {
    const lines = [
      `${resolve(file)} does not exist.`,
      "Get the log's trust anchor certificate from the CA's operators.",
      'It is served at /ca/log/anchor, and the server logs its fingerprint at every',
      'start (mtc: opened). Compare that with the fingerprint of your copy:',
      `  openssl x509 -noout -fingerprint -sha256 -in ${shellWord(file)}`,
    ];
    throw new OperatorError(lines.join('\n'));
  }
  const reading = readLogAuthority(certificate.der);
  if (reading.ok) return reading.value;
  throw new OperatorError(withContext(file, explainReading(reading)));
}
