// The commands that sign certificates with the root key: `akamu ca renew` and `ca new-root`, and
// `ca switch-root`, which completes the latter.
// Invariant: a root key never leaves this process.

import { equalBytes } from '../../../../core/lib/bytes.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import {
  type Certificate,
  formatSubject,
  isSelfIssued,
} from '../../../../io/pki/x509/certificate.ts';
import type { Signer } from '../../../../io/pki/x509/signer.ts';
import { formatDate } from '../../../../io/printable.ts';
import { CRL_LABEL } from '../../../ca/chain/root-crl.ts';
import { newRoot, requireSwitched, switchRoot } from '../../../ca/changes/new-root.ts';
import { beginCeremony, renew } from '../../../ca/changes/renewal.ts';
import { type AuthorityConfig, CaError, caPaths } from '../../../ca/config.ts';
import { readCertFile } from '../../../ca/files/read.ts';
import { saveCertificates } from '../../../ca/files/save.ts';
import { certificatesOf } from '../../../ca/history/derive.ts';
import { generationsOf, latestGeneration } from '../../../ca/history/key-history.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { paragraphs } from '../../../cli/layout.ts';
import { show, warn, warnIfGiven } from '../../../cli/server-command.ts';
import { fingerprint } from '../authorities.ts';
import { withKeyPassword } from './key-password.ts';
import { approve } from './plan.ts';
import {
  type CaSession,
  canReplicate,
  heldRoots,
  type Installed,
  install,
  installedText,
  keyAt,
  newIntermediateKey,
  nextCaOption,
  openSession,
  requireServer,
  selectCa,
} from './session.ts';

interface Renewed extends Installed {
  /** Set if the root was renewed too: when its previous certificate expires. */
  readonly rootUntilMs?: number;
}

/** Signs the next intermediate certificate, and renews the root too if that is due. */
export async function renewCa(values: OptionValues, context: Context): Promise<void> {
  const session = await openSession(await selectCa(values, context));
  const latest = latestGeneration(session.history);
  // A renewal would keep the expired chain as the default.
  if (latest.fallback !== undefined) requireSwitched(latest);
  const { ceremony } = await openCeremony(session);
  const newKey = values.has('new-key') ? newIntermediateKey(session) : undefined;
  const renewsRoot = values.has('renew-root');
  const proposal = renew(ceremony, session.ca, session.caContext, { newKey, renewsRoot });
  // The next CRL would have no new entries, so a renewal need not fail because of its size.
  const isPublished = session.later !== undefined && !values.has('output');
  const lists = proposal.lists.filter((der) => {
    return !isPublished || canReplicate({ pem: toPem(CRL_LABEL, der) });
  });
  const installed = await install(session, { ...proposal, lists });
  if (installed === undefined) return;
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

/** Creates a root that the current one cross-signs, and an intermediate under it. */
export async function createRoot(values: OptionValues, context: Context): Promise<void> {
  const location = textOption(values, 'new-root-key');
  if (location === undefined) {
    throw new UsageError('say where to keep the new key with --new-root-key FILE');
  }
  const session = await openSession(await selectCa(values, context));
  requireSwitched(latestGeneration(session.history));
  const { ceremony, ca } = await openCeremony(session);
  const key = newIntermediateKey(session);
  const rootKey = await newRootKey({ ...session, ca }, location);
  const proposal = newRoot(
    ceremony,
    session.ca,
    session.caContext,
    { rootKey, key },
    await heldRoots(session),
  );
  const installed = await install(session, proposal);
  if (installed === undefined) return;
  const root = proposal.certificates.at(-1)!;
  const rootPem = toPem('CERTIFICATE', root.der);
  const answer = { ...installed, rootSha256: fingerprint(rootPem), rootPem };
  const option = nextCaOption(session);
  const next = proposal.changesRoot
    ? 'the old root has expired or was revoked, so clients must install this one now'
    : `next: install it on every client, then run akamu ca switch-root${option}`;
  if (values.has('json')) return show(values, context, answer, () => '');
  context.print(rootPem);
  // That path has only the roots of the default CA.
  const served = option === '' ? '; all roots are served at /ca/roots' : '';
  const about = `the new root is ${formatSubject(root)}${served}`;
  context.stderr(installedText(installed) + paragraphs(about, next));
}

/** Swaps the default and the alternate chain. */
export async function changeRoot(values: OptionValues, context: Context): Promise<void> {
  const session = await openSession(await selectCa(values, context));
  requireServer(session, 'this');
  const files = latestGeneration(session.history);
  const proposal = switchRoot(files, values.has('back'));
  const changed = files.parents.some((each, at) => each !== proposal.certificates[at + 1]);
  const isApplied = changed
    ? await install(session, proposal)
    : await approve(session, { steps: [] });
  if (!isApplied) return;
  const root = formatSubject((changed ? files.alternate! : files.parents).at(-1)!);
  show(values, context, { ca: session.ca.id, root, changed }, (answer) => {
    return paragraphs(
      `the default chain of CA ${answer.ca} leads to ${answer.root}${changed ? '' : ' (no change)'}`,
    );
  });
}

/** Runs `open` with the location of the root key, and the CA's settings with that key's password. */
export function withRootKey<T>(
  session: CaSession,
  open: (ca: AuthorityConfig, location: string) => T,
): Promise<T> {
  const location = textOption(session.values, 'root-key') ?? caPaths(session.ca).rootKey;
  return withKeyPassword(session, 'root-password-file', (ca) => open(ca, location));
}

/** Also returns the CA's settings with the root key's password. */
function openCeremony(session: CaSession) {
  const { history, values, context } = session;
  if (isSelfIssued(latestGeneration(history).issuer.certificate))
    warnIfGiven(values, context, ['root-key'], 'this CA is its own root');
  return withRootKey(session, (ca, file) => ({ ceremony: beginCeremony(ca, history, file), ca }));
}

/** Uses the key at `location` if there is one, so that a failed run can be repeated. */
async function newRootKey(session: CaSession, location: string): Promise<Signer> {
  const key = await withKeyPassword(session, 'new-root-password-file', (ca) => {
    return keyAt({ ...session, ca }, '--new-root-key', location);
  });
  const used = generationsOf(session.history).flatMap(certificatesOf);
  if (used.every(({ spki }) => !equalBytes(spki, key.publicKey.spki))) return key;
  throw new CaError({
    problem: '--new-root-key names a key that this CA already uses',
    fix: 'give a new file name',
  });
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
    warn(context, error);
  }
}

function renewedText(renewed: Renewed): string {
  const { rootUntilMs } = renewed;
  if (rootUntilMs === undefined) return installedText(renewed);
  const by = `clients must install it from /ca/root by ${formatDate(rootUntilMs)}`;
  return installedText(renewed) + paragraphs(`the root certificate was renewed too: ${by}`);
}
