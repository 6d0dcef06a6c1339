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
