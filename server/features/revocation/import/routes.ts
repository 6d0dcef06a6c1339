// The admin routes that import certificates and revocations, and show what they have left open.
// Invariant: a request does a bounded amount of work, and lets clients be served in between.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { nextCrlCounter } from '../../../../core/features/acme/certificates/crl.ts';
import { CRL } from '../../../../core/features/acme/records/kinds.ts';
import {
  IMPORT_PAGE,
  type ImportCommand,
  type ImportItem,
} from '../../../../core/features/revocation/import.ts';
import { done, type Result, refusal } from '../../../../core/runtime/result.ts';
import { isDelta } from '../../../../io/pki/x509/crl-reader.ts';
import { quote } from '../../../../io/printable.ts';
import { route } from '../../../api/route.ts';
import * as s from '../../../api/schema.ts';
import { found, PAGING, parsePaging } from '../../../api/search.ts';
import { optionalFlag, optionalText } from '../../../api/shape.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { MAX_ITEM_LENGTH, MAX_LINE_LENGTH, MAX_TEXT_LENGTH } from './contract.ts';
import { whyNoEvidence } from './facts.ts';
import { knownIssuers } from './issuers.ts';
import { matchIndex } from './match-index.ts';
import { findCoverage, findRevokedSerials } from './queries.ts';
import {
  COVERAGE_ITEM,
  IMPORTED_CERTIFICATES,
  IMPORTED_CRL,
  IMPORTED_INDEX,
  type ImportResult,
  REVOKED_SERIAL,
  VOUCHED,
} from './schemas.ts';
import { entryItem, type Unchanged, verifyCertificate, verifyCrl } from './verify.ts';

declare module '../../../api/route.ts' {
  interface RouteLists {
    import: typeof IMPORT_ROUTES;
  }
}

/** A request for a long CRL stops after this time or this many entries. */
const CRL_REQUEST_MS = 3_000;
const CRL_REQUEST_ENTRIES = 20_000;

const DRY_RUN = optionalFlag(true, 'Report what would happen, and change nothing.');

export const IMPORT_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/import/certs',
    minRole: 'administrator',
    tokenless: 'never',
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
    tokenless: 'never',
    description: "Import the revocations in a CRL that one of this CA's keys has signed.",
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
      dryRun: DRY_RUN,
    },
    run: async ({ node, server, body: { crl: base64, offset = 0, dryRun = false } }) => {
      const crl = verifyCrl(server.authorities, Buffer.from(base64, 'base64'));
      if ('outcome' in crl) return done({ results: [], next: null, skipped: crl });
      const entries = crl.entries.slice(offset, offset + CRL_REQUEST_ENTRIES);
      const endMs = performance.now() + CRL_REQUEST_MS;
      const results: ImportResult[] = [];
      do {
        const page = entries.slice(results.length, results.length + IMPORT_PAGE);
        const response = await importPage(
          node,
          page.map((entry) => entryItem(crl, entry)),
          { dryRun },
        );
        if (!response?.ok) return response;
        results.push(...response.value.results);
      } while (results.length < entries.length && performance.now() < endMs);
      const next = offset + results.length;
      const isLast = next >= crl.entries.length;
      if (isLast && !dryRun && whyNoEvidence(crl, Date.now()) === undefined) {
        const response = await node.command({
          kind: 'add-crl-evidence',
          ca: crl.ca,
          crl: crl.facts,
        });
        if (!response?.ok) return response;
      }
      const [record] = await node.records.load([{ kind: CRL.name, id: crl.ca }]);
      const counter = nextCrlCounter(CRL.stored(record, 'number'), Date.now());
      return done({
        results,
        next: isLast ? null : next,
        ca: crl.ca,
        isCurrent: !isDelta(crl) && Date.now() <= (crl.nextUpdateMs ?? Infinity),
        hasHigherNumber: crl.number >> 32n > BigInt(counter),
      });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/import/index',
    minRole: 'administrator',
    tokenless: 'never',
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
      const page = await matchIndex(node, authorities, lines, issuer);
      return importPage(node, page, { dryRun, source });
    },
  }),
  route({
    method: 'GET',
    path: '/admin/import/coverage',
    minRole: 'auditor',
    description: 'List the valid imported certificates, and whether a CRL covers each one.',
    returns: s.page(COVERAGE_ITEM),
    query: PAGING,
    run: async ({ server: { reader, authorities }, query }) => {
      return found(findCoverage(reader, authorities, parsePaging(query), Date.now()));
    },
  }),
  route({
    method: 'POST',
    path: '/admin/import/vouch',
    minRole: 'administrator',
    tokenless: 'never',
    description: 'Accept imported certificates as valid, although no CRL covers them.',
    returns: VOUCHED,
    body: {
      serial: {
        type: 'text',
        example: '0a1b',
        doc: "The last one. It stands for all of its issuer's that were imported before it.",
      },
    },
    run: async ({ node, body: { serial } }) => node.command({ kind: 'vouch', serial }),
  }),
  route({
    method: 'GET',
    path: '/admin/revoked-serials',
    minRole: 'auditor',
    description: 'List the revocations whose certificates are not stored.',
    returns: s.page(REVOKED_SERIAL),
    query: PAGING,
    run: async ({ server: { reader, authorities }, query }) => {
      return found(findRevokedSerials(reader, authorities, parsePaging(query)));
    },
  }),
];

async function importPage(
  node: OperatorSide,
  page: readonly (ImportItem | Unchanged)[],
  options: Omit<ImportCommand, 'items'>,
): Promise<Result<{ readonly results: readonly ImportResult[] }> | undefined> {
  const items = page.filter((each) => 'ca' in each);
  const response = await node.command({ kind: 'import', items, ...options });
  if (!response?.ok) return response;
  let index = 0;
  const results = page.map((item): ImportResult => {
    if ('outcome' in item) return item;
    const { ca, serial } = item;
    const { certificate, ...rest } = response.value.results[index++]!;
    return certificate
      ? { ca, serial, outcome: certificate, ...rest }
      : { ca, serial, outcome: rest.revocation! };
  });
  return done({ results });
}
