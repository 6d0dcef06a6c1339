// Checks the chain of a server certificate that the operator has supplied.

import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { FileWarning } from '../../config/file-settings.ts';
import { readableCertificates } from './authority/history/chain-record.ts';
import type { Authorities } from './issuers.ts';

/** Clients trust the root, so a certificate from one of our intermediates must come with it. */
export function serverChainWarnings(pem: string, authorities: Authorities): readonly FileWarning[] {
  const sent = readableCertificates({ pem });
  const isIncomplete = [...authorities.values()]
    .flatMap(withSuccessors)
    .map(({ issuer }) => issuer.certificate)
    .filter((issuer) => !isSelfIssued(issuer) && sent.some((each) => isSignedBy(each, issuer)))
    .some((issuer) => !sent.some(({ spki }) => equalBytes(spki, issuer.spki)));
  const message =
    "the server certificate's file lacks the intermediate, so clients cannot verify it";
  return isIncomplete ? [{ message, fix: 'use the full chain', blocksClients: true }] : [];
}
