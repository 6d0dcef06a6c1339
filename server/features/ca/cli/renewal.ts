// The commands that sign with the root key: `akamu ca renew`, `ca root-list` and `ca new-root`, and
// `ca switch-root`, which completes the last.
// Invariant: a root key never leaves this process.

import { equalBytes } from '../../../../core/lib/bytes.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import {
  type Certificate,
  formatSubject,
  isSelfIssued,
} from '../../../../io/pki/x509/certificate.ts';
import { parseCrl } from '../../../../io/pki/x509/crl-reader.ts';
import type { Signer } from '../../../../io/pki/x509/signer.ts';
import { formatDate } from '../../../../io/printable.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { messageText, paragraphs } from '../../../cli/layout.ts';
import { show, warn } from '../../../cli/server-command.ts';
import { fingerprint } from '../authorities.ts';
import { saveCertificates } from '../authority/cert-file.ts';
import { isSignedBy } from '../authority/chain.ts';
import { readableCertificates } from '../authority/chain-record.ts';
import { readCertFile } from '../authority/checks.ts';
import { CaError, caPaths } from '../authority/config.ts';
import type { CaFiles } from '../authority/create.ts';
import { generationsOf, latestGeneration } from '../authority/issuers.ts';
import { newRoot, requireSwitched, switchRoot } from '../authority/new-root.ts';
import { beginCeremony, type Ceremony, renew, signCrl } from '../authority/renewal.ts';
import { serialsToRevoke } from '../authority/revoked-key.ts';
import { CRL_LABEL } from '../authority/root-list.ts';
import { exposedKeysText, fetchCas, refuseExposedSuccessor } from './exposed-keys.ts';
import { parseReason } from './reason.ts';
import { SERIAL_DIGITS, serialOf } from './serial.ts';
import { confirmCrl } from './server-state.ts';
import {
  type CaSession,
  canReplicate,
  heldRoots,
  type Installed,
  install,
  installedText,
  keyAt,
  newIntermediateKey,
  openSession,
  publish,
  selectCa,
} from './session.ts';

interface Renewed extends Installed {
  /** Set if the root was renewed too: when its previous certificate expires. */
  readonly rootUntilMs?: number;
}

/** Signs the next intermediate certificate, and renews the root too if that is due. */
export async function renewCa(values: OptionValues, context: Context): Promise<void> {
  const session = await openSession(await selectCa(values, context));
  const newKey = values.has('new-key') ? newIntermediateKey(session) : undefined;
  const ceremony = ceremonyOf(session);
  const renewsRoot = values.has('renew-root');
  const proposal = renew(ceremony, session.ca, session.caContext, { newKey, renewsRoot });
  // The next CRL would have no new entries, so a renewal need not fail because of its size.
  const isPublished = session.later !== undefined && !values.has('output');
  const lists = proposal.lists.filter((der) => {
    return !isPublished || canReplicate({ pem: toPem(CRL_LABEL, der) });
  });
  const installed = await install(session, { ...proposal, lists });
  if (lists.length < proposal.lists.length) {
    warn(context, 'the root CRL is too large to replicate, and was not renewed');
  }
  const old = ceremony.root.certificate;
  const root = proposal.certificates.find((each) => {
    return (
      equalBytes(each.spki, old.spki) && each.notAfterMs > old.notAfterMs && isSelfIssued(each)
    );
  });
  const renewed: Renewed = { ...installed, ...(root && { rootUntilMs: old.notAfterMs }) };
  show(values, context, renewed, renewedText);
  if (root !== undefined && !values.has('output')) updateRootFile(session, root);
  if (installed.notAfterMs !== old.notAfterMs) return;
  const fix = isSelfIssued(old) ? '; --renew-root would extend both' : '';
  context.stderr(
    paragraphs(`note: it expires together with its issuer, ${formatSubject(old)}${fix}`),
  );
}

/** Signs the root's next CRL. */
export async function renewRootCrl(values: OptionValues, context: Context): Promise<void> {
  const session = await openSession(await selectCa(values, context));
  const { ca, history, caContext } = session;
  if (session.later === undefined) {
    throw new CaError('publishing the CRL needs a running server; start it first');
  }
  const ceremony = ceremonyOf(session, generationsOf(history));
  if (isSelfIssued(ceremony.files.issuer.certificate)) {
    throw new CaError('this CA is its own root, so it has no root CRL; use akamu revoke');
  }
  const known = certificatesUnder(session, ceremony);
  const issuers = [...new Set(known.map((each) => each.serial))];
  const serial = serialIn(values, issuers);
  const reason = parseReason(textOption(values, 'reason') ?? 'cACompromise');
  if (typeof reason === 'string') throw new CaError(reason);
  const listed = serial === undefined ? [] : serialsToRevoke(serial, reason, known);
  const details = (await fetchCas(session.config)).find(({ id }) => id === ca.id);
  if (details !== undefined) refuseExposedSuccessor(details, listed);
  const revoked = listed.map((each) => ({ serial: each, atMs: caContext.nowMs, reason }));
  const crl = signCrl(ceremony, caContext.nowMs, revoked);
  await publish(session, [{ pem: toPem(CRL_LABEL, crl) }]);
  await confirmCrl(session, ceremony.root.certificate, crl);
  const serials = parseCrl(crl).revoked.map((entry) => entry.serial);
  show(values, context, { ca: ca.id, revoked: serials }, (answer) => {
    const what = answer.revoked.length === 0 ? 'none' : answer.revoked.join(', ');
    const message = `published a new root CRL for CA ${answer.ca}; revoked: ${what}`;
    return messageText(message, context.isTerminal);
  });
  if (details !== undefined) context.stderr(exposedKeysText(details, caContext.nowMs, serials));
  if (serial === undefined || issuers.includes(serial)) return;
  // The serial may belong to another CA under the same root that this node does not know.
  const own = issuers.join(', ');
  const warning = `${serial} is not an intermediate certificate of CA ${ca.id}, which has: ${own}`;
  warn(context, warning);
}

