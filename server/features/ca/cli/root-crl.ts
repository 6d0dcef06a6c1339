// `akamu ca root-list` and `akamu ca retire-root`: sign a root's next CRL, or its last.
// Invariant: a root or its cross-certificate is revoked only once no CA issues under it.

import { revocationId } from '../../../../core/features/ca/records.ts';
import type { Explained, Explanation } from '../../../../core/lib/explanation.ts';
import { reasonName } from '../../../../core/lib/revocation-reason.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import {
  type Certificate,
  formatSubject,
  isSelfIssued,
} from '../../../../io/pki/x509/certificate.ts';
import type { RevokedEntry } from '../../../../io/pki/x509/crl.ts';
import { parseCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { type Issuer, makeIssuer } from '../../../../io/pki/x509/issuer.ts';
import { isSignedBy } from '../../../../io/pki/x509/signed-by.ts';
import { truncateList } from '../../../../io/printable.ts';
import { CRL_LABEL } from '../../../ca/chain/root-crl.ts';
import { requireSwitched } from '../../../ca/changes/new-root.ts';
import {
  beginCeremony,
  knowsRevocations,
  openRootKey,
  signCrl,
} from '../../../ca/changes/renewal.ts';
import { CaError } from '../../../ca/config.ts';
import { keyHash } from '../../../ca/history/derive.ts';
import { generationsOf, isListedIn, latestGeneration } from '../../../ca/history/key-history.ts';
import { serialsToRevoke } from '../../../ca/history/revoked-key.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { messageText, paragraphs } from '../../../cli/layout.ts';
import { show, warnIfGiven } from '../../../cli/server-command.ts';
import { fingerprint } from '../authorities.ts';
import { exposedKeysText, fetchCas, refuseExposedSuccessor } from './exposed-keys.ts';
import { approve, fetchImpact } from './plan.ts';
import { parseReason } from './reason.ts';
import { withRootKey } from './renewal.ts';
import { serialToRevoke } from './revoked-serial.ts';
import { confirmCrl, knownCertificates } from './server-state.ts';
import { type CaSession, openSession, publish, requireServer, selectCa } from './session.ts';

const { cACompromise, superseded } = REVOCATION_REASONS;
/** An imported root may have revoked thousands. `--json` lists them all. */
const MAX_SERIALS_SHOWN = 20;

export async function renewRootCrl(values: OptionValues, context: Context): Promise<void> {
  const session = await openSession(await selectCa(values, context));
  requireServer(session, 'publishing the CRL');
  const { ca, history, caContext } = session;
  const { root, files } = await withRootKey(session, (access, file) => {
    return beginCeremony(access, history, file, generationsOf(history));
  });
  if (isSelfIssued(files.issuer.certificate)) {
    throw new CaError({
      problem: 'this CA is its own root, so it has no root CRL',
      fix: 'use akamu revoke',
    });
  }
  const known = await knownCertificates(session);
  const signed = known.filter((each) => !isSelfIssued(each) && isSignedBy(each, root.certificate));
  const serial = await serialToRevoke(session, root.certificate, known);
  if (serial === undefined) warnIfGiven(values, context, ['reason', 'force'], 'it needs --revoke');
  const reason = parseReason(textOption(values, 'reason') ?? 'cACompromise');
  if (typeof reason !== 'number') throw new CaError(reason);
  const listed = serial === undefined ? [] : serialsToRevoke(serial, reason, signed);
  const details = (await fetchCas(session.config)).find(({ id }) => id === ca.id);
  if (details !== undefined) refuseExposedSuccessor(details, listed);
  const entries = listed.map((each) => ({ serial: each, atMs: caContext.nowMs, reason }));
  const plan = await crlPlan(session, root, entries, known);
  plan.risks.push(...entries.slice(0, 1).flatMap((each) => risksOf(session, each, signed, known)));
  if (!(await approve(session, plan))) return;
  const revoked = await publishCrl(session, root, entries);
  show(values, context, { ca: ca.id, revoked }, (answer) => {
    const serials = truncateList(answer.revoked, MAX_SERIALS_SHOWN).join(', ') || 'none';
    const message = `published a new root CRL for CA ${answer.ca}; revoked: ${serials}`;
    return messageText(message, context.widths?.print);
  });
  if (details !== undefined) context.stderr(exposedKeysText(details, caContext.nowMs, revoked));
}

/** Has an earlier root revoke itself, and every certificate that it is known to have signed. */
export async function retireRoot(values: OptionValues, context: Context): Promise<void> {
  const session = await openSession(await selectCa(values, context));
  requireServer(session, 'publishing the CRL');
  const { ca, caContext } = session;
  const root = await earlierRoot(session);
  const known = await knownCertificates(session);
  const signed = known.filter((each) => isSignedBy(each, root.certificate));
  // Any other reason would also revoke a key that lives on under the new root.
  const surviving = known.filter((each) => !signed.includes(each)).map(keyHash);
  const entries = signed.map((each) => {
    const reason = surviving.includes(keyHash(each)) ? superseded : cACompromise;
    return { serial: each.serial, atMs: caContext.nowMs, reason };
  });
  const plan = await crlPlan(session, root, entries, known);
  const [stopped] = plan.impact.stoppedCas;
  if (stopped !== undefined) {
    throw new CaError({
      problem: `CA ${stopped} still issues under this root`,
      fix: `first move it with akamu ca new-root and akamu ca switch-root, each with --ca ${stopped}`,
    });
  }
  const name = formatSubject(root.certificate);
  plan.risks.push(`this permanently cuts off clients that trust only ${name}`);
  if (!(await approve(session, plan))) return;
  const revoked = await publishCrl(session, root, entries);
  const rootSha256 = fingerprint(toPem('CERTIFICATE', root.certificate.der));
  show(values, context, { ca: ca.id, root: name, rootSha256, revoked }, (answer) => {
    return paragraphs(`retired the root ${answer.root}`, 'next: remove it from every trust store');
  });
}

async function earlierRoot(session: CaSession): Promise<Issuer> {
  const { ca, history } = session;
  const key = await withRootKey(session, openRootKey);
  const hasKey = (each: Certificate) => keyHash(each) === key.publicKey.spkiHash;
  const root = history.certificates.findLast((each) => isSelfIssued(each) && hasKey(each));
  if (root === undefined) {
    throw new CaError({
      problem: `this is not the key of a root of CA ${ca.id}`,
      fix: "pass the old root's key with --root-key FILE",
    });
  }
  const current = latestGeneration(history);
  if (![current.issuer.certificate, ...current.parents].some(hasKey)) {
    // The other root of an unfinished move is the new one.
    if (current.alternate?.some(hasKey)) requireSwitched(current);
    return makeIssuer(key, root.der);
  }
  requireSwitched(current);
  throw new CaError({
    problem: `CA ${ca.id} issues under ${formatSubject(root)}`,
    fix: 'pass the key of an earlier root, or first replace this one with akamu ca new-root',
  });
}

async function crlPlan(
  session: CaSession,
  root: Issuer,
  entries: readonly RevokedEntry[],
  known: readonly Certificate[],
) {
  const signer = root.certificate;
  const listed = entries.map((entry) => ({ ...entry, parent: keyHash(signer) }));
  const steps = entries.map(({ serial, reason }) => {
    const certificate = known.find((each) => each.serial === serial && isSignedBy(each, signer));
    const name = certificate ? ` (${describeCertificate(certificate, known)})` : '';
    return `permanently revoke ${serial}${name}, with reason ${reasonName(reason)}`;
  });
  // The server cannot count what a subordinate CA has issued.
  const broken = session.history.subordinates
    .filter(({ state }) => ['valid', 'replaced'].includes(state(session.caContext.nowMs)))
    .filter(({ certificate }) => isListedIn(listed, certificate, [signer]))
    .map(({ certificate }): Explained => {
      return `this breaks every chain through the subordinate CA ${certificate.serial} (${formatSubject(certificate)})`;
    });
  return {
    steps: [...steps, `publish a new CRL for ${formatSubject(signer)}`],
    impact: await fetchImpact(session.config, { revoke: listed.map(revocationId) }),
    risks: [...firstCrlRisks(session, root), ...broken],
  };
}

/** By its subject alone, a cross-certificate would be mistaken for the root that it certifies. */
function describeCertificate(certificate: Certificate, known: readonly Certificate[]): string {
  const subject = formatSubject(certificate);
  const rootKeys = known.filter(isSelfIssued).map(keyHash);
  const isCross = !isSelfIssued(certificate) && rootKeys.includes(keyHash(certificate));
  return isCross ? `the cross-certificate of ${subject}` : subject;
}

function firstCrlRisks({ ca, history }: CaSession, root: Issuer): readonly Explanation[] {
  if (knowsRevocations({ history, root })) return [];
  return [
    {
      problem:
        `Akamu has seen no full CRL of ${formatSubject(root.certificate)}, so the new one ` +
        'omits what that CA has revoked so far',
      fix:
        'to keep those entries, import its latest CRL with akamu ca import FILE --ca ' +
        `${ca.id}, and then run this command`,
    },
  ];
}

/** Ways in which the revocation may do less than the operator expects. */
function risksOf(
  { ca, history }: CaSession,
  { serial, reason }: RevokedEntry,
  signed: readonly Certificate[],
  known: readonly Certificate[],
): readonly Explained[] {
  const named = signed.find((each) => each.serial === serial);
  if (named === undefined) {
    // It may belong to a subordinate CA that was signed elsewhere.
    const own = signed.map((each) => each.serial).join(', ');
    return [
      `${serial} is not a known intermediate certificate; the root of CA ${ca.id} has signed: ${own}`,
    ];
  }
  if (reason === superseded) return [];
  return known
    .filter(
      (each) => keyHash(each) === keyHash(named) && !signed.includes(each) && !isSelfIssued(each),
    )
    .filter((each) => !isListedIn(history.records.revocations, each, known))
    .map((each) => ({
      problem: 'another root has certified this key too',
      fix: `revoke ${each.serial} with that root's key`,
    }));
}

/** Returns all serial numbers in the new CRL. */
async function publishCrl(
  session: CaSession,
  root: Issuer,
  entries: readonly RevokedEntry[],
): Promise<readonly string[]> {
  const crl = signCrl({ history: session.history, root }, session.caContext.nowMs, entries);
  await publish(session, [{ pem: toPem(CRL_LABEL, crl) }]);
  await confirmCrl(session, root.certificate, crl);
  return parseCrl(crl).revoked.map(({ serial }) => serial);
}
