// The finding about imported certificates that no CRL covers, on each database.

import { randomBytes } from 'node:crypto';
import * as assert from 'uvu/assert';
import { IMPORT_EVIDENCE } from '../../../../core/features/revocation/evidence.ts';
import { toBase64 } from '../../../../core/lib/bytes.ts';
import { signCertificate } from '../../../../io/pki/x509/certificate.ts';
import { subjectAltName } from '../../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../../io/pki/x509/name.ts';
import { runChecks } from '../../../testing/checks.ts';
import type { Authorities } from '../../ca/issuers.ts';
import {
  certificateOf,
  counting,
  type Database,
  HOUR,
  NOW,
  onEachDatabase,
} from '../../certificates/queries/testing/databases.ts';
import { coverageCheck } from '../checks.ts';
import { CoverageSearch, findRevokedSerials, ImportChecksum } from './queries.ts';

const search = new CoverageSearch();
const check = coverageCheck(new ImportChecksum());
const key = generateCaKey('ec:P-256', randomBytes);
const PLAN = {
  serial: Uint8Array.of(1),
  issuer: encodeName({ commonName: 'Old CA' }),
  subject: encodeName({ commonName: 'a' }),
  notBeforeMs: NOW - HOUR,
  notAfterMs: NOW + HOUR,
  spki: key.publicKey.spki,
  extensions: [subjectAltName([{ type: 'dns', value: 'a' }], 'not critical')],
};
const IMPORTED = {
  names: ['a'],
  from: -1,
  account: 'imported',
  der: toBase64(signCertificate(PLAN, key)),
};
/** Its chain breaks after ten hours. */
const ISSUER = {
  id: 'default',
  formerIds: [],
  untrusted: [{ fromMs: 0, expiresMs: NOW + 10 * HOUR }],
};
const authorities = new Map([['default', { issuer: { key }, history: { issuers: [ISSUER] } }]]);

async function countAt({ reader, node }: Database, hours: number): Promise<number> {
  const context = { reader, node, authorities, nowMs: NOW + hours * HOUR };
  const [finding] = await runChecks([check], context);
  return finding ? Number(/has (\d+)/.exec(finding.message)![1]) : 0;
}

async function vouch(database: Database): Promise<void> {
  const made = { at: 'stamp', value: { ca: 'default', addedMs: NOW, vouchedUpTo: 'stamp' } };
  const dot = { origin: 'n.1', seq: 2 };
  await database.write({ kind: IMPORT_EVIDENCE.name, id: 'e', dot, fields: { made } });
}

onEachDatabase('coverage check', {
  'the count falls as certificates expire, without a query': async (database) => {
    await database.write(...[2, 1, 3].map((to, at) => certificateOf(at + 1, { ...IMPORTED, to })));
    assert.is(await countAt(database, 0), 3);
    const reader = counting(database.reader);
    for (const hours of [0, 1, 2, 3])
      assert.is(await countAt({ ...database, reader }, hours), 3 - hours);
    assert.is(reader.queries, 0);
  },

  'an import, a revocation and a broken chain show at the next run': async (database) => {
    const sample = { ...IMPORTED, to: 99 };
    assert.is(await countAt(database, 0), 0);
    await database.write(certificateOf(1, sample), certificateOf(2, sample));
    assert.is(await countAt(database, 0), 2);
    await database.write(certificateOf(1, { ...sample, isRevoked: true }));
    assert.is(await countAt(database, 9), 1);
    assert.is(await countAt(database, 10), 0);
  },

  'a certificate that Akamu issues causes no new search': async (database) => {
    await database.write(certificateOf(1, { ...IMPORTED, to: 5 }));
    assert.is(await countAt(database, 0), 1);
    await database.write(certificateOf(2, { names: ['b'], from: -1, to: 5 }));
    const reader = counting(database.reader);
    assert.is(await countAt({ ...database, reader }, 0), 1);
    assert.is(reader.queries, 1, 'only the checksum must be read');
  },

  'the finding returns when a clock that was ahead is corrected': async (database) => {
    await database.write(certificateOf(1, { ...IMPORTED, to: 5 }));
    assert.is(await countAt(database, 6), 0);
    assert.is(await countAt(database, 0), 1);
  },

  'a list of exactly one page has no next one, and a stopped node shows the gaps': async (
    database,
  ) => {
    const { node, reader } = database;
    const cas = authorities as unknown as Authorities;
    const records = [1, 2].map((seq) => certificateOf(seq, { ...IMPORTED, to: 5 }));
    await database.write(...records);
    const nextAt = async (limit: number) =>
      (await search.find(node, reader, cas, { limit }, NOW)).next;
    assert.equal([typeof (await nextAt(1)), await nextAt(2)], ['string', null]);
    const gaps = await search.gaps('stopped', reader, cas, [records[0]!.id]);
    assert.equal([...gaps.keys()], [records[0]!.id]);
  },

  'a database that cannot be searched has no finding': async ({ node }) => {
    assert.equal(await runChecks([check], { node, authorities }), []);
  },

  'a revoked serial number is listed unless its certificate shows the revocation': async (
    database,
  ) => {
    const fields = { entries: ['default 1000 4'], added: NOW };
    const [shown, lost] = [1, 2].map((seq) =>
      certificateOf(seq, { ...IMPORTED, to: 5, isRevoked: true }),
    );
    const entries = [shown!, lost!].map(({ id, dot }) => {
      return { kind: 'revoked-serial', id, dot: { ...dot, origin: 'n.2' }, fields };
    });
    await database.write(shown!, ...entries);
    const { items } = await findRevokedSerials(database.reader, new Map(), { limit: 9 });
    assert.equal(
      items.map(({ serial }) => serial),
      [lost!.id],
    );
  },

  'new evidence ends the finding at the next run': async (database) => {
    await database.write(certificateOf(1, { ...IMPORTED, to: 5 }));
    assert.is(await countAt(database, 0), 1);
    await vouch(database);
    assert.is(await countAt(database, 0), 0);
  },

  'the coverage list reads the evidence again only when it changes': async (database) => {
    const readPage = async () => {
      const reader = counting(database.reader);
      const cas = authorities as unknown as Authorities;
      const { items } = await search.find(database.node, reader, cas, { limit: 9 }, NOW);
      return { gap: items[0]!.gap, queries: reader.queries };
    };
    await database.write(certificateOf(1, { ...IMPORTED, to: 5 }));
    const { queries } = await readPage();
    assert.equal(await readPage(), { gap: 'no-crl', queries: queries - 1 });
    await vouch(database);
    assert.equal(await readPage(), { gap: undefined, queries });
  },
}).run();
