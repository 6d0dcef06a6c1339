// Reports that read certificates in batches, on each database. If any query fails, the report must
// fail, because a shorter one would pass for complete.

import * as assert from 'uvu/assert';
import { RevokedScan } from '../../../core/features/revocation/crl-entries.ts';
import { encodeEntries } from '../../../io/pki/x509/crl.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { assertSameList, failEachStep, type Step, withSteps } from '../../../io/testing/parts.ts';
import { LONG_LIST, loadRecords, MAX_ITEMS } from '../../api/find.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { exportCertificates } from '../certificates/queries/certificate-export.ts';
import {
  certificateOf,
  HOUR,
  NOW,
  onEachDatabase,
} from '../certificates/queries/testing/databases.ts';
import { findUnrenewed } from '../certificates/queries/unrenewed.ts';
import { CrlSource } from './crl-source.ts';

/** Overdue, each with a name of its own. */
function certificates(count: number, isRevoked = false) {
  return Array.from({ length: count }, (_, at) => {
    return certificateOf(100_000 + at, { names: [`host${at}.test`], from: -900, to: 9, isRevoked });
  });
}

function stepping(reader: Reader, step: Step): Reader {
  return { dialect: reader.dialect, close: reader.close, ...withSteps(reader, ['rows'], step) };
}

onEachDatabase('large queries', {
  'records by ID, a CSV export and the unrenewed certificates': async ({ reader, write }) => {
    const records = certificates(LONG_LIST + 1);
    const serials = records.map(({ id }) => id);
    await write(...records);
    for (const count of [MAX_ITEMS, MAX_ITEMS + 1, LONG_LIST, LONG_LIST + 1]) {
      const ids = serials.slice(0, count);
      const found = await failEachStep('a load', (step) =>
        loadRecords(stepping(reader, step), 'certificate', ids),
      );
      assertSameList([...found.keys()].sort(), ids, 'the records');
    }
    const { csv } = await failEachStep('an export', (step) =>
      exportCertificates(stepping(reader, step), {}, NOW),
    );
    const exported = csv.match(/^"[\d:]+"/gm)!.map((cell) => cell.replace(/\D/g, ''));
    assertSameList(exported.sort(), serials, 'the CSV');
    const unrenewed = await failEachStep('a scan', (step) =>
      findUnrenewed(stepping(reader, step), NOW),
    );
    assertSameList(unrenewed.map(({ serial }) => serial).sort(), serials, 'the unrenewed');
  },

  'a CRL': async ({ store, write }) => {
    const revocation = { at: 'stamp', value: { atMs: NOW, reason: 4 } };
    const records = certificates(2 * new RevokedScan(0).query!.limit + 1, true);
    await write(...records.map((each) => ({ ...each, fields: { ...each.fields, revocation } })));
    const authority = {
      revokedCas: [],
      crl: ({ revoked }: { revoked: { batches: Uint8Array[] } }) => Buffer.concat(revoked.batches),
    } as unknown as CertificateAuthority;
    const order = {
      ca: 'default',
      number: 1,
      tag: 1,
      shownMs: NOW,
      thisUpdateMs: NOW,
      nextUpdateMs: NOW + HOUR,
    };
    const { der } = await failEachStep('a CRL', (step) => {
      const source = new CrlSource({ ...store, ...withSteps(store, ['select'], step) });
      return source.build(authority, order);
    });
    const expected = encodeEntries(records.map(({ id }) => ({ serial: id, ...revocation.value })));
    assert.is(Buffer.compare(der, expected), 0, 'the CRL must have each entry once');
  },
}).run();
