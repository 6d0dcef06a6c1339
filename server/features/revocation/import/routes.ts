// The admin routes that import certificates and CRLs.
// Invariant: a request does a bounded amount of work, and lets clients be served in between.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { nextCrlCounter } from '../../../../core/features/acme/certificates/crl.ts';
import { CRL } from '../../../../core/features/acme/records/kinds.ts';
import { IMPORT_PAGE, type ImportItem } from '../../../../core/features/revocation/import.ts';
import { done, type Result } from '../../../../core/runtime/result.ts';
import { isDelta } from '../../../../io/pki/x509/crl-reader.ts';
import { route } from '../../../api/route.ts';
import * as s from '../../../api/schema.ts';
import { optionalFlag } from '../../../api/shape.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { MAX_ITEM_LENGTH, MAX_TEXT_LENGTH, type Outcome, SKIP_REASONS } from './contract.ts';
import { entryItem, type Skipped, verifyCertificate, verifyCrl } from './verify.ts';

declare module '../../../api/route.ts' {
  interface RouteLists {
    import: typeof IMPORT_ROUTES;
  }
}

/** A request for a long CRL stops after this time or this many entries. */
const CRL_REQUEST_MS = 3_000;
const CRL_REQUEST_ENTRIES = 20_000;

const OUTCOMES = ['imported', 'known', ...Object.keys(SKIP_REASONS)] as readonly Outcome[];
const DRY_RUN = optionalFlag(true, 'Report what would happen, and change nothing.');

const RESULT = s.object('ImportResult', 'What happened to a certificate, a CRL or a CRL entry.', {
  outcome: s.choice(OUTCOMES, '`imported`, already `known`, or why it was skipped.'),
  revocation: s.optional(
    s.choice(OUTCOMES, 'The same for the revocation in a line of an archive.'),
  ),
  serial: s.optional(s.text('Serial number, in hex.')),
  ca: s.optional(s.text('ID of the issuer.')),
  detail: s.optional(s.text('Why it is invalid, or the name of the other issuer.')),
});
export type ImportResult = s.Infer<typeof RESULT>;

export const IMPORT_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/import/certs',
    minRole: 'administrator',
    tokenless: 'never',
    description: "Import certificates that one of this CA's keys has signed.",
    returns: s.object('ImportedCertificates', 'The outcome of importing certificates.', {
      results: s.list(RESULT, 'One for each certificate, in order.'),
    }),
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
      const page: (ImportItem | Skipped)[] = [];
      for (const text of certificates) {
        page.push(verifyCertificate(server.authorities, text));
        if (page.length % 10 === 0) await nextTurn();
      }
      return importPage(node, page, dryRun);
    },
  }),
  route({
    method: 'POST',
    path: '/admin/import/crl',
    minRole: 'administrator',
    tokenless: 'never',
    description: "Import the revocations in a CRL that one of this CA's keys has signed.",
    returns: s.object('ImportedCrl', 'The outcome of importing a CRL.', {
      results: s.list(RESULT, 'One for each entry from `offset` on, in order.'),
      next: s.nullable(s.integer('Send the CRL again with this `offset`. Null at the end.')),
      skipped: s.optional(RESULT),
      ca: s.optional(s.text('ID of the issuer.')),
      isCurrent: s.optional(
        s.flag('False for an expired or delta CRL, which may omit revocations.'),
      ),
      hasHigherNumber: s.optional(
        s.flag("True if its CRL number exceeds that of Akamu's next CRL."),
      ),
    }),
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
          dryRun,
        );
        if (!response?.ok) return response;
        results.push(...response.value.results);
      } while (results.length < entries.length && performance.now() < endMs);
      const [record] = await node.records.load([{ kind: CRL.name, id: crl.ca }]);
      const counter = nextCrlCounter(CRL.stored(record, 'number'), Date.now());
      const next = offset + results.length;
      return done({
        results,
        next: next < crl.entries.length ? next : null,
        ca: crl.ca,
        isCurrent: !isDelta(crl) && Date.now() <= (crl.nextUpdateMs ?? Infinity),
        hasHigherNumber: crl.number >> 32n > BigInt(counter),
      });
    },
  }),
];

async function importPage(
  node: OperatorSide,
  page: readonly (ImportItem | Skipped)[],
  dryRun: boolean,
): Promise<Result<{ readonly results: readonly ImportResult[] }> | undefined> {
  const items = page.filter((each) => 'ca' in each);
  const response = await node.command({ kind: 'import', items, dryRun });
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
