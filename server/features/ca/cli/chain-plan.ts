// The plan of a command that gives a CA another chain: a renewal, an import or a change of root.

import { revocationId } from '../../../../core/features/ca/records.ts';
import {
  type Certificate,
  formatIssuer,
  formatSubject,
  isSelfIssued,
} from '../../../../io/pki/x509/certificate.ts';
import { formatDate } from '../../../../io/printable.ts';
import type { AdminServer } from '../../../cli/admin-client.ts';
import { leadsToOldRoot } from '../authority/chain/chain.ts';
import { isKnown, isNewKey, type Proposal, revocationsIn } from '../authority/changes/proposal.ts';
import type { CaFiles } from '../authority/files/create.ts';
import { isListedIn, type KeyHistory } from '../authority/history/key-history.ts';
import { fetchImpact, type Plan, unknownImpact } from './plan.ts';

/** `next` is the verified proposal. It is published, unless there is a `file` to save it to. */
export async function chainPlan(
  {
    config,
    ca,
    history,
  }: {
    readonly config: AdminServer;
    readonly ca: { readonly id: string };
    readonly history: KeyHistory;
  },
  proposal: Proposal,
  next: CaFiles,
  file?: string,
): Promise<Plan> {
  const root = formatIssuer(next.parents.at(-1) ?? next.issuer.certificate);
  const added = proposal.certificates.filter((each) => !isKnown(each, history));
  const revocations = newRevocations(proposal, history);
  const steps = [
    ...(isNewKey(proposal, history) ? ['replace the intermediate key'] : []),
    ...added.map(addStep),
    ...revocations.map(({ serial }) => `apply the parent's revocation of ${serial}`),
    file === undefined ? `have all nodes serve a chain to ${root}` : `save the chain to ${file}`,
  ];
  const isRisky = proposal.changesRoot && !leadsToOldRoot(next);
  const risks = isRisky ? [`clients that do not trust ${root} will reject new certificates`] : [];
  if (revocations.length === 0 || file !== undefined) return { steps, risks };
  const impact = await fetchImpact(config, { revoke: revocations.map(revocationId) }).catch(
    unknownImpact,
  );
  // The server does not know yet about the certificate that replaces the revoked one.
  const stoppedCas = impact.stoppedCas.filter((id) => id !== ca.id || added.length === 0);
  return { steps, risks, impact: { ...impact, stoppedCas } };
}

function addStep(certificate: Certificate): string {
  const kind = isSelfIssued(certificate) ? 'root certificate' : 'certificate';
  return `add a ${kind} for ${formatSubject(certificate)}, valid until ${formatDate(certificate.notAfterMs)}`;
}

/** The entries of the proposal's CRLs that revoke a certificate of this CA for the first time. */
function newRevocations(proposal: Proposal, { certificates, records }: KeyHistory) {
  const unrevoked = certificates.filter(
    (each) => !isListedIn(records.revocations, each, certificates),
  );
  return revocationsIn(proposal).filter((entry) => {
    return unrevoked.some((each) => isListedIn([entry], each, certificates));
  });
}
