// The admin routes that import certificates and revocations, and list their coverage and the
// revocations without a certificate.
// Invariant: a request does a bounded amount of work, and lets clients be served in between.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { IMPORT_PAGE, type ImportItem } from '../../../../core/features/revocation/import.ts';
import { VOUCH_PAGE } from '../../../../core/features/revocation/index-lines.ts';
import { done, refusal } from '../../../../core/runtime/result.ts';
import { quote } from '../../../../io/printable.ts';
import { route } from '../../../api/route.ts';
import * as s from '../../../api/schema.ts';
import { found, PAGING, parsePaging } from '../../../api/search.ts';
import { optionalFlag, optionalText } from '../../../api/shape.ts';
import { importParentCrl, type ParentCrlImport } from '../../ca/parent-crls.ts';
import { MAX_ITEM_LENGTH, MAX_LINE_LENGTH, MAX_RELEASED, MAX_TEXT_LENGTH } from './contract.ts';
import { knownIssuers } from './issuers.ts';
import { matchIndex } from './match-index.ts';
import { CoverageSearch, findRevokedSerials } from './queries.ts';
import {
  COVERAGE_ITEM,
  IMPORTED_CERTIFICATES,
  IMPORTED_CRL,
  IMPORTED_INDEX,
  INDEX_LINE_ITEM,
  REVOKED_SERIAL_ITEM,
  VOUCHED,
  VOUCHED_LINES,
} from './schemas.ts';
import { importCrlEntries, importPage } from './store.ts';
import { findUnappliedLines } from './unapplied-lines.ts';
import { type Unchanged, verifyCertificate, verifyCrl } from './verify.ts';

const NO_ENTRIES = { results: [], next: null };
const DRY_RUN = optionalFlag(true, 'Report what would happen, and change nothing.');

