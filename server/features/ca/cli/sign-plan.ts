// What `akamu ca sign` tells the operator before the root key signs.
// Invariant: a renewal that changes nothing gets no more warnings than the first certificate did.

import type { Explanation } from '../../../../core/lib/explanation.ts';
import { type CertificatePlan, formatSubject } from '../../../../io/pki/x509/certificate.ts';
import { compareCertificates, plannedContents } from '../../../../io/pki/x509/compare.ts';
import { formatDate, truncateList } from '../../../../io/printable.ts';
import { leadsToOldRoot } from '../../../ca/chain/chain.ts';
import { chainLimits, constrainsUris, constraintsIn } from '../../../ca/chain/limits.ts';
import { versionOpenInGnutls } from '../../../ca/chain/name-constraints.ts';
import type { Ceremony } from '../../../ca/changes/renewal.ts';
import { hasCrlUrl, type SubordinateTerms, signerChain } from '../../../ca/changes/subordinate.ts';
import type { SubordinateCa } from '../../../ca/history/subordinates.ts';
import { permittedText, type Succession } from '../subordinates/succession.ts';
import type { Plan } from './plan.ts';

const MAX_NAMESAKES_SHOWN = 5;

export function signingPlan(
  ceremony: Ceremony,
  terms: SubordinateTerms,
  plan: CertificatePlan,
  { subject, predecessors, namesakes }: Succession & { readonly subject: string },
): Required<Pick<Plan, 'steps' | 'risks'>> {
  const { pathLength, permittedNames, allowsAnyUri } = terms;
  const root = formatSubject(ceremony.root.certificate);
  const names = permittedText({ nameConstraints: permittedNames, allowsAnyUri });
  const steps = [
    `sign the subordinate CA "${subject}" with ${root}, valid until ${formatDate(plan.notAfterMs)}`,
    pathLength === 0 ? 'let it sign no further CAs' : `give it the path length ${pathLength}`,
    permittedNames.length > 0 ? `limit it to ${names}` : 'give it no name constraints',
    ...predecessors.map(({ record }) => `replace ${record.serial}, without revoking it`),
    'record it on every node',
  ];
  const differences = predecessors.flatMap(({ certificate }) =>
    compareCertificates(certificate, plannedContents(plan)).map(({ message }) => message),
  );
  const risks = [
    namesakes.length > 0 && namesakeRisk(namesakes),
    ...new Set(differences),
    ...constraintRisks(ceremony, terms),
    !hasCrlUrl(plan) && {
      problem: 'it names no CRL, so clients will not find its revocation by themselves',
      fix: 'see crl_url in docs/guide/revocation.md',
    },
    leadsToOldRoot(ceremony.files) && `clients that do not trust ${root} yet will reject it`,
  ];
  return { steps, risks: risks.filter((risk) => risk !== false) };
}

function namesakeRisk(namesakes: readonly SubordinateCa[]): Explanation {
  const serials = namesakes.map(({ record }) => record.serial);
  const list = truncateList(serials, MAX_NAMESAKES_SHOWN).join(', ');
  return {
    problem: `it has the same subject as ${list}, but another key, so it counts as a separate CA`,
    fix:
      `if it is a renewal, pass --replaces ${serials.length === 1 ? list : 'SERIAL'}, or ` +
      'use akamu ca mark-replaced afterwards',
  };
}

function constraintRisks(ceremony: Ceremony, { permittedNames, allowsAnyUri }: SubordinateTerms) {
  const parents = signerChain(ceremony);
  const uriLimiter = parents.find(constrainsUris);
  const inherited = parents.flatMap(constraintsIn).map(({ names }) => names);
  const openVersion = versionOpenInGnutls(permittedNames, inherited);
  return [
    allowsAnyUri &&
      (uriLimiter === undefined
        ? 'it can certify any URI, including the SPIFFE IDs of other trust domains'
        : {
            problem:
              `${formatSubject(uriLimiter)} constrains URIs itself, so rustls will still reject ` +
              'certificates with a URI',
            fix: 'use a root without such constraints',
          }),
    openVersion !== undefined && {
      problem: `under this root's constraints, GnuTLS will accept any ${openVersion} address from it`,
      fix: 'to prevent that, list no networks, or move to a new root',
    },
    !chainLimits(parents).hasFreeSubject && {
      problem: 'the root constrains subjects, which Akamu does not check',
      fix: 'verify the chain before you use it',
    },
  ];
}
