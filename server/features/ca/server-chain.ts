// Checks the chain of a server certificate that the operator has supplied.

import { caUrl } from '../../../core/features/ca/paths.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { readIfPresent } from '../../../io/files/durable-files.ts';
import { isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { readableCertificates } from '../../ca/history/chain-record.ts';
import type { Config } from '../../config/config.ts';
import type { FileWarning } from '../../config/file-settings.ts';
import { type Authorities, everyKey } from './issuers.ts';

/** Clients trust the root, so a certificate from one of our intermediates must come with it. */
export function serverChainWarnings(
  pem: string,
  config: Config,
  authorities: Authorities,
): readonly FileWarning[] {
  const sent = readableCertificates({ pem });
  const missing = everyKey(authorities).find(
    ({ issuer: { certificate } }) =>
      !isSelfIssued(certificate) &&
      sent.some((each) => isSignedBy(each, certificate)) &&
      !sent.some(({ spki }) => equalBytes(spki, certificate.spki)),
  );
  if (missing === undefined) return [];
  const message =
    "the server certificate's file is missing the intermediate, so clients cannot verify it";
  const fix = `append the intermediate to ${config.tls.certFile} from ${sourceOf(missing, config)}`;
  return [{ message, fix, blocksClients: true }];
}

/** After a renewal, the CA's file has an earlier intermediate. */
function sourceOf({ id, issuer }: CertificateAuthority, { ca, baseUrl }: Config): string {
  const file = ca.find((each) => each.id === id)?.certFile;
  const onDisk = readableCertificates({ pem: (file && readIfPresent(file)) ?? '' });
  const isCurrent = onDisk.some(({ der }) => equalBytes(der, issuer.certificate.der));
  return file && isCurrent ? file : `${caUrl(baseUrl, 'issuer-of', id)}, converted from DER to PEM`;
}