/** Creates a root that the current one cross-signs, and an intermediate under it. */
export async function createRoot(values: OptionValues, context: Context): Promise<void> {
  const location = textOption(values, 'new-root-key');
  if (location === undefined) {
    throw new UsageError('say where to keep the new key with --new-root-key FILE');
  }
  const session = await openSession(await selectCa(values, context));
  requireSwitched(latestGeneration(session.history));
  const key = newIntermediateKey(session);
  const ceremony = ceremonyOf(session);
  const rootKey = newRootKey(session, location);
  const proposal = newRoot(
    ceremony,
    session.ca,
    session.caContext,
    { rootKey, key },
    await heldRoots(session),
  );
  const installed = await install(session, proposal);
  const root = proposal.certificates.at(-1)!;
  const rootPem = toPem('CERTIFICATE', root.der);
  const answer = { ...installed, rootSha256: fingerprint(rootPem), rootPem };
  const next = proposal.changesRoot
    ? 'the old root has expired, so clients must install this one now'
    : 'next: install it on every client, then run akamu ca switch-root';
  if (values.has('json')) return show(values, context, answer, () => '');
  context.print(rootPem);
  const about = `the new root is ${formatSubject(root)}; all roots are served at /ca/roots`;
  context.stderr(installedText(installed) + paragraphs(about, next));
}

/** Swaps the default and the alternate chain. */
export async function changeRoot(values: OptionValues, context: Context): Promise<void> {
  const session = await openSession(await selectCa(values, context));
  if (session.later === undefined) throw new CaError('this needs a running server; start it first');
  const files = latestGeneration(session.history);
  const proposal = switchRoot(files, values.has('back'));
  const changed = files.parents.some((each, at) => each !== proposal.certificates[at + 1]);
  if (changed) await install(session, proposal);
  const root = formatSubject((changed ? files.alternate! : files.parents).at(-1)!);
  show(values, context, { ca: session.ca.id, root, changed }, (answer) => {
    return paragraphs(
      `the default chain of CA ${answer.ca} leads to ${answer.root}${changed ? '' : ' (no change)'}`,
    );
  });
}

function ceremonyOf({ ca, history, values }: CaSession, candidates?: readonly CaFiles[]): Ceremony {
  return beginCeremony(
    forRootKey({ ca, values }),
    history,
    textOption(values, 'root-key') ?? caPaths(ca).rootKey,
    candidates,
  );
}

/** The CA's settings, with the password that applies to root keys. */
function forRootKey({ ca, values }: Pick<CaSession, 'ca' | 'values'>): CaSession['ca'] {
  return { ...ca, keyPasswordFile: textOption(values, 'root-password-file') ?? ca.keyPasswordFile };
}

/** Uses the key at `location` if there is one, so that a failed run can be repeated. */
function newRootKey(session: CaSession, location: string): Signer {
  const key = keyAt({ ...session, ca: forRootKey(session) }, '--new-root-key', location);
  const used = generationsOf(session.history).flatMap(({ issuer, parents, alternate = [] }) => {
    return [issuer.certificate, ...parents, ...alternate];
  });
  if (used.every(({ spki }) => !equalBytes(spki, key.publicKey.spki))) return key;
  throw new CaError('--new-root-key names a key that this CA already uses; give a new file name');
}

/** The nodes have the root from the database, so a file that cannot be updated is only a warning. */
function updateRootFile({ ca, context }: CaSession, root: Certificate): void {
  const { rootCert } = caPaths(ca);
  try {
    const file = readCertFile('root certificate file', rootCert);
    // Several CAs may share a folder, so the file may belong to another one.
    const old = file?.certificates.find(
      (each) => isSelfIssued(each) && equalBytes(each.spki, root.spki),
    );
    if (file === undefined || old === undefined) return;
    const pem = file.pem.replace(toPem('CERTIFICATE', old.der), toPem('CERTIFICATE', root.der));
    saveCertificates(rootCert, pem, 'download the renewed root from /ca/root instead');
  } catch (error) {
    if (!(error instanceof CaError)) throw error;
    warn(context, error.message);
  }
}

/** All known certificates that this root has issued for the CA. */
function certificatesUnder(
  { history, later = [] }: CaSession,
  { root }: Ceremony,
): readonly Certificate[] {
  const first = history.loaded.issuer.certificate;
  const all = [first, ...later.flatMap(readableCertificates)];
  return all.filter((each) => !isSelfIssued(each) && isSignedBy(each, root.certificate));
}

/** The value of --revoke, completed if it is the start of one of `known`. */
function serialIn(values: OptionValues, known: readonly string[]): string | undefined {
  const text = textOption(values, 'revoke');
  if (text === undefined) return undefined;
  const given = serialOf(text);
  if (given === undefined) {
    throw new CaError('--revoke must be a hex serial number, as printed by openssl x509 -serial');
  }
  return known.find((each) => given.length >= SERIAL_DIGITS && each.startsWith(given)) ?? given;
}

function renewedText(renewed: Renewed): string {
  const { rootUntilMs } = renewed;
  if (rootUntilMs === undefined) return installedText(renewed);
  const by = `clients must install it from /ca/root by ${formatDate(rootUntilMs)}`;
  return installedText(renewed) + paragraphs(`the root certificate was renewed too: ${by}`);
}
