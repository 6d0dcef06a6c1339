// The notification about expiring certificates counts all of them and says what it leaves out.

import * as assert from 'uvu/assert';
import { certificateOf, NOW, onEachDatabase } from '../acme/queries/testing/databases.ts';
import { endingCertificates } from './alerts.ts';

onEachDatabase('expiring certificates', {
  'omitted certificates and names are counted': async ({ reader, write }) => {
    const records = Array.from({ length: 53 }, (_, at) => {
      return certificateOf(at, { names: [...'abcde'].map((name) => name + at), from: -99, to: 1 });
    });
    await write(...records);
    const { title, lines } = (await endingCertificates(reader, 0, NOW))!;
    assert.match(title, /^53 certificates/);
    assert.equal(
      [lines[0], lines[50]],
      ['2027-01-31  a0, b0, c0, and 2 more  (000000)', 'and 3 more'],
    );
  },
}).run();
