// Admin routes that revoke one certificate, even if it is not stored.
// Never here: validating the commands (core/features/revocation).

import type { MissingCrl } from '../../../core/features/acme/certificates/missing-crl.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { done, refusal } from '../../../core/runtime/result.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import { type RouteRequest, route } from '../../api/route.ts';
import { optionalDetail } from '../../api/search.ts';
import { optionalFlag } from '../../api/shape.ts';
import { type Authorities, ownCertificates } from '../ca/issuers.ts';
import { requireScope } from '../certificates/api/certificates.ts';
import { showCertificate } from '../certificates/queries/certificates.ts';
import { findHolder } from '../certificates/queries/devices.ts';
import { namedAs } from '../certificates/queries/renewals.ts';
import { findSameKey } from '../certificates/queries/same-key.ts';
import { knownIssuers } from './import/issuers.ts';
import { REVOKED_CERTIFICATE } from './schemas.ts';

const MISSING = ['not_found', 'peers_unreachable'];

const REVOCATION_BODY = {
  serial: {
    type: 'text',
    example: '0a1b',
    doc: 'The full serial number, in lowercase hex.',
  },
  reason: {
    type: 'integer',
    optional: true,
    example: 1,
    doc: 'Revocation reason code from RFC 5280 §5.3.1 (default: 0, unspecified).',
  },
} as const;

export const REVOKE_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/revoke',
    minRole: 'ca_ra',
    isByCa: true,
    description: 'Revoke a certificate.',
    returns: REVOKED_CERTIFICATE,
    body: REVOCATION_BODY,
    run: async (request) => {
      const { caller, node, server, body } = request;
      const { cas } = caller;
      const answer = await node.command({ kind: 'revoke', ...body, ...(cas && { cas }) });
      if (cas !== undefined && answer?.ok === false && MISSING.includes(answer.code)) {
        const lookup = showCertificate(server.reader, body.serial, Date.now(), cas);
        requireScope(cas, await lookup.catch(() => undefined), answer);
      }
      return answer?.ok ? revocationResponse(request, answer.value) : answer;
    },
  }),
  route({
    method: 'POST',
    path: '/admin/revoke-serial',
    minRole: 'administrator',
    description: 'Revoke by CA and serial number, even if the certificate is not stored.',
    returns: REVOKED_CERTIFICATE,
    body: {
      ca: { type: 'text', example: 'default', doc: 'ID of the CA that issued the certificate.' },
      ...REVOCATION_BODY,
      force: optionalFlag(true, 'Revoke even if the serial number looks like a mistake.'),
    },
    run: async (request) => {
      const { node, server, body } = request;
      const caCertificates = caCertificatesOf(server.authorities);
      const result = await node.command({ kind: 'revoke-serial', ...body, caCertificates });
      return result?.ok ? revocationResponse(request, result.value) : result;
    },
  }),
];

/** Adds the names, `sameKey` and the holder to a stored revocation. One that no CRL lists is an error. */
async function revocationResponse(
  { node, server, caller }: Pick<RouteRequest, 'node' | 'server' | 'caller'>,
  revoked: {
    readonly serial: string;
    readonly withoutCertificate?: boolean;
    readonly missingCrl?: MissingCrl;
  },
) {
  if (revoked.missingCrl !== undefined) {
    const { cause, fix } = revoked.missingCrl;
    const error = `the revocation is stored, but no CRL lists it, because ${cause}`;
    return refusal('not_published', error, fix);
  }
  // A stored certificate with this serial number would be another CA's.
  if (revoked.withoutCertificate) return done(revoked);
  const key = { kind: CERTIFICATE.name, id: revoked.serial };
  // The revocation stands even if these cannot be read.
  const [record] = await node.records.load([key]).catch(() => []);
  if (record === undefined) return done(revoked);
  const [sameKey, holder] = await Promise.all([
    optionalDetail(findSameKey(server.reader, record, Date.now(), caller.cas)),
    optionalDetail(findHolder(server.reader, server.config(), record, caller.cas)),
  ]);
  return done({
    ...revoked,
    ...namedAs(record),
    ...(sameKey !== undefined && { sameKey }),
    ...holder,
  });
}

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
