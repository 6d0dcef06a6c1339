// Chooses the CA and the profile of a manual request, and finds the certificate that it renews.
// Invariant: to an operator who is limited to some CAs, the others look as if they did not exist.

import { isWithin } from '../../../lib/role.ts';
import { issuingCa } from '../../ca/policy.ts';
import type { Transaction } from '../app.ts';
import {
  chosenIssuer,
  configuredId,
  hasDirectory,
  type Issuer,
  takesOrders,
} from '../orders/profile.ts';
import { holderOf } from '../records/certificate-holder.ts';
import { enrollmentOf } from '../records/enrolled.ts';
import { CERTIFICATE } from '../records/kinds.ts';
import { type CertificateSpec, certificateSpec, issuedCertificate } from '../records/records.ts';
import { malformed, problem } from '../web/problem.ts';
import { requireDirectIssuer } from './direct.ts';
import { MANUAL_ACCOUNT } from './issue.ts';

export interface IssuerRequest {
  readonly profile?: string | undefined;
  /** The ID of a configured CA. */
  readonly ca?: string | undefined;
  /** The only CAs that the operator may use. */
  readonly cas?: readonly string[] | undefined;
  /** The serial number of the certificate to renew. Its profile, or else its CA, is the default. */
  readonly renews?: string | undefined;
}

interface ManualIssuer extends Issuer {
  readonly renewed: CertificateSpec | undefined;
}

/** Chooses as the directory of `ca` would. Throws a Problem. */
export function manualIssuer(tx: Transaction, request: IssuerRequest): ManualIssuer {
  const { policy } = tx;
  const { cas } = request;
  const renewed = renewedCertificate(tx, request);
  const profile = request.profile ?? renewed?.profile;
  const id = request.ca ?? (profile === undefined ? defaultCaId(tx, cas, renewed) : undefined);
  const scope = id === undefined ? undefined : { ca: id };
  if (scope && !(hasDirectory(policy, scope) && isWithin(cas, scope.ca))) {
    throw malformed({
      problem: `the CA "${id}" does not exist`,
      fix: 'check its ID with akamu ca show',
    });
  }
  const call = { tx, policy, ...(scope && { scope }) };
  const { ca, choice } = chosenIssuer(call, MANUAL_ACCOUNT, profile);
  if (!isWithin(cas, ca.id)) {
    throw problem('invalidProfile', `the profile "${choice?.name}" belongs to another CA`);
  }
  requireDirectIssuer(ca);
  return { choice, ca, renewed };
}

/** Throws a Problem if the request names a certificate that must not be renewed. */
export function renewedCertificate(
  tx: Transaction,
  { renews, cas }: IssuerRequest,
): CertificateSpec | undefined {
  if (renews === undefined) return undefined;
  const certificate = issuedCertificate(tx, renews);
  if (certificate === undefined || !isWithin(cas, certificateSpec(certificate).ca)) {
    // A peer may have issued it a moment ago.
    tx.trySync('a renewal');
    const detail = {
      problem: 'certificate not found',
      fix: 'check the serial number with',
      command: 'akamu cert list',
    };
    throw malformed(detail, { status: 404 });
  }
  if (CERTIFICATE.read(certificate, 'status') === 'revoked') {
    const fix = 'if its holder should have a new one, use akamu cert create or akamu cert sign';
    throw malformed({
      problem: 'the certificate is revoked, so it cannot be renewed',
      fix,
    });
  }
  if (enrollmentOf(certificate) === 'login') {
    const fix = 'ask them to log in again';
    throw malformed({ problem: 'a person got this certificate by logging in', fix });
  }
  const spec = certificateSpec(certificate);
  if (holderOf(spec.der).isCa) {
    throw malformed({
      problem: 'this is the certificate of a CA',
      fix: 'renew it with',
      command: 'akamu ca sign CSR',
    });
  }
  return spec;
}

/** The CA of a request without a profile; undefined for the main directory. */
function defaultCaId(
  { policy }: Transaction,
  cas: IssuerRequest['cas'],
  renewed: CertificateSpec | undefined,
): string | undefined {
  if (renewed !== undefined) return configuredId(policy, renewed.ca);
  if (cas === undefined || isWithin(cas, issuingCa(policy).id)) return undefined;
  return cas.find((ca) => takesOrders(policy, { ca })) ?? cas[0];
}