export const IMPORT_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/import/certs',
    minRole: 'administrator',
    description: "Import certificates that one of this CA's keys has signed.",
    returns: IMPORTED_CERTIFICATES,
    maxBytes: MAX_TEXT_LENGTH,
    body: {
      certificates: {
        type: 'texts',
        max: IMPORT_PAGE,
        maxLength: MAX_ITEM_LENGTH,
        example: ['-----BEGIN CERTIFICATE-----\n…'],
        doc: 'Each is a PEM certificate, or a line of an archive from `akamu cert export`.',
      },
      dryRun: DRY_RUN,
    },
    run: async ({ node, server, body: { certificates, dryRun = false } }) => {
      const page: (ImportItem | Unchanged)[] = [];
      for (const text of certificates) {
        page.push(verifyCertificate(server.authorities, text));
        if (page.length % 10 === 0) await nextTurn();
      }
      return importPage(node, page, { dryRun });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/import/crl',
    minRole: 'administrator',
    description: 'Import the revocations in a CRL that this CA or one of its parents has signed.',
    returns: IMPORTED_CRL,
    maxBytes: MAX_TEXT_LENGTH,
    body: {
      crl: { type: 'text', maxLength: MAX_TEXT_LENGTH, example: 'MIIB…', doc: 'DER, in base64.' },
      offset: {
        type: 'integer',
        optional: true,
        min: 0,
        example: 0,
        doc: 'Number of entries to skip.',
      },
      released: {
        type: 'texts',
        optional: true,
        max: MAX_RELEASED,
        example: ['0a1b'],
        doc: 'Serial numbers, in lower-case hex, whose holds a later CRL has released. Other holds become revocations.',
      },
      dryRun: DRY_RUN,
    },
    run: async ({ node, server, body: { crl: base64, offset = 0, released, dryRun = false } }) => {
      const der = Buffer.from(base64, 'base64');
      const crl = verifyCrl(server.authorities, der);
      if (!('outcome' in crl))
        return importCrlEntries(node, crl, offset, dryRun, new Set(released));
      if (crl.outcome !== 'other-issuer') return done({ ...NO_ENTRIES, skipped: crl });
      const result = await importParentCrl({ node, server }, der, dryRun);
      return result?.ok ? done({ ...NO_ENTRIES, ...parentOutcome(result.value, crl) }) : result;
    },
  }),
  route({
    method: 'POST',
    path: '/admin/import/index',
    minRole: 'administrator',
    syncsFirst: true,
    description: "Import the revocations in OpenSSL's index.txt that match stored certificates.",
    returns: IMPORTED_INDEX,
    maxBytes: MAX_TEXT_LENGTH,
    body: {
      lines: {
        type: 'texts',
        max: IMPORT_PAGE,
        maxLength: MAX_LINE_LENGTH,
        example: ['R\t290101000000Z\t260101000000Z\t0A1B\tunknown\t/CN=alice'],
        doc: 'Lines of the file.',
      },
      source: {
        type: 'text',
        maxLength: MAX_LINE_LENGTH,
        example: 'pki/index.txt',
        doc: 'Name of the file, for the audit log.',
      },
      ca: optionalText('default', 'Also take revocations without a certificate, for this issuer.'),
      dryRun: DRY_RUN,
    },
    run: async ({ node, server: { authorities }, body: { lines, source, ca, dryRun = false } }) => {
      const issuers = knownIssuers(authorities);
      const issuer = issuers.find(({ id }) => id === ca);
      if (ca !== undefined && issuer === undefined) {
        const fix = `use one of: ${issuers.map(({ id }) => id).join(', ')}`;
        return refusal('invalid_request', `there is no CA ${quote(ca)}`, fix);
      }
      const { page, notes } = await matchIndex(node, authorities, lines, issuer);
      const imported = await importPage(node, page, { dryRun, source });
      if (!imported?.ok || dryRun || notes.length === 0) return imported;
      const noted = await node.command({ kind: 'note-index-lines', lines: notes, source });
      return noted?.ok ? imported : noted;
    },
  }),
  route({
    method: 'GET',
    path: '/admin/import/lines',
    minRole: 'auditor',
    description: 'List the unexpired lines of index.txt that could not be applied.',
    returns: s.page(INDEX_LINE_ITEM),
    query: {
      exactName: optionalText(
        'alice',
        'Filter by a common name or email address in the subject, and include lines that were vouched for.',
      ),
      ...PAGING,
    },
    run: async ({ server: { reader, authorities }, query }) => {
      const search = { ...query, ...parsePaging(query) };
      return found(findUnappliedLines(reader, authorities, search, Date.now()));
    },
  }),
  route({
    method: 'POST',
    path: '/admin/import/lines/vouch',
    minRole: 'administrator',
    description: 'Accept that the certificates in these lines of index.txt stay valid.',
    returns: VOUCHED_LINES,
    body: {
      ids: { type: 'texts', max: VOUCH_PAGE, example: ['0a1b.47DEQpj8'], doc: 'IDs of the lines.' },
    },
    run: async ({ node, body: { ids } }) => node.command({ kind: 'vouch-for-lines', ids }),
  }),
  route({
    method: 'GET',
    path: '/admin/import/coverage',
    minRole: 'auditor',
    description: 'List the valid imported certificates, and whether a CRL covers each one.',
    returns: s.page(COVERAGE_ITEM),
    query: PAGING,
    run: async ({ node, server: { slots, reader, authorities }, query }) => {
      const search = slots.get(CoverageSearch);
      return found(search.find(node, reader, authorities, parsePaging(query), Date.now()));
    },
  }),
  route({
    method: 'POST',
    path: '/admin/import/vouch',
    minRole: 'administrator',
    description: 'Accept imported certificates as valid, although no CRL covers them.',
    returns: VOUCHED,
    body: {
      serial: {
        type: 'text',
        example: '0a1b',
        doc: "Serial number of the last certificate to vouch for. That includes the node's earlier imports from its issuer.",
      },
    },
    run: async ({ node, body: { serial } }) => node.command({ kind: 'vouch', serial }),
  }),
  route({
    method: 'GET',
    path: '/admin/revoked-serials',
    minRole: 'auditor',
    description: 'List the revocations whose certificates are not stored.',
    returns: s.page(REVOKED_SERIAL_ITEM),
    query: PAGING,
    run: async ({ server: { reader, authorities }, query }) => {
      return found(findRevokedSerials(reader, authorities, parsePaging(query)));
    },
  }),
];

function parentOutcome(result: ParentCrlImport, otherIssuer: Unchanged) {
  if (result.outcome === 'other-issuer') return { skipped: otherIssuer };
  if (result.outcome === 'refused') return { skipped: result };
  const { outcome: _, ...parent } = result;
  return { parent };
}
