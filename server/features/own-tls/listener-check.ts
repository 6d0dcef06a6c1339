// The check of the certificate that the ACME listener presents.

import { check } from '../../health/check.ts';
import { certificateWarnings } from '../../http/tls.ts';
import { serverChainWarnings } from '../ca/server-chain.ts';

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
    const warnings = [
      ...certificateWarnings(listenerCertificate, config, nowMs),
      ...serverChainWarnings(listenerCertificate, authorities),
    ];
    if (warnings.length === 0) return [];
    return [
      {
        code: 'tls-certificate',
        message: `The TLS certificate of ${self.name} needs to be replaced`,
        details: warnings.map(({ message }) => message),
        fix: `replace ${certFile}, then run`,
        command: 'akamu reload',
      },
    ];
  },
});
