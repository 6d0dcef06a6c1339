// The checks of the certificate that the ACME listener presents, and of its chain.

import { caUrl } from '../../../core/features/ca/paths.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { readIfPresent } from '../../../io/files/durable-files.ts';
import { isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { readableCertificates } from '../../ca/history/chain-record.ts';
import type { Config } from '../../config/config.ts';
import type { FileWarning } from '../../config/file-settings.ts';
import { check } from '../../health/check.ts';
import { certificateWarnings } from '../../http/tls.ts';
import { type Authorities, everyKey } from '../ca/issuers.ts';

declare module '../../health/check.ts' {
  interface CheckContext {
    /** In PEM. Undefined without TLS. */
    readonly listenerCertificate?: string | undefined;
  }
}

export const LISTENER_CHECK = check({
  finds: {
    // Not an error, because a proxy in front of the node may accept the certificate.
    'tls-certificate': {
      severity: 'warning',
      scope: 'node',
      doc: 'Clients reject the certificate in `[tls] cert_file`, or soon will.',
    },
  },
  run: ({ listenerCertificate, authorities, config, self, nowMs }) => {
    const { certFile } = config.tls;
    if (certFile === undefined || listenerCertificate === undefined) return [];
    const ofLeaf = certificateWarnings(listenerCertificate, config, nowMs);
    const warnings = [...ofLeaf, ...serverChainWarnings(listenerCertificate, config, authorities)];
    if (warnings[0] === undefined) return [];
    const { problem, fix } =
      ofLeaf.length > 0
        ? { problem: 'needs to be replaced', fix: `replace ${certFile}` }
        : { problem: 'is missing its intermediate', fix: warnings[0].fix };
    return [
      {
        code: 'tls-certificate',
        message: `The TLS certificate of ${self.name} ${problem}`,
        details: warnings.map(({ message }) => message),
        fix: `${fix}, then run`,
        command: 'akamu reload',
      },
    ];
  },
});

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
