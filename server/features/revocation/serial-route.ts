// The admin route that revokes by CA and serial number, without the certificate.
// Never here: judging the number (core/features/revocation/revoke-serial.ts).

import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import { route } from '../../api/route.ts';
import { optionalFlag } from '../../api/shape.ts';
import type { Authorities } from '../ca/issuers.ts';
import { REVOCATION_BODY, revocationResponse } from '../certificates/api/certificates.ts';
import { REVOKED_CERTIFICATE } from '../certificates/api/schemas/certificates.ts';
import { knownIssuers, ownCertificates } from './import/issuers.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    serial: typeof SERIAL_ROUTES;
  }
}

export const SERIAL_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/revoke-serial',
    minRole: 'administrator',
    tokenless: 'never',
    description: 'Revoke by CA and serial number, even if the certificate is not stored.',
    returns: REVOKED_CERTIFICATE,
    body: {
      ca: { type: 'text', example: 'default', doc: 'ID of the CA that issued the certificate.' },
      ...REVOCATION_BODY,
      force: optionalFlag(true, 'Revoke even if the serial number looks like a mistake.'),
    },
    run: async ({ node, server, body }) => {
      const caCertificates = caCertificatesOf(server.authorities);
      const result = await node.command({ kind: 'revoke-serial', ...body, caCertificates });
      return result?.ok ? revocationResponse(node, result.value) : result;
    },
  }),
];

function caCertificatesOf(authorities: Authorities) {
  const issuers = knownIssuers(authorities);
  const subordinates = [...authorities.values()]
    .flatMap(({ history }) => history?.subordinates ?? [])
    .map(({ certificate }) => certificate);
  return [...ownCertificates(authorities), ...subordinates].map((certificate) => {
    const signer = issuers.find(({ certificates }) =>
      certificates.some((each) => isSignedBy(certificate, each)),
    );
    return { serial: certificate.serial, ...(signer && { issuer: signer.id }) };
  });
}
