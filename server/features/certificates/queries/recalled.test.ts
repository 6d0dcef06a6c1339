import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { endKey } from '../../../../core/features/acme/records/recall.ts';
import { findCertificates, showCertificate } from './certificates.ts';
import { recallsAmong } from './recalled.ts';
import { certificateOf, counting, HOUR, NOW, onEachDatabase } from './testing/databases.ts';

const SAMPLE = { names: ['a.test'], from: -10, to: 100 };

/** Its recall started two hours ago, unless `terms` says otherwise. */
function recalled(seq: number, terms: object, fields: StoredRecord['fields'] = {}): StoredRecord {
  const record = certificateOf(seq, SAMPLE);
  const value = { id: 'r', atMs: NOW - 2 * HOUR, reason: 4, ...terms };
  return { ...record, fields: { ...record.fields, recall: { at: 'stamp', value }, ...fields } };
}

onEachDatabase('the recall of a certificate', {
  'it is left out once it has ended, or the certificate is revoked or expired': async ({
    reader,
    write,
  }) => {
    const end = { ...endKey('r'), dot: { origin: 'n.1', seq: 9 }, fields: { over: NOW - HOUR } };
    await write(
      end,
      recalled(1, { id: 'other', isOver: true }),
      recalled(2, {}),
      recalled(3, { id: 'other' }, { status: 'revoked' }),
      certificateOf(4, { ...SAMPLE, to: -1, recall: ['other', -2] }),
      recalled(5, { atMs: NOW }),
      recalled(6, { id: 'other' }),
    );
    const { items } = await findCertificates(reader, { limit: 9 }, NOW);
    const shown = items.flatMap(({ serial, state, recall }) => {
      return recall ? `${Number(serial)} ${state} ${recall.id}` : [];
    });
    assert.equal(shown, ['6 valid other', '5 valid r']);
    assert.is((await showCertificate(reader, '000002', NOW))?.recall, undefined);
    assert.is((await showCertificate(reader, '000005', NOW))?.recall?.id, 'r');
  },

  'it has the earliest time at which the certificate is revoked': async ({ reader }) => {
    const revokeMs = NOW + 5 * HOUR;
    const replaced = { renewed: NOW };
    const records = [
      recalled(1, {}),
      recalled(2, { revokeMs }, replaced),
      recalled(3, { revokeMs, revokesReplaced: true }),
      recalled(4, { revokeMs, revokesReplaced: true }, replaced),
      recalled(5, { revokeMs: NOW + SAMPLE.to * HOUR }),
    ];
    const found = [...(await recallsAmong(reader, records, NOW)).values()];
    assert.equal(
      found.map((recall) => [recall.revokeMs, recall.awaitsReplacement]),
      [
        [null, false],
        [revokeMs, false],
        [revokeMs, true],
        [NOW + HOUR, false],
        [null, false],
      ],
    );
  },

  'a page costs one query, and none without a recalled certificate': async ({ reader }) => {
    const counted = counting(reader);
    await recallsAmong(counted, [certificateOf(1, SAMPLE)], NOW);
    assert.is(counted.queries, 0);
    const page = Array.from({ length: 200 }, (_, at) => recalled(at, { id: `r${at % 3}` }));
    assert.is((await recallsAmong(counted, page, NOW)).size, 200);
    assert.is(counted.queries, 1);
  },
}).run();
