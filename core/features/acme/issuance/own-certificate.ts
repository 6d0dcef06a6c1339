// Records the certificates that the CA issues to its own servers. They have no order, but are
// stored like any other so that operators can find and revoke them, and CRLs can list them.
// Invariant: no account can order, renew, download or revoke one of these.

import type { Identifier } from '../../../lib/names/identifier.ts';
import { done } from '../../../runtime/result.ts';
import type { IssuedCertificate } from '../../ca/issuance.ts';
import type { Transaction } from '../app.ts';
import { storeWithoutOrder } from '../certificates/certificate.ts';
import { audit } from '../events.ts';
import { SERVER } from '../records/server-account.ts';

export interface OwnCertificateCommand {
  readonly ca: string;
  readonly order: string;
  readonly identifiers: readonly Identifier[];
  readonly certificate: IssuedCertificate;
}

export function recordOwnCertificate(
  tx: Transaction,
  { ca, order, identifiers, certificate }: OwnCertificateCommand,
) {
  const { serial } = certificate;
  const names = storeWithoutOrder(tx, { ca, order, account: SERVER }, identifiers, certificate);
  audit(tx, { kind: 'certificate-issued', serial, order, account: SERVER, names });
  return done({ serial });
}
