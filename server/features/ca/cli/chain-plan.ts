// The plan of a command that gives a CA another chain: a renewal, an import or a change of root.

import { MAX_CA_FILE_LENGTH } from '../../../../core/features/ca/files.ts';
import { revocationId } from '../../../../core/features/ca/records.ts';
import { type Explained, type Explanation, withContext } from '../../../../core/lib/explanation.ts';
import {
  type Certificate,
  formatIssuer,
  formatSubject,
  isSelfIssued,
} from '../../../../io/pki/x509/certificate.ts';
import { formatDate } from '../../../../io/printable.ts';
import { buildCa, type OpenedCa } from '../../../ca/ca.ts';
import { leadsToOldRoot, rootCrlSigner } from '../../../ca/chain/chain.ts';
import { readParentCrls, receivedAt, servedCrl } from '../../../ca/chain/parent-crl.ts';
import {
  type CaState,
  isKnown,
  isNewKey,
  type NewFile,
  type Proposal,
  revocationsIn,
} from '../../../ca/changes/proposal.ts';
import type { AuthorityConfig } from '../../../ca/config.ts';
import type { CaFiles } from '../../../ca/files/ca-files.ts';
import { type KeyHistory, newRevocations } from '../../../ca/history/key-history.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import type { Context } from '../../../cli/command.ts';
import type { Config } from '../../../config/config.ts';
import { fetchImpact, type Plan } from './plan.ts';
import { knownCertificates } from './server-state.ts';

declare module '../../../cli/command.ts' {
  interface Context {
    readonly previewCa: PreviewCa;
  }
}

/** Warns of the certificates in this host's database that a change to a CA would break. */
export type PreviewCa = (
  config: Config,
  before: OpenedCa,
  after: OpenedCa,
) => Promise<readonly Explanation[]>;

interface Target extends Pick<CaState, 'history' | 'later' | 'secret'> {
  readonly config: AdminServer;
  readonly ca: AuthorityConfig;
  readonly context: Context;
  readonly caContext: { readonly nowMs: number };
}

/** For publishing `files`, which come from the proposal. `next` is its verified chain. */
export async function publishPlan(
  target: Target,
  proposal: Proposal,
  next: CaFiles,
  files: readonly NewFile[],
): Promise<Plan> {
  const { config, ca, history } = target;
  const all = { ...history, certificates: await knownCertificates(target) };
  const { steps, risks } = chainPlan(history, proposal, next);
  const revoke = newRevocations(revocationsIn(proposal), all).map(revocationId);
  const impact = await fetchImpact(config, { revoke });
  // That plan does not know about the certificate that replaces a revoked one.
  const isReplaced = proposal.certificates.some((each) => !isKnown(each, history));
  const stoppedCas = impact.stoppedCas.filter((id) => id !== ca.id || !isReplaced);
  const warnings = await fetchWarnings(config, ca.id, files);
  return {
    steps: [...steps, `have all nodes serve a chain to ${rootName(next)}`],
    risks: [...warnings, ...risks],
    impact: { ...impact, stoppedCas, explanations: [] },
    needsConsent: warnings.length > 0 || impact.untrusted !== 0 || stoppedCas.length > 0,
  };
}

/** For saving the proposal to a file, from which a server will start. */
export async function savePlan(
  { config, ca, history, secret, context, caContext: { nowMs } }: Target,
  proposal: Proposal,
  next: CaFiles,
  file: string,
): Promise<Plan> {
  const { steps, risks } = chainPlan(history, proposal, next);
  const root = rootCrlSigner(next);
  const crls = readParentCrls(receivedAt(nowMs, proposal.lists), proposal.certificates);
  const rootList = root && servedCrl(crls, root, nowMs);
  // Certificates may name CRLs by a former ID.
  const { formerIds = [] } = history.issuers.find(({ id }) => id === ca.id) ?? {};
  const open = (files: CaFiles) =>
    buildCa({ ...ca, formerIds }, { ...history, files }, { secret, later: [] });
  const warnings = await context.previewCa(
    config,
    open(history.files),
    open({ ...next, rootList }),
  );
  return {
    steps: [...steps, `save the chain to ${file}`],
    risks: [...risks, ...warnings],
    needsConsent: warnings.length > 0,
  };
}

function chainPlan(history: KeyHistory, proposal: Proposal, next: CaFiles) {
  const added = proposal.certificates.filter((each) => !isKnown(each, history));
  const steps = [
    ...(isNewKey(proposal, history) ? ['replace the intermediate key'] : []),
    ...added.map(addStep),
    ...newRevocations(revocationsIn(proposal), history).map(
      ({ serial }) => `apply the parent's revocation of ${serial}`,
    ),
  ];
  const isRisky = proposal.changesRoot && !leadsToOldRoot(next);
  const risk = `clients that do not trust ${rootName(next)} will reject new certificates`;
  return { steps, risks: isRisky ? [risk] : [] };
}

/** A failure to make the plan is a warning too. */
async function fetchWarnings(
  server: AdminServer,
  ca: string,
  files: readonly NewFile[],
): Promise<readonly Explained[]> {
  try {
    const add = files.map(({ pem }) => pem).filter(({ length }) => length <= MAX_CA_FILE_LENGTH);
    const impact = await callRoute(server, 'POST /admin/ca-plans', { ca, add }, 'explanations');
    return impact.explanations;
  } catch (error) {
    if (!(error instanceof AdminFailure)) throw error;
    return [withContext('cannot check the existing certificates', error)];
  }
}

function rootName({ issuer, parents }: CaFiles): string {
  return formatIssuer(parents.at(-1) ?? issuer.certificate);
}

function addStep(certificate: Certificate): string {
  const kind = isSelfIssued(certificate) ? 'root certificate' : 'certificate';
  return `add a ${kind} for ${formatSubject(certificate)}, valid until ${formatDate(certificate.notAfterMs)}`;
}
