// Admin routes to search and show certificates. Invariant: they are read-only.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { isWithin } from '../../../../core/lib/role.ts';
import { serialDigits } from '../../../../core/lib/serial.ts';
import type { Refusal } from '../../../../core/runtime/result.ts';
import { loadRecords } from '../../../api/find.ts';
import { OutOfScope, route } from '../../../api/route.ts';
import { found, notFound, parsePaging, parseTimeParameter } from '../../../api/search.ts';
import { badField } from '../../../api/shape.ts';
import { findRevoker } from '../../audit/queries.ts';
import { findAuthority, issuerStandings } from '../../ca/issuers.ts';
import { showCertificate } from '../queries/certificates.ts';
import { addressFilter } from '../queries/clients.ts';
import { findHolder, subjectAccounts } from '../queries/devices.ts';
import { SharedHitCache } from '../queries/hits.ts';
import { refuseBareTypes } from '../queries/names.ts';
import { withRequester } from '../queries/requesters.ts';
import { findSameHolder } from '../queries/same-holder.ts';
import { findSameKey } from '../queries/same-key.ts';
import { LIST_OPTIONS, listCertificates, withCoverageGaps } from './certificate-list.ts';
import { CERTIFICATE_QUERY } from './parameters.ts';
import { CERTIFICATE_DETAILS, CERTIFICATE_LIST, SAME_HOLDER } from './schemas/certificates.ts';

const UNKNOWN = 'certificate not found';

export const CERTIFICATE_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/certs',
    minRole: 'auditor',
    isByCa: true,
    warning: ({ journal }) => journal.losses.searchWarning(),
    description: 'Search certificates, latest expiry first.',
    returns: CERTIFICATE_LIST,
    query: { ...CERTIFICATE_QUERY, ...LIST_OPTIONS },
    run: async ({ caller: { cas }, node, query, server }) => {
      const { endsAfter, endsBefore, issuedAfter, issuedBefore, ...rest } = query;
      const serial = query.serial && serialDigits(query.serial);
      if (query.serial !== undefined && serial === undefined) {
        throw badField('serial', 'is not a valid serial number', 'use up to 40 hex digits');
      }
      if (query.progress !== undefined && query.recall === undefined) {
        throw badField('progress', 'needs "recall"', 'add the name of a recall');
      }
      refuseBareTypes(query);
      if (query.nearMisses && (query.exactName === undefined || query.name !== undefined)) {
        const fix = 'send "exactName" without "name"';
        throw badField('nearMisses', 'applies only to "exactName"', fix);
      }
      const span = {
        endsAfterMs: parseTimeParameter('endsAfter', endsAfter),
        endsBeforeMs: parseTimeParameter('endsBefore', endsBefore),
        issuedAfterMs: parseTimeParameter('issuedAfter', issuedAfter),
        issuedBeforeMs: parseTimeParameter('issuedBefore', issuedBefore),
      };
      const issuer =
        query.ca === undefined ? undefined : findAuthority(server.authorities, query.ca);
      const search = {
        ...rest,
        serial,
        state: query.state === 'renewed' ? ('valid' as const) : query.state,
        onlyRenewed: query.state === 'renewed',
        ...span,
        cas,
        formerIds: issuer?.id === query.ca ? issuer?.formerIds : undefined,
        issuers: issuerStandings(server.authorities),
        ...addressFilter(query),
        ...parsePaging(query),
      };
      const hitCache = await server.slots.get(SharedHitCache).current(node);
      return listCertificates(server, node, { ...search, hitCache });
    },
  }),
  route({
    method: 'GET',
    path: '/admin/certs/{serial}',
    minRole: 'auditor',
    isByCa: true,
    description: 'Get a certificate.',
    returns: CERTIFICATE_DETAILS,
    run: async ({ caller: { cas }, params, server }) => {
      const missing = notFound(UNKNOWN);
      const issuers = issuerStandings(server.authorities);
      const lookup = showCertificate(server.reader, params.serial, Date.now(), cas, issuers);
      return found(
        lookup.then(async (shown) => {
          const item = await withRequester(server.reader, requireScope(cas, shown, missing), cas);
          if (item === undefined) return undefined;
          const intermediates = findAuthority(server.authorities, item.ca)?.chainPem;
          const [marked] = await withCoverageGaps([item], server.coverageGaps);
          const { serial, revokedMs, pem } = item;
          // An operator who is limited to some CAs may not read the audit log.
          const revokedBy = cas ? undefined : await findRevoker(server.reader, serial, revokedMs);
          return { ...marked!, revokedBy, ...(intermediates && { chainPem: pem + intermediates }) };
        }),
        UNKNOWN,
      );
    },
  }),
  route({
    method: 'GET',
    path: '/admin/certs/{serial}/same-holder',
    minRole: 'auditor',
    isByCa: true,
    description: "List the other valid certificates of a certificate's holder or compromised key.",
    returns: SAME_HOLDER,
    run: async ({ caller: { cas }, params: { serial }, server: { reader, config } }) => {
      const lookup = loadRecords(reader, CERTIFICATE.name, [serial]).then(async (records) => {
        const record = records.get(serial);
        const spec =
          record && requireScope(cas, CERTIFICATE.read(record, 'made'), notFound(UNKNOWN));
        if (!spec) return undefined;
        const sameKey = await findSameKey(reader, record, Date.now(), cas);
        const sameHolder = await findSameHolder(reader, record, Date.now(), cas);
        const holder = await findHolder(reader, config(), record, cas);
        return {
          ...sameHolder,
          ...(sameKey && { sameKey }),
          ...holder,
          ...subjectAccounts(config(), record),
        };
      });
      return found(lookup, UNKNOWN);
    },
  }),
];

/** Throws `answer` if the certificate's CA is not one of the caller's `cas`. */
export function requireScope<T extends { readonly ca: string }>(
  cas: readonly string[] | undefined,
  shown: T | undefined,
  answer: Refusal,
): T | undefined {
  if (shown !== undefined && !isWithin(cas, shown.ca)) throw new OutOfScope(answer);
  return shown;
}
