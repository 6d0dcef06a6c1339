// The parents' CRLs among the files of `akamu ca import`, with a certificate or on their own.
// Invariant: no CRL is left out without a warning or an error.

import { isHold } from '../../../../core/features/ca/hierarchy.ts';
import { revocationId } from '../../../../core/features/ca/records.ts';
import { type Explanation, withContext, withPrefix } from '../../../../core/lib/explanation.ts';
import { CRL_LABEL } from '../../../../core/lib/pem.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { type Certificate, formatSubject } from '../../../../io/pki/x509/certificate.ts';
import { attempt, explainReading } from '../../../../io/pki/x509/refusal.ts';
import {
  importWarnings,
  type ParentCrl,
  readParentCrl,
  withoutReleasedHolds,
} from '../../../ca/chain/parent-crl.ts';
import type { Proposal } from '../../../ca/changes/proposal.ts';
import { CaError } from '../../../ca/config.ts';
import { crlsInPem, sizeError } from '../../../ca/history/crl-files.ts';
import { certificatesOf, keyHash, revocationsOf } from '../../../ca/history/derive.ts';
import { type KeyHistory, newRevocations } from '../../../ca/history/key-history.ts';
import { textOption } from '../../../cli/command.ts';
import { paragraphs } from '../../../cli/layout.ts';
import { show, warn } from '../../../cli/server-command.ts';
import { approve, fetchImpact } from './plan.ts';
import { confirmEntries, knownCertificates } from './server-state.ts';
import { type CaCommand, type CaSession, publish, saveChain, withKeptCrls } from './session.ts';

/** Adds the CRLs in `pem` to the chain that they came with. Throws CaError. */
export function withGivenCrls(
  command: CaCommand,
  proposal: Proposal,
  pem: string,
  history?: KeyHistory,
): Proposal {
  const { certificates } = proposal;
  const parents = certificates.slice(1).map(keyHash);
  const lists = crlsInPem(pem).flatMap((der) => {
    const crl = checkCrl(command, der, certificates, parents);
    if ('problem' in crl) {
      warn(command.context, withContext('a CRL was left out', crl));
      return [];
    }
    warnOfCrl(command, crl, history);
    return [der];
  });
  return { ...proposal, lists };
}

/** Imports CRLs that come without a certificate. */
export async function importCrls(session: CaSession, pem: string): Promise<void> {
  const { config, ca, history, later, values, context } = session;
  const crls = crlsInPem(pem).map((der) => {
    const crl = checkCrl(session, der, history.certificates, [...history.crls.keys()]);
    if ('problem' in crl) throw new CaError(withContext('cannot import the CRL', crl));
    return withoutReleasedHolds(crl, history.crls.get(keyHash(crl.signer))!);
  });
  for (const crl of crls) warnOfCrl(session, crl, history);
  const file = textOption(values, 'output') ?? (later === undefined ? ca.certFile : undefined);
  const entries = crls.flatMap(revocationsOf);
  const certificates = await knownCertificates(session);
  const own = newRevocations(entries, { ...history, certificates });
  const revoke = own.map(revocationId);
  const plan = {
    steps: [...crls.map((crl) => `keep ${describeCrl(crl)}`), ...(file ? [`write ${file}`] : [])],
    risks: own.map(({ serial, certificate }) => {
      return `this permanently revokes ${serial} (${formatSubject(certificate)})`;
    }),
    ...(file === undefined && {
      impact: await fetchImpact(config, { revoke }),
    }),
  };
  if (!(await approve(session, plan))) return;
  const lists = crls.map(({ der }) => der);
  if (file === undefined) {
    await publish(
      session,
      lists.map((der) => ({ pem: toPem(CRL_LABEL, der) })),
    );
    // One of these CRLs may release another's hold.
    await confirmEntries(
      session,
      entries.filter((entry) => !isHold(entry)),
    );
  } else {
    saveChain(file, withKeptCrls(session, { certificates: certificatesOf(history.loaded), lists }));
  }
  const revoked = [...new Set(entries.map(({ serial }) => serial))];
  show(values, context, { ca: ca.id, revoked, ...(file && { file }) }, () => {
    const kept = crls.map((crl) => `imported ${describeCrl(crl)}`);
    return paragraphs(...kept, ...(file ? [`saved to ${file}`] : []));
  });
}

/** The CRL, or why it cannot be used. `parents`: the hashes of their keys. Throws CaError. */
function checkCrl(
  { caContext }: CaCommand,
  der: Uint8Array,
  certificates: readonly Certificate[],
  parents: readonly string[],
): ParentCrl | Explanation {
  const received = { der, receivedMs: caContext.nowMs };
  const reading = attempt('the CRL', () => readParentCrl(received, certificates));
  if (!reading.ok) return explainReading(reading);
  const crl = reading.value;
  if (crl === undefined)
    return { problem: 'no parent of this CA has signed it', fix: 'compare with akamu ca show' };
  if (!parents.includes(keyHash(crl.signer)))
    return { problem: "it is this CA's own", fix: 'use akamu cert import' };
  const error = sizeError(crl);
  if (error !== undefined) throw new CaError(withPrefix(`${describeCrl(crl)}, `, error));
  return crl;
}

function warnOfCrl({ context }: CaCommand, crl: ParentCrl, history: KeyHistory | undefined): void {
  const known = history?.crls.get(keyHash(crl.signer)) ?? [];
  for (const warning of importWarnings(crl, known, crl.receivedMs)) warn(context, warning);
}

function describeCrl({ signer, revoked }: ParentCrl): string {
  return `the CRL of ${formatSubject(signer)}, with ${pluralize(revoked.length, 'revocation')}`;
}
